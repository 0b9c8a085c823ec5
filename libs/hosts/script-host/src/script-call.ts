/**
 * The encoding of the call in a `ScriptItem`. Numbers are little-endian.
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
 * | 62 | The source, the rights (see `caller-rights.ts`), and each word of the request as a length u32 and its bytes. The user's name follows |
 */
import type { Request, ScriptCallCommand } from '#libs/commands';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import {
  concatBytes,
  copyWords,
  DecodeError,
  equalViews,
  latin1Text,
  NO_BYTES,
  registerView,
  SCRIPT_FLAGS,
  type ScriptFlag,
  viewFor,
} from '#libs/foundation/kernel';
import type { ScriptCode, ScriptKind } from '#libs/foundation/ports';
import type { ReceivedItem, ScriptItem, TransactionItem } from '#libs/protocol/wire';
import { type CallerRights, encodeRights } from './caller-rights.js';

/** The index of the first key in a request of EVAL, EVALSHA or FCALL. */
export const FIRST_KEY = 3;

const CALL_FLAGS = {
  readOnly: 1,
  isFunction: 2,
  sourceInRequest: 4,
  namedStore: 8,
  omitsSource: 16,
  reportsCalls: 32,
  namesUser: 128,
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
/** Shares a byte with the flags of the code. */
const DECLARES_WRITES = 0x80;

/** Short calls share a buffer, because allocating one for each costs more than encoding it. */
const SLAB_BYTES = 64 * 1024;
const MAX_SHARED_BYTES = SLAB_BYTES / 4;
const MAX_SPARE_SLABS = 8;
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
  /** True for a function or a script with a shebang, unless it has the flag `no-writes`. */
  readonly declaresWrites?: boolean;
  /** See {@link ScriptItem.isConfined}. */
  readonly isConfined?: boolean | undefined;
}

export interface ScriptCall {
  readonly command: ScriptCallCommand;
  readonly request: Request;
  /** The request's `numkeys`, which must be valid. */
  readonly keyCount: number;
  readonly caller: CallerRights;
  readonly user?: string;
  readonly database: number;
  readonly isResp3: boolean;
}

export function flagBits(flags: readonly ScriptFlag[]): number {
  return flags.reduce((bits, flag) => bits | (1 << SCRIPT_FLAGS.indexOf(flag)), 0);
}

/** The memory of one or more calls. */
class Slab {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  used = 0;
  /** The calls that have not been released. */
  calls = 0;

  constructor(length: number) {
    this.bytes = new Uint8Array(length);
    this.view = new DataView(this.bytes.buffer);
    registerView(this.bytes, this.view);
  }
}

export class ScriptCallEncoder {
  private slab = new Slab(0);
  private readonly slabs = new WeakMap<Uint8Array, Slab>();
  private readonly spares: Slab[] = [];
  /** The SHA1 of the last call, as text and as bytes. */
  private sha = '';
  private readonly shaView = new DataView(new ArrayBuffer(SHA_CHARS));

