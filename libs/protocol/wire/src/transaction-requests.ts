/**
 * The requests of transactions. Each is an ordinary operation on one partition: the internal command HC.TX without
 * arguments, followed by a kind u8 and that kind's fields. A byte string is a length u32 and the bytes.
 *
 * | kind | fields | action |
 * |---|---|---|
 * | execute | flags u8, items | Runs the items and commits them, in one turn. |
 * | run | id, start time u64, step u32, flags u8, kept commands u32 if flagged, items | Locks the items' keys and runs the items on a draft. |
 * | release | id, step u32 | Confirms that the draft still exists, and discards it. |
 * | prepare | id, step u32, home u16 | Logs the draft. From then on, only `resolve` ends it. |
 * | commit | id, step u32, count u16, participants u16 each | Applies the draft, and logs the decision if there are participants. |
 * | resolve | id, is committed u8 | Applies or discards a prepared draft. Discards one that is not prepared. |
 * | outcome | id | Reports the home's decision. Without one, discards the draft, so that there never is one. |
 * | forget | id | Removes the decision. |
 * | watch | database u8, count u32, keys | Registers the keys and returns a token for each. |
 * | unwatch | items | Ends the registrations of the `watch` items. |
 *
 * Items are a count u32, then for each a kind u8, a database u8, flags u8 and its byte strings.
 * `prepare` and `commit` add the number of drafts with change ids u16, if there are any. If the top bit of their kind is set,
 * they add a count u16 and that number for each change.
 * A byte string of PUBLISH and SPUBLISH commands may follow the items of `execute`, marked by a flag, or the
 * participants of `commit`, marked by bit 6 of the kind.
 * `execute` and `commit` may end with a ticket; see ticket.ts.
 * See docs/internals/transactions.md.
 */
import {
  assertNever,
  ByteReader,
  ByteWriter,
  DecodeError,
  latin1Bytes,
  latin1Text,
  NO_BYTES,
} from '#libs/foundation/kernel';
import { readTicket, type Ticket, TICKET_BYTES, writeTicket } from './ticket.js';

/** The RESP command that precedes every request. */
export const TRANSACTION_COMMAND: Uint8Array = latin1Bytes('*1\r\n$5\r\nHC.TX\r\n');

/** A storage command, as a RESP array. */
export interface CommandItem {
  readonly kind: 'command';
  readonly database: number;
  readonly isResp3: boolean;
  readonly command: Uint8Array;
  /** Sends no keyspace notifications. */
  readonly isSilent?: boolean;
  /** May write to a full store, by a bounded amount. Set for the calls of some scripts. */
  readonly allowsOom?: boolean;
  /** If a full store refuses the command, the error is the item's reply, and the request does not fail. */
  readonly repliesOom?: boolean;
  /** A script has called the command. */
  readonly isInScript?: boolean;
  /**
   * The results of `export` items, for the command's keys in other partitions. Changes to these keys are discarded. Only
   * the last item of a `run` may have imports. Keys in other partitions without an import count as absent.
   */
  readonly imports?: readonly Uint8Array[] | undefined;
  /** The encoded keys of a move of which the command is one half. Only in `run`. */
  readonly pair?: Uint8Array | undefined;
  /**
   * For a command that replaces a key with a collection. With `wanted`, it replies with the encoded collection and changes
   * nothing. Given that reply's bytes, it only stores them. Only in `run`.
   */
  readonly result?: 'wanted' | Uint8Array | undefined;
  /** In a commit that several transactions share: the number of the item's own, from 1 to 255. */
  readonly change?: number | undefined;
}

/** A call of a script or function, as the script host encodes it. Only in `execute`. */
export interface ScriptItem {
  readonly kind: 'script';
  readonly database: number;
  readonly isResp3: boolean;
  /** The range that holds the call. */
  readonly buffer: Uint8Array;
  readonly offset: number;
  readonly length: number;
  /** The source, if the call leaves it out. It stays at the gateway. */
  readonly source?: Uint8Array | undefined;
  /** True if the code proves that it uses nothing but its declared keys. This stays at the gateway too. */
  readonly isConfined?: boolean | undefined;
  /** The same object for all calls of a cached script or a function. It stays at the gateway too. */
  readonly code?: object | undefined;
}

