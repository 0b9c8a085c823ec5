// Converts the RESP reply of a command to a Lua value, by the rules of Redis.

import { latin1Text, NO_BYTES } from '#libs/foundation/kernel';
import type { ScriptReply } from '#libs/foundation/ports';
import { STEP_COSTS } from '../step-costs.js';
import type { LuaStack } from '../wasm/lua-stack.js';
import type { ErrorTables } from './error-tables.js';
import type { Names } from './names.js';

const CR = 0x0d;
const MINUS = 0x2d;
const ZERO = 0x30;
/** Integers of up to this many digits are exact as doubles. */
const EXACT_DIGITS = 15;
/** The stack slots that one level of a reply needs. */
const SLOTS_PER_LEVEL = 8;
const FORMAT_BYTES = 3;
/** The first bytes of the RESP types. */
const TYPES = {
  bulk: 0x24,
  integer: 0x3a,
  array: 0x2a,
  status: 0x2b,
  error: MINUS,
  null: 0x5f,
  boolean: 0x23,
  double: 0x2c,
  bigNumber: 0x28,
  verbatim: 0x3d,
  map: 0x25,
  set: 0x7e,
  attributes: 0x7c,
} as const;

export class ReplyToLua {
  private reply: Uint8Array = NO_BYTES;
  private at = 0;
  private end = 0;

  constructor(
    private readonly stack: LuaStack,
    private readonly names: Names,
    private readonly errors: ErrorTables,
  ) {}

  /** Pushes the value of `reply`. Returns whether it is an error. */
  push(state: number, { buffer, offset, length }: ScriptReply): boolean {
    this.reply = buffer;
    this.at = offset;
    this.end = offset + length;
    this.pushValue(state);
    this.reply = NO_BYTES;
    return buffer[offset] === MINUS;
  }

  private pushValue(state: number): void {
    const { stack, names, reply } = this;
    const type = reply[this.at];
    const start = this.at + 1;
    let end = start;
    while (end < this.end && reply[end] !== CR) end++;
    this.at = end + 2;
    switch (type) {
      case TYPES.bulk:
        return this.pushBulk(state, this.integer(start, end));
      case TYPES.integer:
        return stack.pushNumber(state, this.integer(start, end));
      case TYPES.array:
        return this.pushArray(state, this.integer(start, end));
      case TYPES.status:
        return this.pushTextRecord(state, names.ok, start, end);
      case TYPES.error:
        return this.pushError(state, latin1Text(reply, start, end - start));
      case TYPES.null:
        return stack.pushNil(state);
      case TYPES.boolean:
        return stack.pushBoolean(state, String.fromCharCode(reply[start]) === 't');
      case TYPES.double:
        return this.pushDouble(state, latin1Text(reply, start, end - start));
      case TYPES.bigNumber:
        return this.pushTextRecord(state, names.big_number, start, end);
      case TYPES.verbatim:
        return this.pushVerbatim(state, this.integer(start, end));
      case TYPES.map:
        return this.pushEntries(state, names.map, this.integer(start, end));
      case TYPES.set:
        return this.pushEntries(state, names.set, this.integer(start, end));
      case TYPES.attributes:
        // Scripts do not see attributes.
        this.pushEntries(state, names.map, this.integer(start, end));
        stack.pop(state);
        return this.pushValue(state);
      default:
        throw new Error(`A script's command returned invalid RESP at byte ${start - 1}`);
    }
  }

  private integer(start: number, end: number): number {
    const { reply } = this;
    if (end - start > EXACT_DIGITS) return Number(latin1Text(reply, start, end - start));
    const isNegative = reply[start] === MINUS;
    let value = 0;
    for (let at = isNegative ? start + 1 : start; at < end; at++) value = value * 10 + reply[at] - ZERO;
    return isNegative ? -value : value;
  }

  private pushBulk(state: number, length: number): void {
    if (length < 0) return this.stack.pushBoolean(state, false);
    this.stack.pushBytes(state, this.reply, this.at, length);
    this.at += length + 2;
  }

  private pushArray(state: number, count: number): void {
    const { stack } = this;
    if (count < 0) return stack.pushBoolean(state, false);
    stack.reserve(state, SLOTS_PER_LEVEL);
    stack.machine.charge(count * STEP_COSTS.value);
    stack.api.createtable(state, count, 0);
    for (let index = 1; index <= count; index++) {
      this.pushValue(state);
      stack.setElement(state, index);
    }
  }

  /** Pushes `{map = {key = value, …}}` or `{set = {member = true, …}}`. */
  private pushEntries(state: number, name: number, count: number): void {
    const { stack } = this;
    stack.reserve(state, SLOTS_PER_LEVEL);
    stack.machine.charge(2 * count * STEP_COSTS.value);
    stack.beginRecord(state, name);
    // A table that grows as in Redis is also traversed in the same order.
    stack.api.createtable(state, 0, 0);
    for (let entry = 0; entry < count; entry++) {
      this.pushValue(state);
      if (name === this.names.set) stack.pushBoolean(state, true);
      else this.pushValue(state);
      stack.api.rawset(state, -3);
    }
    stack.api.rawset(state, -3);
  }

  private pushTextRecord(state: number, name: number, start: number, end: number): void {
    this.stack.beginRecord(state, name);
    this.stack.pushBytes(state, this.reply, start, end - start);
    this.stack.api.rawset(state, -3);
  }

  private pushError(state: number, text: string): void {
    this.errors.push(state, text);
    this.stack.pushName(state, this.names.ignore_error_stats_update);
    this.stack.pushBoolean(state, true);
    this.stack.api.rawset(state, -3);
  }

  private pushDouble(state: number, text: string): void {
    this.stack.beginRecord(state, this.names.double);
    this.stack.pushNumber(state, Number(text.replace('inf', 'Infinity')));
    this.stack.api.rawset(state, -3);
  }

  private pushVerbatim(state: number, length: number): void {
    const { stack, names, at } = this;
    stack.beginRecord(state, names.verbatim_string);
    this.pushTextRecord(state, names.string, at + FORMAT_BYTES + 1, at + length);
    stack.pushName(state, names.format);
    stack.pushBytes(state, this.reply, at, FORMAT_BYTES);
    stack.api.rawset(state, -3);
    stack.api.rawset(state, -3);
    this.at += length + 2;
  }
}
