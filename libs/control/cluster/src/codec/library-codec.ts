/** Function libraries as protobuf: the same message in tables, in change requests and in events. */
import { latin1Bytes, latin1Text, SCRIPT_FLAGS } from '#libs/foundation/kernel';
import {
  type TableFunction as FunctionMessage,
  type TableLibrary as LibraryMessage,
  TableLibrarySchema,
} from '../generated/hypercache/control/v1/cluster_table_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import { libraryFault, type TableLibrary } from '../scripts/library.js';
import { check, decodeMessage } from './decode.js';
import { encodeMessage } from './encode.js';

const BOUNDS = { maxBytes: CLUSTER_LIMITS.maxLibrariesBytes, maxOccurrences: { 3: CLUSTER_LIMITS.maxLibrariesBytes } };

export function fromLibrary({ name, code, functions }: TableLibrary) {
  return {
    name,
    code: latin1Bytes(code),
    functions: functions.map((each) => ({
      name: each.name,
      description: each.description === undefined ? undefined : latin1Bytes(each.description),
      flags: each.flags.reduce((bits, flag) => bits | (1 << SCRIPT_FLAGS.indexOf(flag)), 0),
    })),
  };
}

/** Throws DecodeError. */
export function toLibrary({ name, code, functions }: LibraryMessage): TableLibrary {
  const library = { name, code: latin1Text(code, 0, code.length), functions: functions.map(toFunction) };
  const fault = libraryFault(library);
  check(fault === undefined, `a library: ${fault}`);
  return library;
}

function toFunction({ name, description, flags }: FunctionMessage): TableLibrary['functions'][number] {
  return {
    name,
    description: description && latin1Text(description, 0, description.length),
    flags: SCRIPT_FLAGS.filter((_, bit) => (flags & (1 << bit)) !== 0),
  };
}

export function encodeLibrary(library: TableLibrary): Uint8Array {
  return encodeMessage(TableLibrarySchema, fromLibrary(library));
}

/** Throws DecodeError. */
export function decodeLibrary(bytes: Uint8Array): TableLibrary {
  return toLibrary(decodeMessage(TableLibrarySchema, bytes, BOUNDS));
}
