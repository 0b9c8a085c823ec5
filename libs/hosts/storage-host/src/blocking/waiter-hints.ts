/**
 * Notifies gateways which of their blocked clients can proceed. A hint carries no element, so losing or repeating one
 * is safe. Hints follow from a turn's events, so every command that changes a key wakes its waiters.
 */
import { ABSENT, EntryHeader, parseEntryBody } from '#libs/data/engine';
import { type EventBatch, EventReader, type KeyedBody, readKeyedBody, tableByKind } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';
import type { Bus, Clock } from '#libs/foundation/ports';
import { decodeWaiters, encodeWaiters, FRAME_TYPES, type Attempt, type Subjects } from '#libs/protocol/wire';
import type { StorageKeyspace } from '../keyspace/keyspace.js';
import type { NodeStores } from '../node/node-stores.js';
import type { StoreShards } from '../stores/store-shards.js';
import type { Registration, WaiterLine } from './waiter-line.js';
import { WaiterRegistry } from './waiter-registry.js';

/** Where a record names the key that it changes. `shard` changes any key. */
const KEY_LOCATIONS = tableByKind<'entry' | 'keyed' | 'shard' | 'none'>(
  {
    entrySet: 'entry',
    elementsChanged: 'entry',
    collectionRelinked: 'entry',
    collectionUnit: 'entry',
    entryRemoved: 'keyed',
    shardCleared: 'shard',
    entryExpirySet: 'none',
    entryRangeSet: 'none',
    entryCreated: 'none',
    entryModified: 'none',
    epochStarted: 'none',
    partitionDropped: 'none',
    snapshotBegun: 'none',
    snapshotEnded: 'none',
    changeNoted: 'none',
    replyKept: 'none',
    transactionAdvanced: 'none',
    deletionMissed: 'none',
    flushNoted: 'none',
  },
  'none',
);

export interface WaiterHintsParts {
  readonly nodeId: string;
  readonly isStandalone: boolean;
  readonly bus: Bus;
  readonly clock: Clock;
  readonly subjects: Subjects;
  readonly stores: NodeStores;
  readonly keyspace: StorageKeyspace;
  shardTimeMs(): number;
}

export class WaiterHints {
  readonly registry: WaiterRegistry;
  /** Each tick checks these lines again: they have an unanswered hint, depend on the time, or are not served. */
  private readonly unsettled = new Set<WaiterLine>();
  /** When each gateway incarnation last missed a hint. Until it responds again, none of its waiters delays others. */
  private readonly silent = new Map<number, number>();
  /** The hints of this turn, by gateway incarnation. */
  private readonly outgoing = new Map<number, Attempt[]>();
  /** The offset up to which the turn's events have been read. */
  private readTo = 0;
  /** Whether a hint has been sent since {@link awaitsAttempts} last returned false. */
  private hasHinted = false;
  private readonly reader = new EventReader();
  private readonly entry = new EntryHeader();
  private readonly keyed: KeyedBody = { database: 0, timeMs: 0, keyOffset: 0, keyLength: 0 };

  constructor(private readonly parts: WaiterHintsParts) {
    this.registry = new WaiterRegistry(parts.clock);
  }

  onGatewayActive(incarnation: number): void {
    this.silent.delete(incarnation);
  }

  /**
   * Whether the responsive waiters ahead of `own` leave an element for it. It is undefined for a client that is not in the
   * line, which must not pass any of them.
   */
  mayTake(line: WaiterLine, own: Registration | undefined, supply: number): boolean {
    let left = own === undefined ? 1 : supply;
    for (const { registration } of line.inOrder()) {
      if (registration === own) return true;
      if (this.isResponsive(registration) && --left === 0) return false;
    }
    return true;
  }

  /** Throws DecodeError. */
  onCancellations(frame: Uint8Array): void {
    const { incarnation, waiters } = decodeWaiters(FRAME_TYPES.CANCELLATIONS, frame);
    this.onGatewayActive(incarnation);
    for (const { waiter } of waiters) this.registry.cancel(incarnation, waiter);
  }

  /** Call between operations, before the batch leaves the node: looking up a key can add its expiry to the batch. */
  onTurn(events: EventBatch): void {
    if (this.registry.size > 0) this.sendHints(events);
  }

  /** Call this just before the batch is reset. */
  endTurn(): void {
    this.readTo = 0;
  }

  /** Whether a standalone server must serve a waiter before it runs another command. Call this between operations. */
  awaitsAttempts(events: EventBatch): boolean {
    const { registry } = this;
    if (registry.size === 0 || !this.parts.isStandalone) return false;
    if (registry.hinted.size === 0 && (this.hasHinted || events.length > this.readTo)) this.sendHints(events);
    this.hasHinted = registry.hinted.size > 0;
    return this.hasHinted;
  }

