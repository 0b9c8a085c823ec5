/**
 * Decides whether a command starts, so that a pipeline has the results of the same commands sent one by one. A command that
 * must wait returns to its connection's input, so its deadline has not begun. "Pipeline order" in
 * docs/internals/architecture.md lists the cases of {@link decideStart} in order.
 */
import { BY_KEYS, type Command, exec, isQueued, isScriptCall, multi, type Request } from '#libs/commands';
import type { RequestScanner } from '#libs/protocol/resp';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { KeysInFlight, type Schedule, type Wait, WAITS } from '../../sessions/schedule.js';
import type { CommandPlan } from './command-plan.js';

/** The most consecutive calls of one command that are in flight, if they overlap only each other. */
export const MAX_SERIES_COMMANDS = 64;

/** A pause or a relocation. It releases the connections whose commands it has held. */
export interface Gate {
  readonly isActive: boolean;
  holds(session: GatewaySession, command: Command, request: Request): boolean;
}

/** With `commit-beside`, the command starts too. Its commit neither waits for the commands in flight nor holds later reads. */
type Verdict = 'start' | 'commit-beside' | 'wait' | 'wait-for-read';

export class PipelineOrder {
  constructor(
    private readonly scanner: RequestScanner,
    private readonly pause: Gate,
    private readonly relocation: Gate,
  ) {}

  /** While this is true, every command must pass {@link admit}, even one that continues a batch. */
  get isGated(): boolean {
    return this.pause.isActive || this.relocation.isActive;
  }

  /** Records the scanner's command as started, or returns false. It is then scanned again when its wait has ended. */
  admit(session: GatewaySession, plan: CommandPlan): boolean {
    const { schedule } = session;
    if (this.isGated && (holds(this.pause, session, plan) || holds(this.relocation, session, plan)))
      return this.putBack(session, WAITS.release);
    schedule.forgetEnded();
    const verdict = decideStart(plan, session);
    const waits = verdict === 'wait' || verdict === 'wait-for-read';
    // The next such pipeline then overlaps with its commit, or gives its reads tickets.
    if (waits ? schedule.isGathering : schedule.reads.hasAny && plan.isWrite && plan.isMadeAtomic)
      schedule.keys ??= new KeysInFlight();
    if (verdict === 'wait-for-read') schedule.reads.onWriteBehind();
    if (waits) return this.putBack(session, WAITS.replies);
    if (schedule.keys !== undefined) recordKeys(schedule.keys, plan, verdict);
    return true;
  }

  private putBack({ input, schedule }: GatewaySession, reason: Wait): false {
    input.putBack(this.scanner);
    schedule.hold(reason);
    return false;
  }
}

function holds(gate: Gate, session: GatewaySession, { command, request }: CommandPlan): boolean {
  return gate.isActive && command !== undefined && gate.holds(session, command, request);
}

/** The first case that applies decides. This changes nothing. */
function decideStart(plan: CommandPlan, session: GatewaySession): Verdict {
  const { schedule } = session;
  const { keys, checked, isGathering, series } = schedule;
  const { command } = plan;
  if (keys !== undefined && commitsBeside(plan, keys, isGathering)) return 'commit-beside';
  if (keys?.committing.hasAny === true) {
    if (isSingleRead(plan)) return startIf(!keys.committing.meets(plan.keys) && !checked.meets(plan.keys));
    // Later writes wait, because they often announce the data, as an LPUSH after an MSET does.
    if (keys.used.hasAny || !isGathering) return 'wait';
  }
  if (schedule.isSettled) return 'start';
  if (command === undefined) return startIf(!isGathering && schedule.scripts === undefined && series === undefined);
  if (isGathering) return startIf(!plan.isWrapped && sharesCommit(plan, command, session));
  // A script's messages must not pass an earlier PUBLISH.
  if (schedule.hasCommandInTurn && isScriptCall(command)) return 'wait';
  // A checked read or a commit keeps its order with earlier reads by itself.
  if (plan.way === 'local' ? command === multi : !plan.isMadeAtomic) {
    if (checked.hasAny && (!plan.namesAllKeys || checked.meets(plan.keys))) return 'wait';
    if (mayChangeRead(plan, schedule)) return 'wait-for-read';
  }
  if (schedule.scripts !== undefined) return startIf(!plan.isWrapped && isScriptCall(command));
  if (series !== undefined) return startIf(session.awaitedReplies < seriesLimit(series, command));
  const order = plan.order;
  if (order?.against === 'keys' || order?.against === 'nothing') return 'start';
  if (session.transaction !== undefined && isQueued(command, plan.request)) return 'start';
  return startIf(order?.against === 'earlier-commands' && order.runsInTurn === true && !session.suppressesReplies);
}

function startIf(mayStart: boolean): Verdict {
  return mayStart ? 'start' : 'wait';
}

/** Whether a command such as DEL begins or joins a commit that has only plain commands on other keys beside it. */
function commitsBeside(plan: CommandPlan, keys: KeysInFlight, isGathering: boolean): boolean {
  if (!plan.isMadeAtomic || !plan.isPlain || keys.used.meets(plan.keys)) return false;
  return keys.committing.hasAny ? isGathering : !isGathering && !keys.hasOthers && plan.isWrite;
}

function isSingleRead(plan: CommandPlan): boolean {
  return plan.isRead && plan.isPlain && plan.command?.route === 'key' && plan.command.keys.isSingleKey;
}

/** Whether the command does nothing but take part in a transaction, which may share the commit that is being gathered. */
function sharesCommit(plan: CommandPlan, command: Command, { transaction }: GatewaySession): boolean {
  if (transaction !== undefined) return command === exec || isQueued(command, plan.request);
  if (command.route === 'gateway') return command === multi;
  return plan.way === 'committed' && command.order === BY_KEYS && command.blocking === undefined;
}

/** Whether the command may write to the partition of a read that has no ticket. Such a read could no longer be repeated. */
function mayChangeRead(plan: CommandPlan, { reads }: Schedule): boolean {
  if (!reads.hasAny || (plan.isRead && plan.command?.route !== 'gateway')) return false;
  if (!plan.namesAllKeys) return true;
  const { count, partitions } = plan.keys;
  for (let i = 0; i < count; i++) if (reads.has(partitions[i])) return true;
  return false;
}

/** Returns how many calls may be in flight if `next` joins the series of `last`, and 0 if it cannot. */
function seriesLimit(last: Command, next: Command): number {
  const { order } = next;
  const shared = order === last.order && order.against === 'other-commands' ? order.sharedSeries : undefined;
  return shared ?? (last === next ? MAX_SERIES_COMMANDS : 0);
}

function recordKeys(keys: KeysInFlight, plan: CommandPlan, verdict: Verdict): void {
  if (verdict === 'commit-beside') return keys.committing.add(plan.keys);
  // The commit has had no commands beside it, so it can still wait for the earlier ones and hold all later ones.
  if (keys.committing.hasAny && !isSingleRead(plan)) keys.committing.clear();
  if (plan.isPlain) keys.used.add(plan.keys);
  else keys.hasOthers = true;
}
