/** Reads the cluster's state from a gateway. The field names are those of the JSON output. */
import {
  fieldsOf,
  listOf,
  NO_CLUSTER_SUPPORT,
  readClusterReport,
  releaseProblem,
  type Reply,
  SUPPORTED_SERVERS,
} from '#libs/tools/client';
import { AdminError, OldServerError, unlessRefused } from './failures.js';
import type { Gateway } from './gateway-session.js';

const FIGURES = [
  'table_version',
  'operations',
  'connections',
  'keys',
  'primary_keys',
  'used_bytes',
  'limit_bytes',
  'stores_limit_bytes',
  'hits',
  'misses',
  'evicted',
  'cpu_ms',
  'unserved_partitions',
  'lagging_partitions',
  'replica_lag_ms',
  'clock_error_ms',
  'disk_free_bytes',
  'disk_capacity_bytes',
  'raft_write_wait_ms',
] as const;
const CONDITIONS = [
  'persistent',
  'checkpoint_failed',
  'has_rdb_file',
  'log_unwritable',
  'disk_full',
  'sync_overdue',
  'knows_lost_stores',
] as const;
const ROLES = ['coordinator', 'storage-node', 'gateway'];

export type Figure = (typeof FIGURES)[number];

/** A figure or condition is null if the member's role does not have it, or if the member is silent. */
export interface Member
  extends Readonly<Record<Figure, number | null>>, Readonly<Record<(typeof CONDITIONS)[number], boolean | null>> {
  readonly id: string;
  readonly role: string;
  readonly state: string;
  readonly host: string | null;
  readonly zone: string;
  readonly version: string | null;
  /** Changes whenever the process restarts. */
  readonly incarnation: string | null;
  readonly partitions: number;
  readonly primaries: number;
  readonly primary_of: readonly number[] | null;
  readonly slow_nats_server: string | null;
}

export interface Placement {
  readonly tableVersion: number;
  readonly partitions: number;
  readonly unowned: number;
  readonly underReplicated: number;
  readonly changingOwners: number;
  readonly movesActive: number;
  readonly movesPending: number;
  /** The share of the current rebalance that is done. Null if there is none. */
  readonly rebalancePercent: number | null;
  readonly members: readonly Member[];
}

export interface ClusterReport {
  readonly mode: 'standalone' | 'cluster';
  /** The fields of CLUSTER INFO, without the prefix `hypercache_`. A standalone server has none. */
  readonly info: Readonly<Record<string, string | undefined>>;
}

export interface ClusterState extends Placement, ClusterReport {
  /** The leading coordinator. */
  readonly leader: string | null;
}

export async function readPlacement(gateway: Gateway): Promise<Placement> {
  const [ringReply, membersReply] = await Promise.all([
    unlessRefused(gateway.run('CLUSTER', 'RING'), NO_CLUSTER_SUPPORT),
    unlessRefused(gateway.run('CLUSTER', 'MEMBERS'), NO_CLUSTER_SUPPORT),
  ]);
  if (ringReply === undefined || membersReply === undefined)
    throw new AdminError('unreachable', `the server at this address is not ${SUPPORTED_SERVERS}`);
  const ring = fieldsOf(ringReply);
  const members = listOf(membersReply).map(memberOf);
  checkRelease(members);
  return {
    tableVersion: Number(ring['table-version']),
    partitions: Number(ring['partitions']),
    unowned: Number(ring['unowned']),
    underReplicated: Number(ring['under-replicated']),
    changingOwners: Number(ring['changing-owners']),
    movesActive: Number(ring['moves-active']),
    movesPending: Number(ring['moves-pending']),
    rebalancePercent: 'rebalance-done-percent' in ring ? Number(ring['rebalance-done-percent']) : null,
    members: members.toSorted(
      (a, b) => ROLES.indexOf(a.role) - ROLES.indexOf(b.role) || a.id.localeCompare(b.id, 'en', { numeric: true }),
    ),
  };
}

