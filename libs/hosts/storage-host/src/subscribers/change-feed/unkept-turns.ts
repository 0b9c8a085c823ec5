/** Turns of this node that its log does not have yet, as durable as it promises. */
interface Turn {
  readonly ticket: number;
  readonly wallMs: number;
  readonly logical: number;
}

export class UnkeptTurns {
  private turns: Turn[] = [];

  add(ticket: number, wallMs: number, logical: number): void {
    this.turns.push({ ticket, wallMs, logical });
  }

  /** The log has all up to this ticket. */
  keep(ticket: number): void {
    const { turns } = this;
    if (turns.length === 0 || turns[0].ticket > ticket) return;
    this.turns = turns.filter((turn) => turn.ticket > ticket);
  }

  /** Whether the log has what happened at that time. */
  isKept(wallMs: number, logical: number): boolean {
    const oldest = this.turns[0];
    if (oldest === undefined) return true;
    return wallMs < oldest.wallMs || (wallMs === oldest.wallMs && logical < oldest.logical);
  }
}
