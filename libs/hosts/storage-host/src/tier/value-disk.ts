/**
 * The values that a node's tiered stores have on disk. A value is written once, under a new id, and never changes.
 * Writes are queued and batched, and unwritten values are read from the queue. The reads of a turn are batched too.
 * Every read is checked against its stub.
 */
import { compareBytes, type Task, waitFor } from '#libs/foundation/kernel';
import type {
  Clock,
  DiskCallback,
  DiskError,
  Logger,
  OrderedStore,
  OrderedStores,
  OrderedWrite,
  Timers,
} from '#libs/foundation/ports';
import type { DiskWaits } from '../context/disk-waits.js';
import { OrphanSweep } from './orphan-sweep.js';
import { SpaceReclaimer } from './space-reclaimer.js';
import { idOfKey, isIntact, keyOfId, type Stub } from './stub.js';
import { ValueRetention } from './value-retention.js';
import { removeOldValues } from './old-values.js';

const NAME = 'values';
const MIB = 1024 * 1024;
/** Values are written in batches: from FLUSH_BYTES on, and about BATCH_BYTES at most. */
const FLUSH_BYTES = 64 * 1024;
const BATCH_BYTES = 256 * 1024;
const BATCH_DELETIONS = 2_048;
/** Batches of reads run in parallel. */
const BATCH_READS = 64;
/** Longer values are read in the background even from the page cache. */
const MAX_CACHED_BYTES = 16 * 1024;
/**
 * With this many unwritten bytes, operations that may need memory wait. With twice as many, no more values are
 * accepted.
 */
const BUSY_BYTES = 16 * MIB;
const FULL_BYTES = 32 * MIB;
/** The delay before a failed operation is retried. */
const RETRY_MS = 1_000;
/** The approximate memory of a queued value besides its bytes. */
const QUEUED_BYTES = 256;
/** A process's first id follows the clock, so that ids are not used again after the values' folder was lost. */
const IDS_PER_MS = 1024;
const ALL_IDS = { from: keyOfId(0), to: keyOfId(2 ** 52) };

/** Receives undefined if the value is missing, damaged or unreadable. */
export type OnValue = (value: Uint8Array | undefined) => void;

export interface ValueDiskPorts {
  readonly ordered: OrderedStores;
  readonly diskWaits: DiskWaits;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ValueDisk {
  readonly retention = new ValueRetention();
  /** Called when operations that wait for {@link isBusy} may continue. */
  onCapacity: () => void = () => undefined;
  /** The error of the last write, kept until a write succeeds. */
  fault: DiskError | undefined;
  /** How often {@link readNow} has found no intact value. */
  failedReads = 0;
  /** Whether this process has had a tiered store. */
  hasBegun = false;
  private store: OrderedStore | undefined;
  private orphans: OrphanSweep | undefined = new OrphanSweep(this.retention);
  private readonly reclaimer = new SpaceReclaimer();
  /** Also set until a failed write is retried. */
  private isWriting = false;
  private nextId = 1;
  /** No higher id has been passed to the store. */
  private sentId = 0;
  /** By id, in the order of their arrival. */
  private unwritten = new Map<number, Uint8Array>();
  private unwrittenBytes = 0;
  private readonly reads: { readonly stub: Stub; readonly done: OnValue }[] = [];
  /** The number of reads that no deletion may overtake. */
  private guardedReads = 0;
  private readonly syncs: { readonly beforeId: number; readonly done: DiskCallback }[] = [];
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly ports: ValueDiskPorts) {}

  /** Call this before the first use. Further calls do nothing. */
  begin(): void {
    if (this.hasBegun) return;
    this.hasBegun = true;
    removeOldValues(this.ports.ordered, () => this.open());
  }

  /** Whether operations that need memory should wait, because the disk is being opened or is not keeping up. */
  get isBusy(): boolean {
    return this.fault === undefined && this.hasBegun && (this.store === undefined || this.unwrittenBytes >= BUSY_BYTES);
  }

  /** Whether no more values may be added. */
  get isFull(): boolean {
    return this.store === undefined || this.unwrittenBytes >= FULL_BYTES;
  }

  /** Whether changes are written about as fast as they arrive. Background work waits while they are not. */
  get keepsUp(): boolean {
    return !this.isBusy && !this.isFull;
  }

  /** Whether values that may be deleted have yet to be found or deleted. */
  get hasGarbage(): boolean {
    return this.orphans !== undefined || this.fault !== undefined || !this.retention.garbage.isDrained;
  }

