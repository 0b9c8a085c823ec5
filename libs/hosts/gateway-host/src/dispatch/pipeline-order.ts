/**
 * Enforces the order that each command's row states, so that a pipeline has the results of the same commands sent one by
 * one. A command that must wait returns to its connection's input, so its deadline has not begun.
 */
import {
  arityMatches,
  BY_KEYS,
  type Command,
  type CommandOrder,
  type CommandTable,
  consistency,
  exec,
  holdsFor,
  isQueued,
  isScriptCall,
  KeyIndexes,
  multi,
  type Request,
  WHOLE_CONNECTION,
} from '#libs/commands';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { RequestScanner } from '#libs/protocol/resp';
import type { OperationRouter } from '../routing/operation-router.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { CommandPlanner } from './command-planner.js';

/** The most consecutive calls of one command that are in flight, if they overlap only each other. */
export const MAX_SERIES_COMMANDS = 64;
/** Each of the three wrappers may be given once. A request with more is refused. */
const MAX_WRAPPERS = 3;

export class PipelineOrder {
  /** The wrapped command's part of the scanner's request. */
  private readonly wrapped = { buffer: NO_BYTES, count: 0, offsets: new Int32Array(16), lengths: new Int32Array(16) };
  private readonly keys = new KeyIndexes();

  constructor(
    private readonly table: CommandTable,
    private readonly scanner: RequestScanner,
    private readonly router: Pick<OperationRouter, 'routing'>,
    private readonly shared: { readonly isGathering: boolean },
    private readonly planner: Pick<CommandPlanner, 'makesAtomic'>,
  ) {}

  /** Returns false if the scanner's command must wait. It is then scanned again once the earlier commands have ended. */
  admit(session: GatewaySession, command: Command | undefined): boolean {
    const { pacing, flow } = session;
    if (flow.reads.hasAny && flow.inFlight === 0) flow.reads.clear();
    const isPlain =
      command?.order === BY_KEYS && pacing.series === undefined && !flow.isOrdered && !this.shared.isGathering;
    if (isPlain && !this.followsAnyRead(session, command, this.scanner)) return true;
    if (session.isSettled) pacing.series = undefined;
    if (session.isSettled || this.mayOverlap(session, command, this.scanner, 0, false)) return true;
    session.input.putBack(this.scanner);
    session.holdLaterCommands();
    return false;
  }

  /** Call this when a command has started, with the result of {@link orderOf}. */
  onStarted(session: GatewaySession, command: Command, order: CommandOrder): void {
    if (order.against === 'other-commands') session.pacing.series = command;
    else if (order.against === 'connection') session.holdLaterCommands();
  }

  private mayOverlap(
    session: GatewaySession,
    command: Command | undefined,
    request: Request,
    depth: number,
    hasOwnLevel: boolean,
  ): boolean {
    if (this.shared.isGathering) return command !== undefined && this.becomesTransaction(session, command, request);
    // A script's messages must not pass an earlier PUBLISH.
    if (session.hasCommandInTurn && command !== undefined && isScriptCall(command)) return false;
    if (command !== undefined && (hasOwnLevel || !this.ordersItself(session, command, request))) {
      if (this.followsCheckedRead(session, command, request)) return false;
      if (this.followsRead(session, command, request)) {
        session.flow.reads.onWriteBehind();
        return false;
      }
    }
    // Only a script may follow scripts that could use undeclared keys. See ScriptPipelines.
    if (session.flow.isOrdered) return command !== undefined && isScriptCall(command);
    const { series } = session.pacing;
    if (command === undefined) return series === undefined;
    const order = orderOf(command, request);
    if (order.against === 'wrapped') {
      if (request.count <= order.at || depth === MAX_WRAPPERS) return false;
      const inner = this.unwrap(request, order.at);
      return this.mayOverlap(
        session,
        this.table.lookup(inner),
        inner,
        depth + 1,
        hasOwnLevel || command === consistency,
      );
    }
    if (series !== undefined) return session.awaitedReplies < seriesLimit(series, command);
    if (order.against === 'keys' || order.against === 'nothing' || isOnlyQueued(session, command, request)) return true;
    return order.against === 'earlier-commands' && order.runsInTurn === true && !session.suppressesReplies;
  }

