/** Dispatches the command in the scanner: refuses it, runs it at the gateway, or sends it to the storage nodes of its keys. */
import {
  applyQueued,
  arityMatches,
  BY_KEYS,
  type Command,
  type CommandOrder,
  consistency,
  exec,
  isForListeners,
  isQueued,
  isScriptCall,
  missingDatabaseOf,
  missingDatabaseText,
  multi,
  notForListenersText,
  ONE_STORE,
  type StorageCommand,
  unknownCommandText,
  unknownLevelText,
  usesAllKeys,
  usesDatabase,
  wrongArityText,
} from '#libs/commands';
import { BOUNDS, DEFAULT_DATABASES, equalsIgnoreCase, errorText, latin1Bytes } from '#libs/foundation/kernel';
import { RequestScanner } from '#libs/protocol/resp';
import { OPERATION_FLAGS } from '#libs/protocol/wire';
import type { BlockedClients, BlockingRequest } from '../../blocking/blocked-clients.js';
import type { ClusterPort } from '../../cluster-port/cluster-port.js';
import type { CommandSplitter } from '../../routing/command-splitter.js';
import type { CheckedReads } from '../../transactions/jobs/checked-reads.js';
import { CommandPlan, levelFlagsIn } from '../planning/command-plan.js';
import { errorWord } from '../../context/error-word.js';
import { auditedCall } from '../../diagnostics/command-audit.js';
import type { HotReads } from '../../hot-reads/hot-reads.js';
import type { NearFilters } from '../../near-filter/near-filters.js';
import { underOnePlacement } from '../../relocation/one-placement.js';
import { NO_STORE_ID } from '../../sessions/client-state.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { errorLine, replyError, type ReplySink } from '../../sessions/reply-sink.js';
import { isTracingWrapper, notExplainableText, unwrap } from '../tracing/command-wrappers.js';
import type { AwaitReply } from '../local/local-commands.js';
import type { PipelineOrder } from '../planning/pipeline-order.js';
import { PipelinedTransactions } from '../multi/pipelined-transactions.js';
import { type DispatchParts, execAbortText, QueuedTransaction } from '../multi/queued-transaction.js';
import type { SessionTransaction } from '../../sessions/session-transaction.js';
import { KEY_TOO_LONG } from '../../sessions/footprint.js';
import { BatchExtender } from './batch-extender.js';
import type { ScriptFetch, ScriptLookup } from '../../scripts/script-items.js';
import type { SubmittedCall, SubmittedRequest } from '../../transactions/jobs/single-item.js';
import { withVisibleKeys } from './visible-keys.js';

/** Redis closes a connection that sends one of these, because it is an HTTP request. */
const HTTP_WORDS = ['post', 'host:'];

/** Redis treats a monitor as a replica, hence the wording. */
const NOT_FOR_MONITORS = "ERR Replica can't interact with the keyspace";
const EARLIER_ERRORS = 'EXECABORT Transaction discarded because of previous errors.';
const QUEUED = latin1Bytes('+QUEUED\r\n');
const NESTED_LEVEL = 'ERR CONSISTENCY: a command has one level';

export interface CommandRunnerParts extends DispatchParts {
  readonly port: ClusterPort | undefined;
  readonly near: NearFilters;
  readonly hot: HotReads;
  readonly splitter: CommandSplitter;
  readonly checkedReads: CheckedReads;
  readonly blocked: BlockedClients;
}

export class CommandRunner {
  private readonly plan: CommandPlan;
  private readonly extender: BatchExtender;
  readonly pipelined: PipelinedTransactions;
  /** Set only while the gateway is loading, or a test makes commands fail. Returns the error that refuses a command. */
  injectError: ((command: Command, session: GatewaySession) => string | undefined) | undefined = undefined;

  constructor(
    private readonly parts: CommandRunnerParts,
    private readonly order: PipelineOrder,
  ) {
    this.plan = new CommandPlan(parts.commands, parts.scanner, parts.router);
    this.extender = new BatchExtender(parts);
    this.pipelined = new PipelinedTransactions(parts);
  }

  /** Call this before each chunk of a session's input is executed. */
  beginInput(session: GatewaySession): void {
    this.extender.close();
    this.pipelined.settle();
    this.parts.hot.beginInput();
    this.parts.tracer.beginInput(session);
    this.parts.submitter.shared.beginInput(session);
  }

