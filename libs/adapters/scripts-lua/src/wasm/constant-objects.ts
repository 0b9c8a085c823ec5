// Finds the objects that no Lua code can change: strings, compiled functions, most closures, and the contents of read-only
// tables. They are about two thirds of a short script's image, and more of a long one's. Every other allocation counts as mutable.
//
// The collector and a resize of the string table do change these objects. Both clear the flag at `ADDRESS.hasConstants`.

import { C_CLOSURE, GLOBAL_STATE, OBJECT, PROTOTYPE, STATE, TABLE } from './lua-binary.js';

const TYPES = { table: 5, closure: 6, prototype: 9 } as const;

interface Memory {
  readonly bytes: Uint8Array;
  readonly integers: Int32Array;
}

/** Returns the addresses of the allocations. No collection may be in progress. */
export function constantObjects(memory: Memory, state: number): Set<number> {
  const { integers } = memory;
  const global = integers[(state + STATE.global) >> 2];
  const constants = new Set<number>();
  const buckets = integers[(global + GLOBAL_STATE.stringBuckets) >> 2] >> 2;
  for (let i = 0; i < integers[(global + GLOBAL_STATE.stringBucketCount) >> 2]; i++) {
    // A new string is linked before the others of its bucket.
    for (let string = integers[buckets + i]; string !== 0; string = integers[string >> 2]) constants.add(string);
  }
  for (let object = integers[(global + GLOBAL_STATE.objects) >> 2]; object !== 0; object = integers[object >> 2]) {
    for (const address of constantsOf(memory, object)) constants.add(address);
  }
  // Only compiling writes to the registry.
  for (const address of contentsOf(integers, integers[(global + GLOBAL_STATE.registry) >> 2])) constants.add(address);
  return constants;
}

function constantsOf({ bytes, integers }: Memory, object: number): number[] {
  const field = (offset: number): number => integers[(object + offset) >> 2];
  switch (bytes[object + OBJECT.type]) {
    case TYPES.table:
      // The table itself caches which metamethods it lacks, even if it is read-only.
      return field(TABLE.isReadOnly) === 0 ? [] : contentsOf(integers, object);
    case TYPES.closure:
      // The sandbox has no `setfenv`, and the upvalues of a Lua function are separate objects. A C function holds its own
      // upvalues, and `gmatch` changes one.
      return bytes[object + C_CLOSURE.isC] !== 0 && bytes[object + C_CLOSURE.upvalueCount] > 0 ? [] : [object];
    case TYPES.prototype:
      return [object, ...PROTOTYPE.arrays.map(field)];
    default:
      return [];
  }
}

function contentsOf(integers: Int32Array, table: number): number[] {
  return [integers[(table + TABLE.elements) >> 2], integers[(table + TABLE.nodes) >> 2]];
}
