import { setFlagsFromString } from 'node:v8';
import vm from 'node:vm';
import { setV8Flags } from './v8-flags.js';

type Collect = (options: { readonly type: 'major'; readonly flavor: 'regular' | 'last-resort' }) => void;

let collect: Collect | undefined;

/**
 * Runs a full garbage collection. V8 collects in proportion to allocation, so an idle process could keep garbage for
 * hours. Takes about 10 ms, or about 0.1 s with `thoroughly`, which frees more.
 */
export function collectGarbage(thoroughly = false): void {
  collect ??= makeCollect();
  collect?.({ type: 'major', flavor: thoroughly ? 'last-resort' : 'regular' });
}

/**
 * Runs a full garbage collection that marks the heap in short steps and on other threads, so the process keeps serving.
 * Only a memory measurement makes V8 start one. In a runtime without that, this stops the process like {@link collectGarbage}.
 */
export async function collectGarbageInSteps(): Promise<void> {
  try {
    await withoutWarnings(() => vm.measureMemory({ execution: 'eager' }));
  } catch {
    collectGarbage();
  }
}

/** Node warns on the first call of an experimental function. The line would be of no use to an operator, and is not JSON. */
function withoutWarnings<Result>(call: () => Result): Result {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    return call();
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * Keeps the heap close to its live size. Objects that wait for a disk read survive a young collection, so V8 would
 * allocate all later ones in the old generation, and keep their buffers until the heap has grown severalfold. The same holds
 * for the pages and recent versions of a history.
 */
export function collectGarbageEarly(): void {
  setV8Flags(['--no-allocation-site-pretenuring', '--heap-growing-percent=30']);
}

/**
 * Node documents this flag, so every release has it. It stays set, because all threads share it and another one may be
 * between these lines.
 */
function makeCollect(): Collect | undefined {
  if (process.versions['bun'] === undefined) setFlagsFromString('--expose-gc');
  return vm.runInNewContext('globalThis.gc') as Collect | undefined;
}
