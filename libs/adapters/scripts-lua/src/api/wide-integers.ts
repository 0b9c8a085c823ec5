// In WebAssembly, C's `long` has 32 bits, so `string.format('%d', n)` and `tonumber(text, 16)` would clamp a timestamp
// in milliseconds. These wrappers give the results of a 64-bit Redis.

import { INT64_MIN, latin1Text } from '#libs/foundation/kernel';
import { STEP_COSTS } from '../step-costs.js';
import type { HostFunction } from '../wasm/lua-machine.js';
import { type LuaStack, TYPE } from '../wasm/lua-stack.js';

const UINT64_MAX = 2n ** 64n - 1n;
const INT32_LIMIT = 2 ** 31;
/** `%%`, or a conversion with its flags, width and precision. */
const CONVERSION = /%(?:%|([-+ #0]{0,5})(\d{0,2})(?:\.(\d{0,2}))?([^]))/g;
const RADIXES: Readonly<Record<string, number>> = { d: 10, i: 10, u: 10, o: 8, x: 16, X: 16 };

/** Converts a number as C's cast to `long` does on x86-64. */
export function toInt64(value: number): bigint {
  return Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : INT64_MIN;
}

/** Converts a number as C's cast to `unsigned long` does on x86-64. */
export function toUint64(value: number): bigint {
  if (value >= 2 ** 64) return 0n;
  return value >= 0 ? BigInt(Math.trunc(value)) : BigInt.asUintN(64, toInt64(value));
}

/** Formats the integers that need more than 31 bits, and passes them to Lua's `string.format` as strings. */
export function wideFormat(stack: LuaStack, format: HostFunction): HostFunction {
  const isWide = (state: number, index: number): boolean => {
    const value =
      stack.type(state, index) === TYPE.number ? stack.number(state, index) : stack.api.tonumber(state, index);
    return !(value >= 0 && value < INT32_LIMIT);
  };
  return (state) => {
    const count = stack.size(state);
    let firstWide = 2;
    while (firstWide <= count && !isWide(state, firstWide)) firstWide++;
    if (firstWide > count || stack.type(state, 1) !== TYPE.string) return format(state);
    const length = stack.stringLength(state, 1);
    stack.machine.charge(STEP_COSTS.formatByte * length);
    let index = 1;
    const rewritten = latin1Text(stack.bytes, stack.stringStart(state, 1), length).replace(
      CONVERSION,
      (conversion, flags: string, width: string, precision: string | undefined, letter: string | undefined) => {
        if (letter === undefined || ++index > count || !(letter in RADIXES) || !isWide(state, index)) return conversion;
        stack.machine.charge(STEP_COSTS.wideInteger);
        stack.pushText(state, formatInteger(stack.api.tonumber(state, index), { flags, width, precision, letter }));
        stack.api.replace(state, index);
        return '%s';
      },
    );
    stack.pushText(state, rewritten);
    stack.api.replace(state, 1);
    return format(state);
  };
}

/** Lets Lua's `tonumber` check the text, then reads it again with 64 bits if the base is not 10. */
export function wideToNumber(stack: LuaStack, toNumber: HostFunction): HostFunction {
  return (state) => {
    const hasBase = stack.size(state) >= 2 && stack.type(state, 2) !== TYPE.nil;
    const results = toNumber(state);
    if (!hasBase || stack.type(state, -1) !== TYPE.number) return results;
    const base = stack.api.checkinteger(state, 2);
    if (base !== 10) stack.pushNumber(state, parseUnsigned(stack.text(state, 1), base));
    stack.machine.charge(STEP_COSTS.wideInteger);
    return results;
  };
}

interface Conversion {
  readonly flags: string;
  readonly width: string;
  readonly precision: string | undefined;
  readonly letter: string;
}

function formatInteger(number: number, { flags, width, precision, letter }: Conversion): string {
  const isSigned = letter === 'd' || letter === 'i';
  const value = isSigned ? toInt64(number) : toUint64(number);
  const magnitude = (value < 0n ? -value : value).toString(RADIXES[letter]);
  const digits = (value === 0n ? '' : magnitude).padStart(Number(precision ?? 1), '0');
  let prefix = '';
  if (value < 0n) prefix = '-';
  else if (isSigned) prefix = ['+', ' '].find((sign) => flags.includes(sign)) ?? '';
  else if (flags.includes('#') && letter === 'o') prefix = digits.startsWith('0') ? '' : '0';
  else if (flags.includes('#') && letter !== 'u' && value !== 0n) prefix = '0x';
  let text = (prefix + digits).padStart(Number(width));
  if (flags.includes('-')) text = (prefix + digits).padEnd(Number(width));
  else if (flags.includes('0') && precision === undefined)
    text = prefix + digits.padStart(Number(width) - prefix.length, '0');
  return letter === 'X' ? text.toUpperCase() : text;
}

/** C's `strtoul` with 64 bits, for text that is known to be valid. */
function parseUnsigned(text: string, base: number): number {
  const signed = text.trim();
  let value = 0n;
  for (const digit of signed.replace(base === 16 ? /^[-+]?(?:0x)?0*/i : /^[-+]?0*/, '')) {
    value = value * BigInt(base) + BigInt(Number.parseInt(digit, base));
    if (value > UINT64_MAX) return Number(UINT64_MAX);
  }
  return Number(signed.startsWith('-') ? BigInt.asUintN(64, -value) : value);
}