  endInput(): void {
    this.pipelined.settle();
    this.parts.submitter.shared.endInput();
  }

  /** Returns true if the scanner's command has joined the client's command batch, and needs no {@link run}. */
  extendBatch(session: GatewaySession, turnMs: number): boolean {
    return !this.order.isGated && this.extender.extend(session, turnMs);
  }

  /**
   * Returns false if the command must wait, and has returned to its input. `turnMs` and
   * `wallMs` are the monotonic and the wall-clock time of the turn.
   */
  run(session: GatewaySession, turnMs: number, wallMs: number): boolean {
    const command = this.parts.commands.lookupOffered(this.parts.scanner);
    this.extender.close();
    if (this.pipelined.owed > 0 && this.pipelined.take(session, this.order.isGated ? undefined : command, turnMs)) {
      session.countCommand((command as Command).name);
      return true;
    }
    this.plan.read(session, command);
    if (!this.order.admit(session, this.plan)) return false;
    this.start(session, command, turnMs, wallMs, false);
    return true;
  }

  /** A wrapped command is never redirected. */
  private start(
    session: GatewaySession,
    command: Command | undefined,
    turnMs: number,
    wallMs: number,
    isWrapped: boolean,
  ): void {
    const { scanner, port, router } = this.parts;
    // The wrapper has been removed from the scanner, which has moved the arguments.
    if (isWrapped) this.plan.read(session, command);
    session.countCommand(command?.name ?? session.lastCommandName);
    session.tracking?.beginCommand(command, session.transaction !== undefined);
    session.lastCommandAtMs = wallMs;
    if (command === undefined) return this.refuseUnknown(session);
    const refusal = this.refusalOf(session, command, wallMs);
    if (refusal !== undefined) return this.refuse(session, refusal, command);
    if (session.transaction !== undefined) {
      if (command === exec) return this.runQueued(session, session.transaction, turnMs);
      if (isQueued(command, scanner)) return this.queue(session, command);
    } else if (port !== undefined && !isWrapped) {
      const reads = this.plan.mayAskReplica ? router.reads : undefined;
      const redirect = port.redirectOf(session, command, scanner, reads);
      if (redirect !== undefined) return this.refuse(session, redirect, command);
    }
    if (command.route !== 'gateway') {
      this.send(session, command, turnMs, isWrapped);
      if (command.order !== BY_KEYS) session.schedule.onStarted(command, command.order);
    } else if (command === multi && this.mayBatch(session, isWrapped) && this.pipelined.begin(session)) return;
    else if (isScriptCall(command)) this.runScript(session, command, turnMs);
    else if (command === consistency && scanner.count > 2) this.runAtLevel(session, turnMs, wallMs);
    else if (isTracingWrapper(command)) this.runWrapped(session, command, turnMs, wallMs);
    else if (this.isExplaining) this.refuse(session, notExplainableText(command), command);
    else this.runHere(session, command, turnMs);
  }

  /** The gateway's admission step. Returns the error if the client may not run the command. */
  private refusalOf(session: GatewaySession, command: Command, wallMs: number): string | undefined {
    const { scanner, context, router } = this.parts;
    if (!arityMatches(command, scanner.count) && !failsAtExec(session, command, scanner.count))
      return wrongArityText(command);
    if (!session.authenticated && !command.flags.includes('no_auth')) return errorText('NO_AUTH');
    const denial = session.permissions && context.refusalOf(session, command, scanner, wallMs);
    if (denial !== undefined) return denial;
    if (session.subscriptions !== undefined && session.protocol === 2 && !isForListeners(command))
      return notForListenersText(command);
    const injected = this.injectError?.(command, session);
    if (injected !== undefined) return injected;
    if (session.storeId === NO_STORE_ID && usesDatabase(command))
      return router.routing ? `${errorText('UNKNOWN_STORE')} '${session.store}'` : errorText('CLUSTER_DOWN');
    if (this.lacksDatabase(session) && usesDatabase(command))
      return router.routing
        ? missingDatabaseText(session.missingDatabase ?? session.database)
        : errorText('CLUSTER_DOWN');
    return session.isMonitor && (command.route !== 'gateway' || isScriptCall(command)) ? NOT_FOR_MONITORS : undefined;
  }

  /** A database that was selected is missing if the number has been lowered, or was not yet known then. */
  private lacksDatabase({ database, missingDatabase }: GatewaySession): boolean {
    return missingDatabase !== undefined || database >= (this.parts.router.routing?.databases ?? DEFAULT_DATABASES);
  }

