/**
 * Has the owners of a group sync their logs ahead of the sync policy, so that a power cut of all machines keeps a record.
 * The requests of a turn share one frame per replica, and those that arrive during a sync share the next one.
 * Acknowledgements do not wait for these syncs. See docs/internals/transactions.md.
 */
import { isUsed } from '#libs/control/cluster';
import { decodeSyncFrame, encodeSyncFrame, type GroupRecord, REPLICATION_BOUNDS } from '#libs/durability/replication';
import { ByteWriter } from '#libs/foundation/kernel';
import { FRAME_TYPES } from '#libs/protocol/wire';
import type { Durability } from '../persistence/durability.js';
import type { GroupLeadership } from './group-leadership.js';

/** Whether a reply waits for a sync. A `later` one is requested with the next `now` of any group, or with the next tick. */
export type SyncNeed = 'none' | 'now' | 'later';

export interface OwnerSyncsParts {
  readonly nodeId: string;
  readonly leadership: GroupLeadership;
  readonly durability: Pick<Durability, 'syncPolicy' | 'whenSynced'>;
  featureLevel(): number;
  /** Sends a frame behind the records that the replica has been sent. */
  send(replica: string, frame: Uint8Array): void;
  /** Called when an owner has synced further records. */
  onSynced(): void;
}

export class OwnerSyncs {
  /** By group, the latest record that was requested. It is removed some time after a majority has synced it. */
  private readonly wanted = new Map<number, GroupRecord>();
  /** The groups whose owners are asked when the turn ends. */
  private readonly due = new Set<number>();
  /** The groups that join {@link due} once it has another one. */
  private readonly deferred = new Set<number>();
  private readonly writer = new ByteWriter();

  constructor(private readonly parts: OwnerSyncsParts) {}

  /** Whether this node promises anything for a power cut, and the other owners understand its requests. */
  get isEnabled(): boolean {
    const { syncPolicy = 'no' } = this.parts.durability;
    return syncPolicy !== 'no' && isUsed('ownerSyncs', this.parts.featureLevel());
  }

  get hasPending(): boolean {
    return this.wanted.size > 0;
  }

  /** Requests a sync of the group's records so far. The commit tracker shows the result. */
  request(group: number, isDeferred = false): void {
    const { positions, tracker } = this.parts.leadership;
    // A sole owner's earlier sync may have been of a partition that it has dropped since.
    tracker.syncedAlone[group] = 0;
    this.wanted.set(group, { group, epoch: positions.epochs[group], sequence: positions.sequences[group] });
    (isDeferred ? this.deferred : this.due).add(group);
  }

  /**
   * Whether a majority has synced a record of the current epoch, and so all earlier epochs. Also true if nothing is
   * committed, because a group that started without a majority must not wait for one.
   */
  hasSyncedStart(group: number): boolean {
    const { tracker } = this.parts.leadership;
    return !this.isEnabled || tracker.committed[group] === 0 || tracker.isSynced(group, 1);
  }

  /** Asks the owners. The log and the links must have received the requested records. */
  endTurn(): void {
    if (this.due.size === 0) return;
    const { nodeId, leadership, send } = this.parts;
    for (const group of this.deferred) this.due.add(group);
    this.deferred.clear();
    const own = [...this.due].filter((group) => this.isPending(group)).flatMap((group) => this.wanted.get(group) ?? []);
    this.due.clear();
    const byReplica = new Map<string, GroupRecord[]>();
    for (const record of own) {
      if (!leadership.tracker.leads(record.group)) continue;
      for (const replica of leadership.othersOf(record.group))
        if (byReplica.get(replica)?.push(record) === undefined) byReplica.set(replica, [record]);
    }
    const { maxFrameGroups } = REPLICATION_BOUNDS;
    for (const [replica, records] of byReplica) {
      for (let at = 0; at < records.length; at += maxFrameGroups)
        send(replica, encodeSyncFrame(this.writer, FRAME_TYPES.SYNC, records.slice(at, at + maxFrameGroups)));
    }
    this.sync(own, () => this.count(nodeId, own));
  }

  /** Repeats the requests, because a frame may have been lost, a sync may have failed, or a replica was still behind. */
  tick(): void {
    for (const group of this.wanted.keys()) {
      if (this.isPending(group)) this.due.add(group);
      else this.wanted.delete(group);
    }
  }

  /** Handles a primary's SYNC frame. Throws DecodeError. */
  onRequest(frame: Uint8Array, reply: (frame: Uint8Array) => void): void {
    const { epochs, sequences, incomplete, partitionCount } = this.parts.leadership.positions;
    const held = decodeSyncFrame(frame, partitionCount).filter(
      ({ group, epoch, sequence }) =>
        incomplete[group] === 0 && epochs[group] === epoch && sequences[group] >= sequence,
    );
    this.sync(held, () => reply(encodeSyncFrame(this.writer, FRAME_TYPES.SYNCED, held)));
  }

  /** Handles a replica's SYNCED frame. Throws DecodeError. */
  onReply(replica: string, frame: Uint8Array): void {
    this.count(replica, decodeSyncFrame(frame, this.parts.leadership.positions.partitionCount));
  }

  private isPending(group: number): boolean {
    const record = this.wanted.get(group);
    const { positions, tracker } = this.parts.leadership;
    return record?.epoch === positions.epochs[group] && !tracker.isSynced(group, record.sequence);
  }

  /** A node that never syncs must not stop the transactions of those that do. */
  private sync(records: readonly GroupRecord[], done: () => void): void {
    const { durability } = this.parts;
    if (records.length === 0) return;
    if ((durability.syncPolicy ?? 'no') === 'no') done();
    else durability.whenSynced((isSynced) => isSynced && done());
  }

  private count(owner: string, records: readonly GroupRecord[]): void {
    const { positions, tracker, numbers } = this.parts.leadership;
    const node = numbers.of(owner);
    for (const { group, epoch, sequence } of records)
      if (epoch === positions.epochs[group]) tracker.noteSynced(group, node, sequence);
    this.parts.onSynced();
  }
}
