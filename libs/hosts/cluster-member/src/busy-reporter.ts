/**
 * Speaks for a process while declared work blocks its main thread. It runs on another thread, with its own bus
 * connection. It only publishes busy reports and passes on requests to kill a script: it never grants a lease, seals or
 * acknowledges, so safety does not depend on it.
 */
import { decodeKillRequest, encodeBusyReport, encodeKillRequest } from '#libs/control/cluster';
import { NO_BYTES, unlessMalformed } from '#libs/foundation/kernel';
import type { Bus, BusMessage, Clock, ScriptKind, TimerHandle, Timers } from '#libs/foundation/ports';
import { type Subjects, subjectsOf } from '#libs/protocol/wire';
import { BUSY_TIMES } from './bounds.js';
import type { SharedWork } from './shared-work.js';

const REPORTS_PER_HEARTBEAT = 5;

export interface BusyReporterOptions {
  readonly cluster: string;
  readonly nodeId: string;
  readonly heartbeatMs: number;
  /** The reports end when the main thread has been blocked for this long. The process then counts as frozen. */
  readonly maxBusyMs: number;
}

export interface BusyReporterPorts {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
}

export class BusyReporter {
  private readonly subjects: Subjects;
  private readonly intervalMs: number;
  private timer: TimerHandle | undefined;
  private isResting = false;
  private ticks = -1;
  /** When the main thread's event loop was last seen running. */
  private runningAtMs = 0;
  /** The script that was running at the last report, or 0. */
  private reportedScript = 0;
  private diskToken = 0;
  /** Counted in checks, so that a pause of the whole process is not blamed on its disk. */
  private diskWaitMs = 0;

  constructor(
    private readonly ports: BusyReporterPorts,
    private readonly options: BusyReporterOptions,
    private readonly shared: SharedWork,
  ) {
    this.subjects = subjectsOf(options.cluster);
    const { minReportIntervalMs, maxReportIntervalMs } = BUSY_TIMES;
    const intervalMs = options.heartbeatMs / REPORTS_PER_HEARTBEAT;
    this.intervalMs = Math.min(Math.max(intervalMs, minReportIntervalMs), maxReportIntervalMs);
  }

  /** The reporter runs until its thread ends. */
  start(): void {
    this.ports.bus.subscribe(this.subjects.killScript, (message) => this.onKillRequest(message));
    this.check();
  }

  private check(): void {
    const { incarnation, commandId, scriptToken, diskToken } = this.shared;
    this.diskWaitMs = diskToken !== 0 && diskToken === this.diskToken ? this.diskWaitMs + this.intervalMs : 0;
    this.diskToken = diskToken;
    const work = this.diskWaitMs > 0 ? 'disk' : this.shared.work;
    this.pace(this.shared.isQuiet && work === undefined && diskToken === 0);
    // This is read after the work, because a quiet host counts the beginning of work as a tick.
    const { ticks } = this.shared;
    const nowMs = this.ports.clock.monotonicMs();
    if (ticks !== this.ticks) this.runningAtMs = nowMs;
    this.ticks = ticks;
    const busyMs = nowMs - this.runningAtMs;
    const isBusy = incarnation !== 0 && work !== undefined && busyMs >= BUSY_TIMES.tickMs + this.intervalMs;
    this.reportedScript = isBusy ? scriptToken : 0;
    if (!isBusy || busyMs > this.options.maxBusyMs) return;
    const { nodeId } = this.options;
    const report = { nodeId, incarnation, busyMs, work, commandId: work === 'command' ? commandId : 0 };
    const script = work === 'script' || work === 'function' ? this.shared.script : undefined;
    this.ports.bus.publish(this.subjects.busy, encodeBusyReport({ ...report, script, diskWaitMs: this.diskWaitMs }));
  }

  private pace(isResting: boolean): void {
    if (this.timer !== undefined && isResting === this.isResting) return;
    this.isResting = isResting;
    this.timer?.cancel();
    const intervalMs = isResting ? this.intervalMs * BUSY_TIMES.quietReportFactor : this.intervalMs;
    this.timer = this.ports.timers.every(intervalMs, () => this.check());
  }

  /** Stops only a script that has been reported, so that the short scripts of other clients are not affected. */
  private onKillRequest({ payload, replyTo }: BusMessage): void {
    const { shared, reportedScript } = this;
    if (replyTo === undefined || reportedScript === 0 || shared.scriptToken !== reportedScript) return;
    const work = unlessMalformed(() => decodeKillRequest(payload));
    if (work === undefined || work !== shared.work) return;
    shared.kill(reportedScript);
    this.ports.bus.publish(replyTo, NO_BYTES);
  }
}

/** Asks every process that a script of this kind keeps busy to stop it. `onDone` learns whether any did. */
export function requestKill(bus: Bus, subjects: Subjects, kind: ScriptKind, onDone: (isKilled: boolean) => void): void {
  bus.request(subjects.killScript, encodeKillRequest(kind), BUSY_TIMES.killReplyMs, ({ ok }) => onDone(ok));
}
