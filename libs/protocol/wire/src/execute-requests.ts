/** Writes and reads `execute`, the only transaction request on the hot path. See transaction-requests.ts for its format. */
import { ByteReader, ByteWriter, DecodeError, NO_BYTES } from '#libs/foundation/kernel';
import { readTicket, type Ticket, TICKET_BYTES, writeTicket } from './ticket.js';
import {
  COMMAND_CODE,
  ITEM_FLAGS,
  ITEM_HEADER_BYTES,
  readItem,
  readItems,
  readString,
  type ReceivedCommand,
  type ReceivedItem,
  SCRIPT_CODE,
  type ScriptItem,
  type TransactionItem,
  writeItem,
  writeItemHeader,
  writeString,
} from './transaction-items.js';
import {
  EXECUTE_CODE,
  type ExecuteRequest,
  readTransactionRequest,
  TRANSACTION_COMMAND,
  type TransactionRequest,
} from './transaction-requests.js';

const EXECUTE_FLAGS = { spansAll: 1, abortsOnError: 2, publishes: 4 } as const;
/** The offsets in an `execute` request of the flags, the count of items and the first item. */
const FLAGS_AT = TRANSACTION_COMMAND.length + 1;
const ITEM_COUNT_AT = FLAGS_AT + 1;
const FIRST_ITEM_AT = ITEM_COUNT_AT + 4;

/** Builds `execute` requests item by item, in a buffer that is reused. */
export class ExecuteWriter {
  readonly out: ByteWriter;
  count = 0;
  private itemsEnd = FIRST_ITEM_AT;

  constructor(capacityBytes: number) {
    this.out = new ByteWriter(capacityBytes);
    this.writeHeader();
  }

  clear(): void {
    const { out } = this;
    const { buffer } = out;
    this.count = 0;
    this.itemsEnd = FIRST_ITEM_AT;
    out.reset();
    if (out.buffer === buffer) out.length = FIRST_ITEM_AT;
    else this.writeHeader();
  }

  add(item: TransactionItem): void {
    writeItem(this.out, item);
    this.endItem();
  }

  /** Adds a {@link CommandItem} without options. Returns the offset of the command's copy. */
  addCommand(database: number, isResp3: boolean, buffer: Uint8Array, offset: number, length: number): number {
    const { out } = this;
    writeItemHeader(out, COMMAND_CODE, database, isResp3 ? ITEM_FLAGS.resp3 : 0, length);
    out.bytes(buffer, offset, length);
    this.endItem();
    return out.length - length;
  }

  /** Completes the request in {@link out}. It may be called again, with another ticket. */
  finish(spansAll: boolean, ticket: Ticket | undefined, abortsOnError = false, messages?: Uint8Array): ByteWriter {
    const { out } = this;
    out.length = this.itemsEnd;
    out.buffer[FLAGS_AT] =
      (spansAll ? EXECUTE_FLAGS.spansAll : 0) |
      (abortsOnError ? EXECUTE_FLAGS.abortsOnError : 0) |
      (messages === undefined ? 0 : EXECUTE_FLAGS.publishes);
    out.view.setUint32(ITEM_COUNT_AT, this.count, true);
    if (messages !== undefined) writeString(out, messages);
    if (ticket !== undefined) writeTicket(out, ticket);
    return out;
  }

  private writeHeader(): void {
    const { out } = this;
    out.bytes(TRANSACTION_COMMAND);
    out.u8(EXECUTE_CODE);
    out.u8(0);
    out.u32(0);
  }

  private endItem(): void {
    this.count++;
    this.itemsEnd = this.out.length;
  }
}

type Reused<T> = { -readonly [Field in keyof T]: T[Field] };

/** A longer `execute` is not read into reused objects. */
const MAX_REUSED_ITEMS = 32;
const UNUSUAL = -1;

/**
 * Reads transaction requests. It allocates nothing for the usual `execute`: one of a few scripts and commands without options.
 * A result refers to the buffer, and is valid until the next call.
 */
export class ExecuteReader {
  private readonly request: Reused<ExecuteRequest<ReceivedItem>> = {
    kind: 'execute',
    spansAll: false,
    abortsOnError: undefined,
    items: [],
    messages: undefined,
    ticket: undefined,
  };
  /** By index of the item. */
  private readonly commands: Reused<ReceivedCommand>[] = [];
  private readonly scripts: Reused<ScriptItem>[] = [];
  /** By number of items. */
  private readonly lists: ReceivedItem[][] = Array.from({ length: MAX_REUSED_ITEMS + 1 }, () => []);
  private usedItems = 0;

