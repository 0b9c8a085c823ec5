import type {
  AuthoredRow,
  ChangesPage,
  ChangesStep,
  EntryHistory,
  HistoryAnswer,
  RestoredPiece,
  RestoreStep,
} from '#libs/commands';
import { isoText, type HistoricalEntry } from '#libs/data/history';
import { ERRORS, errorText, latin1Text } from '#libs/foundation/kernel';
import type { Timers } from '#libs/foundation/ports';
import type { StoreShards } from '../../stores/store-shards.js';
import { keyName, lockName } from '../../stores/key-name.js';
import type { AskedOperation } from '../../node/asked-operation.js';
import type { ChangeScan } from './change-scan.js';
import type { HistoryIndex } from './history-index.js';
import type { StoreHistory } from './store-history.js';
import type { LogRecorder } from './log-recorder.js';
import type { HistoryDisk } from './history-disk.js';
import type { Task } from './task.js';
import type { HistoryReader } from './history-reader.js';
import type { OpenPiece } from './open-piece.js';
import type { Restoration } from './restoration.js';

/** The most concurrent reads. Each holds a piece of a history in memory. */
const MAX_READS = 256;
/** Further reads wait for their turn, up to this number. */
const MAX_QUEUED_READS = 64 * 1024;
/** How often and how many times a read checks whether prepared transactions have been resolved. */
const RESOLUTION_CHECKS = { delayMs: 2, count: 250 } as const;

export interface HistoryLookupParts {
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
  readonly recorder: LogRecorder;
  readonly reader: HistoryReader;
  readonly restoration: Restoration;
  readonly scan: ChangeScan;
  readonly timers: Timers;
  /** Calls back once the history of earlier processes has been loaded, at once if it already is. */
  whenOpen(done: () => void): void;
  /** Runs the operations that wait for a key. */
  wake(name: string): void;
  /** Returns the error text for a store that has no history. */
  whyNone(store: StoreShards): string;
}

type Answer<T> = Exclude<HistoryAnswer<T>, 'later'>;

interface Question<T> {
  /** The history must reach back to this time, both before and after the read. Without it, any history will do. */
  readonly atMs?: number;
  /** Equal requests share an answer, unless it depends on the caller. */
  readonly authorId?: number | undefined;
  /** Whether the read first waits for the partition's prepared transactions, which may have been acknowledged. */
  readonly awaitsTransactions?: boolean;
  readonly read: (store: StoreHistory) => Task<T>;
}

/**
 * Serves storage commands that query history. The data must be read from disk, so the operation waits and runs again
 * once the answer is ready. That answer is valid only for that one run.
 */
export class HistoryLookup implements EntryHistory {
  private asked!: AskedOperation;
  private ready: { readonly id: string; readonly answer: Answer<unknown> } | undefined;
  private activeReads = 0;
  private readonly queuedReads: (() => void)[] = [];
  private isStartingReads = false;

  constructor(private readonly parts: HistoryLookupParts) {}

  of(asked: AskedOperation): this {
    this.asked = asked;
    return this;
  }

  get callerId(): number {
    return this.asked.author?.id ?? 0;
  }

  get showsAuthors(): boolean {
    return this.asked.author?.seesAuthors === true;
  }

  changes(step: ChangesStep): HistoryAnswer<ChangesPage> {
    const { partition, database } = this.asked;
    const read = (store: StoreHistory): Task<ChangesPage> => this.parts.scan.step({ store, partition, database }, step);
    return this.ask({ read, awaitsTransactions: step.from === undefined });
  }

  versions(maxCount: number): HistoryAnswer<readonly AuthoredRow[]> {
    const { partition, database } = this.asked;
    const key = this.firstKey();
    return this.ask({ read: (store) => this.parts.reader.versions({ store, partition, database }, key, maxCount) });
  }

  entryAt(atMs: number): HistoryAnswer<HistoricalEntry | undefined> {
    const { partition, database } = this.asked;
    const key = this.firstKey();
    return this.ask({ atMs, read: (store) => this.parts.reader.entry({ store, partition, database }, key, atMs) });
  }

  restore(step: RestoreStep): HistoryAnswer<RestoredPiece> {
    const { restoration } = this.parts;
    const { store, partition, nowMs } = this.asked;
    const found =
      this.resumeAtLock(step) ??
      this.ask({
        atMs: step.atMs,
        authorId: step.undo?.filter.authorId,
        awaitsTransactions: step.mode === 'check',
        read: (history) => restoration.open(history, partition, step),
      });
    if (found === 'later' || !found.ok) return found;
    // This step advances the piece, so an identical step that is queued behind it must find its own.
    this.ready = undefined;
    return restoration.apply(found.value, { store, partition, nowMs, isDryRun: step.mode !== 'apply' }, step);
  }

