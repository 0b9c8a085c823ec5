/**
 * What one connection has in flight, and why its next command waits. pipeline-order.ts decides from this record whether a
 * command starts. See "Pipeline order" in docs/internals/architecture.md.
 */
import type { Command, CommandOrder } from '#libs/commands';
import { PartitionUses } from './partition-uses.js';
import { PendingReads } from './pending-reads.js';
import type { RequestKeys } from './request-keys.js';
import type { ScriptPipeline } from './script-pipeline.js';
import { SlotSet } from './slot-set.js';
import type { ReplyOrder } from './unanswered-keys.js';

/** The reasons why a connection's commands are not executed. Several can apply at once. */
export const WAITS = {
  /** Flow control has no room. Every wait includes this one, so a connection resumes only within its limits. */
  room: 1,
  /** The next command waits for the replies to the earlier ones. */
  replies: 2,
  /** A blocking command, a pause, a relocation or an RDB transfer holds the connection, and releases it. */
  release: 4,
} as const;
export type Wait = (typeof WAITS)[keyof typeof WAITS];

export interface ScheduledClient extends ReplyOrder {
  readonly awaitedReplies: number;
  readonly suppressesReplies: boolean;
  readonly flow: { readonly inFlight: number; readonly isDeferring: boolean };
}

/** The keys of the commands since the connection last had nothing in flight. */
export class KeysInFlight {
  /** The keys of the plain commands. */
  readonly used = new SlotSet();
  /** The keys of the writes such as DEL whose commit runs beside those commands. */
  readonly committing = new SlotSet();
  /** Whether there may have been commands that are not plain. */
  hasOthers = true;
}

export class Schedule {
  /** The reads that have no ticket. */
  readonly reads = new PendingReads();
  /** The keys of the reads that may be repeated under locks. See checked-reads.ts. */
  readonly checked = new SlotSet();
  /** Undefined until the connection has pipelined a write across partitions, so that others do not pay for it. */
  keys: KeysInFlight | undefined = undefined;
  /** Undefined until the gateway could have answered a read behind other commands. */
  uses: PartitionUses | undefined = undefined;
  /** The command of which consecutive calls may be in flight. Any other command waits for them. */
  series: Command | undefined = undefined;
  /** Set while scripts are in flight that may use undeclared keys. */
  scripts: ScriptPipeline | undefined = undefined;
  /** True while the connection's transactions gather for a shared commit. See shared-commits.ts. */
  isGathering = false;
  /** The position of the last command that is executed when its turn to reply comes, or -1. */
  lastInTurn = -1;
  /** The unanswered commands that later ones may pass: the blocking reads of change feeds. */
  passable = 0;
  /** Sends a large command, which waits for the replies to the earlier ones because it could overtake them. */
  sendLarge: (() => void) | undefined = undefined;
  private waits = 0;

  constructor(readonly client: ScheduledClient) {}

  /** Whether all commands have ended, apart from the passable ones. */
  get isSettled(): boolean {
    return this.hasEndedAllBut(0);
  }

  /** As {@link isSettled}, but the latest `count` commands, which have their places in the order of replies, are left out. */
  hasEndedAllBut(count: number): boolean {
    return this.client.awaitedReplies <= this.passable + count;
  }

  /** Whether a command in flight may use a partition of these keys, so that a read of them must go to the primary to stay in order. */
  mayUse(keys: RequestKeys): boolean {
    return (
      !this.isSettled && (this.client.suppressesReplies || (this.uses ??= new PartitionUses(this.client)).meets(keys))
    );
  }

  /** Whether every command has been executed, and has its reply in the output. */
  get isIdle(): boolean {
    return this.client.unanswered === 0 && !this.isStalled;
  }

  /** Whether a command has been planned, but its operation is not in the router's table. */
  get hasUnsent(): boolean {
    return this.client.flow.isDeferring || this.sendLarge !== undefined;
  }

  /** Whether the command at {@link lastInTurn} has not been executed yet. */
  get hasCommandInTurn(): boolean {
    return this.lastInTurn >= 0 && (this.lastInTurn - this.client.head) >>> 0 < this.client.unanswered;
  }

  /** Call this before a command is admitted. The records are emptied as a whole, so a reply need not update them. */
  forgetEnded(): void {
    const { reads, keys } = this;
    if (reads.hasAny && this.client.flow.inFlight === 0) reads.clear();
    if (!this.isSettled) return;
    this.series = undefined;
    if (keys === undefined) return;
    keys.used.clear();
    keys.committing.clear();
    keys.hasOthers = false;
  }

  /** Call this when a command has started, with the order of its request. */
  onStarted(command: Command, { against }: CommandOrder): void {
    if (against === 'other-commands') this.series = command;
    else if (against === 'connection') this.holdLaterCommands();
  }

  get isStalled(): boolean {
    return this.waits !== 0;
  }

  waitsFor(reason: Wait): boolean {
    return (this.waits & reason) !== 0;
  }

  /** Every wait begins here. */
  hold(reason: Wait): void {
    this.waits |= reason | WAITS.room;
  }

  /** Every wait ends here. Only `ClientConnections` calls this, because it must then execute the connection's input. */
  release(reason: Wait): void {
    this.waits &= ~reason;
  }

  /** Executes no more of the client's commands until those that have started have ended. */
  holdLaterCommands(): void {
    if (!this.isSettled) this.hold(WAITS.replies);
  }
}
