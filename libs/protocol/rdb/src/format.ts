/** The constants of the format, and the error for input that cannot be read. */

/** The byte that precedes a value. It gives the type and the encoding. */
export const TYPES = {
  string: 0,
  list: 1,
  set: 2,
  zsetTextScores: 3,
  hash: 4,
  zset: 5,
  moduleV1: 6,
  module: 7,
  hashZipmap: 9,
  listZiplist: 10,
  setIntset: 11,
  zsetZiplist: 12,
  hashZiplist: 13,
  listQuicklist: 14,
  streamV1: 15,
  hashListpack: 16,
  zsetListpack: 17,
  listQuicklistV2: 18,
  streamV2: 19,
  setListpack: 20,
  streamV3: 21,
  /** Only from version {@link VALKEY_VERSION} on. Redis and Valkey number their types independently above 21. */
  valkeyHashExpiring: 22,
  valkeyPathHash: 23,
  /** Written by the release candidates of Redis 7.4. */
  hashExpiringPreview: 22,
  hashListpackExpiringPreview: 23,
  hashExpiring: 24,
  hashListpackExpiring: 25,
  streamV4: 26,
  streamV5: 27,
  array: 28,
  /** Redis 8.10 writes these two in payloads, with the fields of the template. */
  hashTemplateListpack: 29,
  hashTemplateArray: 31,
  /** It writes these two in files, with the id of the template. */
  hashTemplateListpackById: 30,
  hashTemplateArrayById: 32,
  /** Not a type: it precedes the type of a key to which a module has attached data. */
  moduleMetadata: 243,
  /** Not the type of a key: it precedes the code of a function library. */
  library: 245,
} as const;

/** The bytes that take the place of a type in a file, and start something other than a key. */
export const OPCODES = {
  /** Only from Redis. It has no data, and protects the next key from eviction. */
  noEviction: 241,
  /** Only in a file of Redis. */
  hashTemplate: 242,
  /** In a file of Valkey, it starts a slot import instead. */
  keyMetadata: TYPES.moduleMetadata,
  slotInfo: 244,
  library: TYPES.library,
  moduleData: 247,
  idleTime: 248,
  frequency: 249,
  auxiliary: 250,
  tableSizes: 251,
  expiryMs: 252,
  expirySeconds: 253,
  database: 254,
  end: 255,
} as const;

/** The version of Redis 7.0. */
export const WRITTEN_VERSION = 10;
/** The version of Redis 7.4, the first with field expiry. */
export const FIELD_EXPIRY_VERSION = 12;
/** The version of Redis 8.6, the first with idempotent producers. */
export const PRODUCERS_VERSION = 13;
/** The latest version of Redis 8. A new version adds types and leaves the existing ones unchanged. */
const MAX_REDIS_VERSION = 17;
/** The version of Valkey 9. Earlier releases of Valkey write version 11, like Redis 7.2. */
export const VALKEY_VERSION = 80;
/** Valkey 9.2 writes version 81, and Valkey 10 writes 82. Each adds one type. */
const MAX_VALKEY_VERSION = 82;

export function isKnownVersion(version: number): boolean {
  return version <= (version < VALKEY_VERSION ? MAX_REDIS_VERSION : MAX_VALKEY_VERSION);
}

/** The first byte of a length above 14 bits, or of a string that is not stored as a length and its bytes. */
export const PREFIXES = { length32: 0x80, length64: 0x81, int8: 0xc0, int16: 0xc1, int32: 0xc2, lzf: 0xc3 } as const;

/** The flags of an entry in a stream node. */
export const ENTRY_FLAGS = { deleted: 1, sameFields: 2 } as const;
/** Every entry of a stream node starts with its flags and the two parts of its id. */
export const ENTRY_HEAD_ITEMS = 3;

/**
 * - `footer`: a payload's version is unknown or its checksum is wrong.
 * - `corrupt`: the bytes are not a valid value.
 * - `unsupported`: the value has a type that this library does not read.
 * - `limit`: the value exceeds one of the caller's limits.
 */
export type RdbFault = 'footer' | 'corrupt' | 'unsupported' | 'limit';

/** The message never contains bytes of the input. */
export class RdbError extends Error {
  override readonly name = 'RdbError';

  constructor(
    readonly fault: RdbFault,
    message: string,
  ) {
    super(message);
  }
}

/** A newer server may have added the type, so it is no sign of damage. */
export function unknownType(type: number, name?: string): RdbError {
  return new RdbError('unsupported', `RDB type ${type}${name === undefined ? '' : ` (${name})`} is not supported`);
}

/** Throws an {@link RdbError} for corrupt input unless the condition holds. */
export function check(condition: boolean, problem: string): asserts condition {
  if (!condition) throw new RdbError('corrupt', problem);
}
