// The clock, timer, random number, process usage, dialer and compression ports over Node.js, and runtime tuning at startup.

export { deprioritizeBackgroundThreads } from './background-threads.js';
export { collectGarbage, collectGarbageEarly, collectGarbageInSteps } from './collect-garbage.js';
export { useNativeChecksum } from './native-checksum.js';
export { useNativeCopy } from './native-copy.js';
export { SystemClock } from './system-clock.js';
export { SystemProcessUsage } from './system-process-usage.js';
export { SystemRng } from './system-rng.js';
export { SystemTimers } from './system-timers.js';
export { TcpDialer } from './tcp-dialer.js';
export { tuneRuntime } from './tune-runtime.js';
export { zstdCodec } from './zstd-codec.js';
export { CoalescedTimers } from './coalesced-timers.js';
