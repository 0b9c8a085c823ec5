// @ts-check
// Reads the table that gives each spec file its share of the time of CI.
import { readFileSync } from 'node:fs';
import { inRoot } from './paths.mjs';

/**
 * All figures are seconds on two busy cores.
 * @typedef {object} Shares
 * @property {{ short: number, e2e: number }} overhead the elapsed time of each tier beyond its specs: build, checks, installs and Jest
 * @property {Record<string, number>} defaults the share of a file without a row, by its kind
 * @property {Record<string, number>} files CPU time, or elapsed time in the lane `faults`
 */

export const SHARES_FILE = 'scripts/test-shares.json';

/** @type {Shares} */
export const SHARES = JSON.parse(readFileSync(inRoot(SHARES_FILE), 'utf8'));

/**
 * @param {string} path
 * @param {Shares} shares
 * @returns {number}
 */
export const shareOf = (path, shares = SHARES) => shares.files[path] ?? shares.defaults[path.split('.').at(-3) ?? ''];
