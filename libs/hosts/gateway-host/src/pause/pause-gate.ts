/**
 * Applies CLIENT PAUSE to the clients of this gateway. A held command returns to its connection's input, and the
 * connection is blocked until the pause changes. See docs/internals/architecture.md.
 */
import { errorText, latin1Bytes } from '#libs/foundation/kernel';
import type { ClientWait, Command, Request } from '#libs/commands';
import type { BlockedClients } from '../blocking/blocked-clients.js';
import type { GatewayBase } from '../context/gateway-base.js';
import type { GatewaySchedule } from '../schedule/gateway-schedule.js';
import type { ScriptItems } from '../scripts/script-items.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { HeldCommands, type HeldScope } from './held-commands.js';
import { modeAt, NEVER_PAUSED, type PauseState } from './pause-state.js';

const SETTLE_CHECK_MS = 1;
const PAUSED = latin1Bytes(`-${errorText('PAUSED')}\r\n`);
/** As in Redis, a held client counts as blocked, but CLIENT UNBLOCK does not release it. */
const HELD: ClientWait = { isWaiting: true, interrupt: () => false };

export interface PauseGateParts extends GatewayBase {
  readonly schedule: GatewaySchedule;
  readonly scriptCalls: ScriptItems;
  readonly connections: { unblock(session: GatewaySession): void };
  /** Until the pause has settled, blocked clients may take the elements of earlier writes. */
  readonly blocked: BlockedClients;
  /** `caller` is a REST request, and `nested` a step of a command that has already begun. */
  kindOf(session: GatewaySession): 'connection' | 'caller' | 'nested';
}

export class PauseGate {
  /** False unless commands may be held. This is all that a command tests without a pause. */
  isActive = false;
  state = NEVER_PAUSED;
  /** The mode in effect. */
  mode: PauseState['mode'] = 'none';
  /** True from the start of a pause until the writes that began before it have finished. */
  isSettling = false;
  /** True while a new gateway does not know whether there is a pause. */
  private isUnsure = false;
  private isStopping = false;
  private isCheckDue = false;
  /** The held clients in order of arrival, each with the time at which its command is refused. */
  private readonly held = new Map<GatewaySession, number>();
  private readonly commands: HeldCommands;

  constructor(private readonly parts: PauseGateParts) {
    this.commands = new HeldCommands(parts.scriptCalls);
  }

  /** True while a pause is in effect and no write is in flight. */
  private get isSettled(): boolean {
    return this.mode !== 'none' && !this.isSettling;
  }

  /** If this returns true, the gate keeps the session until it releases or dismisses it. */
  holds(session: GatewaySession, command: Command, request: Request): boolean {
    const { options, clock } = this.parts;
    const kind = this.parts.kindOf(session);
    if (!this.commands.includes(kind === 'nested' ? 'writes' : this.scope, session, command, request)) return false;
    session.wait ??= HELD;
    this.held.set(session, kind === 'connection' ? Infinity : clock.monotonicMs() + options.requestTimeoutMs);
    return true;
  }

  adopt(state: PauseState): void {
    this.state = state;
    this.updateMode(this.parts.clock.monotonicMs());
  }

  setUnsure(isUnsure: boolean): void {
    this.isUnsure = isUnsure;
    this.release();
  }

  /** From the next sweep on, held commands are refused, so that their connections can close. */
  stop(): void {
    this.isStopping = true;
  }

  sweep(nowMs: number): void {
    if (!this.isActive) return;
    this.updateMode(nowMs);
    for (const [session, deadlineMs] of this.held) {
      if (this.hasLeft(session)) this.dismiss(session);
      else if (this.isStopping || nowMs >= deadlineMs) this.dismiss(session, PAUSED);
    }
  }

  private get scope(): HeldScope {
    if (this.mode === 'all') return 'all';
    return this.isSettling ? 'transactions' : 'writes';
  }

  /** As in Redis, the write of a client that has given up does not run after the pause. */
  private hasLeft(session: GatewaySession): boolean {
    return session.isClosed || (session.pacing.hasEndedInput && this.isSettled);
  }

  private updateMode(nowMs: number): void {
    const mode = modeAt(this.state, nowMs);
    if (mode === this.mode) return;
    for (const session of this.held.keys()) if (this.hasLeft(session)) this.dismiss(session);
    this.isSettling = mode !== 'none' && (this.isSettling || this.mode === 'none');
    this.mode = mode;
    this.release();
    if (!this.isSettling || this.isCheckDue) return;
    this.isCheckDue = true;
    this.parts.timers.endOfTurn(this.checkSettled);
  }

  private readonly checkSettled = (): void => {
    this.isCheckDue = this.isSettling && !this.isStopping && this.parts.schedule.hasWrites();
    if (this.isCheckDue) return void this.parts.timers.after(SETTLE_CHECK_MS, this.checkSettled);
    if (!this.isSettling || this.isStopping) return;
    this.isSettling = false;
    this.release();
  };

  /** Lets the held commands pass through {@link holds} again, under the current rules. */
  private release(): void {
    this.isActive = this.mode !== 'none' || this.isUnsure;
    this.parts.blocked.isPaused = this.isSettled;
    if (this.held.size === 0) return;
    for (const session of this.held.keys()) {
      this.forget(session);
      this.parts.connections.unblock(session);
    }
    this.parts.turn.open();
  }

  private dismiss(session: GatewaySession, reply?: Uint8Array): void {
    this.forget(session);
    if (reply !== undefined && session.replyMode === 'on') {
      session.onReply(session.takePosition(), reply, 0, reply.length);
    }
    session.closeAfterReplies();
  }

  private forget(session: GatewaySession): void {
    this.held.delete(session);
    if (session.wait === HELD) session.wait = undefined;
  }
}
