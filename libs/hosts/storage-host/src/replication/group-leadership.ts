/**
 * Tracks which groups this node leads, as agreed by their owners (libs/durability/ownership), and how far each is
 * committed. It carries out the decisions of the ownership protocol: saving seals, starting epochs with a record, and
 * requesting log tails.
 */
import type { RoutingTable } from '#libs/control/cluster';
import {
  absentOf,
  type DeadlineExtension,
  FORGOTTEN,
  NOWHERE,
  OWNERSHIP_TIMES,
  type OwnershipEffect,
  OwnershipNode,
  type PartitionAssignment,
  type Position,
  type SealRecord,
  type ShardLog,
  type StopReason,
  type TailTransfer,
  type TailRequest,
} from '#libs/durability/ownership';
import { CommitTracker, factorOf, groupOf, type GroupPositions, partitionOf } from '#libs/durability/replication';
import { partitionCell } from '#libs/protocol/wire';
import type { NodeStores } from '../node/node-stores.js';
import { assignmentOf, isHolder, isShared, isStillUp } from './group-roles.js';
import { NodeNumbers } from './node-numbers.js';
import type { Seals } from '../persistence/seals.js';

export interface GroupLeadershipParts {
  readonly nodeId: string;
  readonly stores: NodeStores;
  readonly seals: Seals;
  readonly lostAfterMs: number;
  nowMs(): number;
  readonly extensionFor: DeadlineExtension;
  /** Whether the table lists a node as reachable. */
  isUp(nodeId: string): boolean;
  /** Whether this process is, or is to be, an owner of the partition. */
  holds(partition: number): boolean;
  /** Whether this node must neither seal nor grant leases, for example because its data folder may be an old copy. */
  abstains(group: number): boolean;
  /** Whether the group can commit nothing, because too many owners have no disk space for records. */
  isStalled(group: number): boolean;
  /** Sends a frame to another owner. */
  send(to: string, frame: Uint8Array): void;
  /** Called when seals could not be saved. They are retried, and everything that depends on them keeps waiting. */
  onSealsRefused(error: Error): void;
  /** Called when seals have been saved, for which other owners may be waiting. */
  onSealsSaved(): void;
  /** Called before the record that begins an epoch. `members` must receive the group's records. */
  onStart(group: number, epoch: number, members: ReadonlySet<string>): void;
  /** Called if the new epoch may lack committed records. */
  onMinority(group: number): void;
  onServe(group: number, epoch: number): void;
  /** Called when this node stops executing the group's operations. It still finishes those in progress. */
  onFinish(group: number): void;
  /** Whether clients wait for records of the group to be committed. */
  isAwaited(group: number): boolean;
  onStop(group: number, epoch: number, reason: StopReason): void;
  startTransfer(transfer: TailTransfer): void;
  fetch(request: TailRequest): void;
}

/** The state of a group whose epoch is starting. */
interface Start {
  /** The sequence of the record that begins the epoch. */
  readonly sequence: number;
  /** The owners that have lost their log position. */
  readonly forgotten: ReadonlySet<string>;
}

export class GroupLeadership implements ShardLog {
  readonly node: OwnershipNode;
  readonly tracker: CommitTracker;
  readonly numbers = new NodeNumbers();
  /** Incremented whenever this node starts or stops leading a group. `generations` counts per group. */
  generation = 0;
  readonly generations: Uint32Array;
  readonly positions: GroupPositions;
  /** By group, the latest assignment from the table. */
  private readonly assignments = new Map<number, PartitionAssignment>();
  private readonly starting = new Map<number, Start>();
  /** By group, the epoch that earlier processes of this node had sealed. */
  private readonly sealedBeforeStart: Uint32Array;
  /** The seals whose write failed. */
  private refused: SealRecord[] = [];

  constructor(private readonly parts: GroupLeadershipParts) {
    const { nodeId, stores, seals } = parts;
    this.positions = stores.positions;
    this.sealedBeforeStart = seals.stored.slice();
    this.generations = new Uint32Array(this.positions.groupCount);
    this.tracker = new CommitTracker(this.positions.groupCount, this.numbers.of(nodeId));
    const times = { ...OWNERSHIP_TIMES, lostAfterMs: parts.lostAfterMs };
    const { extensionFor, isUp } = parts;
    this.node = new OwnershipNode({
      self: nodeId,
      stored: seals.stored,
      nowMs: parts.nowMs(),
      log: this,
      times,
      // A node that was marked down while it was busy must not delay a promotion.
      extensionFor: (owners, nowMs) => extensionFor(owners.filter(isUp), nowMs),
      isUp,
    });
  }

