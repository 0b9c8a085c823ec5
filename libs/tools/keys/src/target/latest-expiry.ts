/** Redis and Valkey accept expiries up to 2^63 − 1 ms, which programs use for "never". HyperCache has lower limits. */
import { MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';

/** A storage node applies a limit after it has converted the time to its own clock, which can be ahead. */
const CLOCK_MARGIN_MS = 24 * 3_600_000;

/** The target may have shortened a key's expiry beyond this one, in the year 10889. */
export const LATEST_EXACT_EXPIRY_MS = MAX_EXPIRES_AT_MS - CLOCK_MARGIN_MS;

/** Returns the nearest time that HPEXPIREAT accepts. The latest is in the year 4199. */
export function cappedFieldExpiry(timeMs: number): number {
  return Math.min(timeMs, 2 ** 46 - CLOCK_MARGIN_MS);
}
