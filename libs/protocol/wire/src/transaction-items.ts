/**
 * The items of transaction requests. They are a count u32, then for each a kind u8, a database u8, flags u8 and its byte
 * strings. A byte string is a length u32 and the bytes.
 */
import { type ByteReader, type ByteWriter, DecodeError, repeatedLatin1Text } from '#libs/foundation/kernel';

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
  /** A client has sent the command outside a transaction, so its changes get no change id. Only in `run`. */
  readonly isPlain?: boolean | undefined;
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

/** The position of a name is its code. */
const ITEM_KINDS = ['command', 'script', 'export', 'watch'] as const satisfies readonly TransactionItem['kind'][];
export const COMMAND_CODE = ITEM_KINDS.indexOf('command');
export const SCRIPT_CODE = ITEM_KINDS.indexOf('script');
/** The kind, database and flags of an item, and the length of its first byte string. */
export const ITEM_HEADER_BYTES = 7;
export const ITEM_FLAGS = {
  resp3: 1,
  silent: 2,
  imports: 4,
  allowsOom: 8,
  repliesOom: 16,
  inScript: 32,
  pair: 64,
  extended: 128,
} as const;
/** An extended item ends with its change u8, one of these codes u8, and the result if it is given. A plain command has no result. */
const RESULT_CODES = { none: 0, wanted: 1, given: 2, plain: 3 } as const;

export function writeItems(out: ByteWriter, items: readonly TransactionItem[]): void {
  out.u32(items.length);
  for (const item of items) writeItem(out, item);
}

export function writeItem(out: ByteWriter, item: TransactionItem): void {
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

function isExtended({ change, result, isPlain }: CommandItem): boolean {
  return change !== undefined || result !== undefined || isPlain === true;
}

function writeExtension(out: ByteWriter, { change = 0, result, isPlain }: CommandItem): void {
  out.u8(change);
  if (isPlain === true) return out.u8(RESULT_CODES.plain);
  out.u8(RESULT_CODES[typeof result === 'object' ? 'given' : (result ?? 'none')]);
  if (typeof result === 'object') writeString(out, result);
}

function readResult(reader: ByteReader, code: number): CommandItem['result'] {
  if (code === RESULT_CODES.given) return readString(reader);
  return code === RESULT_CODES.wanted ? 'wanted' : undefined;
}

export function writeItemHeader(out: ByteWriter, code: number, database: number, flags: number, length: number): void {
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

export function readItems(reader: ByteReader, count = reader.u32()): ReceivedItem[] {
  if (count * ITEM_HEADER_BYTES > reader.remaining) throw new DecodeError('truncated message');
  const items = new Array<ReceivedItem>(count);
  for (let i = 0; i < count; i++) items[i] = readItem(reader);
  return items;
}

export function readItem(reader: ByteReader): ReceivedItem {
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
      const code = (flags & ITEM_FLAGS.extended) === 0 ? RESULT_CODES.none : reader.u8();
      const result = readResult(reader, code);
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
        isPlain: code === RESULT_CODES.plain || undefined,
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

export function writeString(out: ByteWriter, bytes: Uint8Array): void {
  out.u32(bytes.length);
  out.bytes(bytes);
}

export function readString(reader: ByteReader): Uint8Array {
  const at = reader.skip(reader.u32());
  return reader.buffer.subarray(at, reader.offset);
}

export function writeStrings(out: ByteWriter, strings: readonly Uint8Array[]): void {
  out.u32(strings.length);
  for (const bytes of strings) writeString(out, bytes);
}

export function readStrings(reader: ByteReader): Uint8Array[] {
  const strings: Uint8Array[] = [];
  for (let left = reader.u32(); left > 0; left--) strings.push(readString(reader));
  return strings;
}

/** Writes a length u8 and Latin-1 text. */
export function writeText(out: ByteWriter, text: string): void {
  out.u8(text.length);
  out.latin1(text);
}

export function readText(reader: ByteReader): string {
  const length = reader.u8();
  return repeatedLatin1Text(reader.buffer, reader.skip(length), length);
}
