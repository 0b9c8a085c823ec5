/** The last step of every command at the gateway. It counts errors, records durations and feeds the slow log. */
import type { ScannedCalls } from '#libs/protocol/wire';
import { errorWord } from '../context/error-word.js';
import { type CostOwner, costOwnerOf } from '../context/node-costs.js';
import type { GatewayStatistics } from '../context/statistics.js';
import type { StoreTraffic } from '../context/store-traffic.js';
import type { ReplySink } from '../sessions/reply-sink.js';
import type { EndedCommand, RoutedOperations, SlowOperations, TimedCommand } from './router-events.js';

const MINUS = 0x2d;

type Operations = RoutedOperations['operations'];

export class Completions {
  /** The slow log's threshold. It is read once for all replies of a frame. */
  private slowMs = Infinity;
  nowMs = 0;

  constructor(
    private readonly statistics: GatewayStatistics,
    private readonly slow: SlowOperations,
  ) {}

  /** Call this before the operations and commands that end at this time. */
  begin(nowMs: number): void {
    this.nowMs = nowMs;
    this.slowMs = this.slow.thresholdMs;
  }

  /** Records the duration of an operation that a node has answered. */
  onAnswered(operations: Operations, entry: number): void {
    const { statistics, nowMs } = this;
    const sink = operations.sinks[entry] as ReplySink;
    const commandId = operations.commandIds[entry];
    const startedMs = operations.startedMs[entry];
    const traffic = operations.flows[entry]?.client.traffic;
    const { steps } = sink;
    statistics.observeLatency(commandId, nowMs - (steps?.startedMs ?? startedMs));
    if (steps !== undefined) {
      steps.answered++;
      steps.traffic = traffic;
    } else if (sink.countsAsCall !== false)
      statistics.observeCall(commandId, costOwnerOf(sink, operations.ordinals[entry]), startedMs, nowMs, traffic);
  }

  /** As {@link onAnswered}, for the calls of a run. Consecutive calls of one command are recorded together. */
  onRunAnswered(calls: ScannedCalls, first: number, operations: Operations, entry: number): void {
    const startedMs = operations.startedMs[entry];
    const traffic = operations.flows[entry]?.client.traffic;
    const end = calls.runEndOf(first);
    for (let from = first, i = first + 1; i <= end; i++) {
      if (i < end && calls.commandIdOf(i) === calls.commandIdOf(from)) continue;
      this.statistics.observeLatency(calls.commandIdOf(from), this.nowMs - startedMs, i - from);
      this.statistics.times.add(calls.commandIdOf(from), this.nowMs - startedMs, i - from, traffic);
      from = i;
    }
  }

  /** Records the reply to an operation, which may be an error of the router. The operation must still have its entry. */
  endOperation(router: RoutedOperations, entry: number, buffer: Uint8Array, offset: number, length: number): void {
    const { operations } = router;
    const isError = buffer[offset] === MINUS;
    const isSlow = this.isSlow(operations.startedMs[entry]);
    if ((!isError && !isSlow) || operations.sinks[entry]?.isOwn === true) return;
    if (isError) this.countError(operations.commandIds[entry], operations.flows[entry]?.client.traffic);
    if (isSlow) this.slow.onSlowOperation(router, entry, this.nowMs, errorWord(buffer, offset, length));
  }

  /** Whether {@link endSlowly} must be called for a command that is not one operation. */
  isSlow(startedMs: number): boolean {
    return this.nowMs - startedMs >= this.slowMs;
  }

  /** Whether a run can end as a whole. One with a costly call, or that the slow log may record, cannot. */
  takesRun(router: RoutedOperations, entry: number, calls: number): boolean {
    const startedMs = router.operations.startedMs[entry];
    if (this.statistics.costs.ownMs(router.operations.ordinals[entry], startedMs, calls) > 0) return false;
    return !this.isSlow(startedMs) || this.slow.onSlowRun(router, entry, this.nowMs);
  }

  /** Whether a transaction can end without {@link endSlowly}. One that the slow log may record cannot. */
  takesTransaction(origin: TimedCommand, owner: CostOwner | undefined): boolean {
    return !this.isSlow(origin.startedMs) || this.slow.onSlowTransaction(origin, owner, this.nowMs);
  }

  endSlowly(command: EndedCommand): void {
    this.slow.onSlowCommand(command, this.nowMs);
  }

  countError(commandId: number, traffic: StoreTraffic | undefined): void {
    this.statistics.errors[commandId]++;
    (traffic ?? this.statistics.traffic.ofDefault).errors[commandId]++;
  }
}