  /** Removes deleted values from some files. Returns the key at which to continue, or else whether it has reached the end. */
  *purge(from = ALL_IDS.from): Task<Uint8Array | boolean> {
    const { store } = this;
    const { to } = ALL_IDS;
    if (store === undefined) return false;
    return yield* waitFor((done) =>
      store.purge({ from, to }, (error, end) =>
        done(error === undefined && (compareBytes(end, 0, end.length, to, 0, to.length) >= 0 || end)),
      ),
    );
  }

  /** Queues a new value, and returns its id. */
  add(value: Uint8Array): number {
    const id = this.nextId++;
    this.retention.onAdded(value.length);
    this.put(id, value);
    return id;
  }

  /** Queues a value under its id. Other classes use it to replace a damaged copy. */
  put(id: number, value: Uint8Array): void {
    if (this.unwritten.has(id)) return;
    this.unwritten.set(id, value);
    this.unwrittenBytes += QUEUED_BYTES + value.length;
    if (this.unwrittenBytes >= FLUSH_BYTES) this.write();
  }

  /** Takes over a value that the checkpoint being loaded refers to. */
  restore(stub: Stub): void {
    this.retention.onRestored(stub);
    this.orphans?.restored.add(stub.id);
    this.nextId = Math.max(this.nextId, stub.id + 1);
  }

  /** Call this when no entry uses the value any more. */
  release(stub: Stub): void {
    if (this.retention.release(stub)) return;
    this.dequeue(stub.id);
    if (stub.id <= this.sentId) this.retention.discard(stub.id, stub.length);
  }

  /** Returns the value if it is still queued for writing. */
  peek({ id }: Stub): Uint8Array | undefined {
    return this.unwritten.get(id);
  }

  /** Never calls back before it returns. */
  read(stub: Stub, done: OnValue): void {
    const { timers } = this.ports;
    const queued = this.peek(stub);
    if (queued !== undefined) timers.endOfTurn(() => done(queued));
    else if (this.reads.push({ stub, done }) === 1) timers.endOfTurn(() => this.sendReads());
  }

  /** Like {@link read}, for a value that is about to be released. */
  readBeforeRelease(stub: Stub, done: OnValue): void {
    this.guardedReads++;
    this.read(stub, (value) => {
      this.guardedReads--;
      done(value);
    });
  }

  /** Like {@link read}, but blocks the node until the disk has responded. */
  readNow(stub: Stub): Uint8Array | undefined {
    const value = this.peek(stub) ?? this.readBlocking('getNow', stub);
    if (isIntact(stub, value)) return value;
    this.failedReads++;
    return undefined;
  }

  /** Returns a short, intact value if the disk has it in its cache. */
  readCached(stub: Stub): Uint8Array | undefined {
    const value = stub.length > MAX_CACHED_BYTES ? undefined : this.readBlocking('getCached', stub);
    return isIntact(stub, value) ? value : undefined;
  }

  /** Calls back once all values added so far survive a power loss. */
  sync(done: DiskCallback): void {
    if (this.fault !== undefined || this.store === undefined) return done(this.fault);
    this.syncs.push({ beforeId: this.nextId, done });
    this.write();
  }

  /** Calls back when a failed read should be retried. */
  whenToRetry(callback: () => void): void {
    this.ports.timers.after(RETRY_MS, callback);
  }

  /** Calls back once the disk is open and keeping up, at once if it already is or is not in use. */
  whenReady(callback: () => void): void {
    if (!this.hasBegun || (this.store !== undefined && this.unwrittenBytes < BUSY_BYTES)) callback();
    else this.waiting.push(callback);
  }

  /** Writes the queued values, however few they are, and deletes some unused ones. Call this only after recovery. */
  sweep(): void {
    if (this.store === undefined) return;
    if (this.orphans?.isDone === true) this.orphans = undefined;
    this.orphans?.step(this.store);
    if (this.fault === undefined) this.reclaimer.step(this.store);
    this.write();
  }

  private readBlocking(method: 'getNow' | 'getCached', { id }: Stub): Uint8Array | undefined {
    const { diskWaits } = this.ports;
    diskWaits.beginBlocking();
    try {
      return this.store?.[method](keyOfId(id));
    } finally {
      diskWaits.endBlocking();
    }
  }

  private sendReads(): void {
    const { diskWaits } = this.ports;
    const reads = this.reads.splice(0).sort((a, b) => a.stub.id - b.stub.id);
    for (let at = 0; at < reads.length; at += BATCH_READS) {
      const batch = reads.slice(at, at + BATCH_READS);
      const bytes = batch.reduce((sum, { stub }) => sum + stub.length, 0);
      const wait = diskWaits.beginRead(batch.length, bytes);
      const deliver = (values: readonly (Uint8Array | undefined)[]): void => {
        diskWaits.endRead(wait);
        batch.forEach(({ stub, done }, i) => done(isIntact(stub, values[i]) ? values[i] : undefined));
      };
      const keys = batch.map(({ stub }) => keyOfId(stub.id));
      if (this.store === undefined) deliver([]);
      else this.store.getMany(keys, (error, values) => deliver(error === undefined ? values : []));
    }
  }

