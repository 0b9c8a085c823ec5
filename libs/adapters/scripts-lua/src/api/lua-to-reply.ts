// Converts the value that a script returns to a RESP reply, by the rules of Redis. It reads tables without their
// metamethods, so it runs no Lua code.

import { latin1Bytes } from '#libs/foundation/kernel';
import { Interruption } from '../interruption.js';
import { STEP_COSTS } from '../step-costs.js';
import { type LuaStack, TYPE } from '../wasm/lua-stack.js';
import { trimLineBreaks } from './error-tables.js';
import type { Names } from './names.js';
import { numberText } from './number-text.js';
import type { RespOutput } from './resp-output.js';
import { toInt64 } from './wide-integers.js';

/** The deepest nesting of a reply. Hosts read replies up to 64 levels deep, and EXEC adds one. */
export const MAX_REPLY_LEVELS = 60;
/** The stack slots that one level of a reply needs. */
const SLOTS_PER_LEVEL = 6;
const FORMAT_BYTES = 3;

export class LuaToReply {
  private clientVersion: 2 | 3 = 2;
  private scriptVersion: 2 | 3 = 2;
  private readonly state: number;

  constructor(
    private readonly stack: LuaStack,
    private readonly names: Names,
    private readonly output: RespOutput,
  ) {
    this.state = stack.machine.state;
  }

  /** Writes and pops the value on top of the stack. `scriptVersion` is the one chosen with `redis.setresp`. */
  write(clientVersion: 2 | 3, scriptVersion: 2 | 3): void {
    this.clientVersion = clientVersion;
    this.scriptVersion = scriptVersion;
    this.writeValue(0);
  }

  private writeValue(level: number): void {
    const { stack, state } = this;
    const type = stack.type(state, -1);
    const length = type === TYPE.string ? stack.stringLength(state, -1) : 0;
    stack.machine.chargeValue(length);
    if (type === TYPE.string) this.output.bulk(stack.bytes, stack.stringStart(state, -1), length);
    else if (type === TYPE.number) this.writeInteger(stack.number(state, -1));
    else if (type === TYPE.boolean) this.writeBoolean(stack.boolean(state, -1));
    else if (type === TYPE.table) this.writeTable(level);
    else this.writeNull();
    stack.pop(state);
  }

  private writeInteger(value: number): void {
    const whole = Math.trunc(value);
    if (Number.isSafeInteger(whole)) this.output.header(':', whole);
    else this.output.line(':', String(toInt64(whole)));
  }

  private writeNull(): void {
    if (this.clientVersion === 3) this.output.line('_', '');
    else this.output.line('$', '-1');
  }

  private writeBoolean(value: boolean): void {
    if (this.scriptVersion === 2 && !value) this.writeNull();
    else if (this.scriptVersion === 3 && this.clientVersion === 3) this.output.line('#', value ? 't' : 'f');
    else this.output.line(':', value ? '1' : '0');
  }

  private writeTable(level: number): void {
    const { stack, state, names, output } = this;
    if (level >= MAX_REPLY_LEVELS) throw new Interruption('reply-depth');
    stack.reserve(state, SLOTS_PER_LEVEL);
    if (!stack.hasHashPart(state)) return this.writeArray(level);
    if (stack.pushFieldOfType(state, names.err, TYPE.string)) output.line('-', trimLineBreaks(stack.text(state, -1)));
    else if (stack.pushFieldOfType(state, names.ok, TYPE.string)) output.line('+', stack.text(state, -1));
    else if (stack.pushFieldOfType(state, names.double, TYPE.number)) this.writeDouble();
    else if (stack.pushFieldOfType(state, names.big_number, TYPE.string)) this.writeBigNumber();
    else if (this.pushVerbatim()) this.writeVerbatim();
    else if (stack.pushFieldOfType(state, names.map, TYPE.table)) this.writeEntries(level, true);
    else if (stack.pushFieldOfType(state, names.set, TYPE.table)) this.writeEntries(level, false);
    else return this.writeArray(level);
    stack.pop(state);
  }

  private writeDouble(): void {
    this.stack.machine.charge(STEP_COSTS.fraction);
    const value = this.stack.number(this.state, -1);
    this.writeNumberText(',', Object.is(value, -0) ? '-0' : numberText(value));
  }

  /** Text that is not an integer is written as a string. Redis sends it as a big number, which is invalid RESP. */
  private writeBigNumber(): void {
    const text = this.stack.text(this.state, -1);
    if (/^-?\d+$/.test(text)) this.writeNumberText('(', text);
    else this.output.bulkText(text);
  }

  private writeNumberText(type: string, text: string): void {
    if (this.clientVersion === 3) this.output.line(type, text);
    else this.output.bulkText(text);
  }

  /** Pushes the field `verbatim_string` if it is a table with the strings `format` and `string`. */
  private pushVerbatim(): boolean {
    const { stack, state, names } = this;
    if (!stack.pushFieldOfType(state, names.verbatim_string, TYPE.table)) return false;
    const hasString = (name: number): boolean => {
      const isPushed = stack.pushFieldOfType(state, name, TYPE.string);
      if (isPushed) stack.pop(state);
      return isPushed;
    };
    if (hasString(names.format) && hasString(names.string)) return true;
    stack.pop(state);
    return false;
  }

  private writeVerbatim(): void {
    const { stack, state, names, output } = this;
    stack.pushFieldOfType(state, names.format, TYPE.string);
    const format = stack.text(state, -1).slice(0, FORMAT_BYTES).padEnd(FORMAT_BYTES);
    stack.pop(state);
    stack.pushFieldOfType(state, names.string, TYPE.string);
    const content = stack.stringBytes(state, -1);
    if (this.clientVersion === 3) {
      output.header('=', FORMAT_BYTES + 1 + content.length);
      output.bytes(latin1Bytes(`${format}:`));
      output.payload(content, 0, content.length);
    } else {
      output.bulk(content, 0, content.length);
    }
    stack.pop(state);
  }

  /** Writes the table on top of the stack as a map, or its keys as a set. */
  private writeEntries(level: number, isMap: boolean): void {
    const { stack, state } = this;
    let count = 0;
    for (stack.pushNil(state); stack.api.next(state, -2) !== 0; stack.pop(state)) count++;
    if (this.clientVersion === 3) this.output.header(isMap ? '%' : '~', count);
    else this.output.header('*', isMap ? 2 * count : count);
    stack.pushNil(state);
    while (stack.api.next(state, -2) !== 0) {
      stack.api.pushvalue(state, -2);
      this.writeValue(level + 1);
      if (isMap) this.writeValue(level + 1);
      else stack.pop(state);
    }
  }

  /** Writes the elements before the first nil. */
  private writeArray(level: number): void {
    const { stack, state } = this;
    let count = 0;
    for (; ; count++) {
      stack.pushElement(state, count + 1);
      const type = stack.type(state, -1);
      stack.pop(state);
      if (type === TYPE.nil) break;
    }
    this.output.header('*', count);
    for (let index = 1; index <= count; index++) {
      stack.pushElement(state, index);
      this.writeValue(level + 1);
    }
  }
}
