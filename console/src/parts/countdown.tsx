import { type ReactNode, useSyncExternalStore } from 'react';
import { formatMs } from '../data/format.js';

const TICK_MS = 1000;

/** Converts a TTL that has just been read into a time on the browser's clock. Null means no expiry. */
export const expiryOf = (ttlMs: number | null | undefined): number | null =>
  ttlMs == null ? null : Date.now() + ttlMs;

function subscribe(onTick: () => void): () => void {
  const timer = setInterval(onTick, TICK_MS);
  return () => clearInterval(timer);
}

/** The time until an expiry. `label` precedes it while some is left. */
export function Countdown({ expiryMs, label = '' }: { readonly expiryMs: number; readonly label?: string }): ReactNode {
  const seconds = useSyncExternalStore(subscribe, () => Math.ceil((expiryMs - Date.now()) / 1000));
  return seconds > 0 ? label + formatMs(seconds * 1000) : 'Expired';
}
