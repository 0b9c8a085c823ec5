import { performance } from 'node:perf_hooks';
import type { ClassicLevel } from 'classic-level';
import {
  type DiskCallback,
  DiskError,
  failWith,
  type OrderedEntry,
  type OrderedRange,
  type OrderedReadOptions,
  type OrderedStore,
  type OrderedWrite,
} from '#libs/foundation/ports';
import { BlockingBudget } from './blocking-budget.js';
import { LevelFolder } from './files/level-folder.js';
import { corruption, isCorruption, levelErrorOf } from './level-errors.js';
import { planPurge } from './purge-plan.js';
import type { Salvage } from './salvage.js';

export type Level = ClassicLevel<Uint8Array, Uint8Array>;

/** The most queued changes. Further ones fail with `io`. */
const MAX_WAITING_CHANGES = 4_096;
/** Opening a database writes its log to a table. With less free space, one that has failed stays open for reads. */
const REOPEN_FREE_BYTES = 16 * 1024 * 1024;
/** Appended to the last key, it gives an unused key that does not widen the key range of the next table. */
const SYNC_SUFFIX = Buffer.from('\0hypercache-sync');
/** From this size on, releasing a page's memory is worth another read. */
const LARGE_PAGE_BYTES = 256 * 1024;
/** After a search for damage has found none, failed reads cause no other for this long. */
const SEARCH_PAUSE_MS = 60_000;
/** These files grow with each compaction, until the database is opened again. */
const JOURNALS = { names: /^(LOG$|MANIFEST-)/, maxBytes: 4 * 1024 * 1024 };
const ONE_ENTRY = { maxEntries: 1, maxBytes: 1 };
const BEFORE_ALL_KEYS = new Uint8Array(0);
/** The library copies the options of each read unless they name the encodings. */
const UNCACHED = { fillCache: false, keyEncoding: 'view', valueEncoding: 'view' };

/**
 * One LevelDB database. The library uses Node's thread pool, which does not preserve order, so changes run one at a
 * time. Reads run concurrently with them.
 */
export class LevelOrderedStore implements OrderedStore {
  isClosed = false;
  /** The error of a change, until the database has been opened again. */
  private failure: unknown;
  private lastKey: Uint8Array = BEFORE_ALL_KEYS;
  private readonly budget = new BlockingBudget();
  private waiting = 0;
  private lastChange: Promise<unknown> = Promise.resolve();
  private readonly reads = new Set<Promise<unknown>>();
  /** The attempts of those reads that are inside LevelDB, and wait for no change. */
  private readonly running = new Set<Promise<unknown>>();
  private readonly folder: LevelFolder;
  /** Reads wait for this. It never rejects. */
  private reopening: Promise<unknown> | undefined;
  /** The search for damage, and its repair, that failed reads share. */
  private mending: Promise<void> | undefined;
  private searchAtMs = 0;
  private hasEmptiedLevel0 = false;

  constructor(
    private readonly name: string,
    private readonly level: Level,
    private readonly salvage?: Salvage,
  ) {
    this.folder = new LevelFolder(level.location);
  }

  apply(writes: readonly OrderedWrite[], done: DiskCallback): void {
    this.change(done, () => {
      this.lastKey = writes.at(-1)?.key ?? this.lastKey;
      // A chained batch would keep its native memory until a full garbage collection.
      return this.level.batch(
        writes.map(({ key, value }) => (value === undefined ? { type: 'del', key } : { type: 'put', key, value })),
      );
    });
  }

  /**
   * A synced write covers only LevelDB's current log. Compacting an empty range first writes all buffers to synced
   * tables. It reports no error, but the write after it does.
   */
  sync(done: DiskCallback): void {
    this.change(done, async () => {
      await this.level.compactRange(BEFORE_ALL_KEYS, BEFORE_ALL_KEYS);
      await this.level.del(Buffer.concat([this.lastKey, SYNC_SUFFIX]), { sync: true });
    });
  }

  /** One damaged block fails the library's whole batch, so the keys are then read one by one. */
  getMany(keys: readonly Uint8Array[], done: DiskCallback<readonly (Uint8Array | undefined)[]>): void {
    const readEach = (): Promise<(Uint8Array | undefined)[]> =>
      Promise.all(keys.map((key) => this.level.get(key).catch(() => undefined)));
    this.query(done, () => this.level.getMany([...keys], UNCACHED).catch(readEach));
  }

  getNow(key: Uint8Array): Uint8Array | undefined {
    try {
      return this.level.getSync(key, UNCACHED);
    } catch {
      return undefined;
    }
  }

