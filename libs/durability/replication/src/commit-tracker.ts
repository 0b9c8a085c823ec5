/**
 * Tracks the commit position of each group that this node leads: the last record that is durable on a majority of the
 * configured owners. While owners are being replaced, it must also be durable on a majority of the outgoing owners
 * (Raft's joint consensus; Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, §6). Only
 * records of the leader's own epoch are counted. Earlier records are committed by the later ones (§5.4.2).
 *
 * The state is a struct of arrays by group and member. A member is an owner or outgoing owner of the group, including
 * this node. The host assigns each node a number.
 */
import { assert } from '#libs/foundation/kernel';
import { REPLICATION_BOUNDS } from './bounds.js';
import { denseIndex, denseLength } from './group.js';

const MEMBERS = REPLICATION_BOUNDS.maxMembers;

const OWNER = 1;
const OUTGOING = 2;
const NOBODY = -1;
const NO_GROUPS: readonly number[] = [];

export class CommitTracker {
  /** The last committed sequence by group. 0 if no record of this epoch is committed, or this node does not lead. */
  readonly committed: Float64Array;
  /** The last sequence that this node is known to have synced, by group that it owns alone and so does not track. */
  readonly syncedAlone: Float64Array;
  /** The sequence of the EpochStarted of the epoch that this node leads, or Infinity if it leads none. */
  private readonly epochStarts: Float64Array;
  private readonly memberCounts: Uint8Array;
  /** 1 if the group has outgoing owners. */
  private readonly isReplacing: Uint8Array;
  /** The distance between the members of a group in the next four arrays. */
  private readonly stride: number;
  private readonly nodes: Uint16Array;
  private readonly roles: Uint8Array;
  /** The last durable sequence of each member. */
  private readonly durable: Float64Array;
  /** The last sequence that each member is known to have synced. Members report that only on request. */
  private readonly synced: Float64Array;
  private readonly sorted = new Float64Array(MEMBERS);
  private readonly isTouched: Uint8Array;
  private touched: number[] = [];
  private led = 0;

  /** `self` is this node's number. */
  constructor(
    groupCount: number,
    private readonly self: number,
  ) {
    this.stride = denseLength(groupCount);
    this.committed = new Float64Array(groupCount);
    this.epochStarts = new Float64Array(denseLength(groupCount)).fill(Infinity);
    this.memberCounts = new Uint8Array(groupCount);
    this.isReplacing = new Uint8Array(groupCount);
    this.nodes = new Uint16Array(this.stride * MEMBERS);
    this.roles = new Uint8Array(this.stride * MEMBERS);
    this.durable = new Float64Array(this.stride * MEMBERS);
    this.synced = new Float64Array(this.stride * MEMBERS);
    this.syncedAlone = new Float64Array(groupCount);
    this.isTouched = new Uint8Array(groupCount);
  }

  /** Starts leading an epoch whose first record has the sequence `epochStart`. All members' progress starts at 0. */
  lead(group: number, epochStart: number, owners: readonly number[], outgoing: readonly number[]): void {
    this.resign(group);
    this.led++;
    this.epochStarts[denseIndex(group)] = epochStart;
    this.configure(group, owners, outgoing);
  }

  /** Changes the owners or the outgoing owners. Members that remain keep their progress. */
  configure(group: number, owners: readonly number[], outgoing: readonly number[]): void {
    const members = [...new Set([...owners, ...outgoing])];
    assert(owners.length > 0 && members.length <= MEMBERS, `group ${group}: ${members.length} members`);
    const durable = members.map((node) => this.durableAt(group, node));
    const synced = members.map((node) => this.synced[this.find(group, node)] ?? 0);
    this.memberCounts[group] = members.length;
    members.forEach((node, slot) => {
      const at = denseIndex(group) + slot * this.stride;
      this.nodes[at] = node;
      this.roles[at] = (owners.includes(node) ? OWNER : 0) | (outgoing.includes(node) ? OUTGOING : 0);
      this.durable[at] = durable[slot];
      this.synced[at] = synced[slot];
    });
    this.isReplacing[group] = outgoing.length > 0 ? 1 : 0;
    this.touch(group);
    this.advance(group);
  }

  resign(group: number): void {
    if (this.leads(group)) this.led--;
    this.committed[group] = 0;
    this.epochStarts[denseIndex(group)] = Infinity;
    this.memberCounts[group] = 0;
  }

  leads(group: number): boolean {
    return this.epochStarts[denseIndex(group)] !== Infinity;
  }

  /** The number of groups that this node leads and tracks. */
  get ledCount(): number {
    return this.led;
  }

  /** Records that all records up to `sequence` are durable on `node`. Ignored if the node is not a member. */
  acknowledge(group: number, node: number, sequence: number): void {
    const at = this.find(group, node);
    if (at < 0 || sequence <= this.durable[at]) return;
    this.durable[at] = sequence;
    this.touch(group);
    if (sequence > this.committed[group]) this.advance(group);
  }