  /** Ends leases and discards old replies. Returns true if a turn must follow. */
  tick(): boolean {
    const { registry, silent, unsettled } = this;
    const nowMs = this.parts.shardTimeMs();
    const monotonicMs = this.parts.clock.monotonicMs();
    for (const store of this.parts.stores.byId.values()) {
      store.keptReplies.tick(monotonicMs, nowMs);
      store.unloggedReplies.tick(monotonicMs, nowMs);
    }
    for (const [incarnation, atMs] of silent) if (atMs + BOUNDS.waiterLeaseMs <= nowMs) silent.delete(incarnation);
    registry.expire();
    for (const each of registry.hinted)
      if (each.hintedAtMs! + BOUNDS.hintTimeoutMs <= nowMs) registry.hinted.delete(each);
    for (const line of unsettled) if (line.size > 0) registry.changed.add(line);
    unsettled.clear();
    return registry.changed.size > 0;
  }

  private sendHints(events: EventBatch): void {
    const { registry } = this;
    if (events.length > this.readTo) this.readEvents(events);
    if (registry.changed.size === 0) return;
    const nowMs = this.parts.shardTimeMs();
    for (const line of registry.changed) if (this.hintLine(line, nowMs)) this.unsettled.add(line);
    registry.changed.clear();
    this.send();
  }

  private readEvents(events: EventBatch): void {
    const { reader, entry, keyed, registry } = this;
    const { buffer } = events.writer;
    let isCleared = false;
    reader.open(buffer, this.readTo, events.length - this.readTo);
    this.readTo = events.length;
    while (reader.advance()) {
      if (!this.parts.keyspace.scope.ownership.isServing(reader.partition)) continue;
      const location = KEY_LOCATIONS[reader.kind];
      if (location === 'entry') {
        parseEntryBody(buffer, reader.bodyOffset, reader.bodyLength, entry);
        registry.onKeyChanged(buffer, entry.keyOffset, entry.keyLength);
      } else if (location === 'keyed') {
        readKeyedBody(reader, keyed);
        registry.onKeyChanged(buffer, keyed.keyOffset, keyed.keyLength);
      } else isCleared ||= location === 'shard';
    }
    if (isCleared) registry.onAllChanged();
  }

  /**
   * Hints the first responsive waiter and those before it, or every reader. A standalone server hints one waiter per
   * element, because its single gateway keeps their attempts in order. Returns true if the line is unsettled.
   */
  private hintLine(line: WaiterLine, nowMs: number): boolean {
    const { storeId, partition, isShared } = line.key;
    const store = this.parts.stores.byId.get(storeId);
    if (store === undefined) return false;
    if (!this.parts.keyspace.scope.ownership.decides(partition, store.factor)) return true;
    let isUnsettled = line.key.dependsOnTime;
    let responsive = 0;
    for (const { registration, keyIndex } of line.inOrder()) {
      const supply = this.supplyFor(store, line, registration, keyIndex, nowMs);
      if (supply > 0) this.hint(registration, nowMs);
      isUnsettled ||= supply > 0;
      if (this.isResponsive(registration)) responsive++;
      if (!isShared && responsive >= (this.parts.isStandalone ? supply : Math.min(supply, 1))) break;
    }
    return isUnsettled;
  }

  /** A value on disk counts as one element, because only an attempt can load it. */
  private supplyFor(store: StoreShards, line: WaiterLine, waiter: Registration, key: number, nowMs: number): number {
    const { keyspace } = this.parts;
    const { database, partition } = line.key;
    const { request, form } = waiter;
    const { buffer, offsets, lengths } = request;
    if ((store.tier?.find(partition, database, buffer, offsets[key], lengths[key]) ?? ABSENT) !== ABSENT) return 1;
    keyspace.bind(store, request, database, partition, nowMs);
    return form.supply({ request, keyspace, nowMs }, key);
  }

  private hint(registration: Registration, nowMs: number): void {
    const { hintedAtMs, attempt } = registration;
    if (hintedAtMs !== undefined) {
      if (nowMs < hintedAtMs + BOUNDS.hintTimeoutMs) return;
      if (!registration.isLate) this.silent.set(attempt.incarnation, nowMs);
      registration.isLate = true;
    }
    registration.hintedAtMs = nowMs;
    if (this.isResponsive(registration)) this.registry.hinted.add(registration);
    this.hasHinted = true;
    const hints = this.outgoing.get(attempt.incarnation);
    if (hints === undefined) this.outgoing.set(attempt.incarnation, [attempt]);
    else hints.push(attempt);
  }

  private isResponsive({ isLate, attempt }: Registration): boolean {
    return !isLate && !this.silent.has(attempt.incarnation);
  }

  private send(): void {
    const { bus, subjects, nodeId: senderId } = this.parts;
    for (const [incarnation, waiters] of this.outgoing) {
      const subject = subjects.hints(waiters[0].gatewayId);
      for (const frame of encodeWaiters(FRAME_TYPES.HINTS, { senderId, incarnation, waiters }))
        bus.publish(subject, frame);
    }
    this.outgoing.clear();
  }
}
