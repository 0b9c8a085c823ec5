import { utf8Bytes } from '#libs/foundation/kernel';
import { type ReadableChange, readableChange } from './change-json.js';
import type { ChangeReader } from './change-record.js';

/** Encodes a change as one line of JSON with a line feed. Omits the values if the line would exceed `maxBytes`. */
export function changeLine(change: ChangeReader, store: string, maxBytes: number): Uint8Array {
  const readable = readableChange(change, store);
  const line = lineOf(readable);
  return line.length <= maxBytes ? line : lineOf(withoutValues(readable));
}

function withoutValues(change: ReadableChange): ReadableChange {
  const { value: _value, value_base64: _bytes, old_value: _old, old_value_base64: _oldBytes, ...rest } = change;
  return { ...rest, values_left_out: true };
}

function lineOf(change: ReadableChange): Uint8Array {
  return utf8Bytes(`${JSON.stringify(change)}\n`);
}