  private write(): void {
    const { store, syncs, unwritten } = this;
    if (this.isWriting || store === undefined) return;
    const [oldestId = Infinity] = unwritten.keys();
    while (syncs.length > 0 && syncs[0].beforeId <= oldestId) store.sync(syncs.shift()!.done);
    const { garbage } = this.retention;
    const deleted = this.guardedReads > 0 ? [] : garbage.take(BATCH_DELETIONS);
    const isCompactionDue = garbage.isDrained && this.reclaimer.isIdle && this.retention.wantsCompaction;
    for (const id of deleted) this.dequeue(id);
    const writes: OrderedWrite[] = deleted.map((id) => ({ key: keyOfId(id), value: undefined }));
    const added = this.addQueued(writes);
    if (writes.length === 0 && this.fault === undefined) {
      if (isCompactionDue) this.beginCompaction();
      return this.resumeWaiting();
    }
    this.isWriting = true;
    store.apply(writes, (error) => {
      this.note(error);
      if (error !== undefined) return deleted.forEach((id) => garbage.add(id));
      this.isWriting = false;
      for (const id of deleted) this.reclaimer.onDeleted(id);
      if (isCompactionDue) this.beginCompaction();
      for (const id of added) this.dequeue(id);
      // The outgrown tables of a long-lived map keep their values until a full garbage collection.
      if (this.unwritten.size <= 2 * added.length) this.unwritten = new Map(this.unwritten);
      if (syncs.length > 0 || this.unwrittenBytes >= FLUSH_BYTES) this.write();
      this.resumeWaiting();
    });
  }

  private beginCompaction(): void {
    this.retention.onCompactionBegun();
    this.reclaimer.beginRound();
  }

  /** Fills a batch with the oldest queued values, and returns their ids. */
  private addQueued(writes: OrderedWrite[]): number[] {
    const ids: number[] = [];
    // A longer queue gets longer batches, because only one batch is written per turn.
    let leftBytes = Math.max(BATCH_BYTES, this.unwrittenBytes / 16);
    for (const [id, value] of this.unwritten) {
      ids.push(id);
      writes.push({ key: keyOfId(id), value });
      this.sentId = Math.max(this.sentId, id);
      leftBytes -= QUEUED_BYTES + value.length;
      if (leftBytes <= 0) break;
    }
    return ids;
  }

  private dequeue(id: number): void {
    const value = this.unwritten.get(id);
    if (value === undefined) return;
    this.unwritten.delete(id);
    this.unwrittenBytes -= QUEUED_BYTES + value.length;
  }

  private resumeWaiting(): void {
    if (this.unwrittenBytes >= BUSY_BYTES) return;
    this.onCapacity();
    for (const callback of this.waiting.splice(0)) callback();
  }

  private open(): void {
    const opened: DiskCallback<OrderedStore> = (error, store) => {
      this.note(error);
      if (error !== undefined) return;
      store.read(ALL_IDS, { isReverse: true, maxEntries: 1, maxBytes: 1 }, (readError, last) => {
        // If the last file is damaged, the clock alone decides.
        const lastId = readError === undefined && last.length > 0 ? idOfKey(last[0].key) : 0;
        this.nextId = Math.max(this.nextId, lastId + 1, Math.floor(this.ports.clock.wallMs()) * IDS_PER_MS);
        if (this.orphans !== undefined) this.orphans.endId = this.nextId;
        this.store = store;
        this.resumeWaiting();
      });
    };
    const onSalvaged = (): void =>
      this.ports.logger.log(
        'WARN',
        'STORAGE_ENGINE',
        'files of tiered stores were damaged; their intact parts are kept',
      );
    this.ports.ordered.open(NAME, opened, { savesMemory: true, salvages: true, onSalvaged });
  }

  /** Logs once when the disk fails, and once when it recovers. */
  private note(error: DiskError | undefined): void {
    const { logger, timers } = this.ports;
    const before = this.fault;
    this.fault = error;
    if (error === undefined) {
      if (before !== undefined)
        logger.log('INFO', 'STORAGE_ENGINE', 'values of tiered stores are written to disk again');
      return;
    }
    timers.after(RETRY_MS, () => this.tryAgain());
    for (const { done } of this.syncs.splice(0)) done(error);
    if (before !== undefined) return;
    logger.log('ERROR', 'STORAGE_ENGINE', 'values of tiered stores cannot be written to disk', { error });
    this.onCapacity();
  }

  private tryAgain(): void {
    this.isWriting = false;
    if (this.store === undefined) this.open();
    else this.write();
  }
}
