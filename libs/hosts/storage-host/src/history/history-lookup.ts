import type {
  AuthoredRow,
  ChangesPage,
  ChangesStep,
  EntryHistory,
  ForgettablePage,
  ForgettableStep,
  HistoryAnswer,
  RestoredPiece,
  RestoreStep,
} from '#libs/commands';
import { ABSENT } from '#libs/data/engine';
import { isoText, type HistoricalEntry, LOSS_CAUSES, secondsHint } from '#libs/data/history';
import { ERRORS, errorText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import type { StoreShards } from '../stores/store-shards.js';
import { keyName, lockName } from '../stores/key-name.js';
import type { AskedOperation } from '../node/asked-operation.js';
import type { ChangeScan } from './reading/change-scan.js';
import type { ForgettableKeys, FoundKeys } from './reading/forgettable-keys.js';
import type { HistoryStatus } from './upkeep/history-status.js';
import type { StoreHistory } from './storage/store-history.js';
import type { RecordedParts } from './recording/log-recorder.js';
import { type Task, waitFor } from './storage/task.js';
import type { HistoryReader } from './reading/history-reader.js';
import type { OpenPiece } from './restoring/open-piece.js';
import type { Restoration } from './restoring/restoration.js';

/** The most concurrent reads. Each holds a piece of a history in memory. */
const MAX_READS = 256;
/** Further reads wait for their turn, up to this number. */
const MAX_QUEUED_READS = 64 * 1024;
/** How often and how many times a read checks whether prepared transactions have been resolved. */
const RESOLUTION_CHECKS = { delayMs: 2, count: 250 } as const;
/** The same for the read of one key whose history is being fetched. The wait must end well before the request's deadline. */
const ARRIVAL_CHECKS = { delayMs: 25, count: 32 } as const;
const BEGINNING = 'TRYAGAIN the history of the store is being begun';

export interface HistoryLookupParts extends RecordedParts {
  readonly reader: HistoryReader;
  readonly restoration: Restoration;
  readonly scan: ChangeScan;
  readonly forgettable: ForgettableKeys;
  readonly status: HistoryStatus;
  /** Calls back once the history of earlier processes has been loaded, at once if it already is. */
  whenOpen(done: () => void): void;
  /** Has a missing history fetched first. Returns false unless it may arrive soon. */
  hurry(store: StoreHistory, partition: number): boolean;
}

type Answer<T> = Exclude<HistoryAnswer<T>, 'later'>;

interface Question<T> {
  /** The history must reach back to this time, both before and after the read. Without it, any history will do. */
  readonly atMs?: number;
  /** The history must have lost nothing from this time on. */
  readonly lossFreeMs?: number;
  /** The key that is read, if it is only one. The markers of other keys need not have been applied. */
  readonly key?: Uint8Array;
  readonly ignoresMarkers?: (store: StoreHistory) => boolean;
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
  /** Each ends its read with an error. */
  private readonly activeReads = new Set<(answer: Answer<never>) => void>();
  private lastWaiter = 0;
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

  private get latestMs(): number {
    return this.parts.latestMs();
  }

  /** Ends all reads, because the history's disk has failed. */
  failReads(error: string): void {
    for (const finish of Array.from(this.activeReads)) finish({ ok: false, error });
  }

  forgettable(step: ForgettableStep): HistoryAnswer<ForgettablePage> {
    const { partition, database } = this.asked;
    const read = (store: StoreHistory): Task<FoundKeys> =>
      this.parts.forgettable.step({ store, partition, database }, step, this.latestMs);
    const found = this.ask({ read, ignoresMarkers: () => true, awaitsTransactions: step.from === undefined });
    if (found === 'later' || !found.ok) return found;
    const { keys, current, next } = found.value;
    for (const key of keys) this.removeIfExpired(key);
    return { ok: true, value: { keys: [...keys, ...current.filter((key) => this.removeIfExpired(key))], next } };
  }

  /** A marker spares an entry's last value until its removal is in the history. Returns whether the entry is gone. */
  private removeIfExpired(key: Uint8Array): boolean {
    const { store, partition, database, nowMs } = this.asked;
    const ref = store.find(partition, database, key);
    if (ref === ABSENT) return true;
    if (ref < 0 || !store.isExpired(partition, ref, nowMs)) return false;
    this.parts.stores.remover.removeExpired(store, partition, ref);
    return store.find(partition, database, key) === ABSENT;
  }

  forgottenUntil(): HistoryAnswer<number> {
    const { partition } = this.asked;
    return this.ask({
      read: ({ shards }) => waitFor<number>((done) => done(shards[partition].forgottenMs)),
      ignoresMarkers: () => true,
    });
  }

  changes(step: ChangesStep): HistoryAnswer<ChangesPage> {
    const { partition, database } = this.asked;
    const read = (store: StoreHistory): Task<ChangesPage> => this.parts.scan.step({ store, partition, database }, step);
    return this.ask({ read, lossFreeMs: step.filter.fromMs, awaitsTransactions: step.from === undefined });
  }

  versions(maxCount: number): HistoryAnswer<readonly AuthoredRow[]> {
    const { partition, database } = this.asked;
    const key = this.firstKey();
    return this.ask({
      key,
      read: (store) => this.parts.reader.versions({ store, partition, database }, key, maxCount),
    });
  }

  entryAt(atMs: number): HistoryAnswer<HistoricalEntry | undefined> {
    const { partition, database } = this.asked;
    const key = this.firstKey();
    return this.ask({ key, atMs, read: (store) => this.parts.reader.entry({ store, partition, database }, key, atMs) });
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
        // An open piece may hold the lock that erasing waits for. It checks each of its keys against new markers instead.
        ignoresMarkers: (history) => restoration.continued(history, partition, step) !== undefined,
        read: (history) => restoration.open(history, partition, step),
      });
    if (found === 'later' || !found.ok) return found;
    // This step advances the piece, so an identical step that is queued behind it must find its own.
    this.ready = undefined;
    return restoration.apply(found.value, { store, partition, nowMs, isDryRun: step.mode !== 'apply' }, step);
  }

  commitStaged(name: string): string | undefined {
    return this.parts.restoration.commitStaged({ ...this.asked, isDryRun: false }, this.firstKey(), name);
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
    const { store, partition, database, request, waitsAlone } = this.asked;
    const id = `${question.authorId ?? 0} ${idOf(this.asked)}`;
    if (this.ready?.id === id) return this.ready.answer as Answer<T>;
    if (this.queuedReads.length >= MAX_QUEUED_READS) return { ok: false, error: errorText('BUSY') };
    const name = waitsAlone
      ? `history ${++this.lastWaiter}`
      : keyName(store.definition.id, database, request.buffer, request.offsets[1], request.lengths[1]);
    // The log does not have this turn's changes yet, and they may complete a transaction that has been acknowledged.
    if (waitsAlone && this.parts.stores.events.length > 0) return this.askAfterTurn(name);
    // An immediate answer is returned directly, because the operation cannot be woken before this returns.
    const immediate: { answer?: Answer<T> } = {};
    let isLater = false;
    const finish = (answer: Answer<T>): void => {
      if (!this.activeReads.delete(finish)) return;
      if (!isLater) return void (immediate.answer = answer);
      this.use(id, answer, name);
      this.startQueuedReads();
    };
    const start = (): void => {
      this.activeReads.add(finish);
      this.begin(store, partition, question, finish);
    };
    if (this.activeReads.size < MAX_READS) start();
    else this.queuedReads.push(start);
    isLater = true;
    if (waitsAlone && immediate.answer === undefined) this.asked.awaitKey(name);
    return immediate.answer ?? 'later';
  }

  /** The operation runs again, so that a relative time is also later than the turn's changes. */
  private askAfterTurn(name: string): 'later' {
    this.parts.timers.after(0, () => this.parts.wake(name));
    this.asked.awaitKey(name);
    return 'later';
  }

  /** A read can end at once, so this loops instead of recursing. */
  private startQueuedReads(): void {
    if (this.isStartingReads) return;
    this.isStartingReads = true;
    try {
      while (this.activeReads.size < MAX_READS && this.queuedReads.length > 0) this.queuedReads.shift()?.();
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
    this.whenArrived(store, partition, question.key === undefined ? 0 : ARRIVAL_CHECKS.count, () =>
      check(RESOLUTION_CHECKS.count),
    );
  }

  /** It does not wait while other reads are queued, because they may be of shards that have a history. */
  private whenArrived(store: StoreShards, partition: number, checksLeft: number, done: () => void): void {
    const { historyIndex, hurry, timers } = this.parts;
    const history = historyIndex.stores.get(store.definition.id);
    if (checksLeft === 0 || history === undefined || !hurry(history, partition) || this.queuedReads.length > 0)
      return done();
    timers.after(ARRIVAL_CHECKS.delayMs, () => this.whenArrived(store, partition, checksLeft - 1, done));
  }

  private read<T>(
    store: StoreShards,
    partition: number,
    question: Question<T>,
    done: (answer: Answer<T>) => void,
  ): void {
    const { historyIndex, recorder } = this.parts;
    const refuse = (error: string): void => done({ ok: false, error });
    const isKept = (): boolean => historyIndex.stores.has(store.definition.id);
    const catchUp = (then: () => void): void => (isKept() ? recorder.whenCaughtUp(then) : then());
    const failure = store.definition.historyMs > 0 ? this.parts.status.readError : undefined;
    if (failure !== undefined) return refuse(failure);
    this.parts.whenOpen(() =>
      catchUp(() => {
        const history = historyIndex.stores.get(store.definition.id);
        if (history === undefined) return refuse(this.parts.status.whyNone(store));
        const fault = this.faultOf(store, history, partition, question);
        if (fault !== undefined) return refuse(fault);
        const { resets } = history.shards[partition];
        this.parts.disk.run(question.read(history), (error, value) => {
          const lateFault =
            error === undefined
              ? this.faultOf(store, history, partition, question)
              : readFault(store, history, partition);
          if (history.shards[partition].resets !== resets) return refuse(BEGINNING);
          if (lateFault === undefined) done({ ok: true, value });
          else refuse(lateFault);
        });
      }),
    );
  }

  private faultOf(
    store: StoreShards,
    history: StoreHistory,
    partition: number,
    question: Question<unknown>,
  ): string | undefined {
    const { atMs, lossFreeMs = 0, key, ignoresMarkers } = question;
    const hasLoss = lossFreeMs > 0 && this.parts.status.lossIn(store, partition) !== undefined;
    const fault = reachFault(history, partition, hasLoss ? lossFreeMs : atMs);
    if (fault !== undefined || ignoresMarkers?.(history) === true) return fault;
    const isErased = history
      .dueMarkers(partition)
      .some(({ pattern }) => key === undefined || globMatch(latin1Bytes(pattern), key, 0, key.length));
    return isErased ? 'TRYAGAIN versions of the history are being erased' : undefined;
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
  if (reachMs === undefined) return BEGINNING;
  if (atMs === undefined || atMs >= reachMs) return undefined;
  const { prefix, text } = ERRORS.HISTORY_TRIMMED;
  const loss = history.lossAtReach(partition);
  const cause = loss === undefined ? '' : `, because ${LOSS_CAUSES[loss].text}`;
  return `${prefix} first=${reachMs} ${text}: it begins at ${isoText(reachMs)}${cause}${secondsHint(atMs)}`;
}

function readFault({ factor }: StoreShards, { shards }: StoreHistory, partition: number): string {
  if (shards[partition].health === 'sound') return errorText('VALUE_UNREADABLE');
  const subject = `the history of partition ${partition} is damaged`;
  return factor > 1 ? `TRYAGAIN ${subject}, and is being fetched from another owner` : `IOERR ${subject}`;
}
