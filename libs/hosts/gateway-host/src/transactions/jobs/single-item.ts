/** A script call, or a command whose keys are in several partitions, as a submission. */
import { argumentBytes, type Request } from '#libs/commands';
import { encodeCommand } from '#libs/protocol/resp';
import type { TransactionItem } from '#libs/protocol/wire';
import type { TransactionKind, TransactionOutcome } from '../../context/transaction-statistics.js';
import type { RoutedCall } from '../../routing/command-splitter.js';
import type { Footprint } from '../../sessions/footprint.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import type { ScriptCalls } from './script-calls.js';
import type { Submission, TransactionOrigin } from './submission.js';

/** One client command that runs as a transaction. Its place in the order of replies has been taken. */
export interface SubmittedRequest extends TransactionOrigin {
  /** Valid during the call only. */
  readonly request: Request;
  readonly sink: ReplySink;
}

/** A storage command that is still in the scanner. */
export type SubmittedCall = SubmittedRequest & RoutedCall;

export type ScriptOwner = Pick<ScriptCalls, 'release'>;

export class SingleItem implements Submission {
  readonly encoded = undefined;
  readonly messages = undefined;
  readonly isAlone = false;
  readonly abortsOnError = false;

  constructor(
    readonly kind: TransactionKind,
    readonly origin: SubmittedRequest,
    readonly footprint: Footprint,
    readonly items: readonly TransactionItem[],
    private readonly owner: ScriptOwner | undefined,
  ) {}

  release(): void {
    const item = this.items[0];
    if (item.kind === 'script') this.owner?.release(item);
  }

  onEnd(_outcome: TransactionOutcome, buffer: Uint8Array, offset: number, length: number): void {
    this.origin.sink.onReply(this.origin.position, buffer, offset, length);
  }
}

/** Copies a request that has been scanned. */
export function commandItem({ database, protocol }: GatewaySession, request: Request): TransactionItem {
  return { kind: 'command', database, isResp3: protocol === 3, command: encodeCommand(argumentsOf(request)) };
}

export function argumentsOf(request: Request): Uint8Array[] {
  return Array.from({ length: request.count }, (_, i) => argumentBytes(request, i));
}
