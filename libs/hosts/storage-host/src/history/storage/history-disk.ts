import { garbageKey, keyAfter, rangeOf } from '#libs/data/history';
import {
  asLongWork,
  type DiskCallback,
  DiskError,
  type Logger,
  type LongWork,
  NO_LONG_WORK,
  type OrderedEntry,
  type OrderedRange,
  type OrderedReadOptions,
  type OrderedStore,
  type OrderedStores,
  type OrderedWrite,
  type Timers,
} from '#libs/foundation/ports';
import { DeadRanges } from './dead-ranges.js';
import { runTask, type Task, type TaskError, waitFor } from './task.js';

const NAME = 'history';
/** The delay before a failed write is retried. */
const RETRY_MS = 1_000;
/** Wrong data causes at most one check of the files in this time. */
const CHECK_PAUSE_MS = 60_000;
const GARBAGE_KIND = rangeOf('garbage').from[0];

const nothing = (): void => undefined;

type Step = (store: OrderedStore, done: DiskCallback) => void;

/**
 * The ordered store that holds a node's histories. Writes run one at a time and are retried until they succeed, so that
 * memory and disk do not diverge. Each writer waits for its callback before it continues, which bounds the queue.
 */
export class HistoryDisk {
  /** The error that currently prevents writes, if any. */
  fault: DiskError | undefined;
  /** Steps are numbered from 1 in the order in which they are requested. */
  lastTicket = 0;
  /** Counts the reads and steps that have succeeded. */
  completions = 0;
  /** Counts the repairs of damaged files. */
  salvages = 0;
  /** Returns the writes that every batch of {@link discard} ends with. */
  closingWrites: () => readonly OrderedWrite[] = () => [];
  /** Called when damaged files have been repaired, so that rows may be missing. */
  onSalvaged: () => void = nothing;
  readonly dead = new DeadRanges();
  /** Undefined until a step needs it. */
  private store: OrderedStore | undefined;
  private readonly steps: { readonly run: Step; readonly done: (() => void)[] }[] = [];
  private isWorking = false;
  private readsBegun = 0;
  private readsEnded = 0;
  /** If this is not 0, the files are to be removed, which makes the steps up to this ticket unnecessary. */
  private clearTicket = 0;
  private isClosed = false;
  private hasLoggedContent = false;
  private checking: 'allowed' | 'running' | 'paused' = 'allowed';

  constructor(
    private readonly stores: OrderedStores,
    private readonly timers: Timers,
    private readonly logger: Logger,
    /** What follows a read or a write is declared, because it may copy or rebuild a large value. */
    private readonly longWork: LongWork = NO_LONG_WORK,
  ) {}

  /** The ticket of the step that is running, or 0. */
  get runningTicket(): number {
    return this.steps.length === 0 ? 0 : this.lastTicket - this.steps.length + 1;
  }

  /** While reads are in progress, a number that changes whenever one ends. Otherwise 0. */
  get readTicket(): number {
    return this.readsBegun > this.readsEnded ? this.readsEnded + 1 : 0;
  }

  /** Call this before reading what an earlier process has written. */
  open(onOpened: () => void): void {
    this.add((_store, answer) => answer(undefined), onOpened);
  }

  /** Removes the files, also if writes are failing. Queued steps count as completed. */
  clear(): void {
    this.clearTicket = this.lastTicket + 1;
    this.add(nothing, nothing);
  }

  apply(writes: readonly OrderedWrite[], done: () => void): void {
    this.add(
      (store, answer) => store.apply(writes, answer),
      () => {
        for (const { key, value } of writes)
          if (value === undefined && key[0] !== GARBAGE_KIND) this.dead.add({ from: key, to: keyAfter(key) });
        done();
      },
    );
  }

  dropRange(range: OrderedRange): void {
    this.add(
      (store, answer) => store.deleteRange(range, answer),
      () => this.dead.add(range),
    );
  }

  /** Applies the writes and then removes the ranges. If the process ends in between, the next one removes them. */
  discard(ranges: readonly OrderedRange[], writes: readonly OrderedWrite[] = [], done = nothing): void {
    const marks = ranges.map((range) => ({ key: garbageKey(range), value: range.to }));
    this.apply([...writes, ...marks, ...this.closingWrites()], done);
    for (const range of ranges) this.dropRange(range);
    const unmarks = marks.map(({ key }) => ({ key, value: undefined }));
    if (unmarks.length > 0) this.apply(unmarks, nothing);
  }

  /** Waits until the step with this ticket has completed. */
  *whenWritten(ticket: number): Task {
    const later = this.lastTicket - ticket;
    if (later < this.steps.length) yield* waitFor((done) => this.steps[this.steps.length - 1 - later].done.push(done));
  }

  get(key: Uint8Array): Task<Uint8Array | undefined> {
    return this.read<Uint8Array | undefined>((store, done) => store.get(key, done), undefined);
  }

  page(range: OrderedRange, options: OrderedReadOptions): Task<readonly OrderedEntry[]> {
    return this.read<readonly OrderedEntry[]>((store, done) => store.read(range, options, done), []);
  }