  /** Whether the checks that this command has passed also stand for the client's next commands in the same input. */
  private mayBatch(session: GatewaySession, isWrapped: boolean): boolean {
    const { port, near, router, tracer, diagnostics } = this.parts;
    const examinesCommands =
      port !== undefined ||
      this.lacksDatabase(session) ||
      near.isActive ||
      router.reads.isActive ||
      diagnostics.monitors.isActive ||
      this.injectError !== undefined;
    return !isWrapped && !examinesCommands && tracer.followsOnlySamples && session.isBatchable;
  }

  private get isExplaining(): boolean {
    return this.parts.tracer.caller?.isExplained === true;
  }

  /** Queues a command after MULTI. It counts as a call once it runs. */
  private queue(session: GatewaySession, command: Command): void {
    const { scanner, transactions, tracer, context } = this.parts;
    if (this.isExplaining)
      return this.refuse(session, 'ERR EXPLAIN inside a transaction applies to EXEC only', command);
    // At EXEC, the commands after a failed SELECT would run in the previous database.
    const missing = command.name === 'select' ? missingDatabaseOf(scanner, context.settings) : undefined;
    if (missing !== undefined) {
      session.missingDatabase = missing;
      return this.refuse(session, missingDatabaseText(missing), command);
    }
    const leavesStore = command.name === 'auth' && this.parts.context.leavesStore(session, scanner);
    const refusal = leavesStore ? ONE_STORE : transactions.queue(session, command, scanner);
    if (refusal !== undefined) return this.refuse(session, refusal, command);
    if (command.name === 'select') {
      const queued = { database: session.nextDatabase, isResp3: false, databases: context.settings.databases() };
      applyQueued(command, scanner, queued);
      (session.transaction as SessionTransaction).selected = queued.database;
    }
    tracer.logLocal(session, command)?.onReply(QUEUED);
    session.answer(QUEUED, QUEUED.length);
  }

  /** EXEC runs at its own consistency level if it has one, and otherwise at that of MULTI. */
  private runQueued(session: GatewaySession, transaction: SessionTransaction, turnMs: number): void {
    const { transactions, diagnostics, scanner } = this.parts;
    if (transaction.isAborted) {
      transactions.discard(session);
      diagnostics.countCall(session, exec, scanner);
      return this.answerError(session, EARLIER_ERRORS, exec);
    }
    diagnostics.countCall(session, exec);
    const { watches, levelFlags } = session;
    const flags = levelFlags === session.defaultLevelFlags ? transaction.levelFlags : levelFlags;
    transactions.detach(session);
    session.levelFlags = flags;
    const origin = this.beginUnit(session, exec, turnMs);
    session.levelFlags = levelFlags;
    new QueuedTransaction(this.parts, origin, transaction, watches).start();
  }

  /** Takes the place of a transaction or script in the order of replies, and begins its trace. */
  private beginUnit(session: GatewaySession, command: Command, startedMs: number): SubmittedRequest {
    const { router, tracer, scanner } = this.parts;
    const wantsReply = session.takeWantsReply();
    if (!wantsReply) session.readsPrimary = true;
    const position = wantsReply ? session.takePosition() : 0;
    router.fields.trace = undefined;
    const sink = tracer.follow(wantsReply ? session : session.awaitUnwanted(), session, command, startedMs);
    const { trace } = router.fields;
    return { session, command, request: scanner, sink, position, startedMs, flags: session.levelFlags, trace };
  }

  /** Runs EVAL, FCALL or one of their forms as a transaction. */
  private runScript(session: GatewaySession, command: Command, turnMs: number): void {
    const { scanner, submitter, scriptCalls, diagnostics } = this.parts;
    const { refusal } = submitter;
    if (refusal !== undefined) return this.refuse(session, refusal, command);
    diagnostics.countCall(session, command, scanner);
    const submitted = this.beginUnit(session, command, turnMs);
    const found = scriptCalls.toItem(session, command, scanner, session);
    if (typeof found === 'function') this.fetchScript(submitted, found);
    else this.submitScript(submitted, found);
  }

