/**
 * Handles replicas whose logs have diverged from this primary's. Changes that only the replica has are settled before a
 * snapshot replaces its data. The replication links poll {@link mayReplace}, and continue with the group once it
 * returns true.
 */
import { encodeNodeNotice } from '#libs/control/cluster';
import {
  CONFLICT_BOUNDS,
  CONFLICT_TIMES,
  contains,
  decodeSuffixAnswer,
  encodeSuffixAsked,
  type KeyChange,
  type KeyName,
} from '#libs/durability/conflicts';
import { DecodeError } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import { factorOf, partitionOf, type TailOutcome, type TailRead, type TailVisitor } from '#libs/durability/replication';
import type { RequestOutcome } from '#libs/foundation/ports';
import type { DeadlineExtensions } from '#libs/hosts/cluster-member';
import { partitionCell, type Subjects } from '#libs/protocol/wire';
import type { NodeStores } from '../node/node-stores.js';
import type { StoragePorts } from '../context/storage-ports.js';
import type { SettledOutcome } from '../stats/store-statistics.js';
import type { ConflictWriter } from './conflict-writer.js';
import { type LossReason, Reconciliation } from './reconciliation.js';

/** How long a replica has to request its snapshot after its divergent changes were settled. */
const REMEMBERED_MS = 60_000;

export interface ReconcilerParts {
  readonly ports: StoragePorts;
  readonly extensions: DeadlineExtensions;
  readonly subjects: Subjects;
  readonly nodeId: string;
  readonly stores: NodeStores;
  readonly writer: ConflictWriter;
  /** Whether this node has begun an epoch of the group. It may need this very replica before it can serve. */
  leads(group: number): boolean;
  readTail(read: TailRead, visit: TailVisitor, done: (outcome: TailOutcome) => void): void;
  /** Makes replication check the replica's group again. */
  resume(group: number, peer: string): void;
  scheduleTurn(): void;
}

interface Settled {
  readonly last: Position;
  readonly untilMs: number;
}

export class Reconciler {
  /** The number of suffixes that were discarded since the start, by reason. */
  readonly losses = new Map<LossReason | 'no-primary', number>();
  /** One at a time per group, because each changes the data that the next is compared with. */
  private readonly active = new Map<number, Reconciliation>();
  /** By group and node. */
  private readonly settled = new Map<string, Settled>();

  constructor(private readonly parts: ReconcilerParts) {}

  get wantsTurn(): boolean {
    if (this.active.size === 0 || this.parts.stores.isSwitching) return false;
    for (const reconciliation of this.active.values()) if (this.mayStep(reconciliation)) return true;
    return false;
  }

  /**
   * Whether a replica that cannot continue after its last record may have its data replaced. If false, ask again later.
   */
  mayReplace(group: number, peer: string, last: Position): boolean {
    const { parts, active, settled } = this;
    const { positions } = parts.stores;
    if (last.epoch === 0 || contains(positions.vector(group), last)) return true;
    if (!parts.leads(group)) {
      this.logLoss(group, peer, 'no-primary');
      return true;
    }
    const known = settled.get(nameOf(group, peer));
    if (known?.last.epoch === last.epoch && known.last.sequence === last.sequence) return true;
    if (active.has(group) || active.size >= CONFLICT_BOUNDS.maxAtOnce) return false;
    const settle = (ours: KeyChange | undefined, theirs: KeyChange) => this.settle(group, ours, theirs);
    const { readTail } = parts;
    const isSafe = (): boolean => parts.stores.isSafe(factorOf(group));
    const isLocked = ({ storeId, key }: KeyName): boolean =>
      parts.stores.byId.get(storeId)?.transactions.isLocked(key, 0, key.length) === true;
    const isRelocated = ({ storeId, partition, key }: KeyName): boolean => {
      const homes = parts.stores.byId.get(storeId)?.homes;
      return homes !== undefined && (homes.isAway(partition, key) || homes.isFrozen(key, 0, key.length));
    };
    const begun = new Reconciliation(group, peer, last, this.nowMs, {
      positions,
      isSafe,
      isLocked,
      isRelocated,
      readTail,
      settle,
    });
    active.set(group, begun);
    this.ask(begun);
    return false;
  }

  /** Call this at the end of each turn, once its events are in the log. */
  step(): void {
    if (this.active.size === 0 || this.parts.stores.isSwitching) return;
    for (const reconciliation of this.active.values()) {
      if (!this.parts.leads(reconciliation.group)) this.active.delete(reconciliation.group);
      else {
        if (this.mayStep(reconciliation)) reconciliation.step();
        if (reconciliation.phase === 'over') this.end(reconciliation);
      }
    }
  }

  /** Call this about every 50 ms. */
  tick(): void {
    const { nowMs } = this;
    for (const [name, { untilMs }] of this.settled) if (nowMs >= untilMs) this.settled.delete(name);
    for (const reconciliation of this.active.values()) {
      const limitMs = CONFLICT_TIMES.patienceMs + this.parts.extensions.extensionFor([reconciliation.peer], nowMs);
      if (nowMs - reconciliation.sinceMs >= limitMs) reconciliation.giveUp('too-slow');
      else if (reconciliation.phase === 'asking' && !reconciliation.isAsked) this.ask(reconciliation);
    }
  }

