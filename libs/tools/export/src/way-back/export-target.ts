/** The server or cluster that an export writes to: its kind, its primaries, and where the source's databases are in it. */
import { MAX_DATABASES } from '#libs/foundation/kernel';
import { listOf, textOf } from '#libs/protocol/rdb';
import { Connection, isExpected, type Place, type Server } from '#libs/tools/client';
import { KeySpace, oneServer, releasePage, type ServerAt, type Side, slotOf, Topology } from '#libs/tools/import';
import {
  checkStoreNames,
  type Job,
  listStores,
  ownStoreOf,
  placesOf,
  policyOf,
  type StoreFields,
} from '#libs/tools/keys';
import { Refusal } from './failures.js';
import { probeSlots, type SlotOf } from './hidden-shards.js';

/** ElastiCache Serverless allows 3,999 arguments, and presents itself as a cluster with one primary. */
const MAX_SERVERLESS_KEYS = 3_600;
const PLACES_LIMITS = {
  sharded: 'a Redis Cluster or other sharded target has only database 0',
  setting: "raise the target's setting databases, and repeat the command",
  one: "a named store gets one database of the target; leave out the address's path, and pass --all-databases",
} as const;

export interface TargetOptions {
  /** The source's store. */
  readonly store: string;
  readonly target: Server;
  readonly serverAt: ServerAt;
  /** Where a store other than `default` goes. */
  readonly place?: Place | undefined;
  /** Whether such a store takes all databases of the target. Otherwise it takes one, unless `place` is a named store. */
  readonly allDatabases?: boolean;
  /** The number of databases in the source. Undefined if the source is not asked. */
  readonly databases?: number;
}

export interface ExportTarget extends Side {
  readonly name: string;
  /** Undefined unless the target is a Redis Cluster. */
  readonly topology: Topology | undefined;
  /** Undefined unless the target is sharded: a Redis Cluster, or shards behind a proxy. */
  readonly slotOf: SlotOf | undefined;
  /** The most keys that one commit of a lane may write. */
  readonly maxLaneKeys: number;
  /** The place of each database of the source, as far as the target has one. The markers are in the first. */
  readonly places: readonly Place[];
  /** Says why there are no more places. */
  readonly placesLimit: string;
  /** Undefined unless the target is HyperCache. */
  readonly clusterId: string | undefined;
  readonly hasFieldExpiries: boolean;
  readonly hasJson: boolean;
  /** Its `maxmemory-policy`, if it reports one. */
  readonly policy: string | undefined;
}

/** If the server in the options does not answer, the other nodes of `previous` are asked. */
export async function discoverTarget(job: Job, options: TargetOptions, previous?: ExportTarget): Promise<ExportTarget> {
  const others = previous?.topology?.nodes ?? [];
  let failure: unknown;
  for (const seed of [options.target, ...others]) {
    try {
      return await inspect(job, options, seed);
    } catch (error) {
      if (!isExpected(error) || job.signal.aborted) throw error;
      failure ??= error;
    }
  }
  throw failure;
}

export async function withKeys<Result>(
  target: ExportTarget,
  signal: AbortSignal,
  use: (keys: KeySpace) => Promise<Result>,
): Promise<Result> {
  const keys = new KeySpace(target, target.places, signal);
  try {
    return await use(keys);
  } finally {
    keys.close();
  }
}

/** Gives real times to the expiries that an export of a release up to 0.8.0 has held. */
export function releaseExpiries(target: ExportTarget, { reporter, signal }: Job): Promise<void> {
  return withKeys(target, signal, async (space) => {
    reporter.begin('Restoring expiries', await space.count());
    for await (const page of space.pages()) {
      for await (const part of space.split(page)) await releasePage(part.connection, part, target.hasFieldExpiries);
      reporter.advance(page.keys.length);
    }
    reporter.end();
  });
}

function inspect(job: Job, options: TargetOptions, seed: Server): Promise<ExportTarget> {
  const { store, place, serverAt, allDatabases = false, databases = MAX_DATABASES } = options;
  return Connection.use(seed, { retryMs: 0, interruption: job.interruption }, async (connection) => {
    const commands = await connection.call(['COMMAND', 'INFO', 'PEXPIRETIME', 'HPEXPIREAT', 'JSON.SET', 'HC.BACKUP']);
    const [isRecent, hasFieldExpiries, hasJson, isHyperCache] = listOf(commands).map((row) => row !== null);
    if (!isRecent) throw new Refusal(`${seed.name}: the target must be Redis 7.0 or later`);
    const primaries = isHyperCache ? undefined : await Topology.discover(seed, serverAt);
    const topology = primaries?.shares[0].ownsSlot === undefined ? undefined : primaries;
    const chosen = place ?? { store: 'default', database: 0 };
    const ownStore = isHyperCache && chosen.store === 'default' ? await ownStoreOf(connection) : undefined;
    const first = { ...chosen, store: ownStore ?? chosen.store };
    await connection.call(['PING'], first);
    const slots = isHyperCache ? undefined : topology === undefined ? await probeSlots(connection, first) : slotOf;
    const all = isHyperCache ? placesOf(await checkedStore(connection, first.store)) : undefined;
    const takesAll = store === 'default' || allDatabases || chosen.store !== 'default';
    const places = takesAll && slots === undefined ? (all ?? placesOf({ name: 'default', databases })) : [first];
    return {
      name: seed.name,
      primaries: primaries ?? oneServer(seed),
      options: {
        retryMs: job.retryMs,
        interruption: job.interruption,
        ...(isHyperCache && { consistency: job.consistency ?? 'quorum' }),
      },
      clusterId: isHyperCache ? await clusterIdOf(connection) : undefined,
      topology,
      slotOf: slots,
      maxLaneKeys: topology?.shares.length === 1 ? MAX_SERVERLESS_KEYS : Infinity,
      places: places.slice(0, databases),
      placesLimit: PLACES_LIMITS[slots !== undefined ? 'sharded' : takesAll ? 'setting' : 'one'],
      isHyperCache,
      hasFieldExpiries,
      hasJson,
      policy: await policyOf(connection, first),
    };
  });
}

async function checkedStore(connection: Connection, name: string): Promise<StoreFields> {
  const stores = await listStores(connection);
  checkStoreNames([name], stores, connection.server.name);
  const store = stores.find((each) => each.name === name)!;
  if (store.default_ttl_ms + store.idle_ttl_ms + store.max_ttl_ms + store.ttl_prefixes.length > 0) {
    const advice = 'set its TTL, TTLPREFIX, IDLE and MAXTTL only after the cutover';
    throw new Refusal(`the target's store ${name} would expire keys that later changes need; ${advice}`);
  }
  return store;
}

async function clusterIdOf(connection: Connection): Promise<string> {
  return /^cluster_id:(\S*)/m.exec(textOf(await connection.call(['INFO', 'hypercache'])))?.[1] ?? '';
}
