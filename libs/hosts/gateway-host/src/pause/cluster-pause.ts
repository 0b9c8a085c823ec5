/**
 * Spreads CLIENT PAUSE and UNPAUSE to all gateways. In an exchange, two gateways send each other their state, and both keep
 * the later one. A command exchanges once to learn the latest version, and then until every gateway has confirmed the next.
 */
import type { PauseControl, PauseMode } from '#libs/commands';
import { isReachable } from '#libs/control/cluster';
import { errorText } from '#libs/foundation/kernel';
import type { Query, QueryParts } from '../diagnostics/gateway-queries.js';
import { numberAt, type Row, textAt } from '../diagnostics/rows.js';
import type { PauseGate } from './pause-gate.js';
import { modeAt, type PauseState, supersedes } from './pause-state.js';

const RETRY_MS = 2;
/** Longer than a script may run across partitions. */
const MAX_CONFIRM_MS = 35_000;
/** A new gateway holds writes for at most this share of the request timeout while it asks the others for a pause. */
const JOIN_SHARE = 1 / 8;
/** It asks this many times meanwhile, because a gateway that has no table yet does not reply. */
const JOIN_ATTEMPTS = 10;
/** A paused gateway repeats the exchange at this interval, which corrects a gateway that has missed a command. */
const REPEAT_MS = 500;
/** Keeps times exact as doubles. It is more than a century. */
const MAX_PAUSE_MS = 2 ** 42;

/** The cells of a message. Only a reply has the last two. */
const CELLS = { sender: 0, version: 1, origin: 2, mode: 3, leftMs: 4, isSettling: 5, knowsAsker: 6 } as const;

type OnDone = (error: string | undefined) => void;

export interface ClusterPauseParts extends QueryParts {
  readonly gate: PauseGate;
}

export class ClusterPause implements PauseControl {
  private readonly query: Query;
  private repeatAtMs = 0;

  constructor(private readonly parts: ClusterPauseParts) {
    this.query = parts.queries.defineRemote('client-pause', (message) => {
      this.receive(message);
      const asker = parts.routing()?.nodes.find(({ nodeId }) => nodeId === textAt(message, CELLS.sender));
      const knowsAsker = asker !== undefined && isReachable(asker.status);
      return [[...this.message(), Number(parts.gate.isSettling), Number(knowsAsker)]];
    });
  }

  pause(mode: PauseMode, durationMs: number, done: OnDone): void {
    const { gate, clock } = this.parts;
    this.begin(done, () => {
      const endMs = clock.monotonicMs() + Math.min(durationMs, MAX_PAUSE_MS);
      const extend = (): void => {
        const isAll = modeAt(gate.state, clock.monotonicMs()) === 'all';
        this.change(isAll ? 'all' : mode, Math.max(endMs, gate.state.endMs));
      };
      extend();
      this.confirm(done, () => {
        // A concurrent pause from another gateway may have replaced this one with a weaker one.
        const isWeaker = gate.state.endMs < endMs || (mode === 'all' && gate.state.mode === 'write');
        if (isWeaker && gate.state.mode !== 'none') extend();
      });
    });
  }

  unpause(done: OnDone): void {
    this.begin(done, () => {
      this.change('none', 0);
      this.confirm(done);
    });
  }

  /**
   * Call this with the first cluster table. Writes wait until each other gateway has reported its state, and has this
   * gateway in its table, so that it will include it in a later pause.
   */
  join(): void {
    if (!this.parts.queries.hasOthers) return;
    const { gate, timers, options, lifecycle } = this.parts;
    let isJoined = false;
    const finish = (): void => {
      isJoined = true;
      gate.setUnsure(false);
    };
    const ask = (attempt: number): void => {
      if (isJoined) return;
      if (attempt === JOIN_ATTEMPTS || lifecycle.isStopping) return finish();
      timers.after((JOIN_SHARE * options.requestTimeoutMs) / JOIN_ATTEMPTS, () => ask(attempt + 1));
      this.exchange((replies, unanswered) => {
        if (unanswered.length === 0 && replies.every((reply) => numberAt(reply, CELLS.knowsAsker) === 1)) finish();
      });
    };
    gate.setUnsure(true);
    ask(0);
  }

  sweep(nowMs: number): void {
    const { gate, lifecycle } = this.parts;
    gate.sweep(nowMs);
    if (gate.mode === 'none' || nowMs < this.repeatAtMs || lifecycle.isStopping) return;
    this.repeatAtMs = nowMs + REPEAT_MS;
    this.exchange(() => undefined);
  }

  private begin(done: OnDone, proceed: () => void): void {
    if (this.parts.routing() === undefined) done(errorText('CLUSTER_DOWN'));
    else this.exchange(proceed);
  }

  private change(mode: PauseState['mode'], endMs: number): void {
    const { gate, options } = this.parts;
    gate.adopt({ version: gate.state.version + 1, origin: options.nodeId, mode, endMs });
  }

  /** Repeats the exchange until all gateways have the same state and no writes in flight, or the pause has run out. */
  private confirm(done: OnDone, afterExchange?: () => void): void {
    const { gate, clock, timers, turn, options, lifecycle } = this.parts;
    const deadlineMs = clock.monotonicMs() + MAX_CONFIRM_MS;
    const ask = (): void => {
      const sent = gate.state;
      this.exchange((replies, unanswered) => {
        afterExchange?.();
        const settling = replies.filter((reply) => numberAt(reply, CELLS.isSettling) === 1);
        const pending = [...unanswered, ...settling.map((reply) => textAt(reply, CELLS.sender))];
        if (gate.isSettling || gate.state !== sent) pending.push(options.nodeId);
        const hasRunOut = gate.state.mode !== 'none' && gate.mode === 'none';
        if (pending.length === 0 || hasRunOut) done(undefined);
        else if (lifecycle.isStopping || clock.monotonicMs() >= deadlineMs) done(unconfirmedText(pending));
        else return void timers.after(RETRY_MS, ask);
        turn.open();
      });
    };
    // The gate checks its own writes at the end of this turn.
    timers.endOfTurn(ask);
  }

  private exchange(done: (replies: readonly Row[], unanswered: readonly string[]) => void): void {
    this.query(this.message(), (replies, unanswered) => {
      for (const reply of replies) this.receive(reply);
      done(replies, unanswered);
    });
  }

  /** A message has the time that is left instead of the end, so the gateways' clocks need not agree. */
  private message(): Row {
    const { gate, clock, options } = this.parts;
    const { version, origin, mode, endMs } = gate.state;
    return [options.nodeId, version, origin, mode, Math.max(0, Math.ceil(endMs - clock.monotonicMs()))];
  }

  private receive(message: Row): void {
    const { gate, clock } = this.parts;
    const mode = textAt(message, CELLS.mode);
    const state: PauseState = {
      version: numberAt(message, CELLS.version),
      origin: textAt(message, CELLS.origin),
      mode: mode === 'write' || mode === 'all' ? mode : 'none',
      endMs: clock.monotonicMs() + numberAt(message, CELLS.leftMs),
    };
    if (supersedes(state, gate.state)) gate.adopt(state);
  }
}

function unconfirmedText(gateways: readonly string[]): string {
  return `TIMEOUT the change was made, but these gateways have not confirmed it: ${gateways.join(', ')}`;
}
