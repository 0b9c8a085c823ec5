/** The primaries of the source: one server, or one for each shard of a Redis Cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { SLOT_COUNT } from '#libs/foundation/kernel';
import { FetchError, listOf, textOf } from '#libs/protocol/rdb';
import type { RespValue } from '#libs/protocol/resp';
import { Backoff, Connection, type Server, ToolError } from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';
import type { Share } from '../replay/share.js';

/** Returns a node with the source's credentials. The host is undefined if it is that of the source's address. */
export type ServerAt = (host: string | undefined, port: number) => Server;

/** A node that has not answered by then is passed over, so that a frozen one does not hide a failover. */
const MAX_QUERY_MS = 5_000;
const POLL_MS = 1_000;
const QUIET_POLLS = 3;
const FIELDS_BEFORE_SLOTS = 8;

/** The shares of a topology no longer match the source's. */
export class SlotsMoved extends ToolError {
  constructor() {
    super('the source is moving slots');
  }
}

interface Layout {
  /** The shard of each slot, or -1. Shards are numbered in the order of their first slots. */
  readonly shardOfSlot: Int16Array;
  readonly primaries: readonly Server[];
  /** The primaries and the replicas. */
  readonly nodes: readonly Server[];
}

export class Topology {
  private constructor(
    private readonly seed: Server,
    private readonly serverAt: ServerAt,
    /** Undefined if the source is not a cluster. */
    private layout: Layout | undefined,
  ) {}

  static async discover(seed: Server, serverAt: ServerAt): Promise<Topology> {
    const isCluster = /^cluster_enabled:1/m.test(textOf(await query(seed, ['INFO', 'cluster'])));
    const layout = isCluster ? layoutOf(await query(seed, ['CLUSTER', 'SLOTS']), serverAt) : undefined;
    if (layout?.primaries.length === 0) throw new ToolError(`${seed.name}: the cluster has no slots`);
    return new Topology(seed, serverAt, layout);
  }

  get shares(): Share[] {
    if (this.layout === undefined) return [{ index: 0 }];
    const { primaries, shardOfSlot } = this.layout;
    return primaries.map((_, index) => ({ index, ownsSlot: (slot) => shardOfSlot[slot] === index }));
  }

  /** The primaries and replicas of a cluster. */
  get nodes(): readonly Server[] {
    return this.layout?.nodes ?? [];
  }

  primaryOf({ index }: Share): Server {
    return this.layout?.primaries[index] ?? this.seed;
  }

  /** Learns of failovers. Throws `SlotsMoved` if slots belong to another shard. */
  async refresh(): Promise<void> {
    const current = await this.currentLayout();
    if (current === undefined) return;
    if (!isSameDivision(current, this.layout!)) throw new SlotsMoved();
    this.layout = current;
  }

  /**
   * Whether every primary confirms that it has exactly its slots of this topology, and that none of them is being moved
   * key by key. Only then do the shares together hold all keys. Throws if a primary does not answer.
   */
  async isSettled(): Promise<boolean> {
    if (this.layout === undefined) return true;
    const { primaries, shardOfSlot } = this.layout;
    const replies = await Promise.all(primaries.map((primary) => query(primary, ['CLUSTER', 'NODES'])));
    return replies.every((reply, index) => {
      const claimed = settledSlotsOf(textOf(reply));
      return claimed?.every((isOwn, slot) => (isOwn === 1) === (shardOfSlot[slot] === index)) === true;
    });
  }

  /** Returns the cluster's topology once it has been settled for a while. A resharding takes many short steps. */
  async afterMoves({ retryMs, signal, reporter }: Job): Promise<Topology> {
    const next = new Topology(this.seed, this.serverAt, this.layout);
    const backoff = new Backoff({ retryMs, signal });
    for (let quietPolls = 0; quietPolls < QUIET_POLLS;) {
      reporter.status('Waiting until the source has finished moving slots', 'waiting');
      await sleep(POLL_MS);
      signal.throwIfAborted();
      const before = next.layout!;
      next.layout = (await next.currentLayout()) ?? before;
      try {
        quietPolls = (await next.isSettled()) && isSameDivision(before, next.layout) ? quietPolls + 1 : 0;
        backoff.noteProgress();
      } catch (error) {
        ignoreFailure(error);
        if (!(await backoff.wait())) throw error;
      }
    }
    return next;
  }

  /** Asks the nodes in turn. The one that has answered is asked first next time. */
  private async currentLayout(): Promise<Layout | undefined> {
    const { layout } = this;
    if (layout === undefined) return undefined;
    for (const node of [...layout.nodes, this.seed]) {
      const reply = await query(node, ['CLUSTER', 'SLOTS']).catch(ignoreFailure);
      if (reply === undefined) continue;
      const current = layoutOf(reply, this.serverAt);
      // A node that has just restarted, joined or left does not know all slots.
      if (current.shardOfSlot.some((shard, slot) => shard < 0 && layout.shardOfSlot[slot] >= 0)) continue;
      return { ...current, nodes: [node, ...current.nodes.filter(({ name }) => name !== node.name)] };
    }
    return undefined;
  }
}

function isSameDivision(a: Layout, b: Layout): boolean {
  return a.shardOfSlot.every((shard, slot) => shard === b.shardOfSlot[slot]);
}

/** Marks the slots in the node's own line of CLUSTER NODES. Returns undefined if it lists a move, as in `[12->-id]`. */
function settledSlotsOf(nodes: string): Uint8Array | undefined {
  const ranges = /^\S+ \S+ myself.*/m.exec(nodes)?.[0].trim().split(' ').slice(FIELDS_BEFORE_SLOTS);
  if (ranges === undefined || ranges.some((range) => range.startsWith('['))) return undefined;
  const slots = new Uint8Array(SLOT_COUNT);
  for (const [first, last = first] of ranges.map((range) => range.split('-').map(Number)))
    slots.fill(1, first, last + 1);
  return slots;
}

/** Runs one command on a connection of its own, without retries. */
export function query(server: Server, words: readonly string[]): Promise<RespValue> {
  return Connection.use(server, { retryMs: 0, maxSilenceMs: MAX_QUERY_MS }, (connection) => connection.call(words));
}

export function ignoreFailure(error: unknown): undefined {
  if (!(error instanceof ToolError || error instanceof FetchError)) throw error;
}

function layoutOf(reply: RespValue, serverAt: ServerAt): Layout {
  const shardOfSlot = new Int16Array(SLOT_COUNT).fill(-1);
  const primaries: Server[] = [];
  const nodes = new Map<string, Server>();
  for (const [from, to, ...owners] of listOf(reply)
    .map(listOf)
    .toSorted((a, b) => Number(a[0]) - Number(b[0]))) {
    const servers = owners
      .map(listOf)
      .map(([host, port]) => serverAt((host && textOf(host)) || undefined, Number(port)));
    for (const server of servers) nodes.set(server.name, server);
    const known = primaries.findIndex(({ name }) => name === servers[0].name);
    shardOfSlot.fill(known >= 0 ? known : primaries.push(servers[0]) - 1, Number(from), Number(to) + 1);
  }
  return { shardOfSlot, primaries, nodes: [...nodes.values()] };
}
