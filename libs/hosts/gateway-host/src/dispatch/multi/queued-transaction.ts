/**
 * One EXEC. The storage commands and script calls become the items of one submission. If that commits, the gateway
 * commands run in order, and all replies are joined in the order of the queue. In a cluster, messages go with the commit.
 * A queue of storage commands only is already encoded, and needs no plan.
 */
import {
  applyQueued,
  arityMatches,
  auditedText,
  type Command,
  type Denial,
  isListingFinal,
  isScriptCall,
  ONE_STORE,
  type QueuedContext,
  queuedError,
  requestOfWords,
  withoutHiddenKeys,
  wrongArityText,
} from '#libs/commands';
import { assert, concatBytes, errorText, latin1Bytes, NO_BYTES } from '#libs/foundation/kernel';
import { encodeRequest, internalMessage } from '#libs/hosts/script-host';
import { ReplyWriter, type RequestScanner, replyLength } from '#libs/protocol/resp';
import { type ExecuteWriter, failedItemText, type TransactionItem } from '#libs/protocol/wire';
import { errorWord } from '../../context/error-word.js';
import type { TransactionOutcome } from '../../context/transaction-statistics.js';
import type { OperationRouter } from '../../routing/operation-router.js';
import { type ClientIdentity, identityOf } from '../../sessions/client-identity.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { TURN_REPLY_BYTES } from '../../sessions/input-pacing.js';
import { errorLine } from '../../sessions/reply-sink.js';
import { commandItem, type SessionTransaction, type SessionWatches } from '../../sessions/session-transaction.js';
import type { LocalTrace } from '../../tracing/local-traces.js';
import type { ClientTransactions } from '../../transactions/jobs/client-transactions.js';
import { Footprint, KEY_TOO_LONG } from '../../sessions/footprint.js';
import type { ScriptItems, ScriptLookup } from '../../scripts/script-items.js';
import type { Submission } from '../../transactions/jobs/submission.js';
import type { SubmittedRequest } from '../../transactions/jobs/single-item.js';
import type { Submitter } from '../../transactions/jobs/submitter.js';
import { acknowledge } from './acknowledgements.js';
import type { LocalCommands, LocalCommandsParts } from '../local/local-commands.js';
import type { RequestTracer } from '../tracing/request-tracer.js';
import type { TurnTasks } from './turn-tasks.js';

const MINUS = 0x2d;
const REPLY_TOO_LARGE =
  'ERR the transaction was executed, but its reply exceeds the output limit (limits.max_client_output_bytes)';
const TOO_MUCH_CODE = execAbortText('its script calls and their source exceed transactions.max_bytes');
const RULES_CHANGED =
  'NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. ' +
  'This command is no longer allowed for the following reason: no permission';
const DENIED_ACTIONS: Record<Denial['reason'], string> = {
  database: '',
  command: ' to execute the command or subcommand',
  key: ' to touch the specified keys',
  channel: ' to access one of the channels used as arguments',
  store: ' to access the store',
};

const EXEC_REQUEST = requestOfWords([latin1Bytes('EXEC')]);

/** Joins the replies of a transaction that needs only one step for that. */
const JOINED = new ReplyWriter(4_096);

/** The components that every entrance of a command uses. */
export interface DispatchParts extends LocalCommandsParts {
  readonly router: OperationRouter;
  readonly local: LocalCommands;
  readonly submitter: Submitter;
  readonly transactions: ClientTransactions;
  readonly scriptCalls: ScriptItems;
  readonly tasks: TurnTasks;
  readonly tracer: RequestTracer;
}

/** How a queued command gets its reply: from its item, as an error text, or by running on the gateway (undefined). */
type Source = TransactionItem | string | undefined;

/** Returns Redis's reply to an EXEC that is refused with this error. */
export function execAbortText(error: string): string {
  return `EXECABORT Transaction discarded because of: ${error.startsWith('ERR ') ? error.slice(4) : error}`;
}

