/**
 * Decides which writes get the last space of a volume. The *reserve* is free space that clients may not fill. The *ballast* is a
 * file, so it also holds when another program fills the volume. It is released only as far as a write needs, because that
 * program would take the rest.
 *
 * Between two measurements, granted bytes are subtracted from the last one, so most writes cost no system call.
 */
import { assertNever } from '#libs/foundation/kernel';
import type { DiskSpace, TimerHandle, Timers, Volume } from '#libs/foundation/ports';
import { reserveSizesOf } from './reserve-sizes.js';
import type { WritePriority } from './write-priority.js';

const MEASURE_INTERVAL_MS = 250;
/** An idle process measures along with its heartbeat, so that it need not wake for this. */
const IDLE_MEASURE_INTERVAL_MS = 500;
/** The ballast does not grow for this many intervals after a release, so that the write finds its space. */
const REGROWTH_PAUSE_INTERVALS = 4;
/** The share of the reserve that may be granted between two measurements. Other processes may write as much meanwhile. */
const UNMEASURED_SHARE = 1 / 16;

export class DiskReserve implements DiskSpace {
  freeBytes = 0;
  capacityBytes = 0;
  isFull = false;
  private sizes = reserveSizesOf(0);
  private unmeasuredBytes = 0;
  /** The size of the log write that was refused last. The disk counts as full until that write fits. */
  private refusedBytes = 0;
  private pausedIntervals = 0;

  constructor(private readonly volume: Volume) {}

  get isScarce(): boolean {
    return this.isFull || this.freeBytes < 2 * this.sizes.reserveBytes;
  }

  /** Creates the ballast and watches the volume. The caller must hold the folder's lock. */
  start(timers: Pick<Timers, 'every'>): TimerHandle {
    this.tick();
    return timers.every(MEASURE_INTERVAL_MS, () => this.tick(), IDLE_MEASURE_INTERVAL_MS);
  }

  /** Returns whether a write may go ahead, and releases the ballast that it needs. */
  grant(priority: WritePriority, bytes: number): boolean {
    if (this.capacityBytes === 0) return true;
    const isStale = this.unmeasuredBytes + bytes > UNMEASURED_SHARE * this.sizes.reserveBytes;
    if (isStale || this.isFull || priority === 'vital') this.measure();
    const isGranted = this.capacityBytes === 0 || this.findSpace(priority, bytes);
    if (priority === 'log' && bytes > 0) this.refusedBytes = isGranted ? 0 : bytes;
    if (isGranted) {
      this.unmeasuredBytes += bytes;
      this.freeBytes = Math.max(0, this.freeBytes - bytes);
    }
    this.judge();
    return isGranted;
  }

  /**
   * Reports that a granted write found no space: another writer was faster, or a quota applies. A vital write gets more
   * ballast for its next attempt.
   */
  onNoSpace(priority: WritePriority, bytes: number): void {
    this.measure();
    if (priority === 'vital') this.release(bytes + this.sizes.slackBytes);
  }

  private findSpace(priority: WritePriority, bytes: number): boolean {
    const { reserveBytes, resumeBytes, ballastBytes, slackBytes } = this.sizes;
    switch (priority) {
      case 'bulk':
        return this.freeBytes - bytes >= (this.isFull ? reserveBytes / 2 : resumeBytes);
      case 'periodic':
        return true;
      case 'log': {
        // The log leaves more slack than a vital write releases, so it never takes that space, even from another process.
        const missingBytes = bytes + 2 * slackBytes - this.freeBytes;
        if (missingBytes > 0 && this.volume.ballastBytes - missingBytes < ballastBytes / 2) return false;
        this.release(missingBytes);
        return true;
      }
      case 'vital':
        this.release(bytes + slackBytes - this.freeBytes);
        return true;
      default:
        return assertNever(priority);
    }
  }

  private release(bytes: number): void {
    if (bytes <= 0) return;
    const { volume } = this;
    const before = volume.ballastBytes;
    if (before > 0) volume.resizeBallast(Math.max(0, before - bytes));
    this.freeBytes += before - volume.ballastBytes;
    this.pausedIntervals = REGROWTH_PAUSE_INTERVALS;
  }

  private tick(): void {
    this.measure();
    if (this.pausedIntervals > 0) this.pausedIntervals--;
    else this.growBallast();
  }

  /** Leaves some space free, which another process on the volume may have released for itself. */
  private growBallast(): void {
    const { volume } = this;
    const { ballastBytes } = this.sizes;
    const possibleBytes = Math.min(ballastBytes, volume.ballastBytes + this.freeBytes - Math.ceil(ballastBytes / 4));
    if (possibleBytes <= volume.ballastBytes) return;
    volume.resizeBallast(possibleBytes);
    this.measure();
  }

  private measure(): void {
    const size = this.volume.measure();
    const capacityBytes = size?.capacityBytes ?? 0;
    if (capacityBytes !== this.capacityBytes) this.sizes = reserveSizesOf(capacityBytes);
    this.capacityBytes = capacityBytes;
    this.freeBytes = size?.freeBytes ?? 0;
    this.unmeasuredBytes = 0;
    this.judge();
  }

  private judge(): void {
    const { reserveBytes, resumeBytes } = this.sizes;
    const neededBytes = this.refusedBytes + (this.isFull ? resumeBytes : reserveBytes);
    this.isFull = this.capacityBytes > 0 && this.freeBytes < neededBytes;
  }
}
