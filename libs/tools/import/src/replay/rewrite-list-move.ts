/**
 * Replays LMOVEM of Redis 8.10, which HyperCache lacks. Redis also propagates BLMOVEM in this form. It takes all elements
 * before it pushes one, so a row of LMOVE commands would differ if both keys are the same.
 */
import type { Words } from '#libs/protocol/rdb';
import { textOf } from './word-text.js';

const OPTIONS = /^(LEFT|RIGHT) (LEFT|RIGHT)(?: (COUNT|EXACTLY) ([1-9]\d*) (OBO|BULK))?$/;

/** Only the target knows the length of the list. A list that is its own destination keeps its expiry. */
const MOVE_ELEMENTS = `local pop, push, count, least, reverses = ARGV[1], ARGV[2], tonumber(ARGV[3]), tonumber(ARGV[4]), ARGV[5] == '1'
local length, expiry = redis.call('LLEN', KEYS[1]), redis.call('PEXPIRETIME', KEYS[2])
if length < least then return end
local moved = redis.call(pop, KEYS[1], math.min(count, length))
for i = 1, #moved do redis.call(push, KEYS[2], moved[reverses and #moved + 1 - i or i]) end
if KEYS[1] == KEYS[2] and expiry > 0 then redis.call('PEXPIREAT', KEYS[2], string.format('%.0f', expiry)) end`;

/** A command with other options stays as it is, so that the target refuses it. */
export function rewriteListMove(words: Words): Words[] {
  const [, source, destination, ...options] = words;
  const match = OPTIONS.exec(options.map(textOf).join(' '));
  if (match === null) return [words];
  const [, from, to, amount, count = '1', order] = match;
  // BULK keeps the order of the source, which pops and pushes at the same end would reverse.
  const reverses = order === 'BULK' && from === to;
  const args = [`${from[0]}POP`, `${to[0]}PUSH`, count, amount === 'EXACTLY' ? count : '1', reverses ? '1' : '0'];
  return [['EVAL', MOVE_ELEMENTS, '2', source, destination, ...args]];
}