  /** Returns the key up to which deleted values have left the files. It fails during a check, because LevelDB may abort on damage. */
  *purge(range: OrderedRange): Task<Uint8Array> {
    if (this.checking === 'running') throw new DiskError('io', NAME, 'the files are being checked');
    return yield* this.call<Uint8Array>((store, done) => store.purge(range, done), range.to);
  }

  bytesOf(range: OrderedRange): Task<number> {
    return this.call<number>((store, done) => store.approximateBytes(range, done), 0);
  }

  fileBytes(): Task<number> {
    return this.call<number>((store, done) => store.fileBytes(done), 0);
  }

  /** Like {@link apply}, for a task. */
  write(writes: readonly OrderedWrite[]): Task {
    return waitFor((done) => this.apply(writes, done));
  }

  /** Runs a task that reads, and logs its failure. */
  run<T>(task: Task<T>, done: (error: TaskError | undefined, value: T) => void): void {
    runTask(task, (error, value) => {
      if (error !== undefined && !this.isClosed) this.logContent(error);
      if (error !== undefined && !(error instanceof DiskError)) this.check();
      done(error, value);
    });
  }

  /** Queued writes still complete, unless the disk fails. */
  close(): void {
    this.isClosed = true;
    if (this.steps.length === 0) this.store?.close(() => undefined);
  }

  private add(run: Step, done: () => void): void {
    this.lastTicket++;
    this.steps.push({ run, done: [done] });
    this.work();
  }

  private *read<T>(start: (store: OrderedStore, done: DiskCallback<T>) => void, empty: T): Task<T> {
    this.readsBegun++;
    try {
      const result = yield* this.call(start, empty);
      this.completions++;
      return result;
    } finally {
      this.readsEnded++;
    }
  }

  private *call<T>(start: (store: OrderedStore, done: DiskCallback<T>) => void, empty: T): Task<T> {
    const { store } = this;
    if (store === undefined) return empty;
    const result = yield* waitFor<DiskError | T>((done) =>
      start(store, (error, value) => asLongWork(this.longWork, 'records', () => done(error ?? value))),
    );
    if (result instanceof DiskError) throw result;
    return result;
  }

  private check(): void {
    if (this.checking !== 'allowed' || this.store === undefined) return;
    this.checking = 'running';
    this.store.check(() => {
      this.checking = 'paused';
      this.later(() => (this.checking = 'allowed'), CHECK_PAUSE_MS);
    });
  }

  private work(): void {
    const { store, steps, clearTicket } = this;
    if (this.isWorking || steps.length === 0) return;
    this.isWorking = true;
    if (clearTicket > 0) return this.remove(clearTicket);
    if (store !== undefined)
      return steps[0].run(store, (error) => asLongWork(this.longWork, 'records', () => this.complete(error, 1)));
    const onOpened: DiskCallback<OrderedStore> = (error, opened) => {
      this.store = opened;
      this.complete(error, 0);
    };
    const onSalvaged = (): void => {
      this.logger.log('WARN', 'STORAGE_ENGINE', 'files of the history were damaged; their intact parts are kept');
      this.salvages++;
      this.onSalvaged();
    };
    this.stores.open(NAME, onOpened, { salvages: true, isIsolated: true, onSalvaged });
  }

  private remove(ticket: number): void {
    const { store } = this;
    this.store = undefined;
    if (store !== undefined) return store.close(() => this.remove(ticket));
    this.stores.remove(NAME, (error) => {
      if (error === undefined && this.clearTicket === ticket) this.clearTicket = 0;
      this.complete(error, ticket - this.runningTicket + 1);
    });
  }

  private complete(error: DiskError | undefined, stepCount: number): void {
    this.note(error);
    if (error !== undefined) {
      return this.later(() => {
        this.isWorking = false;
        this.work();
      });
    }
    this.isWorking = false;
    this.completions++;
    const completed = this.steps.splice(0, stepCount);
    if (this.isClosed && this.steps.length === 0) return this.store?.close(nothing);
    if (!this.isClosed) for (const { done } of completed) for (const each of done) each();
    this.work();
  }

  /** Logs only once, because clients may request the same data repeatedly. */
  private logContent(error: TaskError): void {
    if (!this.hasLoggedContent)
      this.logger.log('ERROR', 'STORAGE_ENGINE', 'the history of entries does not read', { error });
    this.hasLoggedContent = true;
  }

  private later(action: () => void, delayMs = RETRY_MS): void {
    if (!this.isClosed) this.timers.after(delayMs, action);
  }

  /** Logs once when the disk fails, and once when it recovers. */
  private note(error: DiskError | undefined): void {
    const before = this.fault;
    this.fault = error;
    if (this.isClosed || (error === undefined) === (before === undefined)) return;
    if (error === undefined) this.logger.log('INFO', 'STORAGE_ENGINE', 'the history of entries is written again');
    else this.logger.log('ERROR', 'STORAGE_ENGINE', 'the history of entries cannot be written', { error });
  }
}

/** Whether a read ended because its range was exhausted. */
export function isLastPage(entries: readonly OrderedEntry[], { maxEntries, maxBytes }: OrderedReadOptions): boolean {
  return (
    entries.length < maxEntries &&
    entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0) < maxBytes
  );
}
