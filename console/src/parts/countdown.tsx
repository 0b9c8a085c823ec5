import { type ReactNode, useEffect, useEffectEvent, useSyncExternalStore } from 'react';
import { formatMs } from '../data/format.js';
import { SharedState } from '../data/shared-state.js';

const TICK_MS = 1000;

/** Converts a TTL that has just been read into a time on the browser's clock. Null means no expiry. */
export const expiryOf = (ttlMs: number | null | undefined): number | null =>
  ttlMs == null ? null : Date.now() + ttlMs;

/** All countdowns tick together, so those that become due in the same second share a render. */
const ticks = new SharedState(0);
setInterval(() => ticks.set(ticks.value + 1), TICK_MS);

interface CountdownProps {
  readonly expiryMs: number;
  /** Precedes the time while some is left. */
  readonly label?: string;
  /** Called when the time is up, to read the TTL again. */
  readonly onDue?: () => void;
}

/** The time until an expiry. It never claims that the expiry has happened, because a client may have extended the TTL. */
export function Countdown({ expiryMs, label = '', onDue }: CountdownProps): ReactNode {
  const seconds = useSyncExternalStore(ticks.subscribe, () => Math.max(0, Math.ceil((expiryMs - Date.now()) / 1000)));
  const isDue = seconds === 0;
  const report = useEffectEvent(() => onDue?.());
  useEffect(() => void (isDue && report()), [isDue, expiryMs]);
  if (!isDue) return label + formatMs(seconds * 1000);
  return <span title="The TTL that was last read is over. Refresh to see whether it was extended.">Due</span>;
}