  getCached(key: Uint8Array): Uint8Array | undefined {
    const beganMs = performance.now();
    if (!this.budget.allows(beganMs)) return undefined;
    const value = this.getNow(key);
    this.budget.onRead(beganMs, performance.now());
    return value;
  }

  get(key: Uint8Array, done: DiskCallback<Uint8Array | undefined>): void {
    this.query(done, () => this.find(key));
  }

  read(range: OrderedRange, options: OrderedReadOptions, done: DiskCallback<readonly OrderedEntry[]>): void {
    this.query(done, () => this.page(range, options));
  }

  deleteRange({ from, to }: OrderedRange, done: DiskCallback): void {
    this.change(done, () => this.level.clear({ gte: from, lt: to }));
  }

  /**
   * No write may run meanwhile. It could fill the write buffer, and LevelDB 1.20 dereferences a null pointer if it fails to
   * flush that during a manual compaction, as on a full disk. The compaction itself begins with an empty buffer.
   */
  compact({ from, to }: OrderedRange, done: DiskCallback): void {
    this.change(done, () => this.level.compactRange(from, to));
  }

  /**
   * LevelDB rewrites a table of the deepest level only if newer keys fall into it, although it may hold both a value and its
   * deletion. An unused key is therefore deleted in each table first.
   */
  purge(range: OrderedRange, done: DiskCallback<Uint8Array>): void {
    const { level, folder } = this;
    this.change(done, async () => {
      await this.requireSpace(await folder.bytes(/\.log$/));
      await level.compactRange(BEFORE_ALL_KEYS, BEFORE_ALL_KEYS);
      const manifest = await folder.manifest();
      if (manifest === undefined) throw corruption('the manifest cannot be read');
      const { to, starts, bytes } = planPurge(manifest.tables, range);
      await this.requireSpace(bytes);
      for (const key of starts)
        await level.del((await this.find(key)) === undefined ? key : Buffer.concat([key, SYNC_SUFFIX]));
      await level.compactRange(range.from, to);
      // Only a write reports that a compaction has failed.
      await level.del(Buffer.concat([this.lastKey, SYNC_SUFFIX]));
      // A table that a read was using is deleted only by the next flush.
      await Promise.allSettled(this.running);
      await level.compactRange(BEFORE_ALL_KEYS, BEFORE_ALL_KEYS);
      if ((await folder.bytes(JOURNALS.names)) > JOURNALS.maxBytes) await this.reopen();
      return to;
    });
  }

  check(done: DiskCallback): void {
    this.settle(this.isClosed ? Promise.reject(this.closedError()) : this.mend(undefined), done);
  }

  /** If this fails, the next read or write that meets the damage repairs it. */
  checkInBackground(): void {
    this.salvage
      ?.checkInBackground()
      .then((isDamaged) => (isDamaged ? this.enqueue(() => this.reopen()) : undefined))
      .catch(() => undefined);
  }

  fileBytes(done: DiskCallback<number>): void {
    this.settle(this.isClosed ? Promise.reject(this.closedError()) : this.folder.bytes(), done);
  }

  approximateBytes({ from, to }: OrderedRange, done: DiskCallback<number>): void {
    this.query(done, () => this.level.approximateSize(from, to));
  }

  close(done: DiskCallback): void {
    if (this.isClosed) return this.settle(Promise.reject(this.closedError()), done);
    this.isClosed = true;
    const last = Promise.allSettled([this.salvage?.stop(), this.lastChange, ...this.reads]);
    this.settle(
      last.then(() => this.level.close()),
      done,
    );
  }

  /** A lookup takes the tables of level 0 to be in the order of their age, which a repair may have broken. An iterator does not. */
  private async find(key: Uint8Array): Promise<Uint8Array | undefined> {
    this.hasEmptiedLevel0 ||= this.level.getProperty('leveldb.num-files-at-level0') === '0';
    if (this.hasEmptiedLevel0) return this.level.get(key, UNCACHED);
    return (await this.page({ from: key, to: Buffer.concat([key, Uint8Array.of(0)]) }, ONE_ENTRY)).at(0)?.value;
  }

  private async page(range: OrderedRange, options: OrderedReadOptions): Promise<readonly OrderedEntry[]> {
    const { isReverse = false, maxEntries, maxBytes } = options;
    const iterator = this.level.iterator({
      gte: range.from,
      lt: range.to,
      reverse: isReverse,
      highWaterMarkBytes: maxBytes,
      fillCache: false,
    });
    try {
      const page = (await iterator.nextv(maxEntries)).map(([key, value]) => ({ key, value }));
      // Even a closed iterator keeps a native copy of its last page until a full garbage collection.
      if (page.reduce((sum, { value }) => sum + value.length, 0) >= LARGE_PAGE_BYTES) await iterator.nextv(1);
      if (!isInOrder(isReverse ? page.toReversed() : page, range)) throw corruption('keys are out of order');
      return page;
    } finally {
      await iterator.close();
    }
  }