  private fetchScript(submitted: SubmittedRequest, fetch: ScriptFetch): void {
    const { scanner } = this.parts;
    const request = new RequestScanner();
    const bytes = scanner.buffer.slice(scanner.commandOffset, scanner.commandOffset + scanner.commandLength);
    request.scan(bytes, 0, bytes.length);
    submitted.session.schedule.holdLaterCommands();
    fetch((build) => {
      this.submitScript({ ...submitted, request, startedMs: this.parts.clock.monotonicMs() }, build());
    });
  }

  private submitScript(submitted: SubmittedRequest, found: ScriptLookup): void {
    if (typeof found === 'string') this.fail(submitted, found);
    else this.parts.submitter.submitRequest(submitted, found, this.parts.scriptCalls);
  }

  /** Runs the command inside TRACEPARENT or EXPLAIN. */
  private runWrapped(session: GatewaySession, wrapper: Command, turnMs: number, wallMs: number): void {
    const { scanner, tracer } = this.parts;
    const outer = tracer.caller;
    const inner = unwrap(wrapper, scanner, outer);
    if (typeof inner === 'string') return this.refuse(session, inner, wrapper);
    this.parts.diagnostics.countCall(session, wrapper);
    tracer.caller = inner;
    try {
      this.start(session, this.parts.commands.lookupOffered(scanner), turnMs, wallMs, true);
    } finally {
      tracer.caller = outer;
    }
  }

  /** Runs the command inside CONSISTENCY at the given level. */
  private runAtLevel(session: GatewaySession, turnMs: number, wallMs: number): void {
    const { scanner, commands } = this.parts;
    const levelFlags = levelFlagsIn(scanner);
    if (levelFlags === undefined) return this.refuse(session, unknownLevelText(scanner, 1), consistency);
    scanner.dropArguments(2);
    const inner = commands.lookupOffered(scanner);
    if (inner === consistency) return this.refuse(session, NESTED_LEVEL, consistency);
    this.parts.diagnostics.countCall(session, consistency);
    session.levelFlags = levelFlags;
    this.start(session, inner, turnMs, wallMs, true);
    session.levelFlags = session.defaultLevelFlags;
  }

  /** A web page can make a browser send commands as HTTP headers, so such a connection is closed, as in Redis. */
  private refuseUnknown(session: GatewaySession): void {
    const { scanner, commands, logger } = this.parts;
    const [offset] = scanner.offsets;
    const [length] = scanner.lengths;
    const isHttp = HTTP_WORDS.some((word) => equalsIgnoreCase(scanner.buffer, offset, length, word));
    if (!isHttp) return this.refuse(session, unknownCommandText(commands, scanner), undefined);
    logger.log(
      'WARN',
      'RESP_SERVER',
      `${session.remoteAddress} speaks HTTP to the RESP port: possibly an attack, closed`,
    );
    this.parts.context.closeClient(session.id);
  }

  /** Replies with an error instead of running the command. That fails an open transaction, and for EXEC ends it. */
  refuse(session: GatewaySession, text: string, command: Command | undefined): void {
    if (command !== undefined) this.parts.diagnostics.countCall(session, command);
    this.refuseCounted(session, text, command);
  }

  private refuseCounted(session: GatewaySession, text: string, command: Command | undefined): void {
    const { statistics, transactions } = this.parts;
    if (command !== undefined) statistics.countRejection(session, command.id);
    if (command === exec) transactions.discard(session);
    else if (session.transaction !== undefined) transactions.abort(session, session.transaction);
    this.answerError(session, command === exec ? execAbortText(text) : text, command);
  }

  private answerError(session: GatewaySession, text: string, command: Command | undefined): void {
    const line = errorLine(text);
    if (command !== undefined) this.parts.completions.countError(command.id, session.traffic);
    this.parts.tracer.logLocal(session, command)?.onReply(line);
    session.answer(line, line.length);
  }

  /** As {@link answerError}, for a command that has its place in the order of replies. */
  private fail(call: BlockingRequest | SubmittedRequest, text: string): void {
    this.parts.completions.countError(call.command.id, call.session.traffic);
    replyError(call, text);
  }

