/**
 * The storage node's part of client-side caching: it registers the keys that tracking clients read, and notifies their
 * gateways when those keys change. See docs/internals/tracking.md.
 *
 * Invalidations do not wait for the log or for replicas. A read at this node already sees the change, and an
 * invalidation for a change that is later undone only costs the client another read.
 */
import { KeyIndexes, type Request, type StorageCommand } from '#libs/commands';
import type { EventBatch } from '#libs/data/events';
import { BOUNDS, latin1Text } from '#libs/foundation/kernel';
import { decodeTrackingRenewal, type Subjects, type Tracker, type TrackingRenewal } from '#libs/protocol/wire';
import { PARTITION_STATES, type PartitionOwnership } from '../context/partition-ownership.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { ChangedKeys, type ChangeListener } from './changed-keys.js';
import { Subscriber } from './subscriber.js';
import { TrackingTable } from './tracking-table.js';

/** A subscription that is not renewed for this long ends. */
const LEASE_MS = 10_000;
/** Further gateways get no response, so they keep invalidating their clients' caches. */
const MAX_SUBSCRIBERS = 1024;
/** Bounds the work of one tick after the limit has been lowered. */
const MAX_EVICTIONS_PER_TICK = 10_000;
/** A transaction's further reads after its first change are invalidated at once instead of registered. */
const MAX_LATER_READS = 100_000;
/** The table stores a reader as one number: the subscriber's number times this, plus the client's number. */
const CLIENT_SPAN = 2 ** 32;
const SUBSCRIBER_SPAN = 2 ** 21;
const FLUSHES = new Set(['flushdb', 'flushall']);

export interface KeyTrackingParts {
  readonly nodeId: string;
  readonly ports: Pick<StoragePorts, 'data' | 'clock' | 'rng'>;
  readonly subjects: Subjects;
  readonly events: EventBatch;
  readonly stores: Pick<ReadonlyMap<number, unknown>, 'has'>;
  /** The cluster table in effect. */
  readonly view: { readonly ownership: PartitionOwnership; readonly version: number };
}

/** A read that follows changes which have not been examined yet. */
interface LaterRead {
  /** The length of the event batch at the time of the read. */
  readonly at: number;
  readonly storeId: number;
  readonly key: string;
  readonly reader: number;
}

export class KeyTracking implements ChangeListener {
  readonly table = new TrackingTable();
  private maxWeight: number = BOUNDS.trackedKeys;
  private readonly bySubscription = new Map<number, Subscriber>();
  private readonly byNumber = new Map<number, Subscriber>();
  private lastNumber = 0;
  /** The subscribers that have prefixes. */
  private broadcasts: readonly Subscriber[] = [];
  private readonly changes = new ChangedKeys(this);
  /** The offset up to which the turn's events have been read. */
  private readTo = 0;
  /** The NOLOOP client that has caused the events being read. */
  private writer: Tracker | undefined;
  /** True during {@link attribute}. */
  private isChanging = false;
  /** Whether the events being read leave the registrations of {@link writer} in place. */
  private keepsWriter = false;
  /** The reads during {@link attribute} that follow one of its changes, and how many of them have been registered. */
  private readonly laterReads: LaterRead[] = [];
  private registeredReads = 0;
  private readonly keys = new KeyIndexes();

  constructor(private readonly parts: KeyTrackingParts) {}

  /** Sets `tracking-table-max-keys`. 0 selects the highest limit. */
  setLimit(maxKeys: number): void {
    this.maxWeight = maxKeys === 0 ? BOUNDS.maxTrackedKeys : maxKeys;
  }

  /** Handles a TRACKING frame. Throws DecodeError. */
  onRenewal(frame: Uint8Array): void {
    const renewal = decodeTrackingRenewal(frame);
    const known = this.bySubscription.get(renewal.subscription);
    const isRenewed = renewal.isActive && known?.parts.gatewayId === renewal.gatewayId;
    if (known !== undefined && !isRenewed) this.remove(known);
    if (renewal.isActive) (isRenewed ? known : this.add(renewal))?.renew(renewal, this.parts.ports.clock.monotonicMs());
    this.findBroadcasts();
  }