  /** The caller may keep the result. `omitsSource` leaves the source out, also from the request of EVAL. */
  encode(call: ScriptCall, code: CallableCode, seed: number, omitsSource: boolean): ScriptItem {
    const { command, request, database, isResp3, user = '' } = call;
    const { store, permissions } = call.caller;
    const isInRequest = command.callsBy === 'source';
    const omittedWord = isInRequest && omitsSource ? SOURCE_WORD : NO_WORD;
    const source = isInRequest || omitsSource ? NO_BYTES : code.source;
    const rights = permissions === undefined ? NO_BYTES : encodeRights(permissions, store);
    const wordsAt = HEADER_BYTES + source.length + rights.length;
    const length = wordsAt + wordsBytes(request, omittedWord) + user.length;
    const slab = this.slabFor(length);
    const { bytes: buffer, view, used: offset } = slab;
    slab.used += length;
    slab.calls++;
    const flags =
      (command.isReadOnly ? CALL_FLAGS.readOnly : 0) |
      (command.callsBy === 'function' ? CALL_FLAGS.isFunction : 0) |
      (isInRequest ? CALL_FLAGS.sourceInRequest : 0) |
      (omitsSource ? CALL_FLAGS.omitsSource : 0) |
      (user === '' ? 0 : CALL_FLAGS.namesUser) |
      (store === DEFAULT_STORE_NAME ? 0 : CALL_FLAGS.namedStore);
    view.setUint8(offset + AT.callFlags, flags);
    view.setUint8(offset + AT.codeFlags, code.flagBits | (code.declaresWrites === true ? DECLARES_WRITES : 0));
    view.setUint32(offset + AT.seed, seed, true);
    view.setUint32(offset + AT.keyCount, call.keyCount, true);
    view.setUint32(offset + AT.sourceBytes, source.length, true);
    view.setUint32(offset + AT.rightsBytes, rights.length, true);
    view.setUint32(offset + AT.wordCount, request.count, true);
    this.writeSha(view, offset + AT.sha, code.sha);
    if (source.length > 0) buffer.set(source, offset + HEADER_BYTES);
    if (rights.length > 0) buffer.set(rights, offset + HEADER_BYTES + source.length);
    writeWords(slab, offset + wordsAt, request, omittedWord);
    for (let i = 0; i < user.length; i++) buffer[offset + length - user.length + i] = user.charCodeAt(i);
    return {
      kind: 'script',
      database,
      isResp3,
      buffer,
      offset,
      length,
      source: omitsSource ? code.source : undefined,
      isConfined: code.isConfined,
      code,
    };
  }

  /** Lets later calls reuse the memory of an item, which nothing may read afterwards. Without this, the memory is collected as garbage. */
  release({ buffer }: ScriptItem): void {
    const slab = buffer === this.slab.bytes ? this.slab : this.slabs.get(buffer);
    if (slab === undefined || --slab.calls > 0) return;
    slab.used = 0;
    if (slab !== this.slab && this.spares.length < MAX_SPARE_SLABS) this.spares.push(slab);
  }

  private slabFor(length: number): Slab {
    if (length > MAX_SHARED_BYTES) return new Slab(length);
    if (this.slab.used + length <= this.slab.bytes.length) return this.slab;
    this.slab = this.spares.pop() ?? new Slab(SLAB_BYTES);
    this.slabs.set(this.slab.bytes, this.slab);
    return this.slab;
  }

  private writeSha(view: DataView, at: number, sha: string): void {
    const { shaView } = this;
    if (sha !== this.sha) for (let i = 0; i < SHA_CHARS; i++) shaView.setUint8(i, sha.charCodeAt(i));
    this.sha = sha;
    for (let i = 0; i < SHA_CHARS; i += 8) view.setBigInt64(at + i, shaView.getBigInt64(i, true), true);
  }
}

/** A view of one call at a time. It is also the call's code, whose source is sliced only if the runtime needs it. */
export class ScriptCallDecoder implements ScriptCode {
  /** The client's request, in the buffer of the call. */
  readonly request: { -readonly [Field in keyof Request]: Request[Field] } = {
    buffer: NO_BYTES,
    count: 0,
    offsets: new Int32Array(INITIAL_WORDS),
    lengths: new Int32Array(INITIAL_WORDS),
  };
  keyCount = 0;
  /** Consecutive calls of one user share the string. */
  user = '';
  private flags = 0;
  private sourceBytes = 0;
  private rightsBytes = 0;
  private offset = 0;
  private view = viewFor(NO_BYTES);
  /** Recent SHA1s, as text and as bytes. */
  private readonly shas: string[] = Array.from({ length: SHA_SLOTS }, () => '');
  private readonly shaBytes = new Uint8Array(SHA_SLOTS * SHA_CHARS);
  private readonly shaView = viewFor(this.shaBytes);

  /** `findSource` is asked for a source that a call leaves out. It may throw. */
  constructor(private readonly findSource?: (sha: string) => Uint8Array) {}

