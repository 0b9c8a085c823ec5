/** Why a client's commands are not executed. See docs/internals/flow-control.md. */
import type { Command } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';

/** After the gateway has built this many reply bytes for a client, the client's next command waits for the next turn. */
export const TURN_REPLY_BYTES = 256 * 1024;

/** A client that is blocked or awaits replies is also stalled, and stays so until {@link resume}. */
export class InputPacing {
  /** True once the client has closed its sending side. */
  hasEndedInput = false;
  /** True while the client's socket is not read. */
  isReadPaused = false;
  /** True while the client's commands run although it does not read its replies. See `OutputBudget`. */
  isOverdue = false;
  /** True while the client's replies are held back. More of them would be written once their buffer is full. */
  isOutputHeld = false;
  private stalled = false;
  private blocked = false;
  /** The command of which consecutive calls may be in flight. Any other command waits for them. */
  series: Command | undefined = undefined;
  private awaiting = false;
  private delayed: (() => void) | undefined;
  private localReplyBytes = 0;
  private passable = 0;

  get isStalled(): boolean {
    return this.stalled;
  }

  /** True while a blocking command or a pause holds back the client's later commands. */
  get isBlocked(): boolean {
    return this.blocked;
  }

  /** True while the client's next command waits for the replies to the earlier ones. */
  get awaitsReplies(): boolean {
    return this.awaiting;
  }

  /** The unanswered commands that later ones may pass: the blocking reads of change feeds. */
  get passableCommands(): number {
    return this.passable;
  }

  /** Each of the passable commands can return megabytes. */
  get mustStall(): boolean {
    return this.isOutputHeld || this.passable >= BOUNDS.maxClientFeedReads;
  }

  get hasDelayed(): boolean {
    return this.delayed !== undefined;
  }

  stall(): void {
    this.stalled = true;
  }

  resume(): void {
    this.stalled = this.awaiting = false;
  }

  setBlocked(isBlocked: boolean): void {
    this.blocked = isBlocked;
    this.stalled ||= isBlocked;
  }

  awaitReplies(): void {
    this.stalled = this.awaiting = true;
  }

  countPassable(change: 1 | -1): void {
    this.passable += change;
  }

  /** Keeps a large command until the earlier ones, which it could overtake, have their replies. */
  delay(send: () => void): void {
    this.delayed = send;
  }

  takeDelayed(): (() => void) | undefined {
    const { delayed } = this;
    this.delayed = undefined;
    return delayed;
  }

  countLocalReply(bytes: number): void {
    this.localReplyBytes += bytes;
  }

  /** Returns true, and starts counting again, if the client has used up its share of the turn. */
  takeYield(): boolean {
    if (this.localReplyBytes < TURN_REPLY_BYTES) return false;
    this.localReplyBytes = 0;
    return true;
  }
}