  /** Runs a tracking client's command, and registers the keys of a read. */
  run<Result>(
    tracker: Tracker,
    command: StorageCommand,
    storeId: number,
    request: Request,
    execute: () => Result,
  ): Result {
    // A transaction flushes key by key. NOLOOP would hide that, but never applies to a flush.
    if (this.isChanging && tracker.isNoLoop && FLUSHES.has(command.name)) {
      this.bySubscription.get(tracker.subscription)?.add({ kind: 'flush', storeId, client: 0, key: '' });
    }
    if (!command.flags.includes('readonly')) return this.attribute(tracker, execute);
    const result = execute();
    const { buffer, offsets, lengths } = request;
    const count = this.keys.find(command, request);
    for (let i = 0; i < count; i++)
      this.track(tracker, storeId, buffer, offsets[this.keys.at(i)], lengths[this.keys.at(i)]);
    return result;
  }

  /**
   * Registers a key that a client has read. Changes that are already in the turn's batch precede the read, and all later
   * ones invalidate it. Call this only between two event records.
   *
   * Does nothing for an unknown subscription: its next renewal starts a new stream, which invalidates all keys.
   */
  track(tracker: Tracker, storeId: number, buffer: Uint8Array, offset: number, length: number): void {
    const subscriber = this.bySubscription.get(tracker.subscription);
    if (subscriber === undefined || !tracker.registersReads) return;
    this.readEvents();
    const key = latin1Text(buffer, offset, length);
    const reader = subscriber.parts.number * CLIENT_SPAN + tracker.client;
    const at = this.parts.events.length;
    if (at <= this.readTo) this.register(storeId, key, reader);
    else if (this.laterReads.length < MAX_LATER_READS) this.laterReads.push({ at, storeId, key, reader });
    else this.invalidate(storeId, key, [reader], undefined);
  }

  /**
   * Runs a write or a step of a transaction. If the client has set NOLOOP, it is not notified of the events that
   * `change` adds to the batch. Those events are read only at the end, because a transaction may undo them. A read
   * that follows some of them is registered at its place among them.
   *
   * With `appliesDraft`, the reads were registered in earlier steps, and their order among the changes is unknown. A NOLOOP
   * client then stays registered for the keys that it changes.
   */
  attribute<Result>(tracker: Tracker, change: () => Result, appliesDraft = false): Result {
    if (this.isChanging || this.bySubscription.size === 0) return change();
    this.readEvents();
    this.isChanging = true;
    try {
      return change();
    } finally {
      this.isChanging = false;
      this.writer = tracker.isNoLoop ? tracker : undefined;
      this.keepsWriter = appliesDraft && tracker.registersReads;
      this.readEvents();
      this.writer = undefined;
      this.beforeRecord(Infinity);
      this.laterReads.length = this.registeredReads = 0;
    }
  }

  /** Sends the invalidations for the events so far. Call this before replies, so that they follow their invalidations. */
  flush(): void {
    if (this.bySubscription.size === 0) return;
    this.readEvents();
    for (const subscriber of this.bySubscription.values()) subscriber.flush();
  }

  /** Call this just before the batch is reset. */
  endTurn(): void {
    this.flush();
    this.readTo = 0;
  }

  /** Ends leases, forgets dropped stores and applies a lowered limit. */
  tick(nowMs: number): void {
    const { table, bySubscription } = this;
    if (bySubscription.size === 0) return;
    for (const each of bySubscription.values()) if (nowMs - each.renewedAtMs >= LEASE_MS) this.remove(each);
    this.findBroadcasts();
    table.removeStores((storeId) => !this.parts.stores.has(storeId));
    for (let i = 0; i < MAX_EVICTIONS_PER_TICK && table.weight > this.maxWeight; i++) this.evictOldest();
    table.releaseIterators();
    this.flush();
  }

