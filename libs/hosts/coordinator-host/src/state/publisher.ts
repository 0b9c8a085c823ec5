/**
 * Publishes tables and events, but only committed ones. A planned change of epochs goes to its storage nodes first, which save
 * it. Once it is published, all members then apply it at the same moment, and none waits for another's disk.
 */
import {
  encodeClusterTable,
  type AnyEventNotice,
  type ClusterState,
  type ClusterTable,
  type EventBus,
  isOldTable,
  isPlannedChange,
} from '#libs/control/cluster';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { Bus, Clock, TimerHandle, Timers } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import { isSettled, onlyReleasesOwners, sealingNodes } from './planned-change.js';

/** The longest time that a table is held back while the next one is being committed. */
const LONGEST_HOLD_MS = 20;
/** The same for a table that only releases outgoing owners. The promotions of a batch usually end within it, and share one table. */
const RELEASE_HOLD_MS = 250;
/** The longest wait for a storage node to prepare. */
const PREPARE_MS = 300;

export class Publisher {
  tablesPublished = 0;
  private agreed: ClusterTable | undefined;
  private encoded: Uint8Array | undefined;
  private publishedMs = Number.NEGATIVE_INFINITY;
  private published: ClusterTable | undefined;
  /** The table for which storage nodes are preparing. */
  private preparing: ClusterTable | undefined;
  private isLeading = false;
  private held: TimerHandle | undefined;
  private readonly listeners = new Set<(table: ClusterTable) => void>();

  constructor(
    private readonly ports: { readonly bus: Bus; readonly clock: Clock; readonly timers: Timers },
    private readonly events: EventBus,
    private readonly subjects: Pick<Subjects, 'table' | 'prepareTable'>,
    /** Adds what is published with a table without being part of the replicated state. */
    private readonly annotate = (table: ClusterTable): ClusterTable => table,
  ) {}

  get table(): ClusterTable | undefined {
    return this.agreed;
  }

  /** The encoded committed table, or empty bytes if there is none. */
  get tableBytes(): Uint8Array {
    if (this.agreed === undefined) return NO_BYTES;
    this.encoded ??= encodeClusterTable(this.annotate(this.agreed));
    return this.encoded;
  }

  onTable(listener: (table: ClusterTable) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /**
   * Notifies listeners in this process at once. The leader also publishes the table. If `isSuperseded`, a newer table
   * is being committed and publishing may be delayed: during a burst of changes, each table would cost every member
   * more than the change itself.
   */
  onAgreed({ table }: ClusterState, isLeading: boolean, isSuperseded: boolean): void {
    // Members take an old table for a sign that an older release is running.
    if (table === undefined || table === this.agreed || isOldTable(table)) return;
    this.agreed = table;
    this.encoded = undefined;
    this.isLeading = isLeading;
    if (isLeading) this.advance(isSuperseded);
    for (const listener of this.listeners) listener(table);
  }

  publishEvent(notice: AnyEventNotice, encoded: Uint8Array): void {
    this.events.publish(notice, encoded);
  }

  /** Publishes the committed table at once. */
  publishTable(): void {
    if (this.agreed !== undefined) this.publish(this.agreed, this.tableBytes);
  }

  /** Publishes the committed table for members that have missed it, unless it is about to be published anyway. */
  repeatTable(): void {
    if (this.preparing === undefined && this.held === undefined) this.publishTable();
  }

  private publish(table: ClusterTable, bytes: Uint8Array): void {
    this.held?.cancel();
    this.held = this.preparing = undefined;
    this.published = table;
    this.publishedMs = this.ports.clock.monotonicMs();
    if (this.ports.bus.publish(this.subjects.table, bytes)) this.tablesPublished++;
  }

  private advance(isSuperseded: boolean): void {
    const { agreed, published, ports } = this;
    if (agreed === undefined || agreed === published) return;
    const before = published !== undefined && isPlannedChange(published, agreed) ? published : undefined;
    if (before !== undefined && this.preparing !== undefined) return;
    const nodeIds = before === undefined ? [] : sealingNodes(before, agreed);
    this.held?.cancel();
    this.held = undefined;
    if (nodeIds.length > 0) return this.prepare(agreed, nodeIds);
    const isRelease = before !== undefined && onlyReleasesOwners(before, agreed) && !isSettled(agreed);
    const holdMs = isRelease ? RELEASE_HOLD_MS : isSuperseded ? LONGEST_HOLD_MS : 0;
    const waitMs = this.publishedMs + holdMs - ports.clock.monotonicMs();
    if (waitMs <= 0 || this.preparing !== undefined) this.publishTable();
    else this.held = ports.timers.after(waitMs, () => this.publishTable());
  }

  private prepare(table: ClusterTable, nodeIds: readonly string[]): void {
    const bytes = this.tableBytes;
    let awaited = nodeIds.length;
    this.preparing = table;
    for (const nodeId of nodeIds) {
      this.ports.bus.request(this.subjects.prepareTable(nodeId), bytes, PREPARE_MS, () => {
        if (--awaited > 0 || this.preparing !== table) return;
        this.publish(table, bytes);
        if (this.isLeading) this.advance(false);
      });
    }
  }
}
