/**
 * Guesses the replies to the calls of a script, and decides how many calls it may make on guesses. A wrong guess is
 * harmless, and often still reveals the right calls, because many calls do not depend on earlier replies.
 */
import { latin1Text } from '#libs/foundation/kernel';
import type { CommandItem } from '#libs/protocol/wire';

/** The calls of one batch. Their number doubles while most are right, so the wasted work is in proportion to the rest. */
const MIN_BATCH_CALLS = 8;
const MAX_BATCH_CALLS = 4_096;
/** A batch that was mostly wrong is tried again this often, because its replies improve the guesses. */
const MAX_RETRIES = 2;
/** If guessing still fails, it pauses for a number of calls that doubles up to this bound. */
const MAX_SKIPPED_CALLS = 1_024;
/** A longer reply is not kept as a guess. */
const MAX_GUESS_BYTES = 64 * 1_024;
/** The guesses of one script. */
const MAX_SHAPES = 256;

export interface Call {
  readonly item: CommandItem;
  /** Identifies the command, its number of arguments and the command before it. Calls with one shape get the same guess. */
  readonly shape: number;
}

export interface AnsweredCall extends Call {
  readonly reply: Uint8Array;
}

export class ReplyGuesser {
  batchCalls = MIN_BATCH_CALLS;
  private readonly lastReplies = new Map<number, Uint8Array>();
  /** The replies to the calls that were taken back, by command, from the last to the first. */
  private readonly withdrawn = new Map<string, Uint8Array[]>();
  private retries = 0;
  private skippedCalls = 0;
  private callsToSkip = 0;

  /** Whether to run ahead from this call. The first guess comes in the second round of a loop. */
  wantsBatchFrom({ shape }: Call): boolean {
    if (this.callsToSkip === 0) return this.lastReplies.has(shape);
    this.callsToSkip--;
    return false;
  }

  guess({ item, shape }: Call): Uint8Array | undefined {
    const earlier = this.withdrawn.size === 0 ? undefined : this.withdrawn.get(textOf(item))?.pop();
    return earlier ?? this.lastReplies.get(shape);
  }

  learn({ shape, reply }: AnsweredCall): void {
    const { lastReplies } = this;
    if (reply.length > MAX_GUESS_BYTES) lastReplies.delete(shape);
    else if (lastReplies.size < MAX_SHAPES || lastReplies.has(shape)) lastReplies.set(shape, reply);
  }

  /** Takes the number of a batch's calls that the script has really made, and the other ones. */
  onBatch(keptCalls: number, withdrawn: readonly AnsweredCall[]): void {
    this.withdrawn.clear();
    if (keptCalls >= withdrawn.length) {
      this.batchCalls = Math.min(Math.max(this.batchCalls, 2 * keptCalls), MAX_BATCH_CALLS);
      this.retries = this.skippedCalls = 0;
    } else if (++this.retries > MAX_RETRIES) {
      this.retries = 0;
      this.skippedCalls = Math.min(2 * this.skippedCalls + 1, MAX_SKIPPED_CALLS);
      if (this.batchCalls === MIN_BATCH_CALLS) this.callsToSkip = this.skippedCalls;
      this.batchCalls = Math.max(2 * keptCalls, MIN_BATCH_CALLS);
      return;
    }
    for (const { item, reply } of withdrawn.toReversed()) {
      const text = textOf(item);
      const replies = this.withdrawn.get(text);
      if (replies === undefined) this.withdrawn.set(text, [reply]);
      else replies.push(reply);
    }
  }

  /** Ends guessing for this script. */
  giveUp(): void {
    this.callsToSkip = Infinity;
  }
}

function textOf({ command }: CommandItem): string {
  return latin1Text(command, 0, command.length);
}
