import type { CommandRow } from '#libs/commands';
import type { TransactionItem, TransactionReply } from '#libs/protocol/wire';
import type { TransactionKind } from '../context/transaction-statistics.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { Footprint } from './footprint.js';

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

export interface Submission {
  readonly kind: TransactionKind;
  readonly origin: TransactionOrigin;
  readonly items: readonly TransactionItem[];
  readonly footprint: Footprint;
  /** Starts only once the client's earlier commands have been answered. */
  readonly isAlone?: boolean;
  /** Called once, with the status `done`, `watch-failed` or `error`. The reply's bytes are valid during the call only. */
  onReply(reply: TransactionReply): void;
}