/** The reply does not say which gateway has sent it, so one supported gateway is enough. */
function checkRelease(members: readonly Member[]): void {
  const problems = members.flatMap(({ role, version }) =>
    role === 'gateway' && version ? [releaseProblem(version)] : [],
  );
  if (problems[0] !== undefined && !problems.includes(undefined)) throw new OldServerError('unreachable', problems[0]);
}

export async function readClusterState(gateway: Gateway): Promise<ClusterState> {
  const placed = readPlacement(gateway);
  const [placement, info, leaderReply] = await Promise.all([
    placed,
    readClusterInfo(gateway, placed),
    unlessRefused(gateway.run('CLUSTER', 'LEADER'), NO_CLUSTER_SUPPORT),
  ]);
  const leader = textOf(fieldsOf(leaderReply ?? null)['id']);
  return { ...placement, mode: info === undefined ? 'standalone' : 'cluster', leader, info: info ?? {} };
}

/** Undefined for a standalone server. */
async function readClusterInfo(
  gateway: Gateway,
  placement: Promise<Placement>,
): Promise<ClusterState['info'] | undefined> {
  const reply = await readClusterReport(async (subcommand) => {
    // A standalone server has one member of each role. Its users need no right to CLUSTER HEALTH.
    const mayLackRight = subcommand === 'HEALTH' && (await placement).members.length <= ROLES.length;
    const asked = unlessRefused(gateway.run('CLUSTER', subcommand), NO_CLUSTER_SUPPORT);
    return mayLackRight ? unlessRefused(asked, /^NOPERM/) : asked;
  });
  return reply === undefined ? undefined : reportFields(reply);
}

export function reportFields(text: string): ClusterReport['info'] {
  const lines = text.matchAll(/^(?:hypercache_)?(\w+):(.*)$/gm);
  return Object.fromEntries([...lines].map(([, name, value]) => [name, value]));
}

function memberOf(reply: Reply): Member {
  const fields = fieldsOf(reply);
  const figures = FIGURES.map((name) => [name, name in fields ? Number(fields[name]) : null]);
  const conditions = CONDITIONS.map((name) => [name, name in fields ? fields[name] === 1 : null]);
  return {
    id: String(fields['id']),
    role: String(fields['role']),
    state: String(fields['state']),
    host: textOf(fields['host']),
    zone: String(fields['zone']),
    version: textOf(fields['version']),
    incarnation: textOf(fields['incarnation']),
    partitions: Number(fields['partitions']),
    primaries: Number(fields['primaries']),
    primary_of: 'primary_of' in fields ? listOf(fields['primary_of']).map(Number) : null,
    ...Object.fromEntries([...figures, ...conditions]),
    slow_nats_server: textOf(fields['slow_nats_server']),
  };
}

function textOf(reply: Reply | undefined): string | null {
  return typeof reply === 'string' ? reply : null;
}

/** The names in a field of CLUSTER INFO. */
export function namesIn(field: string | undefined): string[] {
  return field ? field.split(',') : [];
}

/** The work of each busy node, by node id. */
export function busyWorkOf({ info }: ClusterReport): ReadonlyMap<string, string> {
  return pairsIn(info['busy_nodes']);
}

/** The `name=value` pairs in a field of CLUSTER INFO. */
export function pairsIn(field: string | undefined): ReadonlyMap<string, string> {
  return new Map(namesIn(field).map((entry) => entry.split('=') as [string, string]));
}

export function isRunning({ state }: Member): boolean {
  return state === 'up' || state === 'joining' || state === 'draining';
}

/** A gateway or a drained storage node that was stopped on purpose. The cluster does not miss it. */
export function isRetired({ role, state, partitions }: Member): boolean {
  return state === 'left' && role !== 'coordinator' && partitions === 0;
}

/** The sum of a figure, or null if no member has it. */
export function totalOf(members: readonly Member[], figure: Figure): number | null {
  const values = members.flatMap((member) => member[figure] ?? []);
  return values.length === 0 ? null : values.reduce((sum, value) => sum + value, 0);
}
