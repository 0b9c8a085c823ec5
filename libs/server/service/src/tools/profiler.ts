/**
 * Records CPU and heap profiles of this process with V8's sampling profilers. The session is in-process, so no debugging
 * port opens. There are no heap snapshots: one would stop the process for longer than a lease, and would contain values.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Session } from 'node:inspector/promises';
import type { ProfileType } from '#libs/server/rest';

/** Longer CPU profiles sample less often. This bounds their size, and the pause in which V8 serializes them. */
const MAX_CPU_SAMPLES = 10_000;
const MIN_CPU_INTERVAL_MICROS = 1_000;
/** The average number of allocated bytes between two heap samples. */
const HEAP_INTERVAL_BYTES = 32 * 1024;

interface Sampler {
  start(session: Session, durationMs: number): Promise<unknown>;
  stop(session: Session): Promise<{ readonly profile: object }>;
}

const SAMPLERS: Readonly<Record<ProfileType, Sampler>> = {
  cpu: {
    async start(session, durationMs) {
      const interval = Math.max(MIN_CPU_INTERVAL_MICROS, Math.ceil((durationMs * 1_000) / MAX_CPU_SAMPLES));
      await session.post('Profiler.enable');
      await session.post('Profiler.setSamplingInterval', { interval });
      return session.post('Profiler.start');
    },
    stop: (session) => session.post('Profiler.stop'),
  },
  heap: {
    start: (session) => session.post('HeapProfiler.startSampling', { samplingInterval: HEAP_INTERVAL_BYTES }),
    stop: (session) => session.post('HeapProfiler.stopSampling'),
  },
};

export interface RecordedProfile {
  /** The contents of a `.cpuprofile` or `.heapprofile` file. */
  readonly profile: object;
  /** How long the start or the end of the recording blocked the event loop, whichever was longer. */
  readonly pauseMs: number;
}

/** Rejects if `signal` aborts the recording. */
export async function recordProfile(
  type: ProfileType,
  durationMs: number,
  signal: AbortSignal,
): Promise<RecordedProfile> {
  const { Session } = await import('node:inspector/promises');
  const session = new Session();
  session.connect();
  try {
    const startingAt = performance.now();
    await SAMPLERS[type].start(session, durationMs);
    const startMs = performance.now() - startingAt;
    await sleep(durationMs, undefined, { signal });
    const stoppingAt = performance.now();
    const { profile } = await SAMPLERS[type].stop(session);
    return { profile, pauseMs: Math.round(Math.max(startMs, performance.now() - stoppingAt)) };
  } finally {
    // Disconnecting also stops a profiler that is still running.
    session.disconnect();
  }
}