  /** A step may change any key of its partition, so gateways must not have them. */
  private mayStep({ wantsTurn, group }: Reconciliation): boolean {
    return wantsTurn && this.parts.stores.leases.revoke(partitionCell(partitionOf(group)));
  }

  private get nowMs(): number {
    return this.parts.ports.clock.monotonicMs();
  }

  private ask(reconciliation: Reconciliation): void {
    const { ports, subjects, stores } = this.parts;
    const { group, peer } = reconciliation;
    const vector = stores.positions.vector(group);
    const question = encodeSuffixAsked({ group, vector, ...reconciliation.question });
    reconciliation.isAsked = true;
    ports.data.request(subjects.suffixOf(peer), question, CONFLICT_TIMES.pageMs, (outcome) => {
      reconciliation.isAsked = false;
      this.onOutcome(reconciliation, outcome);
      this.parts.scheduleTurn();
    });
  }

  /** A failed request is repeated at the next tick, until the reconciliation times out. */
  private onOutcome(reconciliation: Reconciliation, outcome: RequestOutcome): void {
    if (!outcome.ok || this.active.get(reconciliation.group) !== reconciliation) return;
    try {
      reconciliation.onAnswer(decodeSuffixAnswer(outcome.message.payload));
      if (reconciliation.phase === 'asking') this.ask(reconciliation);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      reconciliation.giveUp('gone');
    }
  }

  private settle(group: number, ours: KeyChange | undefined, theirs: KeyChange): SettledOutcome | undefined {
    const { stores, writer, ports } = this.parts;
    const store = stores.byId.get(theirs.name.storeId);
    // Skip keys of dropped stores and keys outside the group.
    if (store?.groupIn(theirs.name.partition) !== group) return undefined;
    const outcome = writer.settle(store, ours, theirs, Math.floor(ports.clock.wallMs()));
    store.statistics.conflicts[outcome]++;
    return outcome;
  }

  private end(reconciliation: Reconciliation): void {
    const { group, peer, last, loss, counts, unacknowledged } = reconciliation;
    this.active.delete(group);
    this.settled.set(nameOf(group, peer), { last, untilMs: this.nowMs + REMEMBERED_MS });
    if (loss !== undefined) this.logLoss(group, peer, loss);
    else {
      const hasSettled = Object.values(counts).some((count) => count > 0) || unacknowledged > 0;
      if (hasSettled) this.logSettled(group, peer, counts, unacknowledged);
      for (const reason of reconciliation.partialLosses) this.logLoss(group, peer, reason);
    }
    this.parts.resume(group, peer);
  }

  private logSettled(group: number, peer: string, counts: Reconciliation['counts'], unacknowledged: number): void {
    const partition = partitionOf(group);
    const { ports, nodeId } = this.parts;
    const details = { partition, from: peer, ...counts, unacknowledged };
    ports.logger.log('INFO', 'REPLICATION', `what ${peer} alone had of partition ${partition} is settled`, {
      nodeId,
      details,
    });
    this.publish('ConflictsSettled', {
      partition: `${partition}`,
      nodeId: peer,
      adopted: `${counts.adopted}`,
      theirs: `${counts.theirs}`,
      ours: `${counts.ours}`,
      merged: `${counts.merged}`,
      refused: `${counts['no-room']}`,
    });
  }

  private logLoss(group: number, peer: string, reason: LossReason | 'no-primary'): void {
    const partition = partitionOf(group);
    const { ports, nodeId } = this.parts;
    this.losses.set(reason, (this.losses.get(reason) ?? 0) + 1);
    const message = `changes of partition ${partition} that only ${peer} had, if any, are lost: ${LOSS_TEXTS[reason]}`;
    ports.logger.log('WARN', 'REPLICATION', message, { nodeId, details: { partition, from: peer, reason } });
    this.publish('ChangesLost', { partition: `${partition}`, nodeId: peer, reason });
  }

  private publish(name: 'ConflictsSettled' | 'ChangesLost', fields: Readonly<Record<string, string>>): void {
    const { ports, subjects } = this.parts;
    ports.control.publish(subjects.clusterEvent(name), encodeNodeNotice(name, ports.clock.wallMs(), fields));
  }
}

const LOSS_TEXTS: Readonly<Record<LossReason | 'no-primary', string>> = {
  collections:
    'changes of hashes, lists, sets, sorted sets and streams are never adopted; its other changes were settled',
  transactions:
    'changes made by transactions and scripts, and changes of locked keys, are never adopted; its other changes were settled',
  moves:
    'it moved data to keys that could not be adopted, so the source keys were kept; its other changes were settled',
  relocated: 'a change of prefixes has moved their keys to other partitions; its other changes were settled',
  gone: 'its log does not reach back to where it went another way',
  'too-long': 'they are too many',
  'no-history': 'the log here does not reach back to where it went another way',
  'too-slow': 'they could not be read in time',
  'no-primary': 'it gave them up for those of another owner before one of them led',
};

function nameOf(group: number, peer: string): string {
  return `${group}/${peer}`;
}
