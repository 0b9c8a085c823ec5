/**
 * The encoding of `ScriptItem.call`. Numbers are little-endian.
 *
 * | offset | field |
 * |---|---|
 * | 0 | Call flags u8: see `CALL_FLAGS` |
 * | 1 | The flags that the code declares, u8: one bit for each of `SCRIPT_FLAGS` |
 * | 2 | Seed u32 |
 * | 6 | Number of keys u32 |
 * | 10 | Length of the source u32; 0 if the source is in the request (EVAL) or is left out |
 * | 14 | Length of the rights u32; 0 for a user without restrictions |
 * | 18 | Number of words in the client's request u32 |
 * | 22 | SHA1 of the source, as 40 hex digits |
 * | 62 | The source, the rights (see `caller-rights.ts`), and each word of the request as a length u32 and its bytes |
 */
import type { Permissions, Request, ScriptCallCommand } from '#libs/commands';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import {
  concatBytes,
  copyBytes,
  DecodeError,
  latin1Text,
  SCRIPT_FLAGS,
  type ScriptFlag,
} from '#libs/foundation/kernel';
import type { ScriptCode, ScriptKind } from '#libs/foundation/ports';
import type { ReceivedItem, ScriptItem, TransactionItem } from '#libs/protocol/wire';
import { encodeRights } from './caller-rights.js';

/** The index of the first key in a request of EVAL, EVALSHA or FCALL. */
export const FIRST_KEY = 3;

const CALL_FLAGS = {
  readOnly: 1,
  isFunction: 2,
  sourceInRequest: 4,
  namedStore: 8,
  omitsSource: 16,
  reportsCalls: 32,
} as const;
const AT = {
  callFlags: 0,
  codeFlags: 1,
  seed: 2,
  keyCount: 6,
  sourceBytes: 10,
  rightsBytes: 14,
  wordCount: 18,
  sha: 22,
} as const;
const SHA_CHARS = 40;
const HEADER_BYTES = AT.sha + SHA_CHARS;
const NO_WRITES = flagBits(['no-writes']);
const ALLOW_OOM = flagBits(['allow-oom']);
const NO_BYTES = new Uint8Array(0);

/** Short calls share a buffer, because allocating one for each costs more than encoding it. */
const SLAB_BYTES = 64 * 1024;
const MAX_SHARED_BYTES = SLAB_BYTES / 4;
/** The number of SHA1 strings that a decoder reuses. A power of two. */
const SHA_SLOTS = 256;
const INITIAL_WORDS = 64;
/** The index of the source in a request of EVAL. */
const SOURCE_WORD = 1;
const NO_WORD = -1;
const LENGTH_BYTES = 4;
const MALFORMED = 'malformed script call';

/** A script, or a function with the code of its library. */
export interface CallableCode extends ScriptCode {
  /** The result of {@link flagBits}. */
  readonly flagBits: number;
}

export interface ScriptCall {
  readonly command: ScriptCallCommand;
  readonly request: Request;
  /** The request's `numkeys`, which must be valid. */
  readonly keyCount: number;
  readonly code: CallableCode;
  readonly seed: number;
  readonly store: string;
  readonly permissions: Permissions | undefined;
  /** Leaves the source out, also from the request of EVAL. */
  readonly omitsSource: boolean;
}

export function flagBits(flags: readonly ScriptFlag[]): number {
  return flags.reduce((bits, flag) => bits | (1 << SCRIPT_FLAGS.indexOf(flag)), 0);
}

export class ScriptCallEncoder {
  private slab = NO_BYTES;
  private used = 0;

  /** The caller may keep the result. */
  encode({ command, request, keyCount, code, seed, store, permissions, omitsSource }: ScriptCall): Uint8Array {
    const isInRequest = command.callsBy === 'source';
    const omittedWord = isInRequest && omitsSource ? SOURCE_WORD : NO_WORD;
    const source = isInRequest || omitsSource ? NO_BYTES : code.source;
    const rights = permissions === undefined ? NO_BYTES : encodeRights(permissions, store);
    const wordsAt = HEADER_BYTES + source.length + rights.length;
    const call = this.allocate(wordsAt + wordsBytes(request, omittedWord));
    call[AT.callFlags] =
      (command.isReadOnly ? CALL_FLAGS.readOnly : 0) |
      (command.callsBy === 'function' ? CALL_FLAGS.isFunction : 0) |
      (isInRequest ? CALL_FLAGS.sourceInRequest : 0) |
      (omitsSource ? CALL_FLAGS.omitsSource : 0) |
      (store === DEFAULT_STORE_NAME ? 0 : CALL_FLAGS.namedStore);
    call[AT.codeFlags] = code.flagBits;
    writeU32(call, AT.seed, seed);
    writeU32(call, AT.keyCount, keyCount);
    writeU32(call, AT.sourceBytes, source.length);
    writeU32(call, AT.rightsBytes, rights.length);
    writeU32(call, AT.wordCount, request.count);
    for (let i = 0; i < SHA_CHARS; i++) call[AT.sha + i] = code.sha.charCodeAt(i);
    if (source.length > 0) call.set(source, HEADER_BYTES);
    if (rights.length > 0) call.set(rights, HEADER_BYTES + source.length);
    writeWords(call, wordsAt, request, omittedWord);
    return call;
  }

