/**
 * Preloaded into each service of a soak test. It answers each connection to a Unix socket with a {@link ProbeReading}.
 *
 * The exported metrics cannot show a heap leak: at a low rate V8 may run no full collection for hours, so the used heap rises
 * without one. The probe therefore collects garbage before it reads the heap.
 */
import { createServer } from 'node:net';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread } from 'node:worker_threads';

export interface ProbeReading {
  /** Without compiled code, which grows for many minutes as rarely used functions are optimized. */
  readonly heap: number;
  readonly external: number;
  readonly handles: number;
  /** The 99th percentile since the previous reading, in milliseconds. */
  readonly loopDelay: number;
}

const RESOLUTION_MS = 20;
/** The spaces of machine code, and of bytecode and deoptimization data. */
const CODE_SPACES = /^(code|trusted)_/;

function serve(folder: string): void {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  delays.enable();
  const server = createServer((socket) => {
    const loopDelay = Math.max(0, delays.percentile(99) / 1e6 - RESOLUTION_MS);
    collectGarbage();
    // A reset also discards the interval in progress, which contains the collection.
    delays.reset();
    const heap = getHeapSpaceStatistics()
      .filter((space) => !CODE_SPACES.test(space.space_name))
      .reduce((sum, space) => sum + space.space_used_size, 0);
    const { external } = process.memoryUsage();
    const reading: ProbeReading = { heap, external, handles: process.getActiveResourcesInfo().length, loopDelay };
    socket.on('error', () => undefined).end(JSON.stringify(reading));
  });
  server.listen(join(folder, `${process.pid}.sock`)).unref();
}

const folder = process.env.SOAK_PROBE_FOLDER;
if (isMainThread && folder !== undefined) serve(folder);
