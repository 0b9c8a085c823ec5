/** The lossless codec. It writes JSON whenever that is exact, and otherwise a mark and the format of devalue. */
import { parse, stringify } from 'devalue';
import { CodecError, messageOf } from './errors.js';
import { isExactInJson } from './json-loss.js';
import { LEFT_OUT, type OnLoss, storableValue } from './storable-value.js';

/** No JSON text starts like this. */
const MARK = '#devalue\n';
const LONE_SURROGATE = /\p{Surrogate}/gu;

/**
 * devalue would return a `Buffer` as a `Uint8Array`, and refuses the property `__proto__`, which JSON allows. A reducer's
 * result must be truthy, so it is an array.
 */
const REDUCERS = {
  Buffer: (value: unknown) => Buffer.isBuffer(value) && [value.toString('base64')],
  Entries: (value: unknown) =>
    typeof value === 'object' && value !== null && Object.hasOwn(value, '__proto__') && Object.entries(value),
};
const REVIVERS = { Buffer: ([base64]: [string]) => Buffer.from(base64, 'base64'), Entries: Object.fromEntries };

/**
 * The default codec. It keeps `Date`, `Map`, `Set`, `Buffer`, typed arrays, `BigInt`, `RegExp`, `URL`, `NaN`, `Infinity`,
 * `-0`, nested `undefined` and cycles. As in JSON, an instance of another class becomes the result of its `toJSON` or a
 * plain object, and nested functions and symbols are left out. It also reads the entries of the JSON codec.
 */
export const losslessCodec = {
  encode: (value: unknown): string => encodeLossless(value, undefined),
  decode: (bytes: Buffer): unknown => decodeLossless(bytes.toString()),
};

export function encodeLossless(value: unknown, onLoss: OnLoss | undefined): string {
  if (isExactInJson(value)) return JSON.stringify(value);
  try {
    const storable = storableValue(value, typeof value === 'object' ? onLoss : undefined);
    if (storable === LEFT_OUT) throw new TypeError('it is a function or a symbol, or its toJSON returns nothing');
    if (isExactInJson(storable)) return JSON.stringify(storable);
    // A lone surrogate has no UTF-8 form, and devalue does not escape it.
    return MARK + stringify(storable, REDUCERS).replace(LONE_SURROGATE, (unit) => JSON.stringify(unit).slice(1, -1));
  } catch (cause) {
    throw new CodecError(`The value cannot be encoded: ${messageOf(cause)}`, { cause });
  }
}

export function decodeLossless(text: string): unknown {
  return text.startsWith(MARK) ? parse(text.slice(MARK.length), REVIVERS) : JSON.parse(text);
}