  /** Throws DecodeError. */
  open({ buffer, offset, length }: ScriptItem): void {
    const { request } = this;
    if (length < HEADER_BYTES) throw new DecodeError(MALFORMED);
    if (buffer !== request.buffer) {
      request.buffer = buffer;
      this.view = viewFor(buffer);
    }
    const { view } = this;
    const count = view.getUint32(offset + AT.wordCount, true);
    const keyCount = view.getUint32(offset + AT.keyCount, true);
    const sourceBytes = view.getUint32(offset + AT.sourceBytes, true);
    const rightsBytes = view.getUint32(offset + AT.rightsBytes, true);
    if (count * LENGTH_BYTES > length || count < FIRST_KEY + keyCount) throw new DecodeError(MALFORMED);
    if (count > request.offsets.length) {
      request.offsets = new Int32Array(count);
      request.lengths = new Int32Array(count);
    }
    const { offsets, lengths } = request;
    const end = offset + length;
    let at = offset + HEADER_BYTES + sourceBytes + rightsBytes;
    for (let i = 0; i < count; i++) {
      if (at + LENGTH_BYTES > end) throw new DecodeError(MALFORMED);
      const wordBytes = view.getUint32(at, true);
      offsets[i] = at + LENGTH_BYTES;
      lengths[i] = wordBytes;
      at += LENGTH_BYTES + wordBytes;
    }
    if (at > end || at < end !== ((buffer[offset + AT.callFlags] & CALL_FLAGS.namesUser) !== 0))
      throw new DecodeError(MALFORMED);
    let isSame = end - at === this.user.length;
    for (let i = 0; isSame && at + i < end; i++) isSame = buffer[at + i] === this.user.charCodeAt(i);
    if (!isSame) this.user = latin1Text(buffer, at, end - at);
    request.count = count;
    this.offset = offset;
    this.flags = view.getUint8(offset + AT.callFlags);
    this.keyCount = keyCount;
    this.sourceBytes = sourceBytes;
    this.rightsBytes = rightsBytes;
  }

  get seed(): number {
    return this.view.getUint32(this.offset + AT.seed, true);
  }

  get usesNamedStore(): boolean {
    return (this.flags & CALL_FLAGS.namedStore) !== 0;
  }

  get reportsCalls(): boolean {
    return (this.flags & CALL_FLAGS.reportsCalls) !== 0;
  }

  get functionName(): string | undefined {
    if ((this.flags & CALL_FLAGS.isFunction) === 0) return undefined;
    return latin1Text(this.request.buffer, this.request.offsets[1], this.request.lengths[1]);
  }

  /** Returns the same string as for the previous call of this code, so that the runtime need not hash it again. */
  get sha(): string {
    const { view, shaView, shas } = this;
    const at = this.offset + AT.sha;
    const slot = (Math.imul(view.getInt32(at, true), 0x9e3779b1) >>> 16) & (SHA_SLOTS - 1);
    if (!equalViews(view, at, shaView, slot * SHA_CHARS, SHA_CHARS)) {
      copyWords(this.request.buffer, at, this.shaBytes, shaView, slot * SHA_CHARS, SHA_CHARS);
      shas[slot] = latin1Text(this.request.buffer, at, SHA_CHARS);
    }
    return shas[slot];
  }

  /** Throws DecodeError. */
  get source(): Uint8Array {
    if ((this.flags & CALL_FLAGS.omitsSource) !== 0) {
      if (this.findSource === undefined) throw new DecodeError('a script call has no source');
      return this.findSource(this.sha);
    }
    if ((this.flags & CALL_FLAGS.sourceInRequest) !== 0) return this.word(SOURCE_WORD);
    const at = this.offset + HEADER_BYTES;
    return this.request.buffer.subarray(at, at + this.sourceBytes);
  }

  /** Undefined for a user without restrictions. */
  get rights(): Uint8Array | undefined {
    if (this.rightsBytes === 0) return undefined;
    const at = this.offset + HEADER_BYTES + this.sourceBytes;
    return this.request.buffer.subarray(at, at + this.rightsBytes);
  }

  word(index: number): Uint8Array {
    const { buffer, offsets, lengths } = this.request;
    return buffer.subarray(offsets[index], offsets[index] + lengths[index]);
  }
}

