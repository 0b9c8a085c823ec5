/**
 * The checkpoints before the current one that are kept, with all log since, so that a past moment can be replayed. The start of
 * the log counts as checkpoint 0.
 */
import type { SegmentTable } from '../segments/segment-table.js';

/** Recovery opens every checkpoint, and a client can ask for any number of them. */
const MAX_CHECKPOINTS = 64;

export interface ReplayBase {
  /** 0 if there is no checkpoint. */
  readonly number: number;
  /** The segment at which replay starts. */
  readonly firstSegment: number;
  readonly bytes: number;
  /** The latest time that the log had seen when the checkpoint ended. Every later moment can be replayed from it. */
  readonly endedAtMs: number;
}

/** The moments that should stay replayable, and the disk space that this may take beyond what recovery needs. */
export interface ReplayWindow {
  readonly fromMs: number;
  readonly maxBytes: number;
}

export const NO_WINDOW: ReplayWindow = { fromMs: Infinity, maxBytes: 0 };

export class EarlierCheckpoints {
  constructor(
    private readonly segments: SegmentTable,
    /** Oldest first. */
    private readonly kept: ReplayBase[],
  ) {}

  /** The first segment that they need. */
  get firstSegment(): number {
    return this.kept[0]?.firstSegment ?? Infinity;
  }

  add(checkpoint: ReplayBase): void {
    this.kept.push(checkpoint);
  }

  /** Forgets one checkpoint that the window does not need or has no room for, or that is erased, and returns its number. */
  takeRemovable(current: ReplayBase, { fromMs, maxBytes }: ReplayWindow, firstClean: number): number | undefined {
    const { kept } = this;
    if (kept.length === 0) return undefined;
    if (kept[0].number < firstClean || (kept[1] ?? current).endedAtMs <= fromMs) return kept.shift()?.number;
    const bytes = kept.reduce((sum, each) => sum + each.bytes, this.logBetween(kept[0], current));
    if (bytes <= maxBytes && kept.length <= MAX_CHECKPOINTS) return undefined;
    // A checkpoint that closely follows another frees its space without shortening the window.
    const close = kept.findLastIndex((each, i) => i > 0 && each.bytes > this.logBetween(kept[i - 1], each));
    return kept.splice(Math.max(close, 0), 1)[0].number;
  }

  private logBetween(earlier: ReplayBase, later: ReplayBase): number {
    return this.segments.bytesBefore(later.firstSegment) - this.segments.bytesBefore(earlier.firstSegment);
  }
}
