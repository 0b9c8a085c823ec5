/** Counts the outcomes and latencies of requests, in total, by fault and by part of the load. It stores no request. */
import { Histogram } from '../../bench/lib/histogram.js';
import { CONNECTION_LOST } from '../load/client.js';
import type { FaultEntry, Journal } from '../nemesis/journal.js';

export const PROMPT_MS = 1_000;

export interface Request {
  /** The part of the load that sent it. */
  readonly part: string;
  /** When the schedule wanted it sent. Its latency counts from here. */
  readonly dueMs: number;
  readonly gateway: string;
  /** When its connection was opened. */
  readonly connectedMs: number;
}

export class Tally {
  /** Without those in `atKilledGateway`. */
  requests = 0;
  succeeded = 0;
  /** The requests that succeeded within {@link PROMPT_MS}. */
  prompt = 0;
  /** The requests that were in flight at a gateway when it was killed. No other figure includes them. */
  atKilledGateway = 0;
  /** By the first word of the error reply, or by another reason. */
  readonly failures: Record<string, number> = {};
  /** Of any request, failed ones included. */
  longestLatencyMs = 0;
  /** The longest time in which no request of any client succeeded. It is 0 for a part of the load. */
  longestGapMs = 0;
}

export class Availability {
  readonly total = new Tally();
  readonly latencies = new Histogram();
  readonly byPart = new Map<string, Tally>();
  /** The key undefined stands for the time between faults. */
  private readonly tallies = new Map<FaultEntry | undefined, Tally>();
  private lastSuccessMs: number;

  constructor(
    private readonly journal: Journal,
    startMs: number,
  ) {
    this.lastSuccessMs = startMs;
  }

  of(fault: FaultEntry | undefined): Tally {
    const tally = this.tallies.get(fault) ?? new Tally();
    this.tallies.set(fault, tally);
    return tally;
  }

  /** Call this in the order of `endMs`. */
  record(request: Request, endMs: number, failure: string | undefined): void {
    const latencyMs = Math.max(0, endMs - request.dueMs);
    const ofPart = this.byPart.get(request.part) ?? new Tally();
    this.byPart.set(request.part, ofPart);
    const kill = failure === CONNECTION_LOST ? this.killOf(request, endMs) : undefined;
    if (kill !== undefined) {
      for (const tally of [this.total, this.of(kill), ofPart]) tally.atKilledGateway++;
      return;
    }
    this.latencies.record(latencyMs);
    for (const tally of [...this.talliesFor(request.dueMs, endMs), ofPart]) {
      tally.requests++;
      tally.longestLatencyMs = Math.max(tally.longestLatencyMs, latencyMs);
      if (failure === undefined) {
        tally.succeeded++;
        if (latencyMs <= PROMPT_MS) tally.prompt++;
      } else {
        const word = /^[A-Z]+\b/.exec(failure)?.[0] ?? failure;
        tally.failures[word] = (tally.failures[word] ?? 0) + 1;
      }
    }
    if (failure === undefined) this.endGap(endMs);
  }

  /** Also call this when the load stops, so that a final gap counts. */
  endGap(endMs: number): void {
    for (const tally of this.talliesFor(this.lastSuccessMs, endMs))
      tally.longestGapMs = Math.max(tally.longestGapMs, endMs - this.lastSuccessMs);
    this.lastSuccessMs = endMs;
  }

  /** A period belongs to the last fault that it overlaps. */
  private talliesFor(fromMs: number, untilMs: number): Tally[] {
    return [this.total, this.of(this.journal.overlapping(fromMs, untilMs).at(-1))];
  }

  /** A connection that was opened after the kill belongs to the next process, so its loss is not excused. */
  private killOf({ dueMs, gateway, connectedMs }: Request, endMs: number): FaultEntry | undefined {
    return this.journal
      .overlapping(dueMs, endMs)
      .find(({ fault, beganMs }) => fault.kind === 'kill' && fault.targets.includes(gateway) && connectedMs <= beganMs);
  }
}
