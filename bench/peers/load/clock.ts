const CALIBRATIONS = 20;

/** A delay between the two readings can only increase the difference, so the smallest one is the most exact. */
const OFFSET_MS = Math.min(
  ...Array.from({ length: CALIBRATIONS }, () => {
    const localMs = performance.now();
    return Number(process.hrtime.bigint()) / 1e6 - localMs;
  }),
);

/** The system's monotonic clock, which is the same in all threads. */
export const monotonicMs = (): number => performance.now() + OFFSET_MS;
