/** A primary of a cluster decides only about the keys of its own slots. */
import { ALL_COMMANDS, CommandTable, keyIndexes } from '#libs/commands';
import { latin1Bytes, SLOT_COUNT, slotOfKey } from '#libs/foundation/kernel';
import { scanWords, type StreamCommand } from '#libs/protocol/rdb';

export type SlotFilter = (slot: number) => boolean;

/** One primary's part of the source. */
export interface Share {
  readonly index: number;
  /** Undefined if all keys belong to this share. */
  readonly ownsSlot?: SlotFilter | undefined;
}

const TABLE = new CommandTable(ALL_COMMANDS);
/** The commands that a replay rewrites, each with a command that has its keys at the same positions. */
const REWRITTEN = new Map([
  ['RESTORE-ASKING', TABLE.byName('restore')],
  ['LMOVEM', TABLE.byName('lmove')],
]);
let indexes = new Int32Array(64);

export function slotOf(key: Uint8Array): number {
  return slotOfKey(key, 0, key.length);
}

/** Whether HyperCache has the command, or a replay rewrites it. */
export function isKnown({ name, bytes }: StreamCommand): boolean {
  return REWRITTEN.has(name) || TABLE.lookup(scanWords(bytes)) !== undefined;
}

/** Takes a name as in INFO commandstats, such as `client|list`. */
export function hasCommand(name: string): boolean {
  // Some commands read their subcommand as an argument.
  const parent = TABLE.byName(name.split('|')[0]);
  return TABLE.byName(name) !== undefined || (parent !== undefined && TABLE.subcommands(parent).length === 0);
}

/** Returns the slot of each key, or nothing for an unknown command. A cluster's commands have all keys in one slot. */
export function slotsOfCommand({ name, bytes }: StreamCommand): number[] {
  return keysOfCommand(name, bytes).map(slotOf);
}

/** Returns views of the keys of a command in RESP, or nothing for an unknown command. */
export function keysOfCommand(name: string, bytes: Uint8Array): Uint8Array[] {
  const words = scanWords(bytes);
  const row = REWRITTEN.get(name) ?? TABLE.lookup(words);
  if (indexes.length < words.count) indexes = new Int32Array(words.count);
  const keys: Uint8Array[] = [];
  for (let i = 0, count = row === undefined ? 0 : keyIndexes(row, words, indexes); i < count; i++) {
    const offset = words.offsets[indexes[i]];
    keys.push(bytes.subarray(offset, offset + words.lengths[indexes[i]]));
  }
  return keys;
}

/** Returns, for each slot, a number whose digits hash to it. */
export function tagsBySlot(): number[] {
  const tags = new Array<number>(SLOT_COUNT);
  for (let tag = 0, found = 0; found < SLOT_COUNT; tag++) {
    const slot = slotOf(latin1Bytes(String(tag)));
    if (tags[slot] !== undefined) continue;
    tags[slot] = tag;
    found++;
  }
  return tags;
}
