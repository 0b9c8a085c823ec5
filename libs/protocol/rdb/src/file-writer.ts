/** Writes an RDB file in chunks. Redis refuses a file in which a key occurs twice in one database. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { crc64 } from './crc64.js';
import { OPCODES, VALKEY_VERSION, WRITTEN_VERSION } from './format.js';
import type { ListpackFormat } from './listpack.js';
import { RdbWriter } from './rdb-writer.js';
import type { RdbKey } from './value.js';
import {
  FIELD_EXPIRY_VERSIONS,
  type FieldExpiryFormat,
  hasFieldExpiries,
  writeExpiringHash,
} from './write-expiring-hash.js';
import { writeValue } from './write-value.js';

export class RdbFileWriter {
  private readonly out = new RdbWriter();
  private checksum = 0n;
  private database: number | undefined;

  /**
   * Without a format for field expiries, the file is that of Redis 7.0, except that a hash which has any gets the encoding of
   * Redis 7.4. Redis reads its encodings under any version, and a server that lacks this one refuses the file.
   */
  constructor(
    listpackFormat: ListpackFormat = '7.0',
    private readonly fieldExpiries?: FieldExpiryFormat,
  ) {
    this.out.listpackFormat = listpackFormat;
    this.out.bytes(latin1Bytes(headerOf(fieldExpiries)));
  }

  addLibrary(code: Uint8Array): void {
    this.out.u8(OPCODES.library);
    this.out.string(code);
  }

  addKey(database: number, { key, expiresAtMs, value }: RdbKey): void {
    const { out } = this;
    if (database !== this.database) {
      out.u8(OPCODES.database);
      out.unsigned(database);
      this.database = database;
    }
    if (expiresAtMs !== 0) {
      out.u8(OPCODES.expiryMs);
      out.i64(expiresAtMs);
    }
    if (value.type === 'hash' && hasFieldExpiries(value))
      writeExpiringHash(out, value, this.fieldExpiries ?? 'redis', key);
    else writeValue(out, value, key);
  }

  /** Returns the bytes that were added since the last call. */
  take(): Uint8Array {
    const chunk = this.out.toBytes();
    this.out.reset();
    this.checksum = crc64(chunk, this.checksum);
    return chunk;
  }

  /** Returns the last bytes of the file. */
  finish(): Uint8Array {
    this.out.u8(OPCODES.end);
    this.out.i64(crc64(this.out.written(), this.checksum));
    return this.take();
  }
}

function headerOf(format: FieldExpiryFormat | undefined): string {
  const version = format === undefined ? WRITTEN_VERSION : FIELD_EXPIRY_VERSIONS[format];
  return version >= VALKEY_VERSION ? `VALKEY0${version}` : `REDIS00${version}`;
}
