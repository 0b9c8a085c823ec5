/** The changes of one read or claim by a consumer. The first visit creates the consumer, and each one updates its times. */
import type { StorageContext } from '../context/storage-context.js';
import { changeStreamState } from './open-stream.js';
import type { StreamChanges } from './stream-changes.js';
import { type Consumer, type Group, groupSection, type Pending } from './stream-layout.js';
import type { Stream } from './stream.js';

/** The most entries that one XREADGROUP or XAUTOCLAIM delivers from a stream. It bounds the size of the event. */
export const MAX_DELIVERIES = 10_000;
/**
 * A full store still delivers to a group with fewer elements than this (one per consumer and two per pending entry).
 * Otherwise consumers could never drain the stream that fills the store.
 */
const RESERVED_GROUP_ELEMENTS = 2048;

export interface Visitor {
  readonly stream: Stream;
  readonly keyIndex: number;
  readonly group: Group;
  readonly name: string;
}

export class ConsumerVisit {
  readonly changes: StreamChanges;
  readonly name: string;
  private readonly known: Consumer | undefined;
  private readonly nowMs: number;
  private isActive = false;
  private addsPending = false;

  constructor(
    context: StorageContext,
    private readonly visitor: Visitor,
  ) {
    this.name = visitor.name;
    this.known = visitor.stream.consumer(visitor.group.name, visitor.name);
    this.changes = changeStreamState(context, visitor.keyIndex);
    this.nowMs = context.nowMs;
  }

  /** Makes this consumer the owner of a pending entry. `previous` is the current one of the same id, if any. */
  take(pending: Omit<Pending, 'consumer'>, previous: Pending | undefined): void {
    this.changes.setPending(this.visitor.group, { ...pending, consumer: this.name }, previous);
    this.isActive = true;
    if (previous === undefined) this.addsPending = true;
  }

  /** Creates or updates the consumer and commits all changes. Returns false as {@link StreamChanges.commit} does. */
  commit(): boolean {
    const { changes, known, name, nowMs } = this;
    const { stream } = this.visitor;
    const group = this.visitor.group.name;
    changes.setConsumer(group, { name, seenAtMs: nowMs, activeAtMs: this.isActive ? nowMs : known?.activeAtMs });
    if (!changes.changesDeliveries) changes.hideFromUndo();
    const grows = known === undefined || this.addsPending;
    if (!grows) changes.allowWhenFull();
    else if (stream.section(groupSection(group)).count < RESERVED_GROUP_ELEMENTS) changes.growWhenFull();
    return changes.commit(known === undefined ? ['xgroup-createconsumer'] : []);
  }
}
