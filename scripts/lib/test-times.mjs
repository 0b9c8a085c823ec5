// @ts-check
// Records the time of each spec file, and names the slowest ones.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { ROOT } from './paths.mjs';
import { laneOf } from './test-tiers.mjs';

/** @typedef {{ path: string, cpuSeconds: number, seconds: number }} FileTime */

/** Names the file to which each worker appends a line of JSON for each spec file. */
export const TIMES_VARIABLE = 'TEST_TIMES_FILE';
const SLOWEST_FILES = 20;
const PROCESS_STAT = '/proc/self/stat';
const TICKS_PER_SECOND = 100;

let sharedCpuSeconds = 0;

/**
 * Runs work that a worker does once for all of its files, and that is charged to none of them.
 * @template T
 * @param {() => T} work
 * @returns {T}
 */
export function asSharedWork(work) {
  const before = process.cpuUsage();
  try {
    return work();
  } finally {
    const { user, system } = process.cpuUsage(before);
    sharedCpuSeconds += (user + system) / 1e6;
  }
}

/**
 * Includes the child processes that have ended, where the system reports them.
 * @returns {number}
 */
function usedCpuSeconds() {
  const { user, system } = process.cpuUsage();
  const own = (user + system) / 1e6 - sharedCpuSeconds;
  if (!existsSync(PROCESS_STAT)) return own;
  const fields = readFileSync(PROCESS_STAT, 'utf8')
    .replace(/^.*\) /s, '')
    .split(' ');
  const [childUser, childSystem] = fields.slice(13, 15).map(Number);
  return own + (childUser + childSystem) / TICKS_PER_SECOND;
}

/**
 * @param {string} specPath
 * @returns {() => void} a function that records the time since this call
 */
export function startTiming(specPath) {
  const file = process.env[TIMES_VARIABLE];
  const [cpuAtStart, uptimeAtStart] = [usedCpuSeconds(), process.uptime()];
  return () => {
    if (file === undefined) return;
    const time = { cpuSeconds: usedCpuSeconds() - cpuAtStart, seconds: process.uptime() - uptimeAtStart };
    appendFileSync(file, `${JSON.stringify({ path: relative(ROOT, specPath), ...time })}\n`);
  };
}

/**
 * @param {string} file
 * @returns {FileTime[]}
 */
function readTimes(file) {
  if (!existsSync(file)) return [];
  return readFileSync(file, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/**
 * The elapsed time of a file in a background lane is mostly its wait for the CPU, so such a file is ranked by its CPU time.
 * @param {FileTime} time
 * @returns {number}
 */
const costOf = ({ path, cpuSeconds, seconds }) => (['jest', 'faults'].includes(laneOf(path)) ? seconds : cpuSeconds);

/**
 * @param {string} file
 * @returns {string[]} lines that name the slowest spec files
 */
export function slowestFiles(file) {
  const times = readTimes(file);
  const total = times.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
  const slowest = times.toSorted((a, b) => costOf(b) - costOf(a)).slice(0, SLOWEST_FILES);
  return [
    ...slowest.map(
      (time) => `slowest: ${time.path} (${time.seconds.toFixed(0)} s elapsed, ${time.cpuSeconds.toFixed(0)} s of CPU)`,
    ),
    `all files: ${total.toFixed(0)} s of CPU, listed in ${relative(ROOT, file)}`,
  ];
}
