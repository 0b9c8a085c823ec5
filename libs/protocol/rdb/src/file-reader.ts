/**
 * Reads an RDB file from chunks of any size. It holds only the bytes of records that it has not returned yet, so its memory
 * depends on the largest value. An incomplete record is decoded again once the input has doubled, which keeps the work linear.
 */
import { concatBytes, MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import type { ByteStrings } from './byte-strings.js';
import { crc64 } from './crc64.js';
import { textOf } from './fetch-replies.js';
import { check, isKnownVersion, OPCODES, RdbError, unknownType, VALKEY_VERSION } from './format.js';
import { readTemplate } from './hash-templates.js';
import type { Int64 } from './int64.js';
import { RdbReader, TRANSFER_LIMITS } from './rdb-reader.js';
import { readValueOrEmpty } from './read-value.js';
import { skipKeyMetadata, skipModuleData, skipValue } from './skip-value.js';
import type { ModuleFormat, RdbKey, RdbValue, UnsupportedKey } from './value.js';

/** The module types of Redis and Valkey for search indexes. */
const SEARCH_MODULES = ['ft_index0', 'Vk-Search'];

export type RdbRecord =
  | ({ readonly type: 'key'; readonly database: number } & (RdbKey | UnsupportedKey))
  | { readonly type: 'library'; readonly code: Uint8Array }
  | { readonly type: 'end' };

export interface ServerVersion {
  readonly name: 'redis' | 'valkey';
  readonly major: number;
}

const HEADER_BYTES = 9;
const FIRST_CHECKSUM_VERSION = 5;
/** The random mark that ends a diskless transfer. `redis-cli --rdb -` cannot remove it from its output. */
const TRANSFER_MARK = /^[0-9a-f]{40}$/;
/** Enough to recognize the mark, and to see that nothing follows it. */
const TRAILER_BYTES = 41;
/** The start of a command or a timestamp in an append-only file. */
const AOF_START = /^(?:\*\d|#TS:)/;
/** The start of a file that Valkey has compressed as a whole. */
const COMPRESSED_START = 'VCS';
const COMPRESSED_PROBLEM =
  'files that Valkey has compressed with lz4 or zstd are not supported; run CONFIG SET rdbcompression yes there, and then BGSAVE or BGREWRITEAOF';
/** Types count up from 0, and opcodes down from 255. No key follows an unknown byte above this one. */
const MAX_KEY_TYPE = 63;

export class RdbFileReader {
  /** The key of the record that is being read, once it is known. For error messages. */
  key: Uint8Array | undefined;
  /** True if the file is the base of an append-only file, so that later writes are in other files. */
  isAofBase = false;
  /** True if Valkey was receiving slots, so that the file has a part of their keys. */
  hasSlotImport = false;
  /** True if the file has the definitions of search indexes. */
  hasSearchData = false;
  /** True if keys have their idle time or frequency, which only a server with an LRU or LFU policy saves. */
  hasUsage = false;
  /** True if Redis would never evict some of the keys. */
  hasProtectedKeys = false;
  /** The database that is selected where the replication stream continues after this snapshot. */
  streamDatabase = 0;
  /** The server that has written the file, if the file names it. */
  server: ServerVersion | undefined;
  private input = new RdbReader(new Uint8Array(0), TRANSFER_LIMITS);
  /** The offset of `input` in the file, and the checksum of all bytes before it. */
  private inputOffset = 0;
  private checksum = 0n;
  private recordStart = 0;
  private chunks: Uint8Array[] = [];
  private chunkBytes = 0;
  /** Decoding continues once `chunks` has this many bytes. */
  private wantedBytes = 0;
  private version = 0;
  private database = 0;
  private expiresAtMs = 0;
  private hasKeyMetadata = false;
  private readonly templates = new Map<Int64, ByteStrings>();

  /**
   * The size of the file lets the reader refuse a damaged length without collecting the bytes for it. If commands may
   * follow, they start at `offset` once the end has been returned.
   */
  constructor(
    private readonly fileBytes: number,
    private readonly mayHaveCommands = false,
    private readonly modules: readonly ModuleFormat[] = [],
  ) {}

  /** The offset of the record that is being read, or of the next one. */
  get offset(): number {
    return this.inputOffset + this.recordStart;
  }

  /** The size of the last key and its value after decompression. */
  get decodedBytes(): number {
    return this.input.decodedBytes + (this.key?.length ?? 0);
  }

  /** The reader keeps the chunk. */
  push(chunk: Uint8Array): void {
    this.chunks.push(chunk);
    this.chunkBytes += chunk.length;
  }

  /** Returns the next record, or undefined if more input is needed. Throws an `RdbError`. */
  next(): RdbRecord | undefined {
    if (this.chunkBytes < this.wantedBytes) return undefined;
    if (this.chunkBytes > 0) this.appendChunks();
    const { input } = this;
    try {
      for (;;) {
        this.key = undefined;
        const record = this.version === 0 ? this.readHeader() : this.readRecord();
        this.recordStart = input.at;
        if (record !== undefined) return record;
      }
    } catch (error) {
      if (input.missingBytes === 0) throw error;
      const unreadBytes = this.fileBytes - this.inputOffset - input.buffer.length;
      check(input.missingBytes <= unreadBytes, 'the file ends before this record does');
      const neededBytes = input.buffer.length - this.recordStart + input.missingBytes;
      if (neededBytes > TRANSFER_LIMITS.maxBytes) throw new RdbError('limit', 'the value has more than 2 GiB');
      this.wantedBytes = Math.min(neededBytes, unreadBytes);
      return undefined;
    }
  }

  private appendChunks(): void {
    const { buffer } = this.input;
    const joined = concatBytes([buffer.subarray(this.recordStart), ...this.chunks]);
    this.checksum = crc64(buffer.subarray(0, this.recordStart), this.checksum);
    this.inputOffset += this.recordStart;
    this.input = new RdbReader(joined, { ...TRANSFER_LIMITS, modules: this.modules, templates: this.templates });
    this.chunks = [];
    this.recordStart = this.chunkBytes = this.wantedBytes = 0;
  }

  private readHeader(): undefined {
    const text = textOf(this.input.bytes(HEADER_BYTES));
    check(!AOF_START.test(text), 'this is not an RDB file, but an append-only file');
    if (text.startsWith(COMPRESSED_START)) throw new RdbError('unsupported', COMPRESSED_PROBLEM);
    const header = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/.exec(text);
    check(header !== null, 'this is not an RDB file');
    const version = Number(header[1] ?? header[2]);
    if (version === 0 || !isKnownVersion(version)) {
      throw new RdbError('unsupported', `RDB version ${version} is not supported`);
    }
    this.version = version;
  }

  /** Returns undefined for a record that only changes the reader's state, or has no use here. */
  private readRecord(): RdbRecord | undefined {
    const { input } = this;
    input.beginValue();
    const opcode = input.u8();
    switch (opcode) {
      case OPCODES.end:
        return this.readEnd();
      case OPCODES.library:
        return { type: 'library', code: input.string().slice() };
      case OPCODES.database:
        return void (this.database = Number(input.unsigned()));
      case OPCODES.expirySeconds:
        return this.setExpiry(input.u32() * 1000);
      case OPCODES.expiryMs:
        return this.setExpiry(Number(input.signed(8)));
      case OPCODES.auxiliary:
        return this.readAuxiliary();
      case OPCODES.tableSizes:
        return void [input.unsigned(), input.unsigned()];
      case OPCODES.slotInfo:
        return void [input.unsigned(), input.unsigned(), input.unsigned()];
      case OPCODES.idleTime:
      case OPCODES.frequency:
        this.hasUsage = true;
        return void (opcode === OPCODES.idleTime ? input.unsigned() : input.u8());
      case OPCODES.noEviction:
        if (this.version >= VALKEY_VERSION) throw unknownType(opcode);
        return void (this.hasProtectedKeys = true);
      case OPCODES.hashTemplate:
        if (this.version >= VALKEY_VERSION) throw unknownType(opcode);
        return void this.templates.set(...readTemplate(input));
      case OPCODES.moduleData:
        return this.readModuleData();
      case OPCODES.keyMetadata:
        return this.version >= VALKEY_VERSION ? this.readSlotImport() : this.readKeyMetadata();
      default:
        if (opcode > MAX_KEY_TYPE) throw unknownType(opcode);
        return this.readKey(opcode);
    }
  }

  private setExpiry(timeMs: number): undefined {
    this.expiresAtMs = Math.min(Math.max(timeMs, 1), MAX_EXPIRES_AT_MS);
  }

  private readAuxiliary(): undefined {
    const [name, value] = [this.input.string(), this.input.string()].map(textOf);
    if (name === 'redis-ver') this.server ??= { name: 'redis', major: Number.parseInt(value, 10) };
    if (name === 'valkey-ver') this.server = { name: 'valkey', major: Number.parseInt(value, 10) };
    if (name === 'aof-base') this.isAofBase = value !== '0';
    if (name === 'repl-stream-db') this.streamDatabase = Math.max(0, Number(value) || 0);
  }

  /** An index has a name, so a section without strings has no index. */
  private readModuleData(): undefined {
    const { name, hasStrings } = skipModuleData(this.input);
    this.hasSearchData ||= hasStrings && SEARCH_MODULES.includes(name);
  }

  private readKeyMetadata(): undefined {
    skipKeyMetadata(this.input);
    this.hasKeyMetadata = true;
  }

  /** The record has the name of the migration, and its ranges of slots. */
  private readSlotImport(): undefined {
    const { input } = this;
    input.string();
    for (let bounds = 2 * Number(input.unsigned()); bounds > 0; bounds--) input.unsigned();
    this.hasSlotImport = true;
  }

  private readKey(type: number): RdbRecord | undefined {
    const { database, expiresAtMs, hasKeyMetadata } = this;
    const key = (this.key = this.input.string());
    const value = this.readValueOrProblem(type);
    this.expiresAtMs = 0;
    this.hasKeyMetadata = false;
    if (value === undefined) return undefined;
    if (typeof value === 'string') return { type: 'key', database, key, problem: value };
    if (hasKeyMetadata) return { type: 'key', database, key, problem: 'the metadata of modules is not supported' };
    return { type: 'key', database, key, expiresAtMs, value };
  }

  /** Returns the value, undefined for an empty collection, or why a value was skipped. */
  private readValueOrProblem(type: number): RdbValue | undefined | string {
    const { input, version } = this;
    const start = input.at;
    try {
      return readValueOrEmpty(input, type, version);
    } catch (error) {
      if (!(error instanceof RdbError) || input.missingBytes > 0) throw error;
      input.at = start;
      if (!skipValue(input, type, version)) throw error;
      return error.message;
    }
  }

  /** Redis ignores whatever follows the end. That is refused here if it can hold data, or if the end itself is in doubt. */
  private readEnd(): RdbRecord {
    const { input } = this;
    const covered = input.buffer.subarray(0, input.at);
    // A server with `rdbchecksum no` writes 0.
    const stated = this.version >= FIRST_CHECKSUM_VERSION ? BigInt.asUintN(64, BigInt(input.signed(8))) : 0n;
    if (stated !== 0n && stated !== crc64(covered, this.checksum))
      throw new RdbError('footer', 'the checksum is wrong');
    if (this.mayHaveCommands) return { type: 'end' };
    const trailer = textOf(input.bytes(Math.min(this.fileBytes - this.inputOffset - input.at, TRAILER_BYTES)));
    check(!AOF_START.test(trailer), 'commands follow the end, as in an append-only file');
    check(!/^(?:REDIS|VALKEY)/.test(trailer), 'a second RDB file follows the end');
    check(stated !== 0n || trailer === '' || TRANSFER_MARK.test(trailer), 'bytes follow the end');
    return { type: 'end' };
  }
}
