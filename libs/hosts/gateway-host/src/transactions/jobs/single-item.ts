/** A script call, or a command whose keys are in several partitions, as a submission. */
import { argumentBytes, type Request } from '#libs/commands';
import type { ScriptItem, TransactionItem } from '#libs/protocol/wire';
import type { TransactionKind, TransactionOutcome } from '../../context/transaction-statistics.js';
import type { RoutedCall } from '../../routing/command-splitter.js';
import type { Footprint } from '../../sessions/footprint.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import type { Submission, TransactionOrigin } from './submission.js';

/** One client command that runs as a transaction. Its place in the order of replies has been taken. */
export interface SubmittedRequest extends TransactionOrigin {
  /** Valid during the call only. */
  readonly request: Request;
  readonly sink: ReplySink;
}

/** A storage command that is still in the scanner. */
export type SubmittedCall = SubmittedRequest & RoutedCall;

export type ScriptOwner = { release(item: ScriptItem): void };

export class SingleItem implements Submission {
  readonly kind: TransactionKind;
  readonly items: readonly TransactionItem[];
  readonly encoded = undefined;
  readonly messages = undefined;
  readonly isAlone = false;
  readonly abortsOnError = false;

  constructor(
    readonly origin: SubmittedRequest,
    readonly footprint: Footprint,
    item: TransactionItem,
    private readonly owner?: ScriptOwner,
  ) {
    this.kind = item.kind === 'script' ? 'script' : 'command';
    this.items = [item];
  }

  release(): void {
    const item = this.items[0];
    if (item.kind === 'script') this.owner?.release(item);
  }

  onEnd(_outcome: TransactionOutcome, buffer: Uint8Array, offset: number, length: number): void {
    this.origin.sink.onReply(this.origin.position, buffer, offset, length);
  }
}

export function argumentsOf(request: Request): Uint8Array[] {
  return Array.from({ length: request.count }, (_, i) => argumentBytes(request, i));
}
