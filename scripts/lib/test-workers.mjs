// @ts-check
// Chooses the number of Jest workers from the cores and the memory.
import { availableParallelism, totalmem } from 'node:os';

/** test/support/free-port.ts has separate ports for this many workers. */
const MAX_WORKERS = 4;
/**
 * Covers a worker, its servers and a worker of the explorations, which run at the same time. It is below 4 GiB because a machine
 * reports less memory than its nominal size.
 */
const BYTES_PER_WORKER = 3.5 * 2 ** 30;

/**
 * `limitBytes` is the memory limit of the container. Without one, Node reports 0 or a huge number.
 * @typedef {{ cores: number, memoryBytes: number, limitBytes: number }} Machine
 */

/**
 * On the Node versions that run the tests, `availableParallelism` respects a container's CPU quota.
 * @returns {Machine}
 */
function thisMachine() {
  return { cores: availableParallelism(), memoryBytes: totalmem(), limitBytes: process.constrainedMemory() };
}

/**
 * @param {Machine} machine
 * @returns {number}
 */
export function jestWorkers(machine = thisMachine()) {
  return Math.max(1, Math.min(machine.cores, Math.floor(usableBytes(machine) / BYTES_PER_WORKER), MAX_WORKERS));
}

/**
 * Whether each worker can have twice its usual memory.
 * @param {Machine} machine
 * @returns {boolean}
 */
export function hasSpareMemory(machine = thisMachine()) {
  return usableBytes(machine) >= 2 * BYTES_PER_WORKER * jestWorkers(machine);
}

/**
 * @param {Machine} machine
 * @returns {number}
 */
function usableBytes({ memoryBytes, limitBytes }) {
  return Math.min(memoryBytes, limitBytes || Infinity);
}
