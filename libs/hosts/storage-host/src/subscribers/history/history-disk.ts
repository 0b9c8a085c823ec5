import { DecodeError } from '#libs/foundation/kernel';
import {
  type DiskCallback,
  DiskError,
  type Logger,
  type OrderedEntry,
  type OrderedRange,
  type OrderedReadOptions,
  type OrderedStore,
  type OrderedStores,
  type OrderedWrite,
  type Timers,
} from '#libs/foundation/ports';

const NAME = 'history';
/** A change that failed is tried again after this time. */
const RETRY_MS = 1_000;

type Step = (store: OrderedStore, done: DiskCallback) => void;

/**
 * The ordered store in which a node's histories lie. Changes are carried out one after the other and tried again until they
 * succeed, so that what is in memory and what is there do not part. Each of those who write waits for its answer before it goes on, which
 * bounds what is queued.
 */
export class HistoryDisk {
  /** Why nothing can be written; undefined where it can. */
  fault: DiskError | undefined;
  private store: OrderedStore | undefined;
  private readonly steps: { readonly run: Step; readonly done: () => void }[] = [];
  private isWorking = false;
  private isClearing = false;
  private onCleared: () => void = () => undefined;
  private isClosed = false;
  private hasLoggedContent = false;

  constructor(
    private readonly stores: OrderedStores,
    private readonly timers: Timers,
    private readonly logger: Logger,
  ) {}

  /** Before anything else; what is asked for meanwhile waits. */
  open(onOpened: () => void): void {
    if (this.isClearing) {
      this.onCleared = () => this.open(onOpened);
      return;
    }
    this.stores.open(NAME, (error, store) => {
      this.note(error);
      if (error !== undefined) return this.later(() => this.open(onOpened));
      this.store = store;
      if (this.isClosed) return store.close(() => undefined);
      onOpened();
    });
  }

  /** Removes what an earlier process may have left, where no store has a history. */
  clear(): void {
    this.isClearing = true;
    this.stores.remove(NAME, (error) => {
      this.isClearing = false;
      this.note(error);
      this.onCleared();
    });
  }

  apply(writes: readonly OrderedWrite[], done: () => void): void {
    this.add((store, answer) => store.apply(writes, answer), done);
  }

  dropRange(range: OrderedRange): void {
    this.add(
      (store, answer) => store.deleteRange(range, answer),
      () => undefined,
    );
  }

  /** What does not decode, since another release wrote it or the disk spoiled it, answers `io`. */
  read(range: OrderedRange, options: OrderedReadOptions, done: DiskCallback<readonly OrderedEntry[]>): void {
    this.store?.read(range, options, (error, entries) => {
      if (error !== undefined) return done(error, []);
      try {
        done(undefined, entries);
      } catch (fault) {
        if (!(fault instanceof DecodeError)) throw fault;
        this.logContent(fault);
        done(new DiskError('io', NAME, fault.message), []);
      }
    });
  }

  /** What has been given is carried out, unless the disk fails. */
  close(): void {
    this.isClosed = true;
    if (this.steps.length === 0) this.store?.close(() => undefined);
  }

  private add(run: Step, done: () => void): void {
    this.steps.push({ run, done });
    this.work();
  }

  private work(): void {
    const { store, steps } = this;
    if (this.isWorking || store === undefined || steps.length === 0) return;
    this.isWorking = true;
    const [{ run, done }] = steps;
    run(store, (error) => {
      this.note(error);
      if (error !== undefined) {
        return this.later(() => {
          this.isWorking = false;
          this.work();
        });
      }
      this.isWorking = false;
      steps.shift();
      if (!this.isClosed) done();
      else if (steps.length === 0) return store.close(() => undefined);
      this.work();
    });
  }

  /** Once: clients may ask for it again and again. */
  private logContent(error: DecodeError): void {
    if (!this.hasLoggedContent)
      this.logger.log('ERROR', 'STORAGE_ENGINE', 'the history of entries does not read', { error });
    this.hasLoggedContent = true;
  }

  private later(action: () => void): void {
    if (!this.isClosed) this.timers.after(RETRY_MS, action);
  }

  /** Says once that the disk fails, and once that it works again. */
  private note(error: DiskError | undefined): void {
    const before = this.fault;
    this.fault = error;
    if (this.isClosed || (error === undefined) === (before === undefined)) return;
    if (error === undefined) this.logger.log('INFO', 'STORAGE_ENGINE', 'the history of entries is written again');
    else this.logger.log('ERROR', 'STORAGE_ENGINE', 'the history of entries cannot be written', { error });
  }
}
