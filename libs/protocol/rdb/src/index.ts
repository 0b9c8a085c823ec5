// Redis's serialization of values (RDB). `readValue` and `writeValue` handle one value, as it appears in a DUMP payload or
// an RDB file. `decodePayload` and `encodePayload` add the version and checksum of DUMP.

export { ByteStrings } from './byte-strings.js';
export { crc64 } from './crc64.js';
export { RdbError, type RdbFault } from './format.js';
export { decodeFunctions, decodePayload, encodeFunctions, encodePayload } from './payload.js';
export { RdbReader, type ReadOptions } from './rdb-reader.js';
export { RdbWriter } from './rdb-writer.js';
export { readValue } from './read-value.js';
export type { RdbConsumer, RdbEntry, RdbGroup, RdbHash, RdbStream, RdbValue } from './value.js';
export { writeValue } from './write-value.js';
