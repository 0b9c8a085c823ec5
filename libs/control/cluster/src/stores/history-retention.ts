/** Protects a history from a mistyped retention: a shorter one takes effect late, and a doubtful one gets a warning. */
import type { StoreChanges, StoreDefinition } from './store-definition.js';

const MAX_GRACE_MS = 5 * 60_000;
/** A shorter retention is doubtful however it was set. */
const MIN_PLAUSIBLE_MS = 1_000;

/** Returns the retention that is in effect at a wall-clock time. */
export function retentionAt({ historyMs, retentionGrace: grace }: StoreDefinition, wallMs: number): number {
  return grace !== undefined && wallMs < grace.untilMs ? grace.historyMs : historyMs;
}

/** Applies a requested retention. The grace keeps the retention in effect, so a second slip loses nothing either. */
export function withRetention<Store extends StoreDefinition>(
  store: Store,
  { historyMs, isHistoryAmbiguous }: StoreChanges,
  wallMs: number,
): Store {
  if (historyMs === undefined) return store;
  const { retentionGrace: previous, isHistoryAmbiguous: _, ...bare } = store;
  const retentionGrace =
    historyMs === store.historyMs ? previous : graceFor(retentionAt(store, wallMs), historyMs, wallMs);
  return {
    ...(bare as Store),
    historyMs,
    ...(retentionGrace && { retentionGrace }),
    ...(isHistoryAmbiguous && { isHistoryAmbiguous }),
  };
}

function graceFor(beforeMs: number, afterMs: number, wallMs: number): StoreDefinition['retentionGrace'] {
  if (afterMs === 0 || afterMs >= beforeMs) return undefined;
  return { historyMs: beforeMs, untilMs: wallMs + Math.min(MAX_GRACE_MS, beforeMs) };
}

/** Returns a text if the store's retention is probably shorter than was meant. */
export function retentionWarning({ historyMs, isHistoryAmbiguous }: StoreDefinition): string | undefined {
  if (historyMs === 0 || (historyMs >= MIN_PLAUSIBLE_MS && isHistoryAmbiguous !== true)) return undefined;
  const time = historyMs % 60_000 === 0 ? `${historyMs / 60_000} min` : `${historyMs} ms`;
  return `the history is kept for only ${time}: a number without a unit means milliseconds, and M means minutes`;
}
