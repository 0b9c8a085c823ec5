/** Why a client's commands are not executed. See docs/internals/flow-control.md. */
import { BOUNDS } from '#libs/foundation/kernel';

/** After the gateway has built this many reply bytes for a client, the client's next command waits for the next turn. */
export const TURN_REPLY_BYTES = 256 * 1024;
/** Bounds the replies that the gateway builds for one client when the data that they wait for arrives. */
const MAX_PENDING_LOCAL_REPLIES = 256;

/** A client that is blocked or held is also stalled, and stays so until {@link resume}. */
export class InputPacing {
  /** True once the client has closed its sending side. */
  hasEndedInput = false;
  /** True while the client's socket is not read. */
  isReadPaused = false;
  /** True while the client's commands run although it does not read its replies. See `OutputBudget`. */
  isOverdue = false;
  private stalled = false;
  private blocked = false;
  private holds = 0;
  /** True after a large command. Later commands could overtake it, so they wait until all replies have arrived. */
  private isAlone = false;
  private delayed: (() => void) | undefined;
  private localReplyBytes = 0;
  private pendingLocalReplies = 0;
  private feedReads = 0;

  get isStalled(): boolean {
    return this.stalled;
  }

  /** True while a blocking command or a cluster change holds back the client's later commands. */
  get isBlocked(): boolean {
    return this.blocked;
  }

  /** True while a step of a transaction does so. */
  get isHeld(): boolean {
    return this.holds > 0;
  }

  get mustStall(): boolean {
    return this.isAlone || this.pendingLocalReplies >= MAX_PENDING_LOCAL_REPLIES;
  }

  get hasDelayed(): boolean {
    return this.delayed !== undefined;
  }

  mayResume(awaitedReplies: number): boolean {
    return this.pendingLocalReplies <= MAX_PENDING_LOCAL_REPLIES / 2 && !(this.isAlone && awaitedReplies > 0);
  }

  stall(): void {
    this.stalled = true;
  }

  resume(): void {
    this.stalled = this.isAlone = false;
  }

  setBlocked(isBlocked: boolean): void {
    this.blocked = isBlocked;
    this.stalled ||= isBlocked;
  }

  /** Adds or ends a hold. */
  countHold(change: 1 | -1): void {
    this.holds += change;
    this.stalled ||= change > 0;
  }

  /** Adds or ends a read of change feeds or diagnostics. Returns whether that reaches or leaves their limit. */
  countFeedRead(change: 1 | -1): boolean {
    return Math.max(this.feedReads, (this.feedReads += change)) === BOUNDS.maxClientFeedReads;
  }

  onCommand(requestBytes: number): void {
    this.isAlone = requestBytes >= BOUNDS.largeBytes;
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

  /** Records a command that the gateway answers itself, but later. */
  beginLocalReply(): void {
    this.pendingLocalReplies++;
  }

  endLocalReply(bytes: number): void {
    this.pendingLocalReplies--;
    this.countLocalReply(bytes);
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
