import { assert } from '#libs/foundation/kernel';
import {
  type DiskError,
  type DiskCallback,
  type Logger,
  type OrderedRange,
  type OrderedStore,
  type OrderedStores,
  type OrderedWrite,
  type Timers,
} from '#libs/foundation/ports';
import { diskName } from './disk-keys.js';

const NAME = 'tier';
const MIB = 1024 * 1024;
/** Changes are written together: from the first size on, and at most about the second one at once. */
const FLUSH_BYTES = 64 * 1024;
const BATCH_BYTES = MIB;
/** With so much unwritten, operations that may need room wait; with twice as much nothing more is taken. */
const BUSY_BYTES = 16 * MIB;
const FULL_BYTES = 32 * MIB;
/** What failed is tried again after this time. */
const RETRY_MS = 1_000;
/** What a change takes besides its key and value, about. */
const CHANGE_BYTES = 64;

interface Step {
  /** By the key, the last change of each; empty for a range. */
  readonly writes: Map<string, OrderedWrite>;
  /** All keys in it go. */
  readonly range?: OrderedRange;
  bytes: number;
}

/**
 * The values that a node's stores have on disk. Changes are queued and written in batches; what has not been written yet is read
 * from the queue, and a value that comes back soon is never written. It begins empty with each process: what it held belongs to
 * entries that the event log brings back.
 */
export class ValueDisk {
  /** Called when operations that wait for {@link isBusy} may go on. */
  onCapacity: () => void = () => undefined;
  /** Why the last change was not written; undefined while it is tried again. */
  error: DiskError | undefined;
  /** The same, until a change is written. */
  private failure: DiskError | undefined;
  private store: OrderedStore | undefined;
  private isOpen = false;
  private isWriting = false;
  private readonly steps: Step[] = [];
  private readonly unwritten = new Map<string, OrderedWrite>();
  private unwrittenBytes = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(
    private readonly stores: OrderedStores,
    private readonly timers: Timers,
    private readonly logger: Logger,
  ) {}

  /** What people should know of. */
  get fault(): DiskError | undefined {
    return this.failure;
  }

  /** To be called before the first change; more calls do nothing. */
  begin(): void {
    if (this.isOpen) return;
    this.isOpen = true;
    this.open();
  }

  /** Whether what needs room in memory should wait, because the disk does not keep up. */
  get isBusy(): boolean {
    return this.unwrittenBytes >= BUSY_BYTES && this.failure === undefined;
  }

  /** Whether nothing more may be put here. */
  get isFull(): boolean {
    return this.unwrittenBytes >= FULL_BYTES;
  }

  /** Whether changes are written about as fast as they come; what is in no hurry waits while they are not. */
  get keepsUp(): boolean {
    return !this.isBusy && !this.isFull;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.change({ key, value });
  }

  drop(key: Uint8Array): void {
    this.change({ key, value: undefined });
  }

  dropRange(range: OrderedRange): void {
    this.steps.push({ writes: new Map(), range, bytes: CHANGE_BYTES });
    this.unwrittenBytes += CHANGE_BYTES;
    this.write();
  }

  /** A value that is on its way to the disk; only of keys that have one. */
  peek(key: Uint8Array): Uint8Array | undefined {
    return this.unwritten.get(diskName(key))?.value;
  }

  read(key: Uint8Array, done: DiskCallback<Uint8Array | undefined>): void {
    assert(this.store !== undefined, 'a value that was written is read');
    this.store.get(key, done);
  }

  /** Calls back when it is worth another try to read what could not be read. */
  whenToRetry(callback: () => void): void {
    this.timers.after(RETRY_MS, callback);
  }

  /** Calls back once the disk keeps up, at once where it does. */
  whenReady(callback: () => void): void {
    if (this.unwrittenBytes < BUSY_BYTES) callback();
    else this.waiting.push(callback);
  }

  /** Begins to write what has been waiting, however little it is. */
  write(): void {
    const { store, steps } = this;
    if (this.isWriting || this.error !== undefined || store === undefined || steps.length === 0) return;
    this.isWriting = true;
    const [step] = steps;
    const done: DiskCallback = (error) => {
      this.isWriting = false;
      this.note(error);
      if (error === undefined) this.written(step);
    };
    if (step.range === undefined) store.apply([...step.writes.values()], done);
    else store.deleteRange(step.range, done);
  }

  private change(write: OrderedWrite): void {
    const name = diskName(write.key);
    const step = this.openStep();
    const before = step.writes.get(name);
    const bytes = sizeOf(write) - (before === undefined ? 0 : sizeOf(before));
    step.writes.set(name, write);
    step.bytes += bytes;
    this.unwrittenBytes += bytes;
    if (write.value === undefined) this.unwritten.delete(name);
    else this.unwritten.set(name, write);
    if (this.unwrittenBytes >= FLUSH_BYTES) this.write();
  }

  /** The batch that takes changes now. */
  private openStep(): Step {
    const last = this.steps.at(-1);
    const isUnderWay = this.isWriting && this.steps.length === 1;
    if (last !== undefined && !isUnderWay && last.range === undefined && last.bytes < BATCH_BYTES) return last;
    const step: Step = { writes: new Map(), bytes: 0 };
    this.steps.push(step);
    return step;
  }

  private written(step: Step): void {
    this.steps.shift();
    this.unwrittenBytes -= step.bytes;
    for (const [name, write] of step.writes) if (this.unwritten.get(name) === write) this.unwritten.delete(name);
    if (this.steps.length > 1 || this.unwrittenBytes >= FLUSH_BYTES) this.write();
    if (this.unwrittenBytes >= BUSY_BYTES) return;
    this.onCapacity();
    for (const callback of this.waiting.splice(0)) callback();
  }

  private open(): void {
    const opened: DiskCallback<OrderedStore> = (error, store) => {
      this.note(error);
      if (error !== undefined) return;
      this.store = store;
      this.write();
    };
    this.stores.remove(NAME, (error) => {
      if (error === undefined) this.stores.open(NAME, opened);
      else (opened as (error: DiskError) => void)(error);
    });
  }

  /** Says once that the disk fails, and once that it works again. */
  private note(error: DiskError | undefined): void {
    const before = this.failure;
    this.failure = error;
    this.error = error;
    if (error !== undefined) this.timers.after(RETRY_MS, () => this.tryAgain());
    if (error !== undefined && before === undefined) {
      this.logger.log('ERROR', 'STORAGE_ENGINE', 'values of tiered stores cannot be written to disk', { error });
      this.onCapacity();
    } else if (error === undefined && before !== undefined) {
      this.logger.log('INFO', 'STORAGE_ENGINE', 'values of tiered stores are written to disk again');
    }
  }

  private tryAgain(): void {
    this.error = undefined;
    if (this.store === undefined) this.open();
    else this.write();
  }
}

function sizeOf({ key, value }: OrderedWrite): number {
  return CHANGE_BYTES + key.length + (value?.length ?? 0);
}
