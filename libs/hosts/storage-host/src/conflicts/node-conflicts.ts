/**
 * Conflict resolution in one storage node. As a primary, the node merges the records that only a divergent replica has.
 * As a replica, it sends such records to its primary. Resolution compares timestamps, so clock skew is monitored too.
 */
import type { RoutingTable } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { Position } from '#libs/durability/ownership';
import { largestMessageBytes, type BusSubscription } from '#libs/foundation/ports';
import type { DeadlineExtensions } from '#libs/hosts/cluster-member';
import type { Subjects } from '#libs/protocol/wire';
import type { DivergenceResolver, NodeReplication } from '../replication/node-replication.js';
import type { NodeStores } from '../node/node-stores.js';
import type { StorageOptions } from '../context/options.js';
import type { TurnClock } from '../persistence/turn-clock.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { ClockWatch } from './clock-watch.js';
import { ConflictWriter } from './conflict-writer.js';
import { Reconciler } from './reconciler.js';
import { SuffixSender } from './suffix-sender.js';

export interface NodeConflictsParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly extensions: DeadlineExtensions;
  readonly subjects: Subjects;
  readonly stores: NodeStores;
  /** The events of the current turn. */
  readonly events: EventBatch;
  readonly hybridClock: TurnClock;
  readonly replication: NodeReplication;
}

export class NodeConflicts implements DivergenceResolver {
  private readonly reconciler: Reconciler;
  private readonly clock: ClockWatch;

  constructor(private readonly parts: NodeConflictsParts) {
    const { ports, options, subjects, events, stores, replication, hybridClock: turns } = parts;
    const { leadership, links, records } = replication;
    const { nodeId, cluster, maxClockSkewMs: maxSkewMs } = options;
    this.clock = new ClockWatch({ ports, nodeId, cluster, maxSkewMs, turns });
    this.reconciler = new Reconciler({
      ports,
      extensions: parts.extensions,
      subjects,
      stores,
      nodeId,
      writer: new ConflictWriter(events, stores),
      leads: (group) => leadership.node.hasBegun(group),
      scheduleTurn: () => replication.scheduleTurn(),
      readTail: (read, visit, done) => records.read(read, visit, done),
      resume: (group, peer) => links.links.get(peer)?.link.recheck(group, stores.positions.epochs[group]),
    });
  }

  /** How far this node's clock is ahead of the median of the other nodes. */
  get clockAheadMs(): number {
    return this.clock.aheadMs;
  }

  /** See {@link ClockWatch.errorMs}. */
  get clockErrorMs(): number | undefined {
    return this.clock.errorMs;
  }

  /** The number of divergent log suffixes that were discarded unresolved, by reason. */
  get losses(): ReadonlyMap<string, number> {
    return this.reconciler.losses;
  }

  /** Serves requests from primaries for this node's divergent records. */
  subscribe(): BusSubscription {
    const { ports, options, subjects, stores, replication } = this.parts;
    const { records } = replication;
    const { data } = ports;
    const maxPayloadBytes = largestMessageBytes(data);
    const sender = new SuffixSender({ positions: stores.positions, maxPayloadBytes, records, stores: stores.byId });
    return data.subscribe(subjects.suffixOf(options.nodeId), ({ payload, replyTo }) => {
      if (replyTo === undefined) return;
      replication.handleMessage(() => sender.answer(payload, (frame) => data.publish(replyTo, frame)));
    });
  }

  /** See {@link Reconciler.mayReplace}. */
  mayReplace(group: number, peer: string, last: Position): boolean {
    return this.reconciler.mayReplace(group, peer, last);
  }

  endTurn(): boolean {
    this.reconciler.step();
    return this.reconciler.wantsTurn;
  }

  tick(routing: RoutingTable | undefined): void {
    this.reconciler.tick();
    this.clock.tick(routing);
  }
}
