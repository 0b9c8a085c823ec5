/**
 * A primary that learns of a later epoch while replies wait for its records finishes those first, because their outcome
 * would otherwise be unknown. Until then it acts as if the news were delayed, which the protocol always tolerates,
 * except that it starts nothing new.
 */
import type { PartitionAssignment } from './assignment.js';
import type { SealRecord } from './lease-grantor.js';

export interface HeldSeal extends SealRecord {
  readonly from: string;
}

/** The inputs that were deferred. */
export interface StepDown {
  readonly untilMs: number;
  assignment?: PartitionAssignment;
  seal?: HeldSeal;
}

export interface GracefulStepDownsParts {
  /** Returns undefined if this node does not serve the partition. */
  servedEpoch(partition: number): number | undefined;
  isAwaited(partition: number): boolean;
  /** The time to add to `finishMs`, because an owner is busy. */
  extensionMs(partition: number, nowMs: number): number;
  onBegin(partition: number, epoch: number): void;
}

const NONE: readonly StepDown[] = [];

export class GracefulStepDowns {
  /** By partition. */
  private readonly stepDowns = new Map<number, StepDown>();

  constructor(
    private readonly finishMs: number,
    private readonly parts: GracefulStepDownsParts,
  ) {}

  get isEmpty(): boolean {
    return this.stepDowns.size === 0;
  }

  has(partition: number): boolean {
    return this.stepDowns.has(partition);
  }

  holdsBack(assignment: PartitionAssignment, nowMs: number): boolean {
    const stepDown = this.of(assignment, nowMs);
    if (stepDown === undefined) return false;
    stepDown.assignment = assignment;
    return true;
  }

  holdsBackSeal(seal: HeldSeal, nowMs: number): boolean {
    const stepDown = this.of(seal, nowMs);
    if (stepDown === undefined) return false;
    if (stepDown.seal === undefined || stepDown.seal.epoch <= seal.epoch) stepDown.seal = seal;
    return true;
  }

  /** Discards deferred inputs that are out of date. */
  drop(partition: number): void {
    this.stepDowns.delete(partition);
  }

  /** Returns the step-downs in which nothing waits any more, or whose time is up. */
  takeEnded(nowMs: number): readonly StepDown[] {
    if (this.stepDowns.size === 0) return NONE;
    const ended: StepDown[] = [];
    for (const [partition, stepDown] of this.stepDowns) {
      if (this.parts.isAwaited(partition) && nowMs < stepDown.untilMs + this.parts.extensionMs(partition, nowMs))
        continue;
      this.stepDowns.delete(partition);
      ended.push(stepDown);
    }
    return ended;
  }

  private of({ partition, epoch }: SealRecord, nowMs: number): StepDown | undefined {
    const known = this.stepDowns.get(partition);
    if (known !== undefined) return known;
    const served = this.parts.servedEpoch(partition);
    if (served === undefined || served >= epoch || !this.parts.isAwaited(partition)) return undefined;
    const stepDown = { untilMs: nowMs + this.finishMs };
    this.stepDowns.set(partition, stepDown);
    this.parts.onBegin(partition, served);
    return stepDown;
  }
}
