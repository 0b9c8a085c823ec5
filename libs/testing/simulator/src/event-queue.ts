/**
 * Virtual time. Future events are kept in a binary heap, ordered by time and then by scheduling order, so a run depends
 * only on its seed. Time advances only while the queue is being run.
 */
export interface ScheduledEvent {
  cancel(): void;
}

class QueuedEvent implements ScheduledEvent {
  cancelled = false;

  constructor(
    readonly atMs: number,
    readonly order: number,
    readonly run: () => void,
  ) {}

  cancel(): void {
    this.cancelled = true;
  }
}

export class EventQueue {
  /** Fractional milliseconds since the start of the run. */
  nowMs = 0;
  /** Number of events executed so far. */
  steps = 0;
  private readonly heap: QueuedEvent[] = [];
  private scheduled = 0;

  get size(): number {
    return this.heap.length;
  }

  /** Runs `run` after `delayMs`; events of the same time run in the order in which they were scheduled. */
  after(delayMs: number, run: () => void): ScheduledEvent {
    return this.at(this.nowMs + Math.max(0, delayMs), run);
  }

  /** Schedules `run` at an absolute time. A time in the past is treated as now. */
  at(timeMs: number, run: () => void): ScheduledEvent {
    const event = new QueuedEvent(Math.max(timeMs, this.nowMs), this.scheduled++, run);
    this.push(event);
    return event;
  }

  /** Runs the next event. Returns false if no event is due by `limitMs`. */
  step(limitMs = Infinity): boolean {
    for (;;) {
      const next = this.heap[0];
      if (next === undefined || next.atMs > limitMs) return false;
      this.pop();
      if (next.cancelled) continue;
      this.nowMs = next.atMs;
      this.steps++;
      next.run();
      return true;
    }
  }

  /** Runs all events due by `timeMs`, then advances the clock to that time. */
  runUntil(timeMs: number): void {
    while (this.step(timeMs));
    this.nowMs = Math.max(this.nowMs, timeMs);
  }

  runFor(durationMs: number): void {
    this.runUntil(this.nowMs + durationMs);
  }

  private push(event: QueuedEvent): void {
    const { heap } = this;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (!isBefore(event, heap[parent])) break;
      heap[at] = heap[parent];
      at = parent;
    }
    heap[at] = event;
  }

  private pop(): void {
    const { heap } = this;
    const last = heap.pop() as QueuedEvent;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1], heap[child])) child++;
      if (!isBefore(heap[child], last)) break;
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: QueuedEvent, b: QueuedEvent): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