  private allocate(length: number): Uint8Array {
    if (length > MAX_SHARED_BYTES) return new Uint8Array(length);
    if (this.used + length > this.slab.length) {
      this.slab = new Uint8Array(SLAB_BYTES);
      this.used = 0;
    }
    this.used += length;
    return this.slab.subarray(this.used - length, this.used);
  }
}

/** A view of one call at a time. It is also the call's code, whose source is sliced only if the runtime needs it. */
export class ScriptCallDecoder implements ScriptCode {
  /** The client's request, in the bytes of the call. */
  readonly request: { -readonly [Field in keyof Request]: Request[Field] } = {
    buffer: NO_BYTES,
    count: 0,
    offsets: new Int32Array(INITIAL_WORDS),
    lengths: new Int32Array(INITIAL_WORDS),
  };
  private call: Uint8Array = NO_BYTES;
  private readonly shas: string[] = Array.from({ length: SHA_SLOTS }, () => '');

  /** `findSource` is asked for a source that a call leaves out. It may throw. */
  constructor(private readonly findSource?: (sha: string) => Uint8Array) {}

  /** Throws DecodeError. */
  open(call: Uint8Array): void {
    const { request } = this;
    const count = readU32(call, AT.wordCount);
    if (count * LENGTH_BYTES > call.length || count < FIRST_KEY + readU32(call, AT.keyCount)) {
      throw new DecodeError(MALFORMED);
    }
    if (count > request.offsets.length) {
      request.offsets = new Int32Array(count);
      request.lengths = new Int32Array(count);
    }
    let at = HEADER_BYTES + readU32(call, AT.sourceBytes) + readU32(call, AT.rightsBytes);
    for (let i = 0; i < count; i++) {
      const length = readU32(call, at);
      request.offsets[i] = at + LENGTH_BYTES;
      request.lengths[i] = length;
      at += LENGTH_BYTES + length;
    }
    if (at !== call.length) throw new DecodeError(MALFORMED);
    this.call = request.buffer = call;
    request.count = count;
  }

  get seed(): number {
    return readU32(this.call, AT.seed);
  }

  get keyCount(): number {
    return readU32(this.call, AT.keyCount);
  }

  get usesNamedStore(): boolean {
    return (this.call[AT.callFlags] & CALL_FLAGS.namedStore) !== 0;
  }

  get reportsCalls(): boolean {
    return (this.call[AT.callFlags] & CALL_FLAGS.reportsCalls) !== 0;
  }

  get functionName(): string | undefined {
    if ((this.call[AT.callFlags] & CALL_FLAGS.isFunction) === 0) return undefined;
    return latin1Text(this.request.buffer, this.request.offsets[1], this.request.lengths[1]);
  }

  /** Returns the same string as for the previous call of this code, so that the runtime need not hash it again. */
  get sha(): string {
    const { call } = this;
    const slot = (Math.imul(readU32(call, AT.sha), 0x9e3779b1) >>> 16) & (SHA_SLOTS - 1);
    const known = this.shas[slot];
    let same = 0;
    while (same < known.length && known.charCodeAt(same) === call[AT.sha + same]) same++;
    if (same < SHA_CHARS) this.shas[slot] = latin1Text(call, AT.sha, SHA_CHARS);
    return this.shas[slot];
  }

  /** Throws DecodeError. */
  get source(): Uint8Array {
    if ((this.call[AT.callFlags] & CALL_FLAGS.omitsSource) !== 0) {
      if (this.findSource === undefined) throw new DecodeError('a script call has no source');
      return this.findSource(this.sha);
    }
    if ((this.call[AT.callFlags] & CALL_FLAGS.sourceInRequest) !== 0) return this.word(SOURCE_WORD);
    return this.call.subarray(HEADER_BYTES, HEADER_BYTES + readU32(this.call, AT.sourceBytes));
  }

