/**
 * Rewrites a command from the form in which a primary propagates it to a form that any client may send, with its
 * expiries held. Redis 7 and Valkey propagate absolute times. Earlier versions also propagate relative ones.
 */
import {
  decodePayload,
  encodePayload,
  mayHaveFieldExpiries,
  type StreamCommand,
  TRANSFER_LIMITS,
  type Words,
  withChecksum,
  wordsOf,
} from '#libs/protocol/rdb';
import type { ExpiryHold } from '#libs/tools/keys';
import type { ReplayTarget } from './replay-target.js';
import { rewriteListMove } from './rewrite-list-move.js';
import { rewriteStreamCommand } from './rewrite-stream-command.js';
import { textOf } from './word-text.js';

type Word = Words[number];
type Rewrite = (words: Word[], hold: ExpiryHold) => Words[];

/** A command with more keys than this is worth its own round trip. */
const MAX_SPLIT_KEYS = 100;
/** The option of SET that has the same unit and origin as the time of each command. */
const KEY_EXPIRIES = { EXPIRE: 'EX', PEXPIRE: 'PX', EXPIREAT: 'EXAT', PEXPIREAT: 'PXAT' };
const TIME_OPTIONS: ReadonlySet<string> = new Set(Object.values(KEY_EXPIRIES));

const REWRITES = new Map<string, Rewrite>([
  ['SET', (words, hold) => [withKeyExpiry(words, 3, hold)]],
  ['SETEX', ([, key, time, value], hold) => [withKeyExpiry(['SET', key, value, 'EX', time], 3, hold)]],
  ['PSETEX', ([, key, time, value], hold) => [withKeyExpiry(['SET', key, value, 'PX', time], 3, hold)]],
  ['MSETEX', (words, hold) => [withKeyExpiry(words, 2 + 2 * Number(textOf(words[1])), hold)]],
  // The source propagates these only if their condition was met, so the condition is left out.
  ...Object.entries(KEY_EXPIRIES).map(([name, option]): [string, Rewrite] => [
    name,
    ([, key, time], hold) => [['PEXPIREAT', key, String(hold.ofKey(absoluteMs(option, time)))]],
  ]),
  ['HPEXPIREAT', holdFieldExpiry],
  ['HSETEX', (words, hold) => [withExpiry(words, 2, (timeMs) => hold.ofField(timeMs), 2)]],
  ['LMOVEM', rewriteListMove],
  ['RESTORE', holdRestore],
  ['RESTORE-ASKING', holdRestore],
  // In a transaction on a cluster, a command with keys in several partitions takes a round trip of its own.
  ['DEL', (words) => perKey(words, 1)],
  ['UNLINK', (words) => perKey(words, 1)],
  ['MSET', (words) => perKey(words, 2)],
]);

/** The most frequent commands need no change when they have only this many words. */
const PLAIN_COUNTS = new Map([
  ['SET', 3],
  ['DEL', 2],
  ['UNLINK', 2],
]);

/** The number of words that a rewrite reads, if it is more than three. */
const MIN_COUNTS = new Map(['SETEX', 'PSETEX', 'RESTORE', 'RESTORE-ASKING'].map((name) => [name, 4]));

/** Returns the commands to send instead, or undefined if the command needs no change. Can throw an `RdbError`. */
export function rewriteCommand(command: StreamCommand, { hold, digests }: ReplayTarget): Words[] | undefined {
  if (command.name === 'XADD' || command.name === 'XTRIM') return rewriteStreamCommand(wordsOf(command), digests);
  const rewrite = REWRITES.get(command.name);
  if (rewrite === undefined || command.count === PLAIN_COUNTS.get(command.name)) return undefined;
  const words: Word[] = wordsOf(command);
  // The target refuses a command that lacks the words that a rewrite reads.
  return words.length < (MIN_COUNTS.get(command.name) ?? 3) ? undefined : rewrite(words, hold);
}

function absoluteMs(option: string, time: Word): number {
  return Number(textOf(time)) * (option.startsWith('P') ? 1 : 1000) + (option.endsWith('AT') ? 0 : Date.now());
}

function withKeyExpiry(words: Word[], first: number, hold: ExpiryHold): Words {
  return withExpiry(words, first, (timeMs) => hold.ofKey(timeMs), 0);
}

/** Replaces the time among the options from `first` on. A block of FIELDS has `wordsPerField` words for each field. */
function withExpiry(words: Word[], first: number, hold: (timeMs: number) => number, wordsPerField: number): Words {
  for (let at = first; at < words.length - 1; at++) {
    const option = textOf(words[at]);
    if (option === 'FIELDS') at += 1 + wordsPerField * Math.abs(Number(textOf(words[at + 1])));
    else if (option.startsWith('IF')) at++;
    else if (TIME_OPTIONS.has(option)) {
      words[at] = 'PXAT';
      words[++at] = String(hold(absoluteMs(option, words[at])));
    }
  }
  return words;
}

function holdFieldExpiry(words: Word[], hold: ExpiryHold): Words[] {
  return [words.with(2, String(hold.ofField(absoluteMs('PXAT', words[2]))))];
}

function holdRestore([, key, time, payload, ...options]: Word[], hold: ExpiryHold): Words[] {
  const bytes = withChecksum(payload as Uint8Array);
  const value = mayHaveFieldExpiries(bytes) ? encodePayload(hold.value(decodePayload(bytes, TRANSFER_LIMITS))) : bytes;
  if (textOf(time) === '0') return [['RESTORE', key, time, value, ...options]];
  const others = options.filter((option) => textOf(option) !== 'ABSTTL');
  const timeMs = absoluteMs(others.length < options.length ? 'PXAT' : 'PX', time);
  return [['RESTORE', key, String(hold.ofKey(timeMs)), value, ...others, 'ABSTTL']];
}

function perKey(words: Word[], wordsPerKey: number): Words[] {
  if (words.length > 1 + MAX_SPLIT_KEYS * wordsPerKey) return [words];
  const commands: Words[] = [];
  for (let at = 1; at < words.length; at += wordsPerKey)
    commands.push([words[0], ...words.slice(at, at + wordsPerKey)]);
  return commands;
}