export class QueuedTransaction implements Submission {
  readonly kind = 'multi';
  footprint!: Footprint;
  encoded: ExecuteWriter | undefined = undefined;
  messages: Uint8Array | undefined = undefined;
  readonly abortsOnError: boolean;
  private readonly session: GatewaySession;
  private readonly permissions: GatewaySession['permissions'];
  private readonly client: ClientIdentity;
  private readonly store: string;
  private readonly database: number;
  private readonly isResp3: boolean;
  /** Undefined if the queue is sent as it is. */
  private sources: Source[] | undefined = undefined;
  private knownItems: readonly TransactionItem[] | undefined = undefined;
  /** True if the replies are joined at the end of a turn, while the client's other commands wait. */
  isAlone: boolean;
  private commands: readonly Command[];
  private readonly count: number;
  /** False once the queue may belong to another transaction. */
  private hasQueue = true;
  /** The script fetches and watch requests that must end before the submission. */
  private awaited = 0;
  /** The script items and their sources, which can be far larger than the queued commands. */
  private scriptBytes = 0;
  private omittedSources: Set<Uint8Array> | undefined;
  /** The commands in {@link messages}, by index. */
  private relayed: Map<number, Uint8Array> | undefined = undefined;
  private confirmsSubscriptions = false;
  /** The replies of the items, which have been copied up to the first offset, and counted up to the second. */
  private itemReplies: Uint8Array = NO_BYTES;
  private copiedTo = 0;
  private countedTo = 0;
  private itemRepliesEnd = 0;
  private replies = JOINED;
  private replyBytes = 0;
  private next = 0;
  private owed = 0;

  constructor(
    private readonly parts: DispatchParts,
    readonly origin: SubmittedRequest,
    private readonly queue: SessionTransaction,
    private readonly watches: SessionWatches | undefined,
  ) {
    this.commands = queue.commands;
    this.count = queue.count;
    this.session = origin.session;
    this.permissions = origin.session.permissions;
    this.client = identityOf(origin.session);
    this.store = origin.session.store;
    this.database = origin.session.database;
    this.isResp3 = origin.session.isResp3;
    this.abortsOnError = origin.session.abortsOnError;
    // Monitors show the commands only if they run, and before the client's later ones.
    this.isAlone = parts.diagnostics.monitors.isActive;
  }

  start(): void {
    const { session, watches } = this;
    const { submitter, router } = this.parts;
    const { refusal } = submitter;
    if (refusal !== undefined || router.routing === undefined) return this.fail(refusal as string);
    if (watches !== undefined && watches.storeId !== session.storeId) return this.fail(execAbortText(ONE_STORE));
    if (watches?.refusal !== undefined) return this.fail(execAbortText(watches.refusal));
    const ready = watches === undefined ? this.queue.readyFootprint(session, router.routing) : undefined;
    if (ready !== undefined) return this.submitEncoded(ready, 0);
    this.footprint = new Footprint(router.routing, session.storeId);
    this.planAll();
  }

  /** Sends the queue as it is. `owed` counts the replies to MULTI and the queued commands that are not written yet. */
  submitEncoded(footprint: Footprint, owed: number): void {
    this.footprint = footprint;
    this.encoded = this.queue.request;
    this.owed = owed;
    this.session.owedReplies += owed;
    if (this.isAlone) this.session.schedule.holdLaterCommands();
    this.parts.submitter.submit(this);
  }

  /** The client's next transaction can then reuse the queue while it is in the processor's cache. */
  release(): void {
    const { session, queue, count, commands } = this;
    const { diagnostics, transactions } = this.parts;
    // Gateway commands, monitors and the audit read the queue in later turns.
    if (!this.hasQueue || this.isAlone) return;
    for (let i = 0; i < count; i++) if (commands[i].route === 'all') return;
    for (let i = 0; i < count; i++)
      if (diagnostics.wantsRequest()) diagnostics.show(session, commands[i], queue.scanAt(i));
    this.commands = queue.keptCommands();
    this.hasQueue = false;
    transactions.recycle(queue);
  }

  get items(): readonly TransactionItem[] {
    return (this.knownItems ??= this.queue.items(this.context));
  }

  private get context(): QueuedContext {
    return { database: this.database, isResp3: this.isResp3, databases: this.parts.context.settings.databases() };
  }