/** Replies with a key's entry as a bulk string for {@link CommandItem.imports}, or nil. Only in `run`. */
export interface ExportItem {
  readonly kind: 'export';
  readonly database: number;
  readonly key: Uint8Array;
}

/** Fails the transaction unless the key is unchanged since `watch` returned the token. Has no reply, and precedes other items. */
export interface WatchItem {
  readonly kind: 'watch';
  readonly database: number;
  readonly key: Uint8Array;
  readonly token: string;
}

export type TransactionItem = CommandItem | ScriptItem | ExportItem | WatchItem;

/** A {@link CommandItem} as a node reads it. The command is a range of the operation's buffer, which saves a view per item. */
export interface ReceivedCommand extends Omit<CommandItem, 'command'> {
  readonly buffer: Uint8Array;
  readonly offset: number;
  readonly length: number;
}

export type ReceivedItem = ReceivedCommand | ScriptItem | ExportItem | WatchItem;

/** A step of a transaction that spans partitions. */
export interface DraftStep {
  /** Identifies one attempt of the transaction in the whole cluster. Latin-1 text of at most 255 characters. */
  readonly id: string;
  /** The number of `run` requests that have succeeded on this partition. A draft with another count has been lost. */
  readonly step: number;
  /** In `prepare` and `commit`: how many drafts have change ids, by {@link CommandItem.change}. The default change is 0. */
  readonly signedParts?: readonly number[] | undefined;
}

export interface ExecuteRequest<Item = TransactionItem> {
  readonly ticket?: Ticket | undefined;
  readonly kind: 'execute';
  /** The items may use every partition. Only a standalone gateway sets this. */
  readonly spansAll: boolean;
  /** An item that replies with an error undoes the transaction. Only a standalone gateway sets this. */
  readonly abortsOnError?: true | undefined;
  /** PUBLISH and SPUBLISH commands, which the node relays after those of the scripts. */
  readonly messages?: Uint8Array | undefined;
  readonly items: readonly Item[];
}

export interface RunRequest<Item = TransactionItem> extends DraftStep {
  readonly kind: 'run';
  /** The start of the transaction's first attempt, in whole Unix milliseconds. The older transaction may wait for a lock. */
  readonly startedAtMs: number;
  /** The transaction has no locks and no other request in flight, so it may wait for any lock. */
  readonly holdsNoLocks: boolean;
  /**
   * Of the draft's last successful `run` with commands, only this many commands stay in effect. The others keep their
   * locks. This applies even if the request then fails, and repeating it changes nothing.
   */
  readonly keptCommands?: number | undefined;
  readonly items: readonly Item[];
}

export interface CommitRequest extends DraftStep {
  readonly kind: 'commit';
  readonly participants: readonly number[];
  /** PUBLISH and SPUBLISH commands, which the node relays. */
  readonly messages?: Uint8Array | undefined;
  readonly ticket?: Ticket | undefined;
}

export type TransactionRequest<Item = TransactionItem> =
  | ExecuteRequest<Item>
  | RunRequest<Item>
  | (DraftStep & { readonly kind: 'release' })
  | (DraftStep & { readonly kind: 'prepare'; readonly home: number })
  | CommitRequest
  | { readonly kind: 'resolve'; readonly id: string; readonly isCommitted: boolean }
  | { readonly kind: 'outcome'; readonly id: string }
  | { readonly kind: 'forget'; readonly id: string }
  | { readonly kind: 'watch'; readonly database: number; readonly keys: readonly Uint8Array[] }
  | { readonly kind: 'unwatch'; readonly items: readonly Item[] };