  /**
   * Whether any group has several owners, or had when its epoch began. Their commits are tracked until the epoch ends.
   */
  get isShared(): boolean {
    return this.assignments.size > 0 || this.tracker.ledCount > 0;
  }

  /** Applies the table's assignment of a partition with several owners. `before` is the previous table. */
  assign(routing: RoutingTable, partition: number, before: RoutingTable | undefined): void {
    const { stores } = this.parts;
    for (const factor of stores.factorsInUse()) {
      const assignment = assignmentOf(routing, partition, factor, stores.isSafe(factor));
      const { partition: group, epoch, owners, outgoing } = assignment;
      const known = this.assignments.get(group);
      if (known !== undefined && isSameAssignment(known, assignment)) continue;
      this.assignments.set(group, assignment);
      const predecessor = isStillUp(known?.candidate, before, routing) ? known?.candidate : undefined;
      this.node.assign({ ...assignment, predecessor }, this.parts.nowMs());
      // Within an epoch, the only changes are that outgoing owners are removed and others become absent.
      if (known?.epoch === epoch && this.tracker.leads(group) && this.node.stateOf(group, epoch) !== undefined) {
        this.tracker.configure(group, this.numbersOf(owners), this.numbersOf(outgoing));
      }
    }
  }

  /**
   * Seals the table's epochs, which are at least as high as any that this node sealed in a folder that it has lost. A
   * deposed primary then gets no leases from this node, and this node cannot begin one of these epochs a second time.
   */
  restoreSeals(routing: RoutingTable): void {
    const factors = new Set(routing.table.stores.map(({ replicas }) => replicas));
    for (let partition = 0; partition < routing.partitionCount; partition++) {
      if (!isShared(routing, partition)) continue;
      for (const factor of factors) this.node.admits(groupOf(partition, factor), routing.epochOf[partition]);
    }
  }

  /**
   * Saves the seals that a table will need, while the present epochs are still served. The promotions then wait for no disk.
   * Also calls back if the write fails.
   */
  prepare(routing: RoutingTable, done: () => void): void {
    const { nodeId, stores } = this.parts;
    const seals: SealRecord[] = [];
    for (const factor of stores.factorsInUse()) {
      routing.epochOf.forEach((epoch, partition) => {
        const group = groupOf(partition, factor);
        const isNext = this.node.sealedEpoch(group) > 0 && this.node.needsSaving(group, epoch);
        if (!isNext || !isShared(routing, partition) || this.parts.abstains(group)) return;
        if (isHolder(routing, partition, factor, nodeId)) seals.push({ partition: group, epoch });
      });
    }
    if (seals.length === 0) done();
    else this.save(seals, done);
  }

  /** Call this periodically. */
  tick(): void {
    this.node.tick(this.parts.nowMs());
    for (const group of this.starting.keys()) if (this.parts.isStalled(group)) this.noteStarted(group);
    if (this.refused.length === 0) return;
    const seals = this.refused;
    this.refused = [];
    this.save(seals);
  }

  /** Leads the partition as its sole owner. Returns false if this node knows a later epoch than the table's. */
  leadAlone(partition: number, epoch: number): boolean {
    let isLeading = true;
    for (const group of this.parts.stores.groupsIn(partition)) {
      const wasAlone = !this.assignments.delete(group) && this.node.isServing(group);
      if (!this.node.leadAlone(group, epoch, this.parts.nowMs())) isLeading = false;
      else if (this.tracker.leads(group)) this.tracker.configure(group, this.numbersOf([this.parts.nodeId]), []);
      if (!wasAlone) this.turnOver(group);
    }
    return isLeading;
  }

  /** Returns the other nodes that must receive the group's records. Empty for a partition with a sole owner. */
  othersOf(group: number): ReadonlySet<string> {
    const assignment = this.assignments.get(group);
    if (assignment === undefined) return new Set();
    const others = new Set([...assignment.owners, ...assignment.outgoing]);
    others.delete(this.parts.nodeId);
    return others;
  }

  /** Whether the table names this node as the leader of a group with several owners. */
  isCandidate(group: number): boolean {
    return this.assignments.get(group)?.candidate === this.parts.nodeId;
  }