  private followsAnyRead(session: GatewaySession, command: Command, request: Request): boolean {
    if (this.ordersItself(session, command, request)) return false;
    return this.followsRead(session, command, request) || this.followsCheckedRead(session, command, request);
  }

  /** Whether the command becomes a checked read, or a transaction that waits for all earlier commands. */
  private ordersItself(session: GatewaySession, command: Command, request: Request): boolean {
    const { routing } = this.router;
    if (command.route !== 'split' || routing === undefined || !arityMatches(command, request.count)) return false;
    if (!this.planner.makesAtomic(session, this.scanner.commandLength)) return false;
    const { buffer, offsets, lengths, count } = request;
    const first = routing.partitionOf(session.storeId, buffer, offsets[1], lengths[1]);
    for (let i = 1 + command.keys.step; i < count; i += command.keys.step)
      if (routing.partitionOf(session.storeId, buffer, offsets[i], lengths[i]) !== first) return true;
    return false;
  }

  /** Whether the command may use a key of a read that may be repeated. */
  private followsCheckedRead({ checkedSlots, storeId }: GatewaySession, command: Command, request: Request): boolean {
    const { routing } = this.router;
    if (!checkedSlots.hasAny || routing === undefined) return false;
    if (command.route === 'gateway') return command === multi || isScriptCall(command);
    if (!arityMatches(command, request.count)) return false;
    const { keys } = this;
    const { buffer, offsets, lengths } = request;
    const count = keys.find(command, request);
    for (let i = 0; i < count; i++)
      if (checkedSlots.has(routing, routing.slotOf(storeId, buffer, offsets[keys.at(i)], lengths[keys.at(i)])))
        return true;
    return count === 0 || holdsFor(command.readsOtherKeys, request);
  }

  /** Whether the command does nothing but take part in a transaction, which may share the commit that is being gathered. */
  private becomesTransaction(session: GatewaySession, command: Command, request: Request): boolean {
    if (session.transaction !== undefined) return command === exec || isQueued(command, request);
    if (command.route === 'split') return this.planner.makesAtomic(session, this.scanner.commandLength);
    if (command.route !== 'key') return command === multi;
    return !command.keys.isSingleKey && command.order === BY_KEYS && command.blocking === undefined;
  }

  /** Whether the command may write to the partition of an unanswered read that has no ticket. */
  private followsRead({ flow: { reads }, storeId }: GatewaySession, command: Command, request: Request): boolean {
    if (!reads.hasAny) return false;
    if (command.route === 'gateway') return command === multi || isScriptCall(command);
    if (command.flags.includes('readonly') || !arityMatches(command, request.count)) return false;
    const { keys } = this;
    const { routing } = this.router;
    const { buffer, offsets, lengths } = request;
    const count = keys.find(command, request);
    for (let i = 0; i < count && routing !== undefined; i++) {
      if (reads.has(routing.partitionOf(storeId, buffer, offsets[keys.at(i)], lengths[keys.at(i)]))) return true;
    }
    return count === 0;
  }

  private unwrap({ buffer, count, offsets, lengths }: Request, at: number): Request {
    const { wrapped } = this;
    if (wrapped.offsets.length < count) {
      wrapped.offsets = new Int32Array(count);
      wrapped.lengths = new Int32Array(count);
    }
    for (let i = at; i < count; i++) {
      wrapped.offsets[i - at] = offsets[i];
      wrapped.lengths[i - at] = lengths[i];
    }
    wrapped.buffer = buffer;
    wrapped.count = count - at;
    return wrapped;
  }
}

/** Returns how many calls may be in flight if `next` joins the series of `last`, and 0 if it cannot. */
function seriesLimit(last: Command, next: Command): number {
  const { order } = next;
  const shared = order === last.order && order.against === 'other-commands' ? order.sharedSeries : undefined;
  return shared ?? (last === next ? MAX_SERIES_COMMANDS : 0);
}

/** Returns the order of one request. */
export function orderOf({ order }: Command, request: Request): CommandOrder {
  return order.against === 'earlier-commands' && order.when?.(request) === false ? WHOLE_CONNECTION : order;
}

function isOnlyQueued({ transaction }: GatewaySession, command: Command, request: Request): boolean {
  return transaction !== undefined && isQueued(command, request);
}