  /** Undefined for a user without restrictions. */
  get rights(): Uint8Array | undefined {
    const length = readU32(this.call, AT.rightsBytes);
    if (length === 0) return undefined;
    const at = HEADER_BYTES + readU32(this.call, AT.sourceBytes);
    return this.call.subarray(at, at + length);
  }

  word(index: number): Uint8Array {
    const { buffer, offsets, lengths } = this.request;
    return buffer.subarray(offsets[index], offsets[index] + lengths[index]);
  }
}

const READER = new ScriptCallDecoder();

/** Returns the keys that the request names. They are views of the item. */
export function declaredKeys(item: ScriptItem): Uint8Array[] {
  READER.open(item.call);
  return Array.from({ length: READER.keyCount }, (_, i) => READER.word(FIRST_KEY + i));
}

/** Returns all words of the client's request. They are views of the item. */
export function requestWords(item: ScriptItem): Uint8Array[] {
  const source = (item.call[AT.callFlags] & CALL_FLAGS.sourceInRequest) === 0 ? undefined : item.source;
  READER.open(item.call);
  return Array.from({ length: READER.request.count }, (_, i) => (i === SOURCE_WORD && source) || READER.word(i));
}

/** Returns the items with each source that they leave out, in the first call that needs it. */
export function withSources(items: readonly TransactionItem[]): TransactionItem[] {
  const included = new Set<Uint8Array>();
  return items.map((item) => {
    if (item.kind !== 'script' || item.source === undefined || included.has(item.source)) return item;
    const { call, source } = item;
    included.add(source);
    const whole = concatBytes([call.subarray(0, HEADER_BYTES), source, call.subarray(HEADER_BYTES)]);
    whole[AT.callFlags] &= ~(CALL_FLAGS.omitsSource | CALL_FLAGS.sourceInRequest);
    writeU32(whole, AT.sourceBytes, source.length);
    return { ...item, call: whole };
  });
}

/** Returns the source with this SHA1, if one of the items has it. Throws DecodeError. */
export function sourceAmong(items: readonly ReceivedItem[], sha: string): Uint8Array | undefined {
  for (const item of items) {
    if (item.kind !== 'script' || (item.call[AT.callFlags] & CALL_FLAGS.omitsSource) !== 0) continue;
    READER.open(item.call);
    if (READER.sha === sha) return READER.source;
  }
  return undefined;
}

/** Makes the script report its commands. See `call-reports.ts`. Nodes of release 0.2.0 ignore this. */
export function requestCallReports({ call }: ScriptItem): void {
  call[AT.callFlags] |= CALL_FLAGS.reportsCalls;
}

export function kindOf({ call }: ScriptItem): ScriptKind {
  return (call[AT.callFlags] & CALL_FLAGS.isFunction) === 0 ? 'script' : 'function';
}

/** False for the read-only commands, and for code with the flag `no-writes`. */
export function mayWrite({ call }: ScriptItem): boolean {
  return (call[AT.callFlags] & CALL_FLAGS.readOnly) === 0 && (call[AT.codeFlags] & NO_WRITES) === 0;
}

/** Whether the code has the flag `allow-oom`, or `no-writes`, which implies it. */
export function allowsOom({ call }: ScriptItem): boolean {
  return (call[AT.codeFlags] & (ALLOW_OOM | NO_WRITES)) !== 0;
}

function wordsBytes({ count, lengths }: Request, omitted: number): number {
  let bytes = 0;
  for (let i = 0; i < count; i++) bytes += LENGTH_BYTES + (i === omitted ? 0 : lengths[i]);
  return bytes;
}

/** The word with the index `omitted` is written as an empty one. */
function writeWords(
  call: Uint8Array,
  from: number,
  { buffer, count, offsets, lengths }: Request,
  omitted: number,
): void {
  for (let i = 0, at = from; i < count; i++) {
    const length = i === omitted ? 0 : lengths[i];
    writeU32(call, at, length);
    copyBytes(buffer, offsets[i], call, at + LENGTH_BYTES, length);
    at += LENGTH_BYTES + length;
  }
}

function writeU32(bytes: Uint8Array, at: number, value: number): void {
  for (let i = 0; i < 4; i++) bytes[at + i] = value >>> (8 * i);
}

function readU32(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}
