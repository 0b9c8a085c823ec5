import Module from 'node:module';
import { useNativeChecksum } from './native-checksum.js';
import { useNativeCopy } from './native-copy.js';
import { setV8Flags } from './v8-flags.js';

/** The first Node release whose V8 knows the flags for compiler jobs, workers and external memory. */
const SINCE_NODE = 24;

/**
 * A request passes through about a hundred short functions. V8's default budgets, in bytes of bytecode, inline few of
 * them. These let it compile the path in a few pieces, which saves a seventh of the CPU time per command. Twice these
 * budgets save little more, and the compiler needs more time and memory.
 */
const INLINING_FLAGS = [
  '--max-inlined-bytecode-size=1000',
  '--max-inlined-bytecode-size-cumulative=4000',
  '--max-inlined-bytecode-size-absolute=16000',
];

/**
 * By default, V8's background threads free the working memory of finished Maglev compilations. When all cores are in use,
 * that memory piles up, by 100 to 200 MiB, and glibc keeps it in those threads' arenas for the life of the process.
 * With this flag, the main thread frees it when it installs the code.
 */
const PROMPT_COMPILER_CLEANUP_FLAG = '--no-maglev-destroy-on-background';

/**
 * V8 shrinks the heap of a quiet worker, such as the busy reporter, some seconds after its start. The worker then spins until a
 * background thread has marked its share, which takes seconds while those compile the request path. V8 reads this flag when it
 * creates a heap, so the main thread's is still shrunk. The workers' heaps have limits of their own.
 */
const QUIET_WORKERS_FLAG = '--no-memory-reducer';

/**
 * New buffers cause a scavenge once they total four times this size, which is 128 MiB by default, whatever the size of the young
 * generation. Reading the log or sending a history allocates little else, so that much garbage would pile up in glibc's heap,
 * which shrinks only at its end. The flag does not resize a heap that already exists. Node 26 no longer has it.
 */
const EARLY_BUFFER_SCAVENGE_FLAG = '--scavenger-max-new-space-capacity-mb=4';

/**
 * Installs the native copy and checksum, and tunes V8. Call once at startup, before serving.
 *
 * By default, V8 runs a full collection for every few tens of megabytes of discarded socket buffers. Counting them
 * within the heap's own limit halves these collections and reduced a storage node's CPU time per SET by a quarter.
 */
export function tuneRuntime({ setsFlags = true } = {}): void {
  useNativeCopy();
  useNativeChecksum();
  // V8 accepts cached code only under the flags with which it was saved, and the next start loads it before this point.
  (Module as { flushCompileCache?: () => void }).flushCompileCache?.();
  if (!setsFlags) return;
  setV8Flags(INLINING_FLAGS);
  setV8Flags([PROMPT_COMPILER_CLEANUP_FLAG, QUIET_WORKERS_FLAG], SINCE_NODE);
  if (process.versions.node.startsWith('24.')) setV8Flags([EARLY_BUFFER_SCAVENGE_FLAG]);
  setV8Flags(['--external-memory-accounted-in-global-limit'], SINCE_NODE);
}
