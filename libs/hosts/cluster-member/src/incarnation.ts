import type { Rng } from '#libs/foundation/ports';

/** Returns a random number from 1 to 2^53 - 1 that distinguishes this process from others with the same node id. */
export function drawIncarnation(rng: Rng): number {
  return (rng.nextU32() & 0x1fffff) * 0x100000000 + (rng.nextU32() || 1);
}
