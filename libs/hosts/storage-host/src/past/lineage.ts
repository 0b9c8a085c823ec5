import type { Position } from '#libs/durability/ownership';

/** An epochStarted record. */
export interface EpochStart extends Position {
  readonly group: number;
  readonly previous: Position;
  readonly wallMs: number;
}

/** The epochs that lead to a group's latest record. Any record outside them was superseded, as when its primary failed before it was replicated. */
export class Lineage {
  /** Newest first. */
  readonly starts: EpochStart[] = [];

  /** `found` are the group's records from all logs. */
  constructor(found: readonly EpochStart[]) {
    // Epochs begin again in a cluster that is created anew from a folder, and can then not be compared.
    if (found.some(({ epoch, previous }) => previous.epoch >= epoch)) return;
    for (const start of found.toSorted((a, b) => b.epoch - a.epoch)) {
      const isAncestor = start.epoch <= (this.starts.at(-1)?.previous.epoch ?? Infinity);
      // An epoch without a predecessor follows a move or a loss. It says nothing about the earlier records.
      if (isAncestor && start.previous.epoch > 0) this.starts.push(start);
    }
  }

  /** Returns the last record of a log up to `position` that was not superseded, or undefined if that is unknown. */
  lastUpTo(position: Position): Position | undefined {
    const next = this.starts.findLast(({ epoch }) => epoch > position.epoch)?.previous;
    if (next === undefined || (position.epoch <= next.epoch && position.sequence <= next.sequence)) return position;
    return position.epoch === next.epoch ? next : undefined;
  }
}
