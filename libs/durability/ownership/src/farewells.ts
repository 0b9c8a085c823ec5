/**
 * A primary that hears of a later epoch while somebody waits for records of its own finishes those first: nobody would know whether they stay.
 * Until then it is as if it had not heard, which may happen at any time; only that it begins nothing more.
 */
import type { PartitionAssignment } from './assignment.js';
import type { SealRecord } from './lease-grantor.js';

export interface HeldSeal extends SealRecord {
  readonly from: string;
}

/** What was held back. */
export interface Farewell {
  readonly untilMs: number;
  assignment?: PartitionAssignment;
  seal?: HeldSeal;
}

export interface FarewellsParts {
  /** Undefined where this node does not serve the partition. */
  servedEpoch(partition: number): number | undefined;
  isAwaited(partition: number): boolean;
  onBegin(partition: number, epoch: number): void;
}

const NONE: readonly Farewell[] = [];

export class Farewells {
  /** By partition. */
  private readonly farewells = new Map<number, Farewell>();

  constructor(
    private readonly finishMs: number,
    private readonly parts: FarewellsParts,
  ) {}

  has(partition: number): boolean {
    return this.farewells.has(partition);
  }

  holdsBack(assignment: PartitionAssignment, nowMs: number): boolean {
    const farewell = this.of(assignment, nowMs);
    if (farewell === undefined) return false;
    farewell.assignment = assignment;
    return true;
  }

  holdsBackSeal(seal: HeldSeal, nowMs: number): boolean {
    const farewell = this.of(seal, nowMs);
    if (farewell === undefined) return false;
    if (farewell.seal === undefined || farewell.seal.epoch <= seal.epoch) farewell.seal = seal;
    return true;
  }

  /** What was held back is out of date. */
  drop(partition: number): void {
    this.farewells.delete(partition);
  }

  /** Nobody waits any more, or the time is over. */
  takeEnded(nowMs: number): readonly Farewell[] {
    if (this.farewells.size === 0) return NONE;
    const ended: Farewell[] = [];
    for (const [partition, farewell] of this.farewells) {
      if (nowMs < farewell.untilMs && this.parts.isAwaited(partition)) continue;
      this.farewells.delete(partition);
      ended.push(farewell);
    }
    return ended;
  }

  private of({ partition, epoch }: SealRecord, nowMs: number): Farewell | undefined {
    const known = this.farewells.get(partition);
    if (known !== undefined) return known;
    const served = this.parts.servedEpoch(partition);
    if (served === undefined || served >= epoch || !this.parts.isAwaited(partition)) return undefined;
    const farewell = { untilMs: nowMs + this.finishMs };
    this.farewells.set(partition, farewell);
    this.parts.onBegin(partition, served);
    return farewell;
  }
}