  /** Ends this node's part in a group that has no stores in this epoch. */
  retire(group: number, epoch: number): void {
    if ((this.assignments.get(group)?.epoch ?? 0) >= epoch) return;
    this.assignments.delete(group);
    this.node.onRefused(group, epoch);
  }

  /** Whether this node is to lead the group and send its records to the other node. */
  sendsTo(group: number, nodeId: string): boolean {
    const assignment = this.assignments.get(group);
    if (assignment?.candidate !== this.parts.nodeId || nodeId === assignment.candidate) return false;
    return assignment.owners.includes(nodeId) || assignment.outgoing.includes(nodeId);
  }

  /** Whether this node serves all groups of the partition that are assigned to it. */
  isServing(partition: number): boolean {
    return !this.parts.stores.groupsIn(partition).some((group) => this.isUnserved(group));
  }

  /** Whether this node does not serve the group, although no other node is assigned to it. */
  isUnserved(group: number): boolean {
    if (this.node.isServing(group)) return false;
    const assignment = this.assignments.get(group);
    return assignment === undefined || assignment.candidate === this.parts.nodeId;
  }

  /** Whether this node leads the group, and no other node can have taken over yet. */
  isCertain(group: number): boolean {
    if (!this.node.isServing(group)) return false;
    return this.isAlone(group) || this.node.holds(group, this.parts.nowMs());
  }

  /** Returns until when {@link isCertain} holds for all groups of the partition, unless this node stops by itself. */
  certainUntilMs(partition: number): number {
    const { node } = this;
    let untilMs = Infinity;
    for (const factor of this.parts.stores.factorsInUse()) {
      const group = groupOf(partition, factor);
      if (!node.isServing(group)) return -Infinity;
      if (!this.isAlone(group)) untilMs = Math.min(untilMs, node.validUntilMs[group]);
    }
    return untilMs;
  }

  /** Whether this node is the only owner of a group that it leads. */
  isAlone(group: number): boolean {
    return !this.assignments.has(group);
  }

  /** Records that a member durably has all records of the group up to `sequence`. */
  acknowledged(group: number, nodeId: string, sequence: number): void {
    this.tracker.acknowledge(group, this.numbers.of(nodeId), sequence);
  }

  /** Whether {@link advance} has anything to do. */
  get isDue(): boolean {
    return this.tracker.isAnyTouched || this.node.hasEffects || !this.node.isSteady;
  }

  /** Carries out pending effects. Returns the groups in which the commit position or a member has advanced. */
  advance(): readonly number[] {
    if (!this.node.isSteady) this.node.finishStepDowns(this.parts.nowMs());
    for (let effects = this.node.takeEffects(); effects.length > 0; effects = this.node.takeEffects()) {
      for (const effect of effects) this.carryOut(effect);
    }
    const touched = this.tracker.takeTouched();
    if (this.starting.size > 0) for (const group of touched) this.noteStarted(group);
    return touched;
  }

  lastPosition(group: number): Position {
    const { positions } = this;
    if (!positions.isLost(group)) return this.isEmptied(group) ? FORGOTTEN : positions.floor(group);
    return this.isSoleOwner(group) ? NOWHERE : FORGOTTEN;
  }

  isAwaited(group: number): boolean {
    return this.parts.isAwaited(group);
  }

  revokeReads(group: number): boolean {
    return this.parts.stores.leases.revoke(partitionCell(partitionOf(group)));
  }

  /** Data recovered from the log counts even before a table lists this process, unless the folder is being checked. */
  isHeld(group: number): boolean {
    if (this.parts.abstains(group)) return false;
    const { epochs, incomplete } = this.positions;
    return epochs[group] > 0 || incomplete[group] === 1 || this.parts.holds(partitionOf(group));
  }

  /** A sole owner continues with the data that it has. */
  isWhole(group: number): boolean {
    return this.positions.incomplete[group] === 0 || this.isSoleOwner(group);
  }

  fetchTail(request: TailRequest): void {
    this.parts.fetch(request);
    this.node.askForTail(request);
  }

  sendTail(transfer: TailTransfer): void {
    this.parts.startTransfer(transfer);
  }

