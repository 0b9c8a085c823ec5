import type { ChangeReader } from '#libs/data/change-feed';
import { latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import { type ReadableChange, readableChange } from './change-json.js';

/**
 * Encodes a change as one line of JSON with a line feed. Omits the values if the line would exceed `maxBytes`. If it is
 * still too long, the key is written in base64, because JSON escapes can take six bytes per character.
 */
export function changeLine(change: ChangeReader, store: string, maxBytes: number): Uint8Array {
  const readable = readableChange(change, store);
  const line = lineOf(readable);
  if (line.length <= maxBytes) return line;
  const { key, ...keyless } = withoutValues(readable);
  const short = lineOf(withoutValues(readable));
  if (short.length <= maxBytes || key === undefined) return short;
  const encoded = lineOf({
    ...keyless,
    key_base64: btoa(latin1Text(change.buffer, change.keyOffset, change.keyLength)),
  });
  return encoded.length < short.length ? encoded : short;
}

function withoutValues(change: ReadableChange): ReadableChange {
  const { value: _value, value_base64: _bytes, old_value: _old, old_value_base64: _oldBytes, ...rest } = change;
  const { commands: _commands, commands_base64: _encoded, ...bare } = rest;
  return { ...bare, values_left_out: true };
}

function lineOf(change: ReadableChange): Uint8Array {
  return utf8Bytes(`${JSON.stringify(change)}\n`);
}
