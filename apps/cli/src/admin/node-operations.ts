/** `hypercache drain` and `hypercache failover`: each requests one change, and then waits until it has taken effect. */
import { drainWarning } from '#libs/control/cluster';
import { poll, type AdminContext } from './admin-context.js';
import {
  isRetired,
  isRunning,
  readClusterState,
  readPlacement,
  type ClusterState,
  type Member,
  type Placement,
} from './cluster-state.js';
import { AdminError, EXIT_CODES, isTransient } from './failures.js';
import { plural } from './format.js';

export interface WaitOptions {
  readonly waits: boolean;
  readonly timeoutMs: number;
}

export type FailoverTarget =
  | { readonly node: string }
  | { readonly partition: number; readonly to: string | undefined };

interface Operation {
  /** The words after CLUSTER. */
  readonly request: readonly string[];
  /** The start of the JSON result. */
  readonly subject: object;
  /** Describes what is left to do, or returns undefined at the end. Throws if the operation cannot finish. */
  readonly remaining: (placement: Placement) => string | undefined;
  readonly summary: (placement: Placement) => string;
}

const POLL_INTERVAL_MS = 250;
const PROGRESS_INTERVAL_MS = 1_000;

export async function drain(context: AdminContext, node: string, options: WaitOptions): Promise<number> {
  const state = await requireCluster(context);
  const member = storageNodeOf(state, node);
  const subject = { operation: 'drain', node };
  if (isRetired(member)) {
    context.output.result({ ...subject, state: 'done' }, [`${node} is already drained and stopped.`]);
    return EXIT_CODES.ok;
  }
  const warning = drainWarning(state.members, node, Number(state.info['copies_wanted']));
  if (warning !== undefined) context.output.note(warning);
  const whenServed = servedCheck();
  let hasBegun = false;
  return perform(context, options, {
    request: ['DRAIN', node],
    subject,
    remaining: (placement) => {
      const { state: nodeState, partitions } = storageNodeOf(placement, node);
      if (nodeState === 'up' && hasBegun) throw new AdminError('problem', `the drain of ${node} was cancelled`);
      hasBegun ||= nodeState === 'draining';
      if (partitions === 0) return nodeState === 'up' ? 'waiting for the drain to begin' : whenServed(placement);
      if (nodeState === 'down' || nodeState === 'left') {
        throw new AdminError('problem', `${node} stopped with ${plural(partitions, 'partition')} left; start it again`);
      }
      const left = `${partitions} of ${plural(Math.max(partitions, member.partitions), 'partition')} left on ${node}`;
      return placement.rebalancePercent === null ? left : `${left}; rebalance ${placement.rebalancePercent} % done`;
    },
    summary: () => `${node} is drained and can be stopped.`,
  });
}

export async function undoDrain(context: AdminContext, node: string, options: WaitOptions): Promise<number> {
  await requireCluster(context);
  return perform(context, options, {
    request: ['DRAIN', node, 'UNDO'],
    subject: { operation: 'undo-drain', node },
    remaining: (placement) =>
      storageNodeOf(placement, node).state === 'draining' ? `${node} is still draining` : undefined,
    summary: () => `${node} is no longer draining. Rebalancing returns its share of the partitions.`,
  });
}

export async function failover(context: AdminContext, target: FailoverTarget, options: WaitOptions): Promise<number> {
  const before = await requireCluster(context);
  return perform(
    context,
    options,
    'node' in target ? nodeFailover(before, target.node) : partitionFailover(before, target),
  );
}

function nodeFailover(before: Placement, node: string): Operation {
  // Checked here, because CLUSTER FAILOVER would take an unknown numeric id for a partition.
  storageNodeOf(before, node);
  const whenServed = servedCheck();
  return {
    request: ['FAILOVER', node],
    subject: { operation: 'failover', node },
    remaining: (placement) => {
      const { primaries } = storageNodeOf(placement, node);
      return primaries > 0 ? `${node} is the primary of ${plural(primaries, 'partition')}` : whenServed(placement);
    },
    summary: () => `${node} is no longer a primary, and keeps its replicas. CLUSTER REBALANCE reverses this.`,
  };
}

