// Typed access to the Lua stack. Simple values are read and written in memory, which is faster than a call of the C
// API. Indexes are those of the C API: positive from the bottom of the current call, negative from the top.

import { copyWords, latin1Text } from '#libs/foundation/kernel';
import { Interruption } from '../interruption.js';
import { STEP_COSTS } from '../step-costs.js';
import {
  ADDRESS,
  BLACK,
  C_CLOSURE,
  DEBUG_RECORD,
  GLOBAL_STATE,
  type LuaApi,
  STATE,
  STRING,
  TABLE,
  VALUE,
} from './lua-binary.js';
import type { HostFunction, LuaMachine } from './lua-machine.js';

export const TYPE = { nil: 0, boolean: 1, lightUserdata: 2, number: 3, string: 4, table: 5, function: 6 } as const;
export const REGISTRY = -10_000;
export const GLOBALS = -10_002;

const FULL_COLLECTION = 2;
/** A run that allocates less than this never collects garbage. */
const MIN_GARBAGE_BYTES = 512 << 10;
/** Longer text, such as an error message, is truncated. */
const MAX_TEXT_BYTES = 1 << 20;

export interface CallFrame {
  readonly isLua: boolean;
  readonly source: string;
  readonly line: number;
}

export class LuaStack {
  readonly api: LuaApi;
  readonly bytes: Uint8Array;
  private readonly integers: Int32Array;
  private readonly doubles: Float64Array;
  private readonly view: DataView;

  constructor(readonly machine: LuaMachine) {
    this.api = machine.api;
    this.bytes = machine.bytes;
    this.integers = machine.integers;
    this.doubles = machine.doubles;
    this.view = new DataView(machine.bytes.buffer);
  }

  size(state: number): number {
    return (this.integers[(state + STATE.top) >> 2] - this.integers[(state + STATE.base) >> 2]) / VALUE.bytes;
  }

  reserve(state: number, slots: number): void {
    if (this.api.checkstack(state, slots) === 0) throw new Interruption('stack');
  }

  pop(state: number, count = 1): void {
    this.integers[(state + STATE.top) >> 2] -= count * VALUE.bytes;
  }

  /** The index must exist, as for all methods that read a value. */
  type(state: number, index: number): number {
    return this.integers[(this.slot(state, index) + VALUE.type) >> 2];
  }

  isStringOrNumber(state: number, index: number): boolean {
    const type = this.type(state, index);
    return type === TYPE.string || type === TYPE.number;
  }

  boolean(state: number, index: number): boolean {
    return this.integers[this.slot(state, index) >> 2] !== 0;
  }

  number(state: number, index: number): number {
    return this.doubles[this.slot(state, index) >> 3];
  }

  /** The address of a string's bytes. */
  stringStart(state: number, index: number): number {
    return this.integers[this.slot(state, index) >> 2] + STRING.data;
  }

  stringLength(state: number, index: number): number {
    return this.integers[(this.integers[this.slot(state, index) >> 2] + STRING.length) >> 2];
  }

  /** Returns a view of a string, or of a number, which is converted in place. Any other value is empty. */
  stringBytes(state: number, index: number): Uint8Array {
    const start = this.api.tolstring(state, index, 0);
    const length = start === 0 ? 0 : this.stringLength(state, index);
    this.machine.chargeValue(length);
    return this.bytes.subarray(start, start + length);
  }

  /** As {@link stringBytes}, but returns Latin-1 text that ends before the first zero byte, like a C string. */
  text(state: number, index: number): string {
    const bytes = this.stringBytes(state, index).subarray(0, MAX_TEXT_BYTES);
    const zero = bytes.indexOf(0);
    const length = zero < 0 ? bytes.length : zero;
    this.machine.charge(STEP_COSTS.textByte * length);
    return latin1Text(bytes, 0, length);
  }

  /** Returns a C function, which may be called with the arguments of the current call. */
  cFunction(state: number, index: number): HostFunction {
    return this.machine.api.__indirect_function_table.get(this.functionPointer(state, index));
  }

  functionPointer(state: number, index: number): number {
    return this.integers[(this.integers[this.slot(state, index) >> 2] + C_CLOSURE.function) >> 2];
  }

  pushNil(state: number): void {
    this.push(state, TYPE.nil);
  }

  pushBoolean(state: number, value: boolean): void {
    this.integers[this.push(state, TYPE.boolean) >> 2] = value ? 1 : 0;
  }

  pushNumber(state: number, value: number): void {
    this.doubles[this.push(state, TYPE.number) >> 3] = value;
  }

  pushBytes(state: number, source: Uint8Array, offset: number, length: number): void {
    const address = this.machine.borrow(length);
    copyWords(source, offset, this.bytes, this.view, address, length);
    this.api.pushlstring(state, address, length);
    this.machine.release(address);
  }

  pushText(state: number, text: string): void {
    this.machine.charge(STEP_COSTS.textByte * text.length);
    const address = this.machine.borrow(text.length);
    for (let i = 0; i < text.length; i++) this.bytes[address + i] = text.charCodeAt(i);
    this.api.pushlstring(state, address, text.length);
    this.machine.release(address);
  }

  pushFunction(state: number, run: HostFunction): void {
    this.api.pushcclosure(state, this.machine.addFunction(run), 0);
  }

