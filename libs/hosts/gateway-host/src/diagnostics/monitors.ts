/**
 * MONITOR. A gateway that has monitors asks all gateways for their commands, and renews that lease every second. The
 * others send it their lines once per turn, until the lease ends. Without monitors, commands cost one flag test.
 */
import { type CommandRow, MONITOR_LIMITS, type Request, shownWords } from '#libs/commands';
import { latin1Bytes } from '#libs/foundation/kernel';
import type { CallReport } from '#libs/hosts/script-host';
import { isSubjectToken } from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { clientAddress } from '../sessions/client-address.js';
import type { Query, QueryParts } from './gateway-queries.js';
import { monitorLine } from './monitor-line.js';
import { decodeRows, encodeRows, textAt } from './rows.js';

const RENEW_MS = 1_000;
const LEASE_MS = 5_000;
/** A gateway shows no more than this per second. It counts the other commands, and reports their number. */
const MAX_BYTES_PER_SECOND = 4 * 1024 * 1024;
/** Lines are sent before the end of the turn once they have this size. With the longest line, it fits the smallest bus message. */
const BATCH_BYTES = 16 * 1024;

export class Monitors {
  /** True while any gateway has a monitor. */
  isActive = false;
  private readonly sessions = new Set<GatewaySession>();
  /** The other gateways that have monitors, each with the end of its lease. */
  private readonly watchers = new Map<string, number>();
  private readonly watch: Query;
  private batch: string[] = [];
  private batchBytes = 0;
  /** The start of the current second, and the bytes shown and the commands dropped in it. */
  private secondAtMs = 0;
  private shownBytes = 0;
  private dropped = 0;

  constructor(private readonly parts: QueryParts) {
    this.watch = parts.queries.define(
      'monitor',
      (parameters) => {
        const gatewayId = textAt(parameters, 0);
        if (gatewayId !== parts.options.nodeId && isSubjectToken(gatewayId)) {
          this.watchers.set(gatewayId, parts.clock.monotonicMs() + LEASE_MS);
        }
        this.updateActive();
        return [];
      },
      { waitsWhileBusy: false },
    );
  }

  /** Calls back once the other gateways send their commands. The caller must then reply, before any line is shown. */
  add(session: GatewaySession, onWatching: () => void): void {
    session.holdMessagesUntil((session.head + session.unanswered - 1) >>> 0);
    session.isMonitor = true;
    this.sessions.add(session);
    this.watch([this.parts.options.nodeId], () => onWatching());
  }

  remove(session: GatewaySession): void {
    session.isMonitor = false;
    this.sessions.delete(session);
    this.updateActive();
  }

  /** As in Redis, administrative commands are not shown. */
  show(session: GatewaySession, command: CommandRow, request: Request): void {
    if (command.flags.includes('admin')) return;
    // A monitor that leaves expects the reply next. Other monitors still see the command.
    if (command.name === 'reset' || command.name === 'quit') this.sessions.delete(session);
    if (this.shownBytes >= MAX_BYTES_PER_SECOND) this.dropped++;
    else this.emit(session.database, clientAddress(session), shownWords(request, MONITOR_LIMITS));
  }

  showFromScript({ database, words }: CallReport): void {
    if (this.shownBytes >= MAX_BYTES_PER_SECOND) this.dropped++;
    else this.emit(database, 'lua', words);
  }

  /** Shows the lines of another gateway. */
  onLines(payload: Uint8Array): void {
    const [header = [], ...lines] = decodeRows(payload);
    if (textAt(header, 0) !== this.parts.routing()?.table.clusterId) return;
    for (const row of lines) this.push(textAt(row, 0).replaceAll(/[^ -~]/g, ' '));
  }

  /** Sends the collected lines to the other gateways that have monitors. */
  flush(): void {
    if (this.batch.length === 0) return;
    const { data, subjects, routing } = this.parts;
    const rows = [routing()?.table.clusterId ?? '', ...this.batch].map((text) => [text]);
    const message = encodeRows(rows, data.maxPayloadBytes);
    this.batch = [];
    this.batchBytes = 0;
    for (const gatewayId of this.watchers.keys()) data.publish(subjects.monitor(gatewayId), message);
  }

  tick(nowMs: number): void {
    if (!this.isActive || nowMs - this.secondAtMs < RENEW_MS) return;
    const { nodeId } = this.parts.options;
    this.secondAtMs = nowMs;
    if (this.dropped > 0) this.emit(0, `${nodeId}:0`, ['(dropped)', String(this.dropped)]);
    this.shownBytes = this.dropped = 0;
    for (const [gatewayId, endMs] of this.watchers) if (endMs <= nowMs) this.watchers.delete(gatewayId);
    if (this.sessions.size > 0) this.watch([nodeId], () => undefined);
    this.updateActive();
  }

  private updateActive(): void {
    this.isActive = this.sessions.size > 0 || this.watchers.size > 0;
    if (!this.isActive) this.shownBytes = this.dropped = 0;
  }

  private emit(database: number, address: string, words: readonly string[]): void {
    const line = monitorLine(this.parts.clock.wallMs(), database, address, words);
    this.shownBytes += line.length;
    this.push(line);
    if (this.watchers.size === 0) return;
    this.batch.push(line);
    this.batchBytes += line.length;
    if (this.batchBytes >= BATCH_BYTES) this.flush();
    else this.parts.turn.open();
  }

  private push(line: string): void {
    if (this.sessions.size === 0) return;
    const bytes = latin1Bytes(`+${line}\r\n`);
    for (const session of this.sessions) session.push(bytes, bytes.length);
  }
}
