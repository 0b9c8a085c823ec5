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
  isQueued,
  isScriptCall,
  multi,
  type Request,
  WHOLE_CONNECTION,
} from '#libs/commands';
import { NO_BYTES } from '#libs/foundation/kernel';
import type { RequestScanner } from '#libs/protocol/resp';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { KeysInFlight } from '../../sessions/schedule.js';
import type { CommandPlan } from './command-plan.js';
import type { RequestKeys } from '../../sessions/request-keys.js';

/** The most consecutive calls of one command that are in flight, if they overlap only each other. */
export const MAX_SERIES_COMMANDS = 64;
/** Each of the three wrappers may be given once. A request with more is refused. */
const MAX_WRAPPERS = 3;

export class PipelineOrder {
  /** The wrapped command's part of the scanner's request. */
  private readonly wrapped = { buffer: NO_BYTES, count: 0, offsets: new Int32Array(16), lengths: new Int32Array(16) };

  constructor(
    private readonly table: CommandTable,
    private readonly scanner: RequestScanner,
    private readonly plan: CommandPlan,
  ) {}

  /** Returns false if the scanner's command must wait. It is then scanned again once the earlier commands have ended. */
  admit(session: GatewaySession, command: Command | undefined): boolean {
    const overlap = session.schedule.keys;
    session.schedule.forgetEnded();
    if (overlap === undefined ? this.mayStart(session, command) : this.mayStartBeside(session, overlap, command))
      return true;
    if (session.schedule.isGathering) session.schedule.keys ??= new KeysInFlight();
    session.input.putBack(this.scanner);
    session.schedule.holdLaterCommands();
    return false;
  }

  /** Call this when a command has started, with the result of {@link orderOf}. */
  onStarted(session: GatewaySession, command: Command, order: CommandOrder): void {
    if (order.against === 'other-commands') session.schedule.series = command;
    else if (order.against === 'connection') session.schedule.holdLaterCommands();
  }

  private mayStart(session: GatewaySession, command: Command | undefined): boolean {
    const { series, scripts } = session.schedule;
    const isPlain =
      command?.order === BY_KEYS && series === undefined && scripts === undefined && !session.schedule.isGathering;
    if (isPlain && !this.followsRead(session, command, this.scanner, false)) return true;
    return session.schedule.isSettled || this.mayOverlap(session, command, this.scanner, 0, false);
  }

  /**
   * Lets the commit of writes such as DEL run beside the connection's earlier plain commands and its later reads, if they have
   * other keys. Later writes wait, because they often announce the data, as an LPUSH after an MSET does.
   */
  private mayStartBeside(session: GatewaySession, overlap: KeysInFlight, command: Command | undefined): boolean {
    const { used, committing: written } = overlap;
    const isPlain = command?.order === BY_KEYS && command.route !== 'gateway' && command.blocking === undefined;
    const keys = isPlain && session.transaction === undefined ? this.keys : undefined;
    const isRead = command?.flags.includes('readonly') === true;
    const isAtomic = command?.route === 'split' && this.plan.isMadeAtomic;
    const joins = written.hasAny
      ? session.schedule.isGathering
      : !session.schedule.isGathering && !overlap.hasOthers && !isRead && keys?.spans;
    if (keys !== undefined && isAtomic && joins === true && !used.meets(keys)) {
      written.add(keys);
      return true;
    }
    if (keys !== undefined && written.hasAny && isRead && command?.route === 'key' && command.keys.isSingleKey) {
      if (written.meets(keys) || session.schedule.checked.meets(keys)) return false;
    } else {
      if (written.hasAny && (used.hasAny || !session.schedule.isGathering)) return false;
      // The commit has no commands beside it yet, so it can still hold all later ones.
      written.clear();
      if (!this.mayStart(session, command)) return false;
    }
    if (keys === undefined) overlap.hasOthers = true;
    else used.add(keys);
    return true;
  }

  private mayOverlap(
    session: GatewaySession,
    command: Command | undefined,
    request: Request,
    depth: number,
    hasOwnLevel: boolean,
  ): boolean {
    if (session.schedule.isGathering)
      return command !== undefined && this.becomesTransaction(session, command, request);
    // A script's messages must not pass an earlier PUBLISH.
    if (session.schedule.hasCommandInTurn && command !== undefined && isScriptCall(command)) return false;
    if (command !== undefined && this.followsRead(session, command, request, hasOwnLevel)) return false;
    // Only a script may follow scripts that could use undeclared keys. See ScriptPipelines.
    if (session.schedule.scripts !== undefined) return command !== undefined && isScriptCall(command);
    const { series } = session.schedule;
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

  /** Whether the command does nothing but take part in a transaction, which may share the commit that is being gathered. */
  private becomesTransaction(session: GatewaySession, command: Command, request: Request): boolean {
    if (session.transaction !== undefined) return command === exec || isQueued(command, request);
    if (command.route === 'split') return this.plan.isMadeAtomic;
    if (command.route !== 'key') return command === multi;
    return !command.keys.isSingleKey && command.order === BY_KEYS && command.blocking === undefined;
  }

  /**
   * Whether the command may use a key of a checked read, or write to the partition of an unanswered read that has no ticket.
   * A command that becomes a checked read or a transaction across partitions keeps that order by itself.
   */
  private followsRead(session: GatewaySession, command: Command, request: Request, hasOwnLevel: boolean): boolean {
    const { checked: checkedSlots, reads } = session.schedule;
    const mayPassRead = reads.hasAny && (command.route === 'gateway' || !command.flags.includes('readonly'));
    const isAtomic = command.route === 'split' && !hasOwnLevel && this.plan.isMadeAtomic;
    if (!mayPassRead && !checkedSlots.hasAny) return false;
    if (
      command.route === 'gateway' ? command !== multi && !isScriptCall(command) : !arityMatches(command, request.count)
    )
      return false;
    if (isAtomic) {
      if (mayPassRead) session.schedule.keys ??= new KeysInFlight();
      return false;
    }
    const keys = command.route === 'gateway' ? undefined : this.keys;
    if (keys === undefined ? checkedSlots.hasAny : checkedSlots.meets(keys)) return true;
    let passesRead = mayPassRead && keys === undefined;
    for (let i = 0; mayPassRead && keys !== undefined && i < keys.count; i++)
      passesRead ||= reads.has(keys.partitions[i]);
    if (passesRead) reads.onWriteBehind();
    return passesRead;
  }

  private get keys(): RequestKeys | undefined {
    return this.plan.namesAllKeys ? this.plan.keys : undefined;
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