  private runHere(session: GatewaySession, command: Command, turnMs: number): void {
    const { context, scanner: request, reply, statistics, diagnostics, tracer, local } = this.parts;
    const modeBefore = session.replyMode;
    const order = this.plan.order as CommandOrder;
    diagnostics.countCall(session, command, request);
    statistics.localTimes.add(command.id, statistics.traffic.of(session));
    try {
      const trace = tracer.enterLocal(session, command, turnMs);
      const logged = tracer.logLocal(session, command, trace);
      const awaitReply = local.run({ session, command, request, isQueued: false, trace, logged });
      request.authenticated = session.authenticated;
      if (awaitReply !== undefined) return this.answerLater(session, awaitReply, order);
      session.pacing.countLocalReply(reply.length);
      if (context.channels.isConfirming) return this.confirmSubscriptions(session);
      if (reply.length > 0 && (modeBefore === 'on' || session.replyMode === 'on')) {
        session.onReply(session.takePosition(), reply.buffer, 0, reply.length);
      }
      const setsMode = command.name === 'client|reply' && reply.length === 0;
      if (modeBefore === 'skip' && session.replyMode === 'skip' && !setsMode) session.replyMode = 'on';
    } finally {
      tracer.leaveLocal();
      session.schedule.onStarted(command, order);
    }
  }

  /** CLIENT REPLY suppresses neither messages nor the confirmations of subscriptions. */
  private confirmSubscriptions(session: GatewaySession): void {
    const { context, reply } = this.parts;
    session.takeWantsReply();
    const position = session.takePosition();
    session.holdMessagesUntil(position);
    const answer = reply.toBytes();
    context.whenListening(() => session.onReply(position, answer, 0, answer.length));
  }

  /** Reserves the command's position for a reply that is built later. */
  private answerLater(session: GatewaySession, awaitReply: AwaitReply, { against }: CommandOrder): void {
    const { reply } = this.parts;
    const wantsReply = session.takeWantsReply();
    const position = wantsReply ? session.takePosition() : 0;
    const sink = wantsReply ? session : session.awaitUnwanted();
    const isPassable = against === 'earlier-commands';
    if (isPassable) session.schedule.passable++;
    if (against === 'nothing') session.schedule.holdLaterCommands();
    awaitReply(() => {
      if (isPassable) session.schedule.passable--;
      session.pacing.countLocalReply(reply.length);
      sink.onReply(position, reply.buffer, 0, reply.length);
    });
  }

  /** Returns true if a near filter shows that the command's key is absent, and the client has its reply. */
  private answerFromFilter(session: GatewaySession, command: StorageCommand): boolean {
    const reply = this.parts.near.intercept(session, command);
    if (reply === undefined || this.isExplaining) return false;
    const logged = this.parts.tracer.logLocal(session, command);
    logged?.onFiltered();
    logged?.onReply(reply);
    session.answer(reply, reply.length);
    return true;
  }

  /** Returns true if the gateway has a leased reply to the read, and the client has got it. */
  private answerHot(session: GatewaySession, command: StorageCommand, turnMs: number): boolean {
    const { hot, scanner, tracer, statistics } = this.parts;
    if (session.replyMode !== 'on' || this.isExplaining || !hot.find(session, command, scanner, this.plan.keys))
      return false;
    const { buffer, offset, length } = hot.reply;
    const position = session.takePosition();
    session.schedule.uses?.record(position, undefined);
    session.pacing.countLocalReply(length);
    statistics.localTimes.add(command.id, statistics.traffic.of(session));
    statistics.observeLatency(command.id, 0);
    tracer.follow(session, session, command, turnMs, true).onReply(position, buffer, offset, length);
    return true;
  }

