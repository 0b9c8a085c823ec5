/**
 * Distinguishes a bus outage from member failures. If most members fall silent within one interval, the network is the
 * more likely cause, so the silence of all members is reset. That happens only once until a majority sends heartbeats
 * again: members that stay silent after the reset are treated normally. But as long as no member is heard and the
 * bus does not return this process's own heartbeats either, the bus itself has stalled, and every check resets the silence.
 */

/** Every live member sends a heartbeat within one interval. The extra fraction allows for late ones. */
const SPREAD_INTERVALS = 1.25;
/** Fewer silent members than this are no evidence of an outage. */
const LEAST_SILENT = 2;
/** This process's own heartbeats are overdue after this many intervals. */
const ECHO_INTERVALS = 2;

export class OutageGuard {
  /** The number of outages detected since the start. */
  outages = 0;
  private isArmed = false;
  private echoAtMs = Infinity;

  constructor(private readonly intervalMs: number) {}

  /**
   * Returns true if the silence of all members should be reset. Takes the number of members in use, the number whose
   * heartbeats have been on time since the last reset, and the last heartbeat times of the suspicious ones.
   */
  isOutage(memberCount: number, seenCount: number, silentSinceMs: readonly number[]): boolean {
    const majority = Math.floor(memberCount / 2) + 1;
    if (seenCount >= majority) this.isArmed = true;
    const least = Math.max(majority, LEAST_SILENT);
    if (!this.isArmed || silentSinceMs.length < least || !this.areClose(silentSinceMs, least)) return false;
    this.isArmed = false;
    this.outages++;
    return true;
  }

  /** Records that the bus has returned a heartbeat of this process. */
  onEcho(nowMs: number): void {
    this.echoAtMs = nowMs;
  }

  /** Returns true while the bus delivers no heartbeats at all. `seenCount` is as for {@link isOutage}. */
  isStalled(seenCount: number, nowMs: number): boolean {
    return seenCount === 0 && nowMs - this.echoAtMs > ECHO_INTERVALS * this.intervalMs;
  }

  /** Returns true if `count` of the times fall within about one interval. */
  private areClose(timesMs: readonly number[], count: number): boolean {
    const sorted = timesMs.toSorted((a, b) => a - b);
    const spreadMs = SPREAD_INTERVALS * this.intervalMs;
    return sorted.some((timeMs, i) => i + count <= sorted.length && sorted[i + count - 1] - timeMs <= spreadMs);
  }
}
