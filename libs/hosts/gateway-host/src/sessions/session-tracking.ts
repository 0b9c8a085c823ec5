/** What a connection with CLIENT TRACKING adds to its operations, and what the gateway remembers about them. */
import type { ClientTracking, CommandRow, Request, StorageCommand, TrackingOptions } from '#libs/commands';
import { OPERATION_FLAGS, type OperationFields } from '#libs/protocol/wire';
import { type ReplyOrder, UnansweredKeys } from './unanswered-keys.js';

/** These commands run another one, to which CLIENT CACHING applies. */
const WRAPPERS = new Set(['consistency', 'traceparent', 'explain']);
const TRANSACTION_ENDS = new Set(['exec', 'discard']);

export class SessionTracking implements ClientTracking {
  isRedirectBroken = false;
  hasCachingFlag = false;
  /** Whether the client may have cached a reply since all of its keys were last invalidated. */
  mayHaveCached = false;
  /** The stores to which the client has sent commands. */
  readonly storeIds = new Set<number>();
  readonly unanswered: UnansweredKeys;
  /** Whether CLIENT CACHING applies to the current command. */
  private isFlagged = false;
  private isInTransaction = false;

  constructor(
    public options: TrackingOptions,
    private readonly subscription: number,
    readonly client: number,
    order: ReplyOrder,
  ) {
    this.unanswered = new UnansweredKeys(order);
  }

  /** Call this before every command. As in Redis, CLIENT commands do not use up CLIENT CACHING. */
  beginCommand(command: CommandRow | undefined): void {
    const name = command?.name ?? '';
    this.isInTransaction = name === 'multi' || (this.isInTransaction && !TRANSACTION_ENDS.has(name));
    this.isFlagged = this.hasCachingFlag;
    this.hasCachingFlag &&= this.isInTransaction || name.startsWith('client|') || WRAPPERS.has(name);
  }

  /** Adds the tracker to the fields of a command that uses only the keys that it names. */
  mark(fields: OperationFields, command: StorageCommand, request: Request, position: number): void {
    this.addTracker(fields, command.flags.includes('readonly'));
    this.unanswered.add(command, request, position);
  }

  /** Adds the tracker to the fields of a transaction or script, which may use any key. */
  markOpaque(fields: OperationFields, position: number): void {
    this.addTracker(fields, true);
    this.unanswered.addOpaque(position);
  }

  private addTracker(fields: OperationFields, isRead: boolean): void {
    const { subscription, client, isFlagged } = this;
    const { mode, isNoLoop } = this.options;
    const registersReads = mode === 'default' || (mode === 'optin' ? isFlagged : mode === 'optout' && !isFlagged);
    fields.flags |= OPERATION_FLAGS.tracked;
    fields.tracker = { subscription, client, registersReads, isNoLoop };
    this.storeIds.add(fields.storeId);
    this.mayHaveCached ||= isRead && registersReads;
  }
}
