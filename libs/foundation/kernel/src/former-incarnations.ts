/** So many are remembered. */
const MAX_FORMER = 16;
/** No message is under way for so long. */
const FORGOTTEN_AFTER_MS = 60_000;

/**
 * Senders whose place another one has taken, by the random numbers that tell them apart: a message of theirs that comes late must not pass for
 * one of yet another sender. Not for ever, since two processes may have been started with one name by mistake, and the first one goes on.
 */
export class FormerIncarnations {
  /** Oldest first. */
  private readonly former: { readonly incarnation: number; readonly untilMs: number }[] = [];

  add(incarnation: number, nowMs: number): void {
    this.former.push({ incarnation, untilMs: nowMs + FORGOTTEN_AFTER_MS });
    if (this.former.length > MAX_FORMER) this.former.shift();
  }

  has(incarnation: number, nowMs: number): boolean {
    return this.former.some((each) => each.incarnation === incarnation && nowMs < each.untilMs);
  }
}
