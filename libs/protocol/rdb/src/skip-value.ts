/**
 * Finds the end of a value that cannot be read, so that the rest of a file stays usable. A value does not state its
 * length, so its counts and strings are followed without looking at what they hold.
 */
import { check, TYPES, VALKEY_VERSION } from './format.js';
import { MODULE_OPCODES, moduleNameOf } from './module-value.js';
import type { RdbReader } from './rdb-reader.js';
import { skipProducers } from './producers.js';
import { RAW_ID_BYTES } from './stream-id.js';

type Skip = (input: RdbReader) => unknown;

const string: Skip = (input) => input.skipString();
const number: Skip = (input) => input.unsigned();
const eightBytes: Skip = (input) => input.bytes(8);
const rawId: Skip = (input) => input.bytes(RAW_ID_BYTES);
const id = sequence(number, number);

/** In place of the length of a score's text, this and higher values stand for special scores. */
const FIRST_SPECIAL_SCORE = 253;
/** The tags of an array's integers and floating-point numbers. Other elements are strings. */
const ARRAY_NUMBER_TAGS: readonly unknown[] = [1, 2];
const METADATA_CLASS_BYTES = 4;

const LAYOUTS: ReadonlyMap<number, Skip> = new Map([
  ...[
    TYPES.string,
    TYPES.hashZipmap,
    TYPES.listZiplist,
    TYPES.setIntset,
    TYPES.zsetZiplist,
    TYPES.hashZiplist,
    TYPES.hashListpack,
    TYPES.zsetListpack,
    TYPES.setListpack,
  ].map((type): [number, Skip] => [type, string]),
  [TYPES.list, repeated(string)],
  [TYPES.set, repeated(string)],
  [TYPES.zsetTextScores, repeated(string, skipTextScore)],
  [TYPES.hash, repeated(string, string)],
  [TYPES.zset, repeated(string, eightBytes)],
  [TYPES.listQuicklist, repeated(string)],
  [TYPES.listQuicklistV2, repeated(number, string)],
  [TYPES.streamV1, stream(1)],
  [TYPES.streamV2, stream(2)],
  [TYPES.streamV3, stream(3)],
  [TYPES.module, skipModuleData],
]);
const REDIS_LAYOUTS: ReadonlyMap<number, Skip> = new Map([
  [TYPES.hashExpiringPreview, repeated(number, string, string)],
  [TYPES.hashListpackExpiringPreview, string],
  [TYPES.hashExpiring, sequence(eightBytes, repeated(number, string, string))],
  [TYPES.hashListpackExpiring, sequence(eightBytes, string)],
  [TYPES.streamV4, stream(4)],
  [TYPES.streamV5, stream(5)],
  [TYPES.array, skipArray],
  [TYPES.hashTemplateListpackById, string],
]);
const VALKEY_LAYOUTS: ReadonlyMap<number, Skip> = new Map([
  [TYPES.valkeyHashExpiring, repeated(string, string, eightBytes)],
  [TYPES.valkeyPathHash, repeated(string, repeated(string, string))],
]);

/** Leaves the reader at the end of the value. Returns false if the type is unknown. Throws an `RdbError`. */
export function skipValue(input: RdbReader, type: number, version: number): boolean {
  const skip = LAYOUTS.get(type) ?? (version >= VALKEY_VERSION ? VALKEY_LAYOUTS : REDIS_LAYOUTS).get(type);
  skip?.(input);
  return skip !== undefined;
}

/** Skips a module's id and its fields. Returns the name of its type, and whether a field is a string. */
export function skipModuleData(input: RdbReader): { readonly name: string; readonly hasStrings: boolean } {
  return { name: moduleNameOf(BigInt(input.unsigned())), hasStrings: skipModuleFields(input) };
}

/** Skips the data that modules have attached to the next key. */
export function skipKeyMetadata(input: RdbReader): void {
  repeated(() => input.bytes(METADATA_CLASS_BYTES), skipModuleFields)(input);
}

function skipModuleFields(input: RdbReader): boolean {
  let hasStrings = false;
  for (let opcode = input.unsigned(); opcode !== MODULE_OPCODES.end; opcode = input.unsigned()) {
    if (opcode === MODULE_OPCODES.signed || opcode === MODULE_OPCODES.unsigned) input.unsigned();
    else if (opcode === MODULE_OPCODES.float) input.bytes(4);
    else if (opcode === MODULE_OPCODES.double) input.bytes(8);
    else {
      check(opcode === MODULE_OPCODES.string, 'a field of a module has an unknown type');
      input.skipString();
      hasStrings = true;
    }
  }
  return hasStrings;
}

function sequence(...parts: readonly Skip[]): Skip {
  return (input) => parts.forEach((skip) => skip(input));
}

/** A count, and the parts that many times. */
function repeated(...parts: readonly Skip[]): Skip {
  const skip = sequence(...parts);
  return (input) => {
    for (let left = input.count(); left > 0; left--) skip(input);
  };
}

/** See read-stream.ts and read-groups.ts. */
function stream(version: number): Skip {
  const since = (first: number, ...parts: readonly Skip[]): Skip => sequence(...(version >= first ? parts : []));
  const pending = repeated(rawId, eightBytes, number);
  const consumers = repeated(string, eightBytes, since(3, eightBytes), repeated(rawId));
  const groups = repeated(string, id, since(2, number), pending, consumers, since(5, repeated(rawId)));
  return sequence(repeated(string, string), number, id, since(2, id, id, number), groups, since(4, skipProducers));
}

function skipTextScore(input: RdbReader): void {
  const length = input.u8();
  if (length < FIRST_SPECIAL_SCORE) input.bytes(length);
}

/** The count, a flag and the insert position if the flag is set, and each element's index, tag and value. */
function skipArray(input: RdbReader): void {
  const count = input.count();
  if (input.unsigned() !== 0) input.unsigned();
  for (let i = 0; i < count; i++) {
    input.unsigned();
    if (ARRAY_NUMBER_TAGS.includes(input.unsigned())) input.bytes(8);
    else input.skipString();
  }
}