  /** Creates a string that is never collected. Returns its handle for {@link pushName}. Only for the set-up. */
  createName(text: string): number {
    const { state } = this.machine;
    this.pushText(state, text);
    const name = this.integers[this.slot(state, -1) >> 2];
    this.pushBoolean(state, true);
    this.api.rawset(state, REGISTRY);
    return name;
  }

  /** The address of a name's text as a C string. */
  nameAddress(name: number): number {
    return name + STRING.data;
  }

  pushName(state: number, name: number): void {
    this.integers[this.push(state, TYPE.string) >> 2] = name;
  }

  /** Pushes a field of the table on top of the stack if it has the given type. Returns whether it did. */
  pushFieldOfType(state: number, name: number, type: number): boolean {
    this.pushName(state, name);
    this.api.rawget(state, -2);
    if (this.type(state, -1) === type) return true;
    this.pop(state);
    return false;
  }

  /** Whether the table on top of the stack may have fields besides the elements of its array part. */
  hasHashPart(state: number): boolean {
    return this.integers[(this.integers[this.slot(state, -1) >> 2] + TABLE.nodes) >> 2] !== ADDRESS.noNodes;
  }

  /** Pushes an element of the table on top of the stack. The first has the index 1. */
  pushElement(state: number, index: number): void {
    const element = this.elementOf(this.integers[this.slot(state, -1) >> 2], index);
    if (element !== 0) this.copyValue(element, this.push(state, TYPE.nil));
    else if (this.hasHashPart(state)) this.api.rawgeti(state, -1, index);
    else this.pushNil(state);
  }

  /** Pops a value into an element of the writable table below it. */
  setElement(state: number, index: number): void {
    const table = this.integers[this.slot(state, -2) >> 2];
    const element = this.elementOf(table, index);
    if (element === 0 || (this.bytes[table + TABLE.marks] & BLACK) !== 0) return this.api.rawseti(state, -2, index);
    this.copyValue(this.slot(state, -1), element);
    this.pop(state);
  }

  setGlobalsReadOnly(isReadOnly: boolean): void {
    const globals = this.integers[(this.machine.state + STATE.globals) >> 2];
    this.integers[(globals + TABLE.isReadOnly) >> 2] = isReadOnly ? 1 : 0;
  }

  /** Pushes a table with the field `name`, and the name again. After the caller pushes the value, `rawset(-3)` sets it. */
  beginRecord(state: number, name: number): void {
    this.api.createtable(state, 0, 1);
    this.pushName(state, name);
  }

  /** Raises a string error that begins with the position of the calling Lua code. */
  raiseAtCaller(state: number, message: string): never {
    this.api.where(state, 1);
    this.pushText(state, this.text(state, -1) + message);
    return this.api.error(state);
  }

  /** Raises Lua's error for a bad argument. */
  raiseAtArgument(state: number, index: number, message: string): never {
    this.pushText(state, message);
    return this.api.argerror(state, index, this.stringStart(state, -1));
  }

  /** Describes an active function. Level 0 is the running one. `fields` is the name "Sl". */
  frame(state: number, level: number, fields: number): CallFrame | undefined {
    const record = this.machine.borrow(DEBUG_RECORD.bytes);
    if (this.api.getstack(state, level, record) === 0) return undefined;
    this.api.getinfo(state, this.nameAddress(fields), record);
    const textAt = (field: number): string => {
      const start = this.integers[(record + field) >> 2];
      return latin1Text(this.bytes, start, Math.min(this.bytes.indexOf(0, start) - start, MAX_TEXT_BYTES));
    };
    const source = textAt(DEBUG_RECORD.source);
    this.machine.charge(STEP_COSTS.textByte * source.length);
    const line = this.integers[(record + DEBUG_RECORD.currentLine) >> 2];
    return { isLua: textAt(DEBUG_RECORD.what) !== 'C', source, line };
  }

  /** Collects all garbage and postpones the next collection. */
  collectGarbage(): void {
    const { state } = this.machine;
    this.api.gc(state, FULL_COLLECTION, 0);
    const global = this.integers[(state + STATE.global) >> 2];
    const used = this.integers[(global + GLOBAL_STATE.totalBytes) >> 2];
    this.integers[(global + GLOBAL_STATE.gcThreshold) >> 2] = used + Math.max(used >> 1, MIN_GARBAGE_BYTES);
  }

  /** Returns the address of an element, or 0 if it is not in the table's array part. */
  private elementOf(table: number, index: number): number {
    const { integers } = this;
    if (index > integers[(table + TABLE.elementCount) >> 2]) return 0;
    return integers[(table + TABLE.elements) >> 2] + (index - 1) * VALUE.bytes;
  }

  private copyValue(from: number, to: number): void {
    const { integers } = this;
    integers[to >> 2] = integers[from >> 2];
    integers[(to >> 2) + 1] = integers[(from >> 2) + 1];
    integers[(to + VALUE.type) >> 2] = integers[(from + VALUE.type) >> 2];
  }

  private slot(state: number, index: number): number {
    return index > 0
      ? this.integers[(state + STATE.base) >> 2] + (index - 1) * VALUE.bytes
      : this.integers[(state + STATE.top) >> 2] + index * VALUE.bytes;
  }

  /** Adds a slot and returns its address. */
  private push(state: number, type: number): number {
    const slot = this.integers[(state + STATE.top) >> 2];
    this.integers[(state + STATE.top) >> 2] = slot + VALUE.bytes;
    this.integers[(slot + VALUE.type) >> 2] = type;
    return slot;
  }
}