  private planAll(): void {
    const { watches, context } = this;
    const fetches: (() => void)[] = [];
    this.sources = [];
    for (let index = 0; index < this.count; index++) {
      if (!this.plan(this.sources, index, context, fetches)) return this.fail(execAbortText(KEY_TOO_LONG));
      if (this.hasTooMuchCode) return this.fail(TOO_MUCH_CODE);
    }
    const isPending = watches !== undefined && watches.pending > 0;
    this.awaited = fetches.length + (isPending ? 1 : 0);
    if (this.awaited > 0 || this.isAlone) this.session.schedule.holdLaterCommands();
    if (this.awaited === 0) return this.submit();
    if (isPending) watches.onSettled = () => this.onAwaited();
    for (const fetch of fetches) fetch();
  }

  /** Adds the source of a command's reply. Returns false if one of its keys is too long. */
  private plan(sources: Source[], index: number, context: QueuedContext, fetches: (() => void)[]): boolean {
    const { session, queue, footprint } = this;
    const { scriptCalls } = this.parts;
    const command = queue.commands[index];
    const request = queue.scanAt(index);
    const error = this.errorOf(command, request, context.database);
    if (error !== undefined) sources.push(error);
    else if (command.route !== 'gateway') {
      sources.push(commandItem(queue.bytesAt(index), context));
      return footprint.addRequest(command, request);
    } else if (isScriptCall(command)) {
      const found = scriptCalls.toItem(session, command, request, context);
      const onFetched = (build: () => ScriptLookup): void => {
        if (!this.hasTooMuchCode) sources[index] = this.counted(build());
        this.onAwaited();
      };
      if (typeof found === 'function') fetches.push(() => found(onFetched));
      sources.push(typeof found === 'function' ? '' : this.counted(found));
      return typeof found === 'string' || footprint.addRequest(command, request);
    } else {
      applyQueued(command, request, context);
      if (command.group === 'scripting') scriptCalls.beforeExec(session, command, request);
      sources.push(undefined);
      this.isAlone = true;
    }
    return true;
  }

  private counted(found: ScriptLookup): ScriptLookup {
    if (typeof found === 'string') return found;
    const { length, source } = found;
    this.scriptBytes += length;
    if (source === undefined || this.omittedSources?.has(source) === true) return found;
    (this.omittedSources ??= new Set()).add(source);
    this.scriptBytes += source.length;
    return found;
  }

  private get hasTooMuchCode(): boolean {
    return this.scriptBytes > this.parts.router.options.transactions.maxBytes;
  }

  /** The user's rules may have changed since the command was queued. */
  private errorOf(command: Command, request: RequestScanner, database: number): string | undefined {
    if (this.permissions !== undefined) {
      const { context, clock } = this.parts;
      const denial = context.denialOf(this.session, command, request, clock.wallMs(), 'multi', database);
      if (denial !== undefined) return RULES_CHANGED + DENIED_ACTIONS[denial.reason];
    }
    return arityMatches(command, request.count) ? queuedError(command) : wrongArityText(command);
  }

  private onAwaited(): void {
    if (--this.awaited > 0) return;
    if (this.hasTooMuchCode) this.fail(TOO_MUCH_CODE);
    else this.submit();
  }

  private submit(): void {
    const { footprint, watches } = this;
    if (watches?.isLost === true) return this.fail(errorText('WATCH_LOST'));
    if (this.abortsOnError) {
      const planned = (this.sources as Source[]).filter((source) => source !== undefined);
      const error = planned.find((source) => typeof source === 'string');
      if (error !== undefined) return this.fail(failedItemText(planned.indexOf(error) + 1, error));
    }
    const items: TransactionItem[] = [];
    if (watches !== undefined) {
      for (const watched of watches.items.values()) {
        for (const item of watched) {
          // The key may have moved since the WATCH.
          footprint.addPartition(footprint.routing.partitionOf(watches.storeId, item.key, 0, item.key.length));
          items.push(item);
        }
      }
    }
    for (const source of this.sources as Source[]) if (typeof source === 'object') items.push(source);
    this.knownItems = items;
    if (this.isAlone && items.length > 0) this.collectMessages();
    this.parts.submitter.submit(this);
  }