  /** Parses what follows {@link TRANSACTION_COMMAND}. `view` is that of `buffer`. Throws DecodeError. */
  read(buffer: Uint8Array, view: DataView, offset: number, length: number): TransactionRequest<ReceivedItem> {
    if (length === 0 || buffer[offset] !== EXECUTE_CODE) return readTransactionRequest(buffer, offset, length);
    const start = offset - TRANSACTION_COMMAND.length;
    const end = offset + length;
    if (start + FIRST_ITEM_AT > end) throw new DecodeError('truncated message');
    const { request } = this;
    const flags = buffer[start + FLAGS_AT];
    const count = view.getUint32(start + ITEM_COUNT_AT, true);
    let at = this.readUsualItems(buffer, view, start + FIRST_ITEM_AT, end, count);
    if (at === UNUSUAL) {
      const reader = new ByteReader(buffer, start + FIRST_ITEM_AT, end - start - FIRST_ITEM_AT);
      request.items = readItems(reader, count);
      at = reader.offset;
    }
    request.spansAll = (flags & EXECUTE_FLAGS.spansAll) !== 0;
    request.abortsOnError = (flags & EXECUTE_FLAGS.abortsOnError) === 0 ? undefined : true;
    request.messages = undefined;
    if ((flags & EXECUTE_FLAGS.publishes) !== 0) {
      const reader = new ByteReader(buffer, at, end - at);
      request.messages = readString(reader);
      at = reader.offset;
    }
    if (at !== end && end - at !== TICKET_BYTES) throw new DecodeError('bytes after a transaction request');
    request.ticket = at === end ? undefined : readTicket(view, at);
    return request;
  }

  /** Returns the first item if the bytes of an operation are an `execute` request that begins with a usual one. */
  firstItem(buffer: Uint8Array, view: DataView, offset: number, length: number): ReceivedItem | undefined {
    if (length < FIRST_ITEM_AT || buffer[offset + FLAGS_AT - 1] !== EXECUTE_CODE) return undefined;
    return this.itemAt(0, buffer, view, offset + FIRST_ITEM_AT, offset + length);
  }

  /** Lets go of the buffers that have been read. */
  clear(): void {
    for (let i = 0; i < this.usedItems; i++) this.commands[i].buffer = this.scripts[i].buffer = NO_BYTES;
    this.usedItems = 0;
    this.request.items = this.lists[0];
    this.request.messages = undefined;
  }

  /** Reads the items into reused objects, and returns their end. */
  private readUsualItems(buffer: Uint8Array, view: DataView, from: number, end: number, count: number): number {
    if (count > MAX_REUSED_ITEMS) return UNUSUAL;
    const items = this.lists[count];
    let at = from;
    for (let i = 0; i < count; i++) {
      const item = this.itemAt(i, buffer, view, at, end);
      if (item === undefined) return UNUSUAL;
      if (i === items.length || items[i] !== item) items[i] = item;
      at = item.offset + item.length;
    }
    this.request.items = items;
    return at;
  }

  private itemAt(
    index: number,
    buffer: Uint8Array,
    view: DataView,
    at: number,
    end: number,
  ): ReceivedCommand | ScriptItem | undefined {
    const offset = at + ITEM_HEADER_BYTES;
    if (offset > end) return undefined;
    const header = view.getInt32(at, true);
    const length = view.getInt32(at + 3, true);
    const code = header & 0xff;
    const flags = (header >> 16) & 0xff;
    if (code !== COMMAND_CODE && code !== SCRIPT_CODE) return undefined;
    if (flags > ITEM_FLAGS.resp3 || length < 0 || length > end - offset) return undefined;
    if (index === this.usedItems) this.useNext();
    const item = code === COMMAND_CODE ? this.commands[index] : this.scripts[index];
    item.database = (header >> 8) & 0xff;
    item.isResp3 = flags !== 0;
    if (item.buffer !== buffer) item.buffer = buffer;
    item.offset = offset;
    item.length = length;
    return item;
  }

  /** The items come from {@link readItem}, so that they have the same shapes as all others. */
  private useNext(): void {
    if (this.usedItems++ < this.commands.length) return;
    this.commands.push(emptyItem(COMMAND_CODE) as ReceivedCommand);
    this.scripts.push(emptyItem(SCRIPT_CODE) as ScriptItem);
  }
}

function emptyItem(code: number): ReceivedItem {
  return readItem(new ByteReader(Uint8Array.of(code, 0, 0, 0, 0, 0, 0)));
}
