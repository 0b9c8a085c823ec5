/** Finds out which keys a command for the target changes, and what it can do to their expiries. */
import { wordsOf } from '#libs/protocol/rdb';
import type { Place } from '#libs/tools/client';
import { held, isHeld } from '#libs/tools/keys';
import type { Write } from '../replay/batch-writer.js';
import { keysOfCommand } from '../replay/share.js';
import { textOf } from '../replay/word-text.js';

const HELD_DIGITS = String(held(1)).length;

export interface WriteEffect {
  /** In upper case. */
  readonly name: string;
  readonly keys: readonly { readonly place: Place; readonly key: Uint8Array }[];
  /** Whether any word looks like a held time. A value that does so only costs a read. */
  readonly hasHeldTime: boolean;
}

export function effectOf(write: Write): WriteEffect {
  const { place } = write;
  const words = wordsOf(write);
  const name = textOf(words[0]);
  const keys = name === 'SPUBLISH' ? [] : keysOfCommand(name, write.bytes).map((key) => ({ place, key }));
  if (name === 'MOVE' || name === 'COPY') {
    const option = name === 'MOVE' ? 1 : words.findIndex((word, i) => i > 2 && textOf(word) === 'DB');
    const database = Number(textOf(words[option + 1]));
    if (option > 0) keys.push({ place: { store: place.store, database }, key: keys.at(-1)!.key });
  }
  return { name, keys, hasHeldTime: words.some((word) => word.length === HELD_DIGITS && isHeld(Number(textOf(word)))) };
}