  private send(session: GatewaySession, command: StorageCommand, turnMs: number, isWrapped: boolean): void {
    const { scanner, router, tracer, diagnostics, near } = this.parts;
    const { keys, isWrite, mayAskReplica } = this.plan;
    diagnostics.countCall(session, command, scanner);
    if (near.isActive && this.answerFromFilter(session, command)) return;
    if (router.routing === undefined) return this.refuseCounted(session, errorText('CLUSTER_DOWN'), command);
    if (keys.hasLongKey) return this.refuseCounted(session, KEY_TOO_LONG, command);
    if (this.plan.isRead && this.answerHot(session, command, turnMs)) return;
    const wantsReply = session.takeWantsReply();
    const position = wantsReply ? session.takePosition() : 0;
    if (wantsReply && this.plan.namesAllKeys) session.schedule.uses?.record(position, keys);
    const flags = session.levelFlags | (session.isResp3 ? OPERATION_FLAGS.resp3 : 0);
    router.prepare(command.id, flags, session.storeId, session.database, session.flow);
    router.setCommand(scanner.buffer, scanner.commandOffset, scanner.commandLength);
    const sink = tracer.follow(wantsReply ? session : session.awaitUnwanted(), session, command, turnMs);
    if (router.authors.isActive && (isWrite || command.showsAuthors === true))
      router.setAuthor(router.authors.of(session, session.storeId));
    // Without the reply, the session cannot know when replicas have the write.
    if (isWrite && !wantsReply) session.readsPrimary = true;
    if (command.blocking !== undefined && this.block({ session, command, request: scanner, sink, position })) return;
    session.tracking?.mark(router.fields, command, scanner, position);
    if (command.route !== 'key' || !command.keys.isSingleKey) {
      const { trace } = router.fields;
      const outer = this.wrapSink(sink, session, command);
      return this.sendToSeveral({
        session,
        command,
        request: scanner,
        sink: outer,
        position,
        startedMs: turnMs,
        flags,
        trace,
      });
    }
    const partition = keys.partitions[0];
    if (isWrite) {
      if (session.reads !== undefined) router.reads.beforeWrite(session, partition);
      session.noteWrite(partition);
    }
    if (router.fields.length >= BOUNDS.largeBytes) this.sendLarge(session, sink, position, partition);
    else if (mayAskReplica && router.reads.isActive && router.reads.send(session, sink, position, partition, turnMs))
      return;
    else if (sink !== session || !router.runs.send(session, position, partition, turnMs, scanner))
      router.send(sink, position, partition, turnMs);
    else if (session.schedule.keys !== undefined || session.schedule.checked.hasAny) return;
    else if (command.order === BY_KEYS && this.mayBatch(session, isWrapped)) this.extender.open(session, isWrite);
  }

  /** Sends a command that may have several keys, or has none. */
  private sendToSeveral(call: SubmittedCall): void {
    const { router, splitter, checkedReads, submitter, port } = this.parts;
    const { way, keys, isWrite } = this.plan;
    const { session, command } = call;
    if (isWrite && session.reads !== undefined) router.reads.beforeWrite(session);
    if (way === 'checked') checkedReads.send(call, keys);
    else if (way === 'executed' || way === 'committed') submitter.submitPlanned(call, keys);
    else splitter.send(call, keys, port?.scopeOf(session, command));
  }

  /** Adds the steps that the reply to a command for all keys must pass. */
  private wrapSink(client: ReplySink, session: GatewaySession, command: StorageCommand): ReplySink {
    const { router, tracer, context } = this.parts;
    let sink = command.listsKeys === undefined ? client : withVisibleKeys(client, session, command.listsKeys);
    if (command.route !== 'all') return sink;
    this.parts.hot.reportReads();
    sink = context.procedures.withIndexesFlushed(sink, session, command, tracer.continuationOf(router.fields.trace));
    sink = this.audited(sink, session, command);
    return usesAllKeys(command) ? underOnePlacement(sink, router, command) : sink;
  }

  private audited(sink: ReplySink, session: GatewaySession, command: Command): ReplySink {
    const call = auditedCall(session, command, this.parts.scanner);
    if (call === undefined) return sink;
    const onReply: ReplySink['onReply'] = (position, buffer, offset, length) => {
      this.parts.diagnostics.audit.onEnd(call, errorWord(buffer, offset, length));
      sink.onReply(position, buffer, offset, length);
    };
    return { onReply };
  }

  /** Returns false if the request does not ask to block. */
  private block(asked: BlockingRequest): boolean {
    const plan = asked.command.blocking?.plan(asked.request);
    if (plan === undefined) return false;
    const error = typeof plan === 'string' ? plan : this.parts.blocked.begin(asked, plan);
    if (error !== undefined) this.fail(asked, error);
    return true;
  }

  /** A large command uses a link of its own, so it waits for the replies to its client's earlier commands. */
  private sendLarge(session: GatewaySession, client: ReplySink, position: number, partition: number): void {
    const { router, clock, near } = this.parts;
    const sink = near.isActive ? near.noteOnReply(client, session.storeId, partition) : client;
    const command = router.large.take(partition);
    const send = (): void => router.large.send(command, sink, position, clock.monotonicMs());
    if (session.schedule.hasEndedAllBut(1)) send();
    else session.schedule.sendLarge = send;
  }
}

/** Redis queues an MSET whose last key has no value, and reports the error at EXEC. */
function failsAtExec({ transaction }: GatewaySession, { arity }: Command, count: number): boolean {
  return transaction !== undefined && arity < 0 && count >= -arity;
}
