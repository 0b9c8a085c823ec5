/**
 * Lets this node serve reads as a replica, for stores that permit it (`replica_staleness_ms`). The node polls its
 * primaries for their positions several times per shortest bound, even when idle, and so knows how stale its entries
 * are.
 */
import { NO_NODE } from '#libs/control/cluster';
import { groupOf } from '#libs/durability/replication';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { BusSubscription } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeState } from '../context/node-state.js';
import type { NodeReplication } from '../replication/node-replication.js';
import type { NodeStores } from '../node/node-stores.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { StoreShards } from '../stores/store-shards.js';
import { LedPositionsWriter, readLedPositions } from './led-positions.js';
import { ReplicaFreshness } from './replica-freshness.js';

/** The number of polls per shortest staleness bound. A poll times out after that bound. */
const QUESTIONS_PER_BOUND = 4;

export interface ReplicaReadsParts {
  readonly ports: StoragePorts;
  readonly subjects: Subjects;
  readonly nodeId: string;
  readonly stores: NodeStores;
  readonly state: NodeState;
  readonly replication: Pick<NodeReplication, 'leadership' | 'routing'>;
}

export class ReplicaReads {
  private readonly freshness: ReplicaFreshness;
  private readonly writer = new LedPositionsWriter();
  private askedAtMs = -Infinity;
  private guard: (action: () => void) => void = (action) => action();

  constructor(private readonly parts: ReplicaReadsParts) {
    this.freshness = new ReplicaFreshness(parts.stores.positions);
  }

  /** Serves the polls of replicas. `guard` wraps the decoding of received messages. */
  subscribe(guard: (action: () => void) => void): BusSubscription {
    const { ports, subjects, nodeId } = this.parts;
    this.guard = guard;
    return ports.data.subscribe(subjects.positionsOf(nodeId), ({ replyTo }) => {
      if (replyTo !== undefined) ports.data.publish(replyTo, this.positions());
    });
  }

  /** Whether this node's replica of the store's partition is within the store's staleness bound. */
  mayAnswer(store: StoreShards, partition: number): boolean {
    const { replication, ports, state } = this.parts;
    const { replicaStalenessMs } = store.definition;
    if (replicaStalenessMs === 0 || partition >= this.parts.stores.positions.partitionCount) return false;
    const group = store.groupIn(partition);
    if (!state.ownership.isOwner(partition) || replication.leadership.node.hasBegun(group)) return false;
    return this.freshness.ageMs(group, ports.clock.monotonicMs()) <= replicaStalenessMs;
  }

  tick(nowMs: number): void {
    const shortestMs = Math.min(...this.permitting().map(({ definition }) => definition.replicaStalenessMs));
    if (shortestMs === Infinity || nowMs - this.askedAtMs < shortestMs / QUESTIONS_PER_BOUND) return;
    this.askedAtMs = nowMs;
    for (const primary of this.primaries()) this.ask(primary, nowMs, shortestMs);
  }

  private permitting(): StoreShards[] {
    return [...this.parts.stores.byId.values()].filter(
      ({ definition, factor }) => factor > 1 && definition.replicaStalenessMs > 0,
    );
  }

  /** Returns the nodes that this node replicates from. */
  private primaries(): ReadonlySet<string> {
    const { nodeId, state } = this.parts;
    const { routing } = this.parts.replication;
    const found = new Set<string>();
    if (routing === undefined) return found;
    routing.servingOf.forEach((node, partition) => {
      if (node !== NO_NODE && state.ownership.isOwner(partition)) found.add(routing.nodes[node].nodeId);
    });
    found.delete(nodeId);
    return found;
  }

  private ask(primary: string, nowMs: number, deadlineMs: number): void {
    const { ports, subjects, stores } = this.parts;
    ports.data.request(subjects.positionsOf(primary), NO_BYTES, deadlineMs, (outcome) => {
      if (!outcome.ok) return;
      this.guard(() => {
        readLedPositions(outcome.message.payload, stores.positions.partitionCount, (group, last) =>
          this.freshness.note(group, last, nowMs),
        );
      });
    });
  }

  /** Omits groups that may have another primary by now. */
  private positions(): Uint8Array {
    const { stores, nodeId } = this.parts;
    const { writer } = this;
    const { epochs, sequences } = stores.positions;
    const { routing, leadership } = this.parts.replication;
    const factors = new Set(this.permitting().map(({ factor }) => factor));
    writer.begin();
    for (const partition of routing?.partitionsOf(routing.nodeIndexOf(nodeId)) ?? []) {
      for (const factor of factors) {
        const group = groupOf(partition, factor);
        if (leadership.isCertain(group)) writer.add(group, epochs[group], sequences[group]);
      }
    }
    return writer.finish();
  }
}