  /**
   * Queues a piece that has stopped at a transaction's lock, and returns it once the key is free. It must not wait for
   * the disk in between, because the next transaction would take the lock. Returns undefined for any other piece.
   */
  private resumeAtLock(step: RestoreStep): HistoryAnswer<OpenPiece> | undefined {
    const { store, partition } = this.asked;
    const { definition, transactions } = store;
    const history = this.parts.historyIndex.stores.get(definition.id);
    if (history === undefined || reachFault(history, partition, step.atMs) !== undefined) return undefined;
    const piece = this.parts.restoration.continued(history, partition, step);
    if (piece?.lockedKey === undefined) return undefined;
    if (!transactions.locks.has(piece.lockedKey)) return { ok: true, value: piece };
    transactions.awaitUnlock(piece.lockedKey);
    this.asked.awaitKey(lockName(definition.id, piece.lockedKey));
    return 'later';
  }

  private ask<T>(question: Question<T>): HistoryAnswer<T> {
    const { store, partition, database, request } = this.asked;
    const id = `${question.authorId ?? 0} ${idOf(this.asked)}`;
    if (this.ready?.id === id) return this.ready.answer as Answer<T>;
    if (this.queuedReads.length >= MAX_QUEUED_READS) return { ok: false, error: errorText('BUSY') };
    const name = keyName(store.definition.id, database, request.buffer, request.offsets[1], request.lengths[1]);
    // An immediate answer is returned directly, because the operation cannot be woken before this returns.
    const immediate: { answer?: Answer<T> } = {};
    let isLater = false;
    const start = (): void => {
      this.activeReads++;
      this.begin(store, partition, question, (answer) => {
        this.activeReads--;
        if (!isLater) return void (immediate.answer = answer);
        this.use(id, answer, name);
        this.startQueuedReads();
      });
    };
    if (this.activeReads < MAX_READS) start();
    else this.queuedReads.push(start);
    isLater = true;
    return immediate.answer ?? 'later';
  }

  /** A read can end at once, so this loops instead of recursing. */
  private startQueuedReads(): void {
    if (this.isStartingReads) return;
    this.isStartingReads = true;
    try {
      while (this.activeReads < MAX_READS && this.queuedReads.length > 0) this.queuedReads.shift()?.();
    } finally {
      this.isStartingReads = false;
    }
  }

  private begin<T>(
    store: StoreShards,
    partition: number,
    question: Question<T>,
    done: (answer: Answer<T>) => void,
  ): void {
    const { transactions } = store;
    const logged = question.awaitsTransactions === true ? transactions.loggedIn(partition) : [];
    const check = (checksLeft: number): void => {
      if (!logged.some((each) => transactions.current(each)?.stage === 'prepared'))
        this.read(store, partition, question, done);
      else if (checksLeft === 0) done({ ok: false, error: 'TRYAGAIN the outcome of a transaction is not known yet' });
      else this.parts.timers.after(RESOLUTION_CHECKS.delayMs, () => check(checksLeft - 1));
    };
    check(RESOLUTION_CHECKS.count);
  }

  private read<T>(
    store: StoreShards,
    partition: number,
    { atMs, read }: Question<T>,
    done: (answer: Answer<T>) => void,
  ): void {
    const { historyIndex, recorder } = this.parts;
    const refuse = (error: string): void => done({ ok: false, error });
    const isKept = (): boolean => historyIndex.stores.has(store.definition.id);
    const catchUp = (then: () => void): void => (isKept() ? recorder.whenCaughtUp(then) : then());
    this.parts.whenOpen(() =>
      catchUp(() => {
        const history = historyIndex.stores.get(store.definition.id);
        if (history === undefined) return refuse(this.parts.whyNone(store));
        const fault = reachFault(history, partition, atMs);
        if (fault !== undefined) return refuse(fault);
        this.parts.disk.run(read(history), (error, value) => {
          const lateFault = error === undefined ? reachFault(history, partition, atMs) : errorText('VALUE_UNREADABLE');
          if (lateFault === undefined) done({ ok: true, value });
          else refuse(lateFault);
        });
      }),
    );
  }

  private use(id: string, answer: Answer<unknown>, name: string): void {
    this.ready = { id, answer };
    try {
      this.parts.wake(name);
    } finally {
      this.ready = undefined;
    }
  }

  private firstKey(): Uint8Array {
    const { buffer, offsets, lengths } = this.asked.request;
    return buffer.slice(offsets[1], offsets[1] + lengths[1]);
  }
}

/** Returns a string that identifies the operation's whole request. */
function idOf({ store, partition, database, request }: AskedOperation): string {
  const words = Array.from({ length: request.count }, (_, i) =>
    latin1Text(request.buffer, request.offsets[i], request.lengths[i]),
  );
  return [store.definition.id, partition, database, ...words].join(' ');
}

function reachFault(history: StoreHistory, partition: number, atMs: number | undefined): string | undefined {
  const reachMs = history.reachMs(partition);
  if (reachMs === undefined) return 'TRYAGAIN the history of the store is being begun';
  if (atMs === undefined || atMs >= reachMs) return undefined;
  const { prefix, text } = ERRORS.HISTORY_TRIMMED;
  return `${prefix} first=${reachMs} ${text}: it begins at ${isoText(reachMs)}`;
}
