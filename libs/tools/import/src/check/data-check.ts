/** Finds the keys and the logged commands that a target would refuse, and estimates the memory of the others. */
import { MAX_STREAM_NAME_BYTES, MODULE_FORMATS } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import {
  type ByteStrings,
  decodePayload,
  type FetchedKey,
  RdbError,
  type RdbValue,
  type StreamCommand,
  TRANSFER_LIMITS,
  withChecksum,
  wordsOf,
} from '#libs/protocol/rdb';
import { counted, keyText } from '#libs/tools/client';
import { bytesOf, elementCount, hasExpired, stringsOf } from '#libs/tools/keys';
import { keysOfCommand } from '../replay/share.js';
import { isReplayable } from '../replay/translator.js';
import type { Findings } from './findings.js';

/** The memory of an entry and of an element beyond their bytes. A spec compares the estimate with a store. */
const ENTRY_BYTES = 15;
const PACKED_ELEMENT_BYTES = 3;
const TREE_ELEMENT_BYTES = { list: 4, set: 9, hash: 11, zset: 29, stream: 16, module: 0 } as const;
const MAX_PACKED_ELEMENTS = 128;
const MAX_SHOWN_KEY_BYTES = 60;
const LONG_KEY = `a key may have at most ${counted(BOUNDS.maxKeyBytes, 'byte')}`;

export class DataCheck {
  /** The keys that can be imported, and their memory in one replica before compression. */
  keys = 0;
  bytes = 0;
  commands = 0;
  readonly databases = new Set<number>();

  constructor(
    private readonly findings: Findings,
    private readonly maxValueBytes: number,
  ) {}

  addKey(database: number, entry: FetchedKey): void {
    this.databases.add(database);
    if ('problem' in entry) return this.findings.tally(entry.problem, 'key', exampleOf(entry.key, database));
    if (hasExpired(entry, Date.now())) return;
    const problem = entry.key.length > BOUNDS.maxKeyBytes ? LONG_KEY : this.problemOf(entry.value);
    if (problem !== undefined) return this.findings.tally(problem, 'key', exampleOf(entry.key, database));
    this.keys++;
    this.bytes += ENTRY_BYTES + entry.key.length + memoryOf(entry.value);
  }

  addCommand(command: StreamCommand): void {
    const { name, database, bytes } = command;
    this.commands++;
    const words = wordsOf(command);
    const keys = keysOfCommand(name, bytes);
    if (keys.length > 0) this.databases.add(database);
    const problem = this.problemOfCommand(command, words, keys);
    const key = keys.at(0) ?? words.at(1);
    if (problem !== undefined) this.findings.tally(problem, 'call', key && exampleOf(key, database));
  }

  private problemOfCommand(command: StreamCommand, words: Uint8Array[], keys: Uint8Array[]): string | undefined {
    if (!isReplayable(command)) return `the command ${command.name} cannot be replayed`;
    if (keys.some(({ length }) => length > BOUNDS.maxKeyBytes)) return `${LONG_KEY}, also in a command`;
    if (words.some(({ length }) => length > this.maxValueBytes)) return this.tooLarge('an argument');
    if (!command.name.startsWith('RESTORE') || words.length < 4) return undefined;
    try {
      return void decodePayload(withChecksum(words[3]), { ...TRANSFER_LIMITS, modules: MODULE_FORMATS });
    } catch (error) {
      if (!(error instanceof RdbError)) throw error;
      return `RESTORE: ${error.message}`;
    }
  }

  private problemOf(value: RdbValue): string | undefined {
    if (value.type === 'string') return value.bytes.length > this.maxValueBytes ? this.tooLarge('a string') : undefined;
    if (stringsOf(value).some((list) => longestOf(list) > this.maxValueBytes)) return this.tooLarge('an element');
    const named = value.type === 'stream' ? value.groups.flatMap((group) => [group, ...group.consumers]) : [];
    if (named.every(({ name }) => name.length <= MAX_STREAM_NAME_BYTES)) return undefined;
    return `the name of a group or consumer may have at most ${counted(MAX_STREAM_NAME_BYTES, 'byte')}`;
  }

  private tooLarge(what: string): string {
    return `${what} may have at most ${counted(this.maxValueBytes, 'byte')} (limits.max_value_bytes)`;
  }
}

function memoryOf(value: RdbValue): number {
  if (value.type === 'string') return value.bytes.length;
  const count = elementCount(value);
  if (count <= MAX_PACKED_ELEMENTS) return bytesOf(value) + count * PACKED_ELEMENT_BYTES;
  // A sorted set has each member in two trees.
  return bytesOf(value) * (value.type === 'zset' ? 2 : 1) + count * TREE_ELEMENT_BYTES[value.type];
}

function longestOf(list: ByteStrings): number {
  let longest = 0;
  for (let i = 0; i < list.count; i++) longest = Math.max(longest, list.lengthOf(i));
  return longest;
}

function exampleOf(key: Uint8Array, database: number): string {
  const text = `${keyText(key.subarray(0, MAX_SHOWN_KEY_BYTES))}${key.length > MAX_SHOWN_KEY_BYTES ? '...' : ''}`;
  return database === 0 ? text : `${text} in database ${database}`;
}
