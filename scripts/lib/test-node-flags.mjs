// The V8 flags for Jest and its workers.
import { spawnSync } from 'node:child_process';
import { isSlow } from './test-tiers.mjs';
import { hasSpareMemory } from './test-workers.mjs';

/**
 * Specs allocate many short-lived buffers, and by default V8 collects the whole heap after every 64 MB of them. With these
 * flags, the specs of the hosts take a third less CPU time, and the heap limit also bounds the garbage in buffers.
 */
const FEWER_COLLECTIONS = ['--external-memory-accounted-in-global-limit', '--single-threaded-gc'];
/** With the first limit, the four workers of `npm test` and their servers fit in 8 GiB. */
const SHORT_HEAP_MIB = 768;
const HEAP_MIB = 2048;
/** With these, a worker collects its heap a few times a minute instead of every few seconds, and compiles each function once. */
const LARGE_HEAP = [
  `--max-old-space-size=${HEAP_MIB}`,
  '--initial-old-space-size=1024',
  '--min-semi-space-size=32',
  '--no-incremental-marking',
  '--no-flush-bytecode',
];

/**
 * Returns no flags if this Node does not have them.
 * @param {string[]} files the specs to run
 */
export function testNodeFlags(files) {
  const heapMib = files.some(isSlow) || process.env.TEST_LONG === '1' ? HEAP_MIB : SHORT_HEAP_MIB;
  const flags = [...FEWER_COLLECTIONS, ...(hasSpareMemory() ? LARGE_HEAP : [`--max-old-space-size=${heapMib}`])];
  const { status } = spawnSync(process.execPath, [...flags, '--eval', '0'], { stdio: 'ignore' });
  return status === 0 ? flags : [];
}
