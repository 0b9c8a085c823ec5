// Redis's serialization of values (RDB). `readValue` and `writeValue` handle one value, as it appears in a DUMP payload or
// an RDB file. `decodePayload` and `encodePayload` add the version and checksum of DUMP. `RdbFileReader` and
// `RdbFileWriter` stream whole files, `CommandStreamReader` reads the commands that follow one, and `fetchKeys` reads values
// from a server.

export { ByteCursor } from './byte-cursor.js';
export { ByteStrings } from './byte-strings.js';
export { CommandStreamReader, scanWords, type StreamCommand, wordsOf } from './command-stream.js';
export { crc64 } from './crc64.js';
export { fetchKeys, planFetch, scanKeys, type FetchedKey, type FetchOptions, type KeyGroup } from './fetch-keys.js';
export { bulkOf, type Fetch, FetchError, fieldsOf, isTransient, listOf, textOf, type Words } from './fetch-replies.js';
export { RdbFileReader, type RdbRecord, type ServerVersion } from './file-reader.js';
export { RdbFileWriter } from './file-writer.js';
export { RdbError, type RdbFault } from './format.js';
export {
  decodeLease,
  encodeLease,
  fieldChanges,
  hashScans,
  held,
  IMPORT_LEASE,
  type ImportLease,
  isHeld,
  keyReleases,
  LAPSED,
  MARKER_PREFIX,
  released,
} from './held-expiries.js';
export type { ListpackFormat } from './listpack.js';
export {
  decodeFunctions,
  decodePayload,
  encodeFunctions,
  encodePayload,
  firstModuleString,
  mayHaveFieldExpiries,
  type ServerFormats,
  valueNeedingFormats,
  withChecksum,
} from './payload.js';
export { RdbReader, type ReadOptions, TRANSFER_LIMITS } from './rdb-reader.js';
export { PRODUCER_SETTINGS } from './producers.js';
export { isPlaceholder, isReleased, withPlaceholder } from './released-entries.js';
export { skipValue } from './skip-value.js';
export { compareIds } from './stream-id.js';
export type {
  ConversionLimits,
  ModuleFormat,
  RdbEntry,
  RdbGroup,
  RdbHash,
  RdbId,
  RdbKey,
  RdbModuleValue,
  RdbStream,
  RdbValue,
} from './value.js';
export { needsMatchingFormat } from './write-stream.js';
export { writeValue } from './write-value.js';
export { type FieldExpiryFormat, hasFieldExpiries } from './write-expiring-hash.js';