  private change<T>(done: DiskCallback<T>, run: () => Promise<T>): void {
    this.settle(this.enqueue(run), done);
  }

  private enqueue<T>(run: () => Promise<T>): Promise<T> {
    if (this.isClosed) return Promise.reject(this.closedError());
    if (this.waiting >= MAX_WAITING_CHANGES)
      return Promise.reject(new DiskError('io', this.name, `too many changes of ${this.name} wait`));
    this.waiting++;
    const outcome = this.lastChange
      .then(() => this.recover())
      .then(run)
      .finally(() => this.waiting--);
    this.lastChange = outcome.catch((error: unknown) => {
      // A DiskError is a refusal, which has not reached LevelDB.
      if (!(error instanceof DiskError)) this.failure = error;
    });
    return outcome;
  }

  /** After a failed write, LevelDB either refuses all writes or appends them to a torn log, until it is opened again. */
  private async recover(): Promise<void> {
    if (this.failure === undefined) return;
    await this.requireSpace(REOPEN_FREE_BYTES);
    if (isCorruption(this.failure)) await this.findsDamage(this.failure);
    await this.reopen();
    this.failure = undefined;
  }

  private async requireSpace(bytes: number): Promise<void> {
    if ((await this.folder.freeBytes()) < bytes)
      throw new DiskError('no-space', this.name, `no space left for ${this.name}`);
  }

  /** Must run as a change. */
  private async reopen(): Promise<void> {
    await this.requireSpace(REOPEN_FREE_BYTES);
    const reopened = Promise.allSettled(this.running).then(async () => {
      await this.level.close();
      this.hasEmptiedLevel0 = false;
      await this.salvage?.repair();
      await this.level.open();
    });
    this.reopening = Promise.allSettled([reopened]).then(() => (this.reopening = undefined));
    await reopened;
  }

  private async findsDamage(error: unknown): Promise<boolean> {
    const { salvage } = this;
    if (salvage === undefined) return false;
    return (await salvage.findsDamage('checksums')) || (error !== undefined && salvage.findsDamage('keys'));
  }

  /** The store stays in use during the search. After an error it is reopened in any case, because LevelDB caches what it has read. */
  private mend(error: unknown): Promise<void> {
    const search = async (): Promise<void> => {
      if (performance.now() < this.searchAtMs) return;
      const isDamaged = await this.findsDamage(error);
      if (!isDamaged && error !== undefined) this.searchAtMs = performance.now() + SEARCH_PAUSE_MS;
      if (isDamaged || error !== undefined) await this.enqueue(() => this.reopen());
    };
    return (this.mending ??= search().finally(() => (this.mending = undefined)));
  }

  private async attempt<T>(run: () => Promise<T>): Promise<T> {
    while (this.reopening !== undefined) await this.reopening;
    // If reopening has failed, any change tries it again.
    if (this.level.status !== 'open') await this.enqueue(() => Promise.resolve());
    const outcome = run();
    this.running.add(outcome);
    return outcome.finally(() => this.running.delete(outcome));
  }

  private query<T>(done: DiskCallback<T>, run: () => Promise<T>): void {
    if (this.isClosed) return this.settle(Promise.reject(this.closedError()), done);
    const outcome = this.attempt(run).catch(async (error: unknown) => {
      if (this.salvage === undefined || !isCorruption(error)) throw error;
      await this.mend(error);
      return this.attempt(run);
    });
    this.reads.add(outcome);
    this.settle(outcome, (error, value) => {
      this.reads.delete(outcome);
      done(error, value);
    });
  }

  private settle<T>(outcome: Promise<T>, done: DiskCallback<T>): void {
    outcome.then(
      (value) => done(undefined, value),
      (error: unknown) => failWith(done, error instanceof DiskError ? error : levelErrorOf(error, this.name)),
    );
  }

  private closedError(): DiskError {
    return new DiskError('closed', this.name, `${this.name} is closed`);
  }
}

/** A caller continues after the last key of a page, so an altered key could send it back forever. */
function isInOrder(page: readonly OrderedEntry[], { from, to }: OrderedRange): boolean {
  const ascends = page.every(({ key }, i) => Buffer.compare(key, page.at(i + 1)?.key ?? to) < 0);
  return ascends && Buffer.compare(from, page.at(0)?.key ?? from) <= 0;
}
