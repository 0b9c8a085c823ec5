import { BOUNDS } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import { encodeProgress, type OperationsReader } from '#libs/protocol/wire';
import type { StorageOptions } from '../context/options.js';
import type { GatewayLink } from '../gateways/gateway-link.js';
import type { MemoryWaiters } from '../memory/memory-waiters.js';
import { REPLICATION_WAIT } from '../transactions/interruption.js';
import type { TableView } from './table-view.js';
import type { WaitingOperation, WaitingOperations, WaitingTerm } from './waiting-operations.js';

/** A write that is waiting for memory has its deadline extended so that this much time remains. */
const MEMORY_WAIT_EXTENSION_MS = 500;
/**
 * An operation that is waiting for a leadership transfer is rejected this long before its deadline, so the client gets a
 * definite failure instead of a timeout. The time that its frame may have been parked is added.
 */
const TRANSFER_WAIT_MARGIN_MS = 200;

export interface WaitDeadlinesParts {
  readonly clock: Clock;
  readonly options: Pick<StorageOptions, 'maxValueBytes' | 'parkMs'>;
  readonly table: TableView;
  readonly waiting: WaitingOperations;
  readonly memoryWaits: MemoryWaiters;
}

/** Decides how long operations may stay in the wait queues. */
export class WaitDeadlines {
  constructor(private readonly parts: WaitDeadlinesParts) {}

  /** Returns the deadlines of an operation that starts to wait now. */
  termOf(reader: OperationsReader): WaitingTerm {
    const { clock, options } = this.parts;
    const nowMs = clock.monotonicMs();
    const deadlineMs = nowMs + reader.deadlineMs;
    const values = reader.recordLength >= BOUNDS.largeBytes ? BOUNDS.maxWaitingValues : 1;
    const longestMs = (values * options.maxValueBytes * 1_000) / BOUNDS.transferBytesPerSecond;
    return { sinceMs: Math.floor(clock.wallMs()), deadlineMs, latestMs: Math.max(deadlineMs, nowMs + longestMs) };
  }

  /** Whether too little time remains to wait for a leadership transfer. */
  isTooLateForTransfer(term: WaitingTerm): boolean {
    return term.deadlineMs < this.transferCutoffMs(this.parts.clock.monotonicMs());
  }

  /** Dequeues the operations that cannot wait for a leadership transfer any longer, and those queued with them. */
  takeLateForTransfer(nowMs: number): readonly WaitingOperation[] {
    const { table, waiting } = this.parts;
    const { lastPlace, places } = table.ownership;
    if (lastPlace === 0) return [];
    return waiting.takeWhere((partition) => places[partition] > 0, this.transferCutoffMs(nowMs));
  }

  /**
   * Extends the deadlines of writes that wait for memory, since freeing it for a large value can take seconds. A
   * progress frame makes their gateways extend the timeout too.
   */
  extendMemoryWaits(nowMs: number): void {
    const { waiting, memoryWaits } = this.parts;
    const links = new Set<GatewayLink>();
    for (const name of [...memoryWaits.names, REPLICATION_WAIT]) {
      for (const link of waiting.prolong(name, nowMs + MEMORY_WAIT_EXTENSION_MS)) links.add(link);
    }
    for (const link of links) link.sender.send(encodeProgress());
  }

  private transferCutoffMs(nowMs: number): number {
    return nowMs + TRANSFER_WAIT_MARGIN_MS + this.parts.options.parkMs;
  }
}
