// @ts-check
// The turn decides which share of the rotated cases runs. It follows the committed tree of `libs`, so it changes with the
// product, and a commit to the docs cannot hide a failure.
import { spawnSync } from 'node:child_process';
import { ROOT } from './paths.mjs';

export const TURN_VARIABLE = 'TEST_TURN';
const HASH_DIGITS = 6;

/**
 * Returns TEST_TURN if it is set. Without a git history, the turn is 0.
 * @param {string} root
 * @returns {number}
 */
export function currentTurn(root = ROOT) {
  const text = process.env[TURN_VARIABLE] ?? '';
  if (/^\d{1,9}$/.test(text)) return Number(text);
  if (text !== '') throw new Error(`${TURN_VARIABLE} must be a whole number of up to 9 digits, not "${text}"`);
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD:libs'], { cwd: root, encoding: 'utf8' });
  return status === 0 ? Number.parseInt(stdout.slice(0, HASH_DIGITS), 16) : 0;
}