  /** Resets the progress of a member that lost its data. Committed records stay committed. */
  forget(group: number, node: number): void {
    const at = this.find(group, node);
    if (at >= 0) this.durable[at] = this.synced[at] = 0;
  }

  /** Records that `node` has synced all records up to `sequence`, which must be of the current epoch. */
  noteSynced(group: number, node: number, sequence: number): void {
    const at = this.find(group, node);
    if (at >= 0) this.synced[at] = Math.max(this.synced[at], sequence);
    else if (node === this.self) this.syncedAlone[group] = Math.max(this.syncedAlone[group], sequence);
  }

  /** Whether a majority of the owners, and of the outgoing owners, has synced the record. */
  isSynced(group: number, sequence: number): boolean {
    if (!this.leads(group)) return this.syncedAlone[group] >= sequence;
    if (!this.isSyncedBy(group, OWNER, sequence)) return false;
    return this.isReplacing[group] === 0 || this.isSyncedBy(group, OUTGOING, sequence);
  }

  /** Returns the last sequence that is durable on all owners, but at most the committed sequence. */
  atAll(group: number): number {
    const owners = this.sort(group, OWNER, NOBODY);
    return owners === 0 ? 0 : Math.min(this.committed[group], this.sorted[owners - 1]);
  }

  /** Returns the last sequence that is durable on `count` owners other than this node. */
  atReplicas(group: number, count: number): number {
    return count > this.sort(group, OWNER, this.self) ? 0 : this.sorted[count - 1];
  }

  ownerCount(group: number): number {
    let count = 0;
    const end = this.memberCounts[group] * this.stride;
    for (let at = denseIndex(group); at < end; at += this.stride) if ((this.roles[at] & OWNER) !== 0) count++;
    return count;
  }

  /** Whether the record is durable on the member. */
  isAt(group: number, node: number, sequence: number): boolean {
    return this.durableAt(group, node) >= sequence;
  }

  /** Counts the owners on which the record is durable. Includes this node only if `isSelfCounted`. */
  ownersWith(group: number, sequence: number, isSelfCounted: boolean, ignored?: readonly number[]): number {
    let count = 0;
    const end = this.memberCounts[group] * this.stride;
    for (let at = denseIndex(group); at < end; at += this.stride) {
      if ((this.roles[at] & OWNER) === 0 || this.durable[at] < sequence) continue;
      if (ignored?.includes(this.nodes[at]) === true) continue;
      if (isSelfCounted || this.nodes[at] !== this.self) count++;
    }
    return count;
  }

  get isAnyTouched(): boolean {
    return this.touched.length > 0;
  }

  /** Returns the groups in which a member has advanced, or that were configured, since the last call. */
  takeTouched(): readonly number[] {
    const { touched } = this;
    if (touched.length === 0) return NO_GROUPS;
    for (let at = 0; at < touched.length; at++) this.isTouched[touched[at]] = 0;
    this.touched = [];
    return touched;
  }

  private isSyncedBy(group: number, role: number, sequence: number): boolean {
    let lead = 0;
    const end = this.memberCounts[group] * this.stride;
    for (let at = denseIndex(group); at < end; at += this.stride)
      if ((this.roles[at] & role) !== 0) lead += this.synced[at] >= sequence ? 1 : -1;
    return lead > 0;
  }

  private durableAt(group: number, node: number): number {
    const at = this.find(group, node);
    return at < 0 ? 0 : this.durable[at];
  }

  private find(group: number, node: number): number {
    const end = this.memberCounts[group] * this.stride;
    for (let at = denseIndex(group); at < end; at += this.stride) if (this.nodes[at] === node) return at;
    return -1;
  }

  private touch(group: number): void {
    if (this.isTouched[group] !== 0) return;
    this.isTouched[group] = 1;
    this.touched.push(group);
  }

  private advance(group: number): void {
    let sequence = this.atMajority(group, OWNER);
    if (this.isReplacing[group] !== 0) sequence = Math.min(sequence, this.atMajority(group, OUTGOING));
    if (sequence > this.committed[group] && sequence >= this.epochStarts[denseIndex(group)])
      this.committed[group] = sequence;
  }

  /** Returns the last sequence that is durable on a majority of the members with this role. */
  private atMajority(group: number, role: number): number {
    return this.sorted[this.sort(group, role, NOBODY) >>> 1];
  }

  /**
   * Fills `sorted` with the positions of the members with this role, except one node, highest first. Returns how many.
   */
  private sort(group: number, role: number, without: number): number {
    const { sorted, nodes, roles, durable } = this;
    const end = this.memberCounts[group] * this.stride;
    let count = 0;
    for (let from = denseIndex(group); from < end; from += this.stride) {
      if ((roles[from] & role) === 0 || nodes[from] === without) continue;
      let at = count++;
      for (; at > 0 && sorted[at - 1] < durable[from]; at--) sorted[at] = sorted[at - 1];
      sorted[at] = durable[from];
    }
    return count;
  }
}
