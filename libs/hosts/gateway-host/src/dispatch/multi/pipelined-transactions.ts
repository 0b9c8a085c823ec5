/**
 * Takes a transaction that arrives in one piece, as client libraries send it. The client is checked once, at MULTI. The
 * replies to MULTI and the queued commands are owed until EXEC has its reply, and are then written together with that.
 * Any other command, and the end of the input, settles the debt, and the transaction continues on the general path.
 */
import { arityMatches, type Command, exec, isQueueableStorage, multi } from '#libs/commands';
import { BOUNDS } from '#libs/foundation/kernel';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { SessionTransaction } from '../../sessions/session-transaction.js';
import { acknowledge, MAX_ACKNOWLEDGEMENTS } from './acknowledgements.js';
import { type DispatchParts, QueuedTransaction } from './queued-transaction.js';

export class PipelinedTransactions {
  /** The number of replies that are owed to {@link session}. They have no positions yet. */
  owed = 0;
  private maxOwed = 0;
  private session: GatewaySession | undefined = undefined;
  /** By command id, 1 for the storage commands that may be queued. */
  private readonly queueable: Uint8Array;

  constructor(private readonly parts: DispatchParts) {
    this.queueable = new Uint8Array(parts.commands.maxId + 1);
    for (const command of parts.commands.all()) this.queueable[command.id] = isQueueableStorage(command) ? 1 : 0;
  }

  /** Takes the next command while replies are owed. Returns false, with those written, if it needs the general path. */
  take(session: GatewaySession, command: Command | undefined, turnMs: number): boolean {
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

  /** Takes a MULTI that may begin a batch. Returns false if it needs the general path. */
  begin(session: GatewaySession): boolean {
    const { scanner, diagnostics, statistics, transactions, router } = this.parts;
    if (diagnostics.slow.isTimed(multi)) return false;
    this.maxOwed = Math.min(MAX_ACKNOWLEDGEMENTS, router.options.maxPipelinedCommands - session.unanswered - 1);
    if (this.maxOwed < 1) return false;
    statistics.localTimes.add(multi.id, statistics.traffic.of(session));
    diagnostics.countCall(session, multi, scanner);
    transactions.begin(session);
    this.session = session;
    this.owed = 1;
    return true;
  }

  private queue(session: GatewaySession, command: Command): boolean {
    const { scanner, transactions } = this.parts;
    // A storage command's gateway variant has the same id.
    if (command.route === 'gateway' || this.queueable[command.id] === 0) return false;
    if (!arityMatches(command, scanner.count) || !session.permits(command, scanner)) return false;
    if (this.owed === this.maxOwed || scanner.commandLength >= BOUNDS.largeBytes) return false;
    if (transactions.add(session, command, scanner) !== undefined) return false;
    this.owed++;
    return true;
  }

  private submit(session: GatewaySession, turnMs: number): boolean {
    const { parts, owed } = this;
    const { scanner, router, submitter, tracer, diagnostics, transactions } = parts;
    const queue = session.transaction as SessionTransaction;
    const footprint = router.routing && queue.readyFootprint(session, router.routing);
    if (scanner.count !== 1 || footprint === undefined || !submitter.needsOneStep(footprint)) return false;
    if (!session.permits(exec, scanner) || tracer.samplesNext(turnMs)) return false;
    this.owed = 0;
    this.session = undefined;
    diagnostics.countCall(session, exec);
    transactions.detach(session);
    const position = (session.takePositions(owed + 1) + owed) >>> 0;
    const origin = {
      session,
      command: exec,
      request: scanner,
      sink: session,
      position,
      startedMs: turnMs,
      flags: queue.levelFlags,
      trace: undefined,
    };
    new QueuedTransaction(parts, origin, queue, undefined).submitEncoded(footprint, owed);
    return true;
  }
}
