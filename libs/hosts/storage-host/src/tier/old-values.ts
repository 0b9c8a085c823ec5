/** Releases up to 0.3.0 kept the values of tiered stores in the ordered store `tier`. */

import type { OrderedStores } from '#libs/foundation/ports';

/** The logs and checkpoints of those releases have all values, so nothing is read. A failure leaves the files to the next start. */
export function removeOldValues(ordered: OrderedStores, done: () => void): void {
  ordered.remove('tier', done);
}
