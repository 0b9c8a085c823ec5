/**
 * A storage node's part in conflicts: as a primary it settles what replicas alone have, as a replica it tells its primary of it. Both go by
 * times, so the clock is watched too.
 */
import type { RoutingTable } from '#libs/control/cluster';
import type { EventBatch } from '#libs/data/events';
import type { Position } from '#libs/durability/ownership';
import type { BusSubscription } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeStores } from '../node/node-stores.js';
import type { StorageOptions } from '../context/options.js';
import type { TurnClock } from '../persistence/turn-clock.js';
import type { GroupRecords } from '../replication/group-records.js';
import type { NodeLinks } from '../replication/node-links.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { ClockWatch } from './clock-watch.js';
import { ConflictWriter } from './conflict-writer.js';
import { Reconciler } from './reconciler.js';
import { SuffixLender } from './suffix-lender.js';

export interface NodeConflictsParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly subjects: Subjects;
  readonly stores: NodeStores;
  /** Of the turn under way. */
  readonly events: EventBatch;
  readonly links: NodeLinks;
  /** Whether this node has begun an epoch of the group: it may need this very replica to serve. */
  leads(group: number): boolean;
  readonly records: GroupRecords;
  readonly hybridClock: TurnClock;
  scheduleTurn(): void;
}

export class NodeConflicts {
  private readonly reconciler: Reconciler;
  private readonly clock: ClockWatch;

  constructor(private readonly parts: NodeConflictsParts) {
    const { ports, options, events, stores, links, records, hybridClock: turns } = parts;
    const { nodeId, cluster, maxClockSkewMs: maxSkewMs } = options;
    this.clock = new ClockWatch({ ports, nodeId, cluster, maxSkewMs, turns });
    this.reconciler = new Reconciler({
      ...parts,
      nodeId,
      writer: new ConflictWriter(events, stores),
      readTail: (read, visit, done) => records.read(read, visit, done),
      resume: (group, peer) => links.links.get(peer)?.link.askAnew(group, stores.positions.epochs[group]),
    });
  }

  /** By how much this node's time is ahead of that of most others. */
  get clockAheadMs(): number {
    return this.clock.aheadMs;
  }

  /** See {@link ClockWatch.errorMs}. */
  get clockErrorMs(): number | undefined {
    return this.clock.errorMs;
  }

  /** Replicas' suffixes of which nothing became, by reason. */
  get losses(): ReadonlyMap<string, number> {
    return this.reconciler.losses;
  }

  /** `run` is given what is to be done about each question. */
  subscribe(run: (action: () => void) => void): BusSubscription {
    const { ports, options, subjects, stores, records } = this.parts;
    const { data } = ports;
    const lender = new SuffixLender({ positions: stores.positions, maxPayloadBytes: data.maxPayloadBytes, records });
    return data.subscribe(subjects.suffixOf(options.nodeId), ({ payload, replyTo }) => {
      if (replyTo !== undefined) run(() => lender.answer(payload, (frame) => data.publish(replyTo, frame)));
    });
  }

  /** See {@link Reconciler.mayReplace}. */
  mayReplace(group: number, peer: string, last: Position): boolean {
    return this.reconciler.mayReplace(group, peer, last);
  }

  /** To be called at the end of each turn, once its events are in the log; whether there is more to do at once. */
  endTurn(): boolean {
    this.reconciler.step();
    return this.reconciler.wantsTurn;
  }

  /** To be called every 50 ms or so. */
  tick(routing: RoutingTable | undefined): void {
    this.reconciler.tick();
    this.clock.tick(routing);
  }
}
