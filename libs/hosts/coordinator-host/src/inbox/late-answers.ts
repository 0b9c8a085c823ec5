/**
 * Answers about the past. A coordinator that hears no leader may be cut off from the others, who know more: it lets them answer first,
 * and whoever asks takes the first answer. Where none of them is there, its own comes late.
 */
import type { Timers } from '#libs/foundation/ports';
import { COORDINATOR_BOUNDS } from '../context/bounds.js';

const OTHERS_FIRST_MS = 250;

export class LateAnswers {
  private waiting = 0;

  constructor(
    private readonly timers: Timers,
    private readonly isLeaderless: () => boolean,
  ) {}

  /** Calls `answer` now or soon; never where too many wait already. */
  give(answer: () => void): void {
    if (!this.isLeaderless()) return answer();
    if (this.waiting >= COORDINATOR_BOUNDS.maxLateAnswers) return;
    this.waiting++;
    this.timers.after(OTHERS_FIRST_MS, () => {
      this.waiting--;
      answer();
    });
  }
}