/** The position of a name is its code. */
const REQUEST_KINDS = [
  'execute',
  'run',
  'release',
  'prepare',
  'commit',
  'resolve',
  'outcome',
  'forget',
  'watch',
  'unwatch',
] as const satisfies readonly TransactionRequest['kind'][];
const ITEM_KINDS = ['command', 'script', 'export', 'watch'] as const satisfies readonly TransactionItem['kind'][];
const EXECUTE_CODE = REQUEST_KINDS.indexOf('execute');
const COMMAND_CODE = ITEM_KINDS.indexOf('command');
const SCRIPT_CODE = ITEM_KINDS.indexOf('script');
/** The kind, database and flags of an item, and the length of its first byte string. */
const ITEM_HEADER_BYTES = 7;
const EXECUTE_FLAGS = { spansAll: 1, abortsOnError: 2, publishes: 4 } as const;
const RUN_FLAGS = { holdsNoLocks: 1, rewinds: 2 } as const;
const ITEM_FLAGS = {
  resp3: 1,
  silent: 2,
  imports: 4,
  allowsOom: 8,
  repliesOom: 16,
  inScript: 32,
  pair: 64,
  extended: 128,
} as const;
/** An extended item ends with its change u8, one of these codes u8, and the result if it is given. */
const RESULT_CODES = { none: 0, wanted: 1, given: 2 } as const;
const SHARED_COMMIT = 0x80;
const PUBLISHING_COMMIT = 0x40;

/** Appends the bytes of an operation, including {@link TRANSACTION_COMMAND}. */
export function writeTransactionRequest(out: ByteWriter, request: TransactionRequest): void {
  out.bytes(TRANSACTION_COMMAND);
  const publishing = request.kind === 'commit' && request.messages !== undefined ? PUBLISHING_COMMIT : 0;
  out.u8(
    REQUEST_KINDS.indexOf(request.kind) | publishing | ('step' in request && isShared(request) ? SHARED_COMMIT : 0),
  );
  if ('id' in request) writeText(out, request.id);
  switch (request.kind) {
    case 'execute':
      out.u8(executeFlags(request.spansAll, request.abortsOnError === true, request.messages));
      writeItems(out, request.items);
      if (request.messages !== undefined) writeString(out, request.messages);
      return writeAnyTicket(out, request.ticket);
    case 'run':
      out.u53(request.startedAtMs);
      out.u32(request.step);
      out.u8(
        (request.holdsNoLocks ? RUN_FLAGS.holdsNoLocks : 0) |
          (request.keptCommands === undefined ? 0 : RUN_FLAGS.rewinds),
      );
      if (request.keptCommands !== undefined) out.u32(request.keptCommands);
      return writeItems(out, request.items);
    case 'release':
      return out.u32(request.step);
    case 'prepare':
      out.u32(request.step);
      out.u16(request.home);
      return writeSignedParts(out, request);
    case 'commit':
      out.u32(request.step);
      writePartitions(out, request.participants);
      if (request.messages !== undefined) writeString(out, request.messages);
      writeSignedParts(out, request);
      return writeAnyTicket(out, request.ticket);
    case 'resolve':
      return out.u8(request.isCommitted ? 1 : 0);
    case 'outcome':
    case 'forget':
      return;
    case 'watch':
      out.u8(request.database);
      return writeStrings(out, request.keys);
    case 'unwatch':
      return writeItems(out, request.items);
    default:
      return assertNever(request);
  }
}

function executeFlags(spansAll: boolean, abortsOnError: boolean, messages: Uint8Array | undefined): number {
  return (
    (spansAll ? EXECUTE_FLAGS.spansAll : 0) |
    (abortsOnError ? EXECUTE_FLAGS.abortsOnError : 0) |
    (messages === undefined ? 0 : EXECUTE_FLAGS.publishes)
  );
}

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
    out.view.setUint8(FLAGS_AT, executeFlags(spansAll, abortsOnError, messages));
    out.view.setUint32(ITEM_COUNT_AT, this.count, true);
    if (messages !== undefined) writeString(out, messages);
    writeAnyTicket(out, ticket);
    return out;
  }

  private writeHeader(): void {
    writeTransactionRequest(this.out, { kind: 'execute', spansAll: false, items: [] });
  }

  private endItem(): void {
    this.count++;
    this.itemsEnd = this.out.length;
  }
}