  beforeRecord(offset: number): void {
    const { laterReads } = this;
    while (this.registeredReads < laterReads.length && laterReads[this.registeredReads].at < offset) {
      const { storeId, key, reader } = laterReads[this.registeredReads++];
      this.register(storeId, key, reader);
    }
  }

  /** A replica's batch has the primary's events too. A partition can be sealed in the turn that has changed it. */
  wants(partition: number): boolean {
    const state = this.parts.view.ownership.states[partition];
    return (
      state === PARTITION_STATES.serving || state === PARTITION_STATES.sealed || state === PARTITION_STATES.starting
    );
  }

  onKeyChanged(storeId: number, key: string, isRequested: boolean): void {
    const writer = isRequested ? this.writer : undefined;
    const readers = this.table.take(storeId, key);
    if (readers !== undefined) this.invalidate(storeId, key, readers, writer);
    for (const subscriber of this.broadcasts) {
      const client = writer?.subscription === subscriber.parts.subscription ? writer.client : 0;
      if (subscriber.prefixes.matches(key)) subscriber.add({ kind: 'broadcast', storeId, client, key });
    }
  }

  onFlushed(storeId: number): void {
    this.table.removeStores((each) => each === storeId);
    for (const subscriber of this.bySubscription.values())
      subscriber.add({ kind: 'flush', storeId, client: 0, key: '' });
  }

  private readEvents(): void {
    if (this.isChanging) return;
    const { events } = this.parts;
    const { readTo } = this;
    this.readTo = events.length;
    if (events.length > readTo) this.changes.read(events, readTo);
  }

  private register(storeId: number, key: string, reader: number): void {
    const { table } = this;
    const target = Math.max(this.maxWeight, table.weight);
    table.add(storeId, key, reader);
    while (table.weight > target) this.evictOldest();
  }

  private evictOldest(): void {
    const { storeId, key, readers } = this.table.takeOldest();
    this.invalidate(storeId, key, readers, undefined);
  }

  private invalidate(storeId: number, key: string, readers: Iterable<number>, writer: Tracker | undefined): void {
    for (const reader of readers) {
      const subscriber = this.byNumber.get(Math.floor(reader / CLIENT_SPAN));
      const client = reader % CLIENT_SPAN;
      const isWriter = writer?.client === client && writer.subscription === subscriber?.parts.subscription;
      if (!isWriter) subscriber?.add({ kind: 'key', storeId, client, key });
      else if (this.keepsWriter) this.table.add(storeId, key, reader);
    }
  }

  private add({ subscription, gatewayId }: TrackingRenewal): Subscriber | undefined {
    const { nodeId, ports, subjects, view } = this.parts;
    if (this.bySubscription.size >= MAX_SUBSCRIBERS) return undefined;
    do this.lastNumber = (this.lastNumber + 1) % SUBSCRIBER_SPAN;
    while (this.byNumber.has(this.lastNumber));
    const subject = subjects.invalidations(gatewayId);
    const subscriber = new Subscriber({
      number: this.lastNumber,
      subscription,
      gatewayId,
      stream: ports.rng.nextU32(),
      nodeId,
      tableVersion: () => view.version,
      publish: (frame) => ports.data.publish(subject, frame),
    });
    this.bySubscription.set(subscription, subscriber);
    this.byNumber.set(this.lastNumber, subscriber);
    return subscriber;
  }

  /** As in Redis, the registrations of a client that has gone stay until their keys change or are the oldest. */
  private remove({ parts }: Subscriber): void {
    this.bySubscription.delete(parts.subscription);
    this.byNumber.delete(parts.number);
    if (this.bySubscription.size === 0) this.table.removeStores(() => true);
  }

  private findBroadcasts(): void {
    this.broadcasts = [...this.bySubscription.values()].filter(({ prefixes }) => prefixes.size > 0);
  }
}