const READER = new ScriptCallDecoder();

/** Returns the keys that the request names. They are views of the item. */
export function declaredKeys(item: ScriptItem): Uint8Array[] {
  READER.open(item);
  return Array.from({ length: READER.keyCount }, (_, i) => READER.word(FIRST_KEY + i));
}

/** Returns all words of the client's request. They are views of the item. */
export function requestWords(item: ScriptItem): Uint8Array[] {
  const source = hasFlag(item, CALL_FLAGS.sourceInRequest) ? item.source : undefined;
  READER.open(item);
  return Array.from({ length: READER.request.count }, (_, i) => (i === SOURCE_WORD && source) || READER.word(i));
}

/** Returns the items with each source that they leave out, in the first call that needs it. */
export function withSources(items: readonly TransactionItem[]): TransactionItem[] {
  const included = new Set<Uint8Array>();
  return items.map((item) => {
    if (item.kind !== 'script' || item.source === undefined || included.has(item.source)) return item;
    const { source } = item;
    const call = item.buffer.subarray(item.offset, item.offset + item.length);
    included.add(source);
    const buffer = concatBytes([call.subarray(0, HEADER_BYTES), source, call.subarray(HEADER_BYTES)]);
    buffer[AT.callFlags] &= ~(CALL_FLAGS.omitsSource | CALL_FLAGS.sourceInRequest);
    viewFor(buffer).setUint32(AT.sourceBytes, source.length, true);
    return { ...item, buffer, offset: 0, length: buffer.length };
  });
}

/** Returns the source with this SHA1, if one of the items has it. Throws DecodeError. */
export function sourceAmong(items: readonly ReceivedItem[], sha: string): Uint8Array | undefined {
  for (const item of items) {
    if (item.kind !== 'script' || hasFlag(item, CALL_FLAGS.omitsSource)) continue;
    READER.open(item);
    if (READER.sha === sha) return READER.source;
  }
  return undefined;
}

/** Makes the script report its commands. See `call-reports.ts`. */
export function requestCallReports({ buffer, offset }: ScriptItem): void {
  buffer[offset + AT.callFlags] |= CALL_FLAGS.reportsCalls;
}

export function kindOf(item: ScriptItem): ScriptKind {
  return hasFlag(item, CALL_FLAGS.isFunction) ? 'function' : 'script';
}

/** False for the read-only commands, and for code with the flag `no-writes`. */
export function mayWrite(item: ScriptItem): boolean {
  return !hasFlag(item, CALL_FLAGS.readOnly) && (item.buffer[item.offset + AT.codeFlags] & NO_WRITES) === 0;
}

/**
 * Whether a script may add data to a full store. As in Redis, it may with the flag `allow-oom`, which `no-writes` implies.
 * One without a shebang also may once it has run a write command, even if that had no effect.
 */
export function allowsOom({ buffer, offset }: ScriptItem, hasRunWrite = false): boolean {
  const flags = buffer[offset + AT.codeFlags];
  return (flags & (ALLOW_OOM | NO_WRITES)) !== 0 || (hasRunWrite && (flags & DECLARES_WRITES) === 0);
}

function hasFlag({ buffer, offset }: ScriptItem, flag: number): boolean {
  return (buffer[offset + AT.callFlags] & flag) !== 0;
}

function wordsBytes({ count, lengths }: Request, omitted: number): number {
  let bytes = 0;
  for (let i = 0; i < count; i++) bytes += LENGTH_BYTES + (i === omitted ? 0 : lengths[i]);
  return bytes;
}

/** The word with the index `omitted` is written as an empty one. */
function writeWords(
  { bytes, view }: Slab,
  from: number,
  { buffer, count, offsets, lengths }: Request,
  omitted: number,
): void {
  for (let i = 0, at = from; i < count; i++) {
    const length = i === omitted ? 0 : lengths[i];
    view.setUint32(at, length, true);
    copyWords(buffer, offsets[i], bytes, view, at + LENGTH_BYTES, length);
    at += LENGTH_BYTES + length;
  }
}
