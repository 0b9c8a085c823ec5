/** What a feed of values says about a change apart from its strings. Every transport shows the same. */
import { CHANGE_FLAGS, type ChangeReader, idText } from '#libs/data/change-feed';
import { isStagingKey } from '#libs/data/events';
import { assertNever, latin1Text, utf8Text } from '#libs/foundation/kernel';
import type { Words } from '#libs/protocol/rdb';
import { KeyCommands } from '../backup/key-commands.js';
import { replayOf } from '../backup/replay-change.js';
import { STRING_TYPE } from '../context/storage-context.js';
import { typeNameOf } from '../module-types/registry.js';
import { rebuildValue } from './rebuild-value.js';

/** Each command repeats the key, so the commands can be far longer than the change. */
const MAX_COMMANDS_BYTES = 1024 * 1024;

export interface ChangeDetails {
  /** As TYPE names it. */
  readonly type?: string;
  /** The commands that reproduce the change, apart from the key's expiry. */
  readonly commands?: readonly (readonly string[])[];
  /** In place of `commands` if a word is not valid UTF-8. Every word is then encoded. */
  readonly commands_base64?: readonly (readonly string[])[];
  /** Present if the change, its value or the previous string is too long, and for a filter or sketch. */
  readonly values_left_out?: true;
}

/** Throws DecodeError. */
export function detailsOf(change: ChangeReader): ChangeDetails {
  const { flags, buffer, valueOffset } = change;
  const mark = (flags & CHANGE_FLAGS.leftOut) === 0 ? {} : { values_left_out: true as const };
  if ((flags & CHANGE_FLAGS.described) === 0)
    return (flags & (CHANGE_FLAGS.value | CHANGE_FLAGS.oldValue)) === 0
      ? mark
      : { type: typeNameOf(STRING_TYPE), ...mark };
  const type = typeNameOf(buffer[valueOffset + 1]);
  const commands = change.cause === 'set' ? commandsOf(change) : undefined;
  if (commands === undefined || bytesOf(commands) > MAX_COMMANDS_BYTES) return { type, ...mark };
  const texts = commands.map((words) => words.map((word) => (typeof word === 'string' ? word : exactText(word))));
  if (!texts.some((words) => words.includes(undefined))) return { type, commands: texts as string[][] };
  return { type, commands_base64: commands.map((words) => words.map(base64Text)) };
}

/** Returns undefined unless the bytes are UTF-8 that survives decoding, which drops a byte order mark. */
export function exactText(bytes: Uint8Array): string | undefined {
  const text = utf8Text(bytes);
  return text.includes('\uFFFD') || (bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf) ? undefined : text;
}

export function base64Text(word: string | Uint8Array): string {
  return btoa(typeof word === 'string' ? word : latin1Text(word, 0, word.length));
}

function commandsOf(change: ChangeReader): readonly Words[] | undefined {
  const { buffer, keyOffset, keyLength, database } = change;
  const out = new KeyCommands(buffer.subarray(keyOffset, keyOffset + keyLength), `hypercache:${idText(change)}`);
  const replay = replayOf(change, out.key, out.placeholder, true);
  switch (replay.kind) {
    case 'commands':
      return replay.commands;
    case 'value':
      rebuildValue(out, replay.value);
      return out.commands;
    case 'renamed': {
      const { key } = replay;
      if (isStagingKey(key, { database: replay.database, keyOffset: 0, keyLength: key.length })) return undefined;
      if (replay.database === database) return [['RENAME', key, out.key]];
      const [source, target] = [String(replay.database), String(database)];
      return [
        ['SELECT', source],
        ['MOVE', key, target],
        ['SELECT', target],
      ];
    }
    case 'foreign':
    case 'unknown':
      return undefined;
    default:
      return assertNever(replay);
  }
}

function bytesOf(commands: readonly Words[]): number {
  let bytes = 0;
  for (const words of commands) for (const word of words) bytes += word.length;
  return bytes;
}
