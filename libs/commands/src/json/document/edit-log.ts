/**
 * The edits of one command, for a change feed, because the pages that it logs mean nothing to a reader. Each edit is a command whose
 * path names one value: its index in {@link EDIT_COMMANDS} (u8), the number of arguments after the key (u32), and each argument
 * with its length (u32).
 */
import { MAX_CHANGE_VALUE_BYTES } from '#libs/data/change-feed';
import { ByteReader, type ByteWriter, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { writeString } from '#libs/protocol/wire';
import { CHAR } from '../value/characters.js';
import { itemEnd } from '../value/encoding.js';
import { lengthOf, type Span, spanOf } from '../value/span.js';
import { type JsonNode, nodeOf } from './node.js';
import { TextWriter } from './text-writer.js';

/** Logs store the indexes, so only append to this list. */
const EDIT_COMMANDS = [
  'JSON.SET',
  'JSON.DEL',
  'JSON.ARRINSERT',
  'JSON.ARRTRIM',
  'TS.ADD',
  'TS.DEL',
  'TS.ALTER',
] as const;
const PLAIN_NAME = /^[A-Za-z_]\w*$/;

interface EditArguments {
  /** The edit is of this new member of the node. */
  readonly member?: Span;
  readonly numbers?: readonly number[];
  /** Items that refer to no pages. */
  readonly values?: Span;
}

/** Call this before the edit, while the node is current. */
export function logEdit(command: (typeof EDIT_COMMANDS)[number], node: JsonNode, rest: EditArguments = {}): void {
  const out = node.pages.edits;
  if (out === undefined || out.length > MAX_CHANGE_VALUE_BYTES) return;
  const { member, numbers = [], values } = rest;
  const writes = [(): void => writePath(out, node, member)];
  for (const number of numbers) writes.push(() => out.bytes(latin1Bytes(String(number))));
  for (let at = values?.start ?? 0; values !== undefined && at < values.end; at = itemEnd(values.buffer, at)) {
    const value = nodeOf(spanOf(values.buffer, at));
    writes.push(() => new TextWriter(out).value(value));
  }
  out.u8(EDIT_COMMANDS.indexOf(command));
  out.u32(writes.length);
  for (const write of writes) {
    out.u32(0);
    const start = out.length;
    write();
    out.view.setUint32(start - 4, out.length - start, true);
  }
}

/** Logs an edit of a series. The arguments have one character for each byte. */
export function writeEdit(out: ByteWriter, command: (typeof EDIT_COMMANDS)[number], words: readonly string[]): void {
  out.u8(EDIT_COMMANDS.indexOf(command));
  out.u32(words.length);
  for (const word of words) writeString(out, latin1Bytes(word));
}

/** Returns the commands of a log. Throws DecodeError. */
export function readEdits(log: Uint8Array, key: Uint8Array): (string | Uint8Array)[][] {
  const commands: (string | Uint8Array)[][] = [];
  for (const input = new ByteReader(log); input.remaining > 0;) {
    const words: (string | Uint8Array)[] = [EDIT_COMMANDS[input.u8()], key];
    for (let left = input.u32(); left > 0; left--) {
      const length = input.u32();
      const start = input.skip(length);
      words.push(log.subarray(start, start + length));
    }
    commands.push(words);
  }
  return commands;
}

function writePath(out: ByteWriter, node: JsonNode, member?: Span): void {
  const { parent } = node;
  if (parent === undefined) out.u8(CHAR.DOLLAR);
  else writePath(out, parent, parent.isObject ? node.name : undefined);
  if (parent?.isArray === true) out.bytes(latin1Bytes(`[${node.index}]`));
  if (member === undefined) return;
  const name = latin1Text(member.buffer, member.start, lengthOf(member));
  if (PLAIN_NAME.test(name)) return out.bytes(latin1Bytes(`.${name}`));
  out.u8(CHAR.OPEN_BRACKET);
  new TextWriter(out).string(member);
  out.u8(CHAR.CLOSE_BRACKET);
}
