/**
 * Takes a transaction that arrives in one piece, as client libraries send it. The client is checked once, at MULTI. The
 * replies to MULTI and the queued commands are owed until EXEC has its reply, and are then written together with that.
 * Any other command, and the end of the input, settles the debt, and the transaction continues on the general path.
 */
import { arityMatches, type Command, type CommandTable, exec, isQueueableStorage, multi } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import type { RequestScanner } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { SessionTransaction } from '../sessions/session-transaction.js';
import { acknowledge, MAX_ACKNOWLEDGEMENTS, PlainTransaction } from './plain-transaction.js';
import type { QueuedTransactionParts } from './queued-transaction.js';
import type { RequestTracer } from './request-tracer.js';

export interface PipelinedTransactionsParts extends QueuedTransactionParts {
  readonly table: CommandTable;
  readonly scanner: RequestScanner;
  readonly port: object | undefined;
  readonly tracer: RequestTracer;
}

export class PipelinedTransactions {
  /** The number of replies that are owed to {@link session}. They have no positions yet. */
  owed = 0;
  private maxOwed = 0;
  private session: GatewaySession | undefined = undefined;
  /** By command id, 1 for the storage commands that may be queued. */
  private readonly queueable: Uint8Array;

  constructor(private readonly parts: PipelinedTransactionsParts) {
    this.queueable = new Uint8Array(parts.table.maxId + 1);
    for (const command of parts.table.all()) this.queueable[command.id] = isQueueableStorage(command) ? 1 : 0;
  }

  /** Returns false, with all owed replies written, if the scanner's command needs the general path. */
  take(session: GatewaySession, command: Command | undefined, turnMs: number, wallMs: number): boolean {
    if (this.owed === 0) return command === multi && this.begin(session, wallMs);
    if (command === exec ? this.submit(session, turnMs) : command !== undefined && this.queue(session, command))
      return true;
    this.settle();
    return false;
  }

  /** Writes the owed replies. Call this after each chunk of input. */
  settle(): void {
    const { owed, session } = this;
    if (session === undefined) return;
    this.owed = 0;
    this.session = undefined;
    acknowledge(session, session.takePositions(owed), owed);
  }

  private begin(session: GatewaySession, wallMs: number): boolean {
    const { scanner, port, tracer, diagnostics, statistics, transactions, router } = this.parts;
    if (scanner.count !== 1 || !isPlain(session) || port !== undefined || !tracer.followsOnlySamples) return false;
    if (diagnostics.monitors.isActive || diagnostics.slow.isTimed(multi)) return false;
    this.maxOwed = Math.min(MAX_ACKNOWLEDGEMENTS, router.options.maxPipelinedCommands - session.unanswered - 1);
    if (this.maxOwed < 1) return false;
    session.countCommand(multi.name);
    session.lastCommandAtMs = wallMs;
    statistics.requests[multi.id]++;
    statistics.localTimes.add(multi.id);
    diagnostics.observe(session, multi, scanner);
    transactions.begin(session);
    this.session = session;
    this.owed = 1;
    return true;
  }

  private queue(session: GatewaySession, command: Command): boolean {
    const { scanner, transactions } = this.parts;
    // A storage command's gateway variant has the same id.
    if (command.route === 'gateway' || this.queueable[command.id] === 0) return false;
    if (!arityMatches(command, scanner.count)) return false;
    if (this.owed === this.maxOwed || scanner.commandLength >= BOUNDS.largeBytes) return false;
    if (transactions.add(session, command, scanner) !== undefined) return false;
    session.countCommand(command.name);
    this.owed++;
    return true;
  }

  private submit(session: GatewaySession, turnMs: number): boolean {
    const { parts } = this;
    const { scanner, router, submitter, tracer, statistics, transactions } = parts;
    const queue = session.transaction as SessionTransaction;
    const footprint = router.routing && queue.readyFootprint(session, router.routing);
    if (scanner.count !== 1 || footprint === undefined || !submitter.needsOneStep(footprint)) return false;
    if (tracer.samplesNext(turnMs)) return false;
    this.owed = 0;
    this.session = undefined;
    session.countCommand(exec.name);
    statistics.requests[exec.id]++;
    transactions.detach(session);
    submitter.submit(new PlainTransaction(parts, session, turnMs, queue, footprint));
    return true;
  }
}

/** Whether the client may run every command, and uses no feature that examines commands or replies. */
function isPlain(session: GatewaySession): boolean {
  return (
    session.authenticated &&
    session.permissions === undefined &&
    session.transaction === undefined &&
    session.watches === undefined &&
    session.subscriptions === undefined &&
    session.tracking === undefined &&
    session.replyMode === 'on' &&
    !session.isMonitor
  );
}
