/**
 * Takes back steps that a script has sent on a guess. A draft learns of that with its next `run`, so a wrong guess costs
 * no round trip of its own, unless it was the script's last.
 */
import type { Step } from '#libs/commands';

export class Rewinds {
  /** For each draft that has to be rewound, the number of commands of its last `run` that stay. */
  readonly pending = new Map<number, number>();
  private group: readonly Step[] | undefined;
  /** For each partition that has run its steps of the group, their positions. */
  private readonly executed = new Map<number, readonly number[]>();

  /** Marks a group as guessed. Some of its steps may then stay without a reply, which does not fail the attempt. */
  guess(steps: readonly Step[]): readonly Step[] {
    this.executed.clear();
    return (this.group = steps);
  }

  isGuessed(steps: readonly Step[]): boolean {
    return steps === this.group;
  }

  onExecuted(partition: number, positions: readonly number[]): void {
    this.executed.set(partition, positions);
  }

  /** Takes back the steps of the guessed group from this position on. Call it before any further step is sent. */
  keepBefore(position: number): void {
    for (const [partition, positions] of this.executed) {
      const kept = positions.findIndex((each) => each >= position);
      if (kept >= 0) this.pending.set(partition, kept);
    }
    this.executed.clear();
    this.group = undefined;
  }
}