/** Parses what follows {@link TRANSACTION_COMMAND}. The result refers to `buffer`. Throws DecodeError. */
export function readTransactionRequest(
  buffer: Uint8Array,
  offset: number,
  length: number,
): TransactionRequest<ReceivedItem> {
  const reader = new ByteReader(buffer, offset, length);
  const request = readRequest(reader);
  if (reader.remaining > 0) throw new DecodeError('bytes after a transaction request');
  return request;
}

type Reused<T> = { -readonly [Field in keyof T]: T[Field] };

/** A longer `execute` is not read into reused objects. */
const MAX_REUSED_ITEMS = 32;

/**
 * Reads the usual `execute` without allocating: one of a few scripts and commands without options. A result is valid until
 * the next call.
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

  /** As {@link readTransactionRequest}. `view` is that of `buffer`. */
  read(buffer: Uint8Array, view: DataView, offset: number, length: number): TransactionRequest<ReceivedItem> {
    return this.readUsual(buffer, view, offset, offset + length) ?? readTransactionRequest(buffer, offset, length);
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
  }

  private readUsual(
    buffer: Uint8Array,
    view: DataView,
    offset: number,
    end: number,
  ): ExecuteRequest<ReceivedItem> | undefined {
    const start = offset - TRANSACTION_COMMAND.length;
    let at = start + FIRST_ITEM_AT;
    if (at > end || buffer[offset] !== EXECUTE_CODE) return undefined;
    const flags = buffer[start + FLAGS_AT];
    if (flags > EXECUTE_FLAGS.spansAll) return undefined;
    const count = view.getUint32(start + ITEM_COUNT_AT, true);
    if (count > MAX_REUSED_ITEMS) return undefined;
    const items = this.lists[count];
    for (let i = 0; i < count; i++) {
      const item = this.itemAt(i, buffer, view, at, end);
      if (item === undefined) return undefined;
      if (i === items.length || items[i] !== item) items[i] = item;
      at = item.offset + item.length;
    }
    if (at !== end && end - at !== TICKET_BYTES) return undefined;
    const { request } = this;
    request.spansAll = flags !== 0;
    request.items = items;
    request.ticket = at === end ? undefined : readTicket(view, at);
    return request;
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

function readRequest(reader: ByteReader): TransactionRequest<ReceivedItem> {
  const code = reader.u8();
  const kind: TransactionRequest['kind'] | undefined = REQUEST_KINDS[code & ~(SHARED_COMMIT | PUBLISHING_COMMIT)];
  switch (kind) {
    case 'execute': {
      const flags = reader.u8();
      const spansAll = (flags & EXECUTE_FLAGS.spansAll) !== 0;
      const abortsOnError = (flags & EXECUTE_FLAGS.abortsOnError) === 0 ? undefined : true;
      const items = readItems(reader);
      const messages = (flags & EXECUTE_FLAGS.publishes) === 0 ? undefined : readString(reader);
      return { kind, spansAll, abortsOnError, items, messages, ticket: readAnyTicket(reader) };
    }
    case 'run': {
      const head = { id: readText(reader), startedAtMs: reader.u53(), step: reader.u32() };
      const flags = reader.u8();
      const keptCommands = (flags & RUN_FLAGS.rewinds) === 0 ? undefined : reader.u32();
      return {
        kind,
        ...head,
        holdsNoLocks: (flags & RUN_FLAGS.holdsNoLocks) !== 0,
        keptCommands,
        items: readItems(reader),
      };
    }
    case 'release':
      return { kind, id: readText(reader), step: reader.u32() };
    case 'prepare':
      return {
        kind,
        id: readText(reader),
        step: reader.u32(),
        home: reader.u16(),
        signedParts: readSignedParts(reader, code),
      };
    case 'commit':
      return {
        kind,
        id: readText(reader),
        step: reader.u32(),
        participants: readPartitions(reader),
        messages: (code & PUBLISHING_COMMIT) === 0 ? undefined : readString(reader),
        signedParts: readSignedParts(reader, code),
        ticket: readAnyTicket(reader),
      };
    case 'resolve':
      return { kind, id: readText(reader), isCommitted: reader.u8() === 1 };
    case 'outcome':
    case 'forget':
      return { kind, id: readText(reader) };
    case 'watch':
      return { kind, database: reader.u8(), keys: readStrings(reader) };
    case 'unwatch':
      return { kind, items: readItems(reader) };
    default:
      kind satisfies undefined;
      throw new DecodeError('transaction request of an unknown kind');
  }
}

function isShared({ signedParts = [] }: DraftStep): boolean {
  return signedParts.length > 1;
}

function writeSignedParts(out: ByteWriter, step: DraftStep): void {
  const { signedParts = [] } = step;
  if (isShared(step)) out.u16(signedParts.length);
  for (const count of signedParts) out.u16(count);
}

function readSignedParts(reader: ByteReader, code: number): number[] | undefined {
  if ((code & SHARED_COMMIT) !== 0) return Array.from({ length: reader.u16() }, () => reader.u16());
  return reader.remaining % TICKET_BYTES === 2 ? [reader.u16()] : undefined;
}

function writeAnyTicket(out: ByteWriter, ticket: Ticket | undefined): void {
  if (ticket !== undefined) writeTicket(out, ticket);
}

function readAnyTicket(reader: ByteReader): Ticket | undefined {
  if (reader.remaining === 0) return undefined;
  const { buffer, byteOffset } = reader.buffer;
  return readTicket(new DataView(buffer, byteOffset), reader.skip(TICKET_BYTES));
}

function writeItems(out: ByteWriter, items: readonly TransactionItem[]): void {
  out.u32(items.length);
  for (const item of items) writeItem(out, item);
}

function writeItem(out: ByteWriter, item: TransactionItem): void {
  if (item.kind === 'script') {
    writeItemHeader(out, SCRIPT_CODE, item.database, flagsOf(item), item.length);
    return out.bytes(item.buffer, item.offset, item.length);
  }
  const bytes = item.kind === 'command' ? item.command : item.key;
  writeItemHeader(out, ITEM_KINDS.indexOf(item.kind), item.database, flagsOf(item), bytes.length);
  out.bytes(bytes, 0, bytes.length);
  if (item.kind === 'command' && item.imports !== undefined) writeStrings(out, item.imports);
  if (item.kind === 'command' && item.pair !== undefined) writeString(out, item.pair);
  if (item.kind === 'command' && isExtended(item)) writeExtension(out, item);
  if (item.kind === 'watch') writeText(out, item.token);
}

function isExtended({ change, result }: CommandItem): boolean {
  return change !== undefined || result !== undefined;
}

function writeExtension(out: ByteWriter, { change = 0, result }: CommandItem): void {
  out.u8(change);
  out.u8(RESULT_CODES[typeof result === 'object' ? 'given' : (result ?? 'none')]);
  if (typeof result === 'object') writeString(out, result);
}

function readResult(reader: ByteReader): CommandItem['result'] {
  const code = reader.u8();
  if (code === RESULT_CODES.given) return readString(reader);
  return code === RESULT_CODES.wanted ? 'wanted' : undefined;
}

function writeItemHeader(out: ByteWriter, code: number, database: number, flags: number, length: number): void {
  out.reserve(ITEM_HEADER_BYTES);
  out.view.setUint32(out.length, code | (database << 8) | (flags << 16), true);
  out.view.setUint32(out.length + 3, length, true);
  out.length += ITEM_HEADER_BYTES;
}

function flagsOf(item: TransactionItem): number {
  if (item.kind === 'export' || item.kind === 'watch') return 0;
  const resp3 = item.isResp3 ? ITEM_FLAGS.resp3 : 0;
  if (item.kind === 'script') return resp3;
  const oom =
    (item.allowsOom === true ? ITEM_FLAGS.allowsOom : 0) | (item.repliesOom === true ? ITEM_FLAGS.repliesOom : 0);
  const inScript = item.isInScript === true ? ITEM_FLAGS.inScript : 0;
  return (
    (isExtended(item) ? ITEM_FLAGS.extended : 0) |
    (item.pair ? ITEM_FLAGS.pair : 0) |
    resp3 |
    oom |
    inScript |
    (item.isSilent === true ? ITEM_FLAGS.silent : 0) |
    (item.imports ? ITEM_FLAGS.imports : 0)
  );
}

function readItems(reader: ByteReader): ReceivedItem[] {
  const count = reader.u32();
  if (count * ITEM_HEADER_BYTES > reader.remaining) throw new DecodeError('truncated message');
  const items = new Array<ReceivedItem>(count);
  for (let i = 0; i < count; i++) items[i] = readItem(reader);
  return items;
}

function readItem(reader: ByteReader): ReceivedItem {
  const kind: TransactionItem['kind'] | undefined = ITEM_KINDS[reader.u8()];
  const database = reader.u8();
  const flags = reader.u8();
  const isResp3 = (flags & ITEM_FLAGS.resp3) !== 0;
  const { buffer } = reader;
  const length = reader.u32();
  const offset = reader.skip(length);
  switch (kind) {
    case 'command': {
      const imports = (flags & ITEM_FLAGS.imports) === 0 ? undefined : readStrings(reader);
      const pair = (flags & ITEM_FLAGS.pair) === 0 ? undefined : readString(reader);
      const change = (flags & ITEM_FLAGS.extended) === 0 ? undefined : reader.u8() || undefined;
      const result = (flags & ITEM_FLAGS.extended) === 0 ? undefined : readResult(reader);
      const isSilent = (flags & ITEM_FLAGS.silent) !== 0;
      const allowsOom = (flags & ITEM_FLAGS.allowsOom) !== 0;
      const repliesOom = (flags & ITEM_FLAGS.repliesOom) !== 0;
      const isInScript = (flags & ITEM_FLAGS.inScript) !== 0;
      return {
        kind,
        database,
        isResp3,
        buffer,
        offset,
        length,
        isSilent,
        allowsOom,
        repliesOom,
        isInScript,
        imports,
        pair,
        change,
        result,
      };
    }
    case 'script':
      return { kind, database, isResp3, buffer, offset, length, source: undefined };
    case 'export':
      return { kind, database, key: buffer.subarray(offset, offset + length) };
    case 'watch':
      return { kind, database, key: buffer.subarray(offset, offset + length), token: readText(reader) };
    default:
      kind satisfies undefined;
      throw new DecodeError('transaction item of an unknown kind');
  }
}

function writeString(out: ByteWriter, bytes: Uint8Array): void {
  out.u32(bytes.length);
  out.bytes(bytes);
}

function readString(reader: ByteReader): Uint8Array {
  const at = reader.skip(reader.u32());
  return reader.buffer.subarray(at, reader.offset);
}

function writeStrings(out: ByteWriter, strings: readonly Uint8Array[]): void {
  out.u32(strings.length);
  for (const bytes of strings) writeString(out, bytes);
}

function readStrings(reader: ByteReader): Uint8Array[] {
  const strings: Uint8Array[] = [];
  for (let left = reader.u32(); left > 0; left--) strings.push(readString(reader));
  return strings;
}

/** Writes a length u8 and Latin-1 text. */
export function writeText(out: ByteWriter, text: string): void {
  out.u8(text.length);
  out.bytes(latin1Bytes(text));
}

export function readText(reader: ByteReader): string {
  const length = reader.u8();
  return latin1Text(reader.buffer, reader.skip(length), length);
}

export function writePartitions(out: ByteWriter, partitions: readonly number[]): void {
  out.u16(partitions.length);
  for (const partition of partitions) out.u16(partition);
}

export function readPartitions(reader: ByteReader): number[] {
  return Array.from({ length: reader.u16() }, () => reader.u16());
}