  appendEpochStarted(group: number, epoch: number, forgotten: ReadonlySet<string>, isMinority: boolean): void {
    // A sole owner whose seal is already saved gets here while the end of its previous epoch is still queued.
    for (const effect of this.node.takeEffectsOf(group)) this.carryOut(effect);
    // The other nodes may have replied after they stopped being owners. This node then continues alone.
    const { owners, outgoing } = this.assignments.get(group) ?? { owners: [this.parts.nodeId], outgoing: [] };
    this.parts.onStart(group, epoch, this.othersOf(group));
    if (isMinority) this.parts.onMinority(group);
    this.parts.stores.startEpoch(group, epoch, isMinority);
    const sequence = this.positions.sequences[group];
    this.starting.set(group, { sequence, forgotten });
    this.tracker.lead(group, sequence, this.numbersOf(owners), this.numbersOf(outgoing));
  }

  /**
   * Whether an earlier process sealed an epoch of an `available` group of which this node has no record, as after its log
   * was removed. The node may have acknowledged records, so it must not count as intact. Unlike a lost group, this one can
   * still be led from here, so that the store continues if no owner has anything.
   */
  private isEmptied(group: number): boolean {
    if (this.sealedBeforeStart[group] === 0 || this.positions.floor(group).epoch > 0) return false;
    if (this.parts.stores.ofGroup(group).length === 0) return false;
    const factor = factorOf(group);
    return factor > 1 && !this.parts.stores.isSafe(factor) && !this.isSoleOwner(group);
  }

  private isSoleOwner(group: number): boolean {
    return this.assignments.has(group) && this.othersOf(group).size === 0;
  }

  private noteStarted(group: number): void {
    const start = this.starting.get(group);
    if (start === undefined || !this.hasStarted(group, start)) return;
    this.starting.delete(group);
    this.node.onStarted(group, this.positions.epochs[group]);
  }

  /**
   * Whether the start record is committed, or on a majority of the owners that are neither absent nor have lost their
   * log.
   *
   * A group that cannot commit for lack of disk space starts anyway, so that reads at ONE continue. This node has every
   * committed record, and replies at higher levels still wait for the commit. A change of owners must wait, because the
   * start releases the outgoing owners.
   */
  private hasStarted(group: number, { sequence, forgotten }: Start): boolean {
    if (this.tracker.committed[group] >= sequence) return true;
    const assignment = this.assignments.get(group);
    if (assignment === undefined) return false;
    const { owners, outgoing, absent } = assignment;
    if (outgoing.length === 0 && this.parts.isStalled(group)) return true;
    const isExcused = (owner: string, isPair: boolean): boolean =>
      absent?.includes(owner) === true || ((isPair || absent !== undefined) && forgotten.has(owner));
    const isEnough = (set: readonly string[]): boolean => {
      // With two owners, every later epoch asks the intact one, so the other need not be resynced first.
      const counting = set.filter((owner) => !isExcused(owner, set.length === 2));
      const has = counting.filter((owner) => this.tracker.isAt(group, this.numbers.of(owner), sequence)).length;
      return counting.length === 0 || 2 * has > counting.length;
    };
    return isEnough(owners) && (outgoing.length === 0 || isEnough(outgoing));
  }

  private carryOut(effect: OwnershipEffect): void {
    const { parts } = this;
    switch (effect.kind) {
      case 'send':
        return parts.send(effect.to, effect.frame);
      case 'save':
        return this.save(effect.seals);
      case 'serve':
        this.turnOver(effect.partition);
        return parts.onServe(effect.partition, effect.epoch);
      case 'finish':
        return parts.onFinish(effect.partition);
      case 'stop':
        this.turnOver(effect.partition);
        this.starting.delete(effect.partition);
        this.tracker.resign(effect.partition);
        return parts.onStop(effect.partition, effect.epoch, effect.reason);
    }
  }

  private turnOver(group: number): void {
    this.generation++;
    this.generations[group]++;
  }

  private save(seals: readonly SealRecord[], done?: () => void): void {
    const { parts } = this;
    parts.seals.save(seals, (error) => {
      if (error === undefined) {
        this.node.onSealsSaved(seals, parts.nowMs());
        parts.onSealsSaved();
      } else {
        this.refused.push(...seals);
        parts.onSealsRefused(error);
      }
      done?.();
    });
  }

  private numbersOf(nodeIds: readonly string[]): readonly number[] {
    return nodeIds.map((nodeId) => this.numbers.of(nodeId));
  }
}

function isSameAssignment(a: PartitionAssignment, b: PartitionAssignment): boolean {
  return a.epoch === b.epoch && a.outgoing.length === b.outgoing.length && absentOf(a).join() === absentOf(b).join();
}
