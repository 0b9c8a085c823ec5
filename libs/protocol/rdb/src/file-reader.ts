/**
 * Reads an RDB file from chunks of any size. It holds only the bytes of records that it has not returned yet, so its memory
 * depends on the largest value. An incomplete record is decoded again once the input has doubled, which keeps the work linear.
 */
import { latin1Text, MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import { crc64 } from './crc64.js';
import { check, MAX_REDIS_VERSION, OPCODES, RdbError, TYPES, VALKEY_VERSION } from './format.js';
import { RdbReader, TRANSFER_LIMITS } from './rdb-reader.js';
import { readValue } from './read-value.js';
import type { RdbKey, UnsupportedKey } from './value.js';

export type RdbRecord =
  | ({ readonly type: 'key'; readonly database: number } & (RdbKey | UnsupportedKey))
  | { readonly type: 'library'; readonly code: Uint8Array }
  | { readonly type: 'end' };

const HEADER_BYTES = 9;
const FIRST_CHECKSUM_VERSION = 5;
const MODULE_OPCODES = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const;
const MODULE_NAME_CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

export class RdbFileReader {
  /** The key of the record that is being read, once it is known. For error messages. */
  key: Uint8Array | undefined;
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

  /** The size of the file lets the reader refuse a damaged length without collecting the bytes for it. */
  constructor(private readonly fileBytes: number) {}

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
    const rest = buffer.subarray(this.recordStart);
    const joined = new Uint8Array(rest.length + this.chunkBytes);
    let length = 0;
    for (const part of [rest, ...this.chunks]) {
      joined.set(part, length);
      length += part.length;
    }
    this.checksum = crc64(buffer.subarray(0, this.recordStart), this.checksum);
    this.inputOffset += this.recordStart;
    this.input = new RdbReader(joined, TRANSFER_LIMITS);
    this.chunks = [];
    this.recordStart = this.chunkBytes = this.wantedBytes = 0;
  }

  private readHeader(): undefined {
    const header = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/.exec(latin1Text(this.input.bytes(HEADER_BYTES), 0, HEADER_BYTES));
    check(header !== null, 'this is not an RDB file');
    const version = Number(header[1] ?? header[2]);
    if (version === 0 || (version > MAX_REDIS_VERSION && version !== VALKEY_VERSION)) {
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
        return void [input.item(), input.item()];
      case OPCODES.tableSizes:
        return void [input.unsigned(), input.unsigned()];
      case OPCODES.slotInfo:
        return void [input.unsigned(), input.unsigned(), input.unsigned()];
      case OPCODES.idleTime:
        return void input.unsigned();
      case OPCODES.frequency:
        return void input.u8();
      case OPCODES.moduleData:
        return void skipModuleData(input);
      case OPCODES.previewFunction:
      case TYPES.moduleMetadata:
        throw new RdbError('unsupported', `RDB opcode ${opcode} is not supported`);
      default:
        return this.readKey(opcode);
    }
  }

  private setExpiry(timeMs: number): undefined {
    this.expiresAtMs = Math.min(Math.max(timeMs, 1), MAX_EXPIRES_AT_MS);
  }

  private readKey(type: number): RdbRecord {
    const { input, database, expiresAtMs } = this;
    const key = (this.key = input.string());
    const record: RdbRecord =
      type === TYPES.module
        ? { type: 'key', database, key, problem: `the module type ${skipModuleData(input)} is not supported` }
        : { type: 'key', database, key, expiresAtMs, value: readValue(input, type, this.version) };
    this.expiresAtMs = 0;
    return record;
  }

  private readEnd(): RdbRecord {
    const { input } = this;
    if (this.version >= FIRST_CHECKSUM_VERSION) {
      const covered = input.buffer.subarray(0, input.at);
      const stated = BigInt.asUintN(64, BigInt(input.signed(8)));
      // A server with `rdbchecksum no` writes 0.
      if (stated !== 0n && stated !== crc64(covered, this.checksum))
        throw new RdbError('footer', 'the checksum is wrong');
    }
    check(this.inputOffset + input.at === this.fileBytes, 'bytes follow the end, as in an append-only file');
    return { type: 'end' };
  }
}

/** Skips a module's id and its tagged fields. Returns the name in the id: nine characters of six bits. */
function skipModuleData(input: RdbReader): string {
  const id = BigInt(input.unsigned());
  for (let opcode = input.unsigned(); opcode !== MODULE_OPCODES.end; opcode = input.unsigned()) {
    if (opcode === MODULE_OPCODES.signed || opcode === MODULE_OPCODES.unsigned) input.unsigned();
    else if (opcode === MODULE_OPCODES.float) input.bytes(4);
    else if (opcode === MODULE_OPCODES.double) input.bytes(8);
    else {
      check(opcode === MODULE_OPCODES.string, 'a field of a module has an unknown type');
      input.beginValue();
      input.item();
    }
  }
  return Array.from({ length: 9 }, (_, i) => MODULE_NAME_CHARACTERS[Number((id >> BigInt(58 - 6 * i)) & 63n)]).join('');
}
