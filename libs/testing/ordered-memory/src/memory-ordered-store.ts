/** One open ordered store in memory. Its keys survive closing it. */
import {
  DiskError,
  type DiskCallback,
  type OrderedEntry,
  type OrderedRange,
  type OrderedReadOptions,
  type OrderedStore,
  type OrderedWrite,
} from '#libs/foundation/ports';
import type { StoredKeys } from './stored-keys.js';

export type OrderedOperation =
  | 'open'
  | 'remove'
  | 'apply'
  | 'get'
  | 'getMany'
  | 'sync'
  | 'read'
  | 'deleteRange'
  | 'compact'
  | 'purge'
  | 'check'
  | 'fileBytes'
  | 'approximateBytes';

type Perform = <T>(operation: OrderedOperation, done: DiskCallback<T>, run: () => T) => void;

export class MemoryOrderedStore implements OrderedStore {
  private isClosed = false;

  constructor(
    private readonly keys: StoredKeys,
    private readonly perform: Perform,
    private readonly onClosed: (done: DiskCallback) => void,
    /** Called for each key of `getMany` and `getNow`. */
    private readonly isReadable: () => boolean,
    private readonly isCached: (key: Uint8Array) => boolean = () => false,
  ) {}

  apply(writes: readonly OrderedWrite[], done: DiskCallback): void {
    this.run('apply', done, () => {
      for (const write of writes) this.keys.apply(write);
    });
  }

  get(key: Uint8Array, done: DiskCallback<Uint8Array | undefined>): void {
    this.run('get', done, () => this.keys.get(key));
  }

  getMany(keys: readonly Uint8Array[], done: DiskCallback<readonly (Uint8Array | undefined)[]>): void {
    this.run('getMany', done, () => keys.map((key) => (this.isReadable() ? this.keys.get(key) : undefined)));
  }

  getNow(key: Uint8Array): Uint8Array | undefined {
    return !this.isClosed && this.isReadable() ? this.keys.get(key) : undefined;
  }

  getCached(key: Uint8Array): Uint8Array | undefined {
    return this.isCached(key) ? this.getNow(key) : undefined;
  }

  sync(done: DiskCallback): void {
    this.run('sync', done, () => this.keys.sync());
  }

  read(range: OrderedRange, options: OrderedReadOptions, done: DiskCallback<readonly OrderedEntry[]>): void {
    this.run('read', done, () => {
      const found = this.keys.within(range);
      const piece: OrderedEntry[] = [];
      let bytes = 0;
      for (const entry of options.isReverse === true ? found.toReversed() : found) {
        if (piece.length >= options.maxEntries || bytes >= options.maxBytes) break;
        piece.push(entry);
        bytes += sizeOf(entry);
      }
      return piece;
    });
  }

  deleteRange(range: OrderedRange, done: DiskCallback): void {
    this.run('deleteRange', done, () => {
      for (const { key } of this.keys.within(range)) this.keys.apply({ key, value: undefined });
    });
  }

  compact(_range: OrderedRange, done: DiskCallback): void {
    this.run('compact', done, () => undefined);
  }

  purge({ to }: OrderedRange, done: DiskCallback<Uint8Array>): void {
    this.run('purge', done, () => to);
  }

  check(done: DiskCallback): void {
    this.run('check', done, () => undefined);
  }

  fileBytes(done: DiskCallback<number>): void {
    this.run('fileBytes', done, () => this.keys.bytes);
  }

  approximateBytes(range: OrderedRange, done: DiskCallback<number>): void {
    this.run('approximateBytes', done, () =>
      this.keys.within(range).reduce((bytes, entry) => bytes + sizeOf(entry), 0),
    );
  }

  close(done: DiskCallback): void {
    if (this.isClosed) return this.run('apply', done, () => undefined);
    this.isClosed = true;
    this.onClosed(done);
  }

  private run<T>(operation: OrderedOperation, done: DiskCallback<T>, run: () => T): void {
    const { isClosed } = this;
    this.perform(operation, done, () => {
      if (isClosed) throw new DiskError('closed', '', 'the store is closed');
      return run();
    });
  }
}

function sizeOf({ key, value }: OrderedEntry): number {
  return key.length + value.length;
}