function partitionFailover(before: Placement, { partition, to }: Exclude<FailoverTarget, { node: string }>): Operation {
  const primaryOf = ({ members }: Placement): string | undefined =>
    members.find((member) => member.primary_of?.includes(partition))?.id;
  const whenServed = servedCheck();
  return {
    request: ['FAILOVER', String(partition), ...(to === undefined ? [] : [to])],
    subject: { operation: 'failover', partition },
    remaining: (placement) => {
      const primary = primaryOf(placement);
      const hasMoved = to === undefined ? primary !== undefined && primary !== primaryOf(before) : primary === to;
      return hasMoved
        ? whenServed(placement)
        : `the primary of partition ${partition} is still ${primary ?? 'missing'}`;
    },
    summary: (placement) => `${primaryOf(placement)} is the primary of partition ${partition}.`,
  };
}

/**
 * The table names new owners before they serve, and the former owners are needed until then. Returns a check that passes
 * once every running storage node has applied the table of the first call, and serves its partitions.
 */
function servedCheck(): Operation['remaining'] {
  let version: number | undefined;
  return ({ members, tableVersion, changingOwners }) => {
    const needed = (version ??= tableVersion);
    const isBehind = (member: Member): boolean =>
      (member.table_version ?? needed) < needed || (member.unserved_partitions ?? 0) > 0;
    const isWaiting =
      changingOwners > 0 || members.some((each) => each.primaries > 0 && (isBehind(each) || !isRunning(each)));
    return isWaiting ? 'waiting for the new primaries to serve' : undefined;
  };
}

async function perform(
  context: AdminContext,
  { waits, timeoutMs }: WaitOptions,
  operation: Operation,
): Promise<number> {
  const { gateway, output } = context;
  const deadlineMs = performance.now() + timeoutMs;
  await gateway.run('CLUSTER', ...operation.request);
  if (!waits) {
    output.result({ ...operation.subject, state: 'started' }, ['The cluster has accepted the request.']);
    return EXIT_CODES.ok;
  }
  let progress = { text: '', atMs: -Infinity };
  const checkDeadline = (remaining: string): void => {
    if (performance.now() < deadlineMs) return;
    throw new AdminError('timeout', `not finished after ${timeoutMs / 1_000} s (${remaining}); the cluster continues`);
  };
  const isDone = await poll(context, { intervalMs: POLL_INTERVAL_MS, outageLimitMs: Infinity }, async () => {
    const placement = await readPlacement(gateway).catch((error: unknown) => {
      if (isTransient(error)) checkDeadline((error as Error).message);
      throw error;
    });
    const remaining = operation.remaining(placement);
    if (remaining === undefined) {
      output.result({ ...operation.subject, state: 'done' }, [operation.summary(placement)]);
      return true;
    }
    checkDeadline(remaining);
    if (remaining !== progress.text && performance.now() - progress.atMs >= PROGRESS_INTERVAL_MS) {
      progress = { text: remaining, atMs: performance.now() };
      output.note(remaining);
    }
    return false;
  });
  if (!isDone) throw new AdminError('interrupted', 'stopped waiting; the cluster continues');
  return EXIT_CODES.ok;
}

async function requireCluster({ gateway }: AdminContext): Promise<ClusterState> {
  const state = await readClusterState(gateway);
  if (state.mode === 'standalone') {
    throw new AdminError('problem', 'this is a standalone server, which has no other node to take over');
  }
  return state;
}

function storageNodeOf({ members }: Placement, id: string): Member {
  const storageNodes = members.filter(({ role }) => role === 'storage-node');
  const member = storageNodes.find((each) => each.id === id);
  if (member !== undefined) return member;
  throw new AdminError(
    'problem',
    `there is no storage node "${id}"; there are ${storageNodes.map((each) => each.id).join(', ')}`,
  );
}
