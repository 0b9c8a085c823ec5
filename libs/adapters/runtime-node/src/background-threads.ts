/**
 * V8 compiles and collects on background threads. When all cores are in use, such a thread keeps its core for a whole time
 * slice of about 3 ms, and requests wait meanwhile. At a lower priority, it yields to a thread that wakes up.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { constants, getPriority, setPriority } from 'node:os';
import { setV8Flags } from './v8-flags.js';

const THREADS_FOLDER = '/proc/self/task';
/** The names of V8's threads in Node 24, and from Node 25 on. In Node 20 and 22 they have none, and keep their priority. */
const V8_THREAD_NAMES = ['V8Worker', 'node-V8Worker'];
/** Each thread still gets a tenth of a saturated core, so that a busy service goes on compiling. */
const NICE_STEPS = 10;

/** Lowers the priority of V8's background threads. Only Linux has a priority for each thread. */
export function deprioritizeBackgroundThreads(): void {
  // A scavenge takes about 0.3 ms, and must not wait for a helper thread that has lost its core.
  setV8Flags(['--no-parallel-scavenge']);
  try {
    const priority = Math.min(getPriority() + NICE_STEPS, constants.priority.PRIORITY_LOW);
    for (const thread of readdirSync(THREADS_FOLDER)) {
      const name = readFileSync(`${THREADS_FOLDER}/${thread}/comm`, 'latin1').trimEnd();
      if (V8_THREAD_NAMES.includes(name)) setPriority(Number(thread), priority);
    }
  } catch {
    // The system has no /proc, or does not permit the change. The service is correct at any priority.
  }
}
