import type { CommandRow } from '#libs/commands';
import {
  type CommandItem,
  consistencyFlags,
  consistencyOf,
  type ExecuteWriter,
  type TransactionItem,
} from '#libs/protocol/wire';
import type { TransactionKind, TransactionOutcome } from '../../context/transaction-statistics.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { Footprint } from '../../sessions/footprint.js';

/** The client command for which a transaction runs. */
export interface TransactionOrigin {
  readonly session: GatewaySession;
  readonly command: CommandRow;
  /** The command's place in the order of the client's replies. */
  readonly position: number;
  /** The monotonic time at which the gateway read the command. */
  readonly startedMs: number;
  /** The operation flags, of which the consistency level is used. */
  readonly flags: number;
  /** The encoded request context, if the command is traced. */
  readonly trace: Uint8Array | undefined;
  /** The call has been counted already, as for a blocked command, which may run several transactions. */
  readonly isCounted?: boolean;
}

export function levelFlagsOf({ flags }: TransactionOrigin): number {
  return consistencyFlags(consistencyOf(flags));
}

export interface Submission {
  readonly kind: TransactionKind;
  readonly origin: TransactionOrigin;
  readonly footprint: Footprint;
  /** If this is set, it holds the items, and {@link items} is costly. */
  readonly encoded: ExecuteWriter | undefined;
  readonly items: readonly TransactionItem[];
  /** The queued PUBLISH and SPUBLISH commands that go with the commit. */
  readonly messages: Uint8Array | undefined;
  /** Starts only once the client's earlier commands have been answered. */
  readonly isAlone: boolean;
  /** An item that replies with an error undoes the transaction. */
  readonly abortsOnError: boolean;
  /** Called at most once, when the items are no longer needed. That can be as soon as the request has been sent. */
  release(): void;
  /** Called once. The range has the replies of the items if they were committed, or else an error. It is valid during the call only. */
  onEnd(outcome: TransactionOutcome, buffer: Uint8Array, offset: number, length: number): void;
}

/** Returns the item of a command such as MSET, which would also work without a transaction. */
export function plainItemOf(submission: Submission): CommandItem | undefined {
  const item = submission.kind === 'command' ? submission.items[0] : undefined;
  return item?.kind === 'command' && item.isPlain === true ? item : undefined;
}