  /** A message that follows a large one or a change of the client's subscriptions must wait for it, and so stays at the gateway. */
  private collectMessages(): void {
    const { queue } = this;
    const relayed = new Map<number, Uint8Array>();
    for (const [index, source] of (this.sources as Source[]).entries()) {
      const { name, group, allowedWhileSubscribed } = queue.commands[index];
      if (source !== undefined || group !== 'pubsub') continue;
      if (allowedWhileSubscribed === true) break;
      if (!name.endsWith('publish')) continue;
      const request = queue.scanAt(index);
      const message = internalMessage(request, this.permissions?.channelPrefix);
      if (typeof message === 'string') break;
      const bytes = message === request ? queue.bytesAt(index) : encodeRequest(new ReplyWriter(0), message);
      if (!this.parts.submitter.relays(bytes)) break;
      relayed.set(index, bytes);
    }
    if (relayed.size === 0) return;
    this.relayed = relayed;
    this.messages = concatBytes([...relayed.values()]);
  }

  /** Only a commit ends the watches at the primaries. */
  onEnd(outcome: TransactionOutcome, buffer: Uint8Array, offset: number, length: number): void {
    if (outcome !== 'committed') {
      const nil = this.isResp3 ? '_\r\n' : '*-1\r\n';
      const error = errorWord(buffer, offset, length);
      for (let i = 0; i < this.count && outcome !== 'watch_failed'; i++) this.audit(i, error);
      this.endWatches();
      return this.finish(outcome === 'watch_failed' ? latin1Bytes(nil) : buffer.subarray(offset, offset + length));
    }
    const { isAlone } = this;
    if (isAlone) this.replies = new ReplyWriter(0);
    this.replies.reset();
    this.replies.arrayHeader(this.count);
    this.itemReplies = isAlone ? buffer.slice(offset, offset + length) : buffer;
    this.copiedTo = this.countedTo = isAlone ? 0 : offset;
    this.itemRepliesEnd = this.countedTo + length;
    if (isAlone) this.continueLater();
    else this.joinReplies();
  }

  /** The context of gateway commands is shared, so they run when no other command does. */
  private continueLater(): void {
    this.parts.tasks.add(this.session, () => this.joinReplies());
  }

  private joinReplies(): void {
    const { session, sources, queue } = this;
    const { diagnostics } = this.parts;
    const turnEndBytes = this.replyBytes + TURN_REPLY_BYTES;
    while (this.next < this.count) {
      const index = this.next++;
      const command = this.commands[index];
      diagnostics.countCall(session, command);
      if (sources === undefined || typeof sources[index] === 'object') {
        if (this.hasQueue && diagnostics.wantsRequest()) diagnostics.show(session, command, queue.scanAt(index));
        this.addItemReply(command);
      } else if (sources[index] !== undefined) this.addError(command, sources[index]);
      else {
        if (!this.runTraced(index)) return;
        if (this.replyBytes > turnEndBytes) return this.continueLater();
      }
    }
    this.copyItemReplies();
    if (this.exceedsLimit) session.onReplyTooLarge();
    if (this.confirmsSubscriptions) this.finishWhenListening();
    else this.finishJoined();
  }

  /** Separate, so that other transactions allocate no closure. */
  private finishWhenListening(): void {
    this.parts.context.whenListening(() => this.finishJoined());
  }

  private finishJoined(): void {
    if (this.exceedsLimit) this.finish(errorLine(REPLY_TOO_LARGE));
    else this.finish(this.replies.buffer, this.replies.length);
  }

  private get exceedsLimit(): boolean {
    return this.replyBytes > this.parts.router.options.maxClientOutputBytes;
  }

  /** Consecutive replies are copied together. */
  private addItemReply({ id, listsKeys }: Command): void {
    const { itemReplies, countedTo: at, itemRepliesEnd: end, permissions, store } = this;
    const length = this.next === this.count ? end - at : replyLength(itemReplies, at, end);
    assert(length > 0, 'a committed transaction has one reply for each item');
    this.audit(this.next - 1, errorWord(itemReplies, at, length));
    if (itemReplies[at] === MINUS) {
      this.parts.completions.countError(id, this.session.traffic);
      this.parts.statistics.countErrorReply(this.session, itemReplies, at, length);
    } else if (listsKeys !== undefined && !isListingFinal(listsKeys, permissions, store, this.itemDatabase)) {
      const reply = itemReplies.subarray(at, at + length);
      this.add(withoutHiddenKeys(reply, listsKeys, permissions, store, this.itemDatabase));
      this.copiedTo = at + length;
    }
    this.countedTo = at + length;
  }

