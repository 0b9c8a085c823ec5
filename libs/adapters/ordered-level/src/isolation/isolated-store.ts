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
import type { Method } from './messages.js';
import type { StoreProcess } from './store-process.js';

/** An ordered store whose database is in a child process. */
export class IsolatedStore implements OrderedStore {
  isClosed = false;

  constructor(
    private readonly name: string,
    private readonly process: StoreProcess,
  ) {}

  apply(writes: readonly OrderedWrite[], done: DiskCallback): void {
    this.call('apply', [writes], done);
  }

  get(key: Uint8Array, done: DiskCallback<Uint8Array | undefined>): void {
    this.call('get', [key], done);
  }

  getMany(keys: readonly Uint8Array[], done: DiskCallback<readonly (Uint8Array | undefined)[]>): void {
    this.call('getMany', [keys], done);
  }

  getNow(): undefined {}

  getCached(): undefined {}

  sync(done: DiskCallback): void {
    this.call('sync', [], done);
  }

  /** The received entries are views of one message. They are copied, so that one that is kept does not hold the whole page. */
  read(range: OrderedRange, options: OrderedReadOptions, done: DiskCallback<readonly OrderedEntry[]>): void {
    const copy = ({ key, value }: OrderedEntry): OrderedEntry => ({
      key: new Uint8Array(key),
      value: new Uint8Array(value),
    });
    this.call<readonly OrderedEntry[]>('read', [range, options], (error, page) =>
      done(error, error === undefined ? page.map(copy) : page),
    );
  }

  deleteRange(range: OrderedRange, done: DiskCallback): void {
    this.call('deleteRange', [range], done);
  }

  compact(range: OrderedRange, done: DiskCallback): void {
    this.call('compact', [range], done);
  }

  purge(range: OrderedRange, done: DiskCallback<Uint8Array>): void {
    this.call('purge', [range], done);
  }

  check(done: DiskCallback): void {
    this.call('check', [], done);
  }

  fileBytes(done: DiskCallback<number>): void {
    this.call('fileBytes', [], done);
  }

  approximateBytes(range: OrderedRange, done: DiskCallback<number>): void {
    this.call('approximateBytes', [range], done);
  }

  close(done: DiskCallback): void {
    if (this.isClosed) return this.call('close', [], done);
    this.isClosed = true;
    this.process.call('close', [], (error) => void this.process.end().then(() => done(error)));
  }

  private call<T>(method: Method, args: readonly unknown[], done: DiskCallback<T>): void {
    if (!this.isClosed) return this.process.call(method, args, done);
    const error = new DiskError('closed', this.name, `${this.name} is closed`);
    queueMicrotask(() => failWith(done, error));
  }
}