  /** The database of the command whose reply is being added. */
  private get itemDatabase(): number {
    const item = this.sources?.[this.next - 1];
    return typeof item === 'object' && item.kind === 'command' ? item.database : this.database;
  }

  private audit(index: number, error: string): void {
    if (this.commands[index].route !== 'all') return;
    const command = auditedText(this.commands[index], this.queue.scanAt(index));
    const item = this.sources === undefined ? this.items[index] : this.sources[index];
    if (command === undefined || typeof item !== 'object' || item.kind !== 'command') return;
    this.parts.diagnostics.audit.onEnd(
      { command, client: this.client, store: this.store, database: item.database },
      error,
    );
  }

  private copyItemReplies(): void {
    const { copiedTo, countedTo } = this;
    this.copiedTo = countedTo;
    this.append(this.itemReplies, copiedTo, countedTo - copiedTo);
  }

  private addError({ id }: Command, text: string): void {
    this.parts.completions.countError(id, this.session.traffic);
    this.add(errorLine(text));
  }

  private runTraced(index: number): boolean {
    const { tracer } = this.parts;
    try {
      return this.runHere(index, tracer.enterQueued(this.queue.commands[index], this.origin.trace));
    } finally {
      tracer.leaveLocal();
    }
  }

  /** Runs a gateway command. Returns false if its reply comes later. */
  private runHere(index: number, trace: LocalTrace | undefined): boolean {
    const { session } = this;
    const { context, reply, local, diagnostics } = this.parts;
    const command = this.queue.commands[index];
    // Nothing would undo a subscription or tracking for a connection that is already closed.
    if (session.isClosed && (command.group === 'connection' || command.allowedWhileSubscribed === true)) return true;
    const request = this.queue.scanAt(index);
    const isRelayed = this.relayed?.has(index) === true;
    const awaitReply = local.run({ session, command, request, isQueued: true, isRelayed, trace });
    if (awaitReply === undefined) this.add(reply.buffer, 0, reply.length);
    if (diagnostics.wantsRequest()) diagnostics.show(session, command, request);
    if (context.channels.isConfirming) this.awaitListening();
    awaitReply?.(() => {
      this.add(reply.buffer, 0, reply.length);
      this.continueLater();
    });
    return awaitReply === undefined;
  }

  /** Messages for a new subscription must follow the reply that confirms it. */
  private awaitListening(): void {
    const { session } = this;
    this.confirmsSubscriptions = true;
    if (session.unanswered > 0) session.holdMessagesUntil(this.origin.position);
  }

  private add(buffer: Uint8Array, offset = 0, length = buffer.length): void {
    this.copyItemReplies();
    if (length > 0 && buffer[offset] === MINUS)
      this.parts.statistics.countErrorReply(this.session, buffer, offset, length);
    this.append(buffer, offset, length);
  }

  private append(buffer: Uint8Array, offset: number, length: number): void {
    this.replyBytes += length;
    if (!this.exceedsLimit) this.replies.bytes(buffer, offset, length);
  }

  private fail(text: string): void {
    this.parts.completions.countError(this.origin.command.id, this.session.traffic);
    this.endWatches();
    this.finish(errorLine(text));
  }

  private endWatches(): void {
    const { watches } = this;
    if (watches !== undefined) this.parts.transactions.endWatches(watches);
  }

  private finish(reply: Uint8Array, length = reply.length): void {
    const { session, command, sink, position } = this.origin;
    const { diagnostics, transactions } = this.parts;
    if (diagnostics.monitors.isActive) diagnostics.monitors.show(session, command, EXEC_REQUEST);
    session.owedReplies -= this.owed;
    if (this.owed > 0) acknowledge(session, (position - this.owed) >>> 0, this.owed);
    sink.onReply(position, reply, 0, length);
    this.replies.reset();
    if (this.hasQueue && this.awaited === 0) transactions.recycle(this.queue);
    this.hasQueue = false;
  }
}
