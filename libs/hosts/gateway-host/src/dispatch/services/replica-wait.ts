import { parseInteger } from '#libs/protocol/resp';
import type { ClientFlow } from '../../sessions/client-flow.js';
import type { PartitionSet } from '../../sessions/partition-set.js';
import type { ReplySink } from '../../sessions/reply-sink.js';
import type { LocalTrace } from '../../tracing/local-traces.js';

const COLON = 0x3a;
/** The `:` and the CRLF of an integer reply. */
const INTEGER_FRAME_BYTES = 3;

/** One WAIT in progress. Its result is the lowest count that any of its stores reports. */
export class ReplicaWait implements ReplySink {
  readonly failsFast = true;
  /** The time of the last request, or 0. */
  askedAtMs = 0;
  /** The count from the last round of replies, or from those received so far. */
  reached = 0;
  trace: LocalTrace | undefined;
  /** The ids of the nodes that do not count. */
  ignored: readonly string[] = [];
  /** Set if CLIENT UNBLOCK has asked for an error reply. */
  error: string | undefined;
  private missing = 0;

  constructor(
    /** By store; undefined for all partitions. */
    readonly stores: readonly (readonly [storeId: number, partitions: PartitionSet | undefined])[],
    readonly replicas: number,
    public deadlineMs: number,
    /** WAIT is part of its client's flow, so that it cannot overtake a deferred write. */
    readonly flow: ClientFlow,
    private readonly onAnswered: (wait: ReplicaWait) => void,
  ) {}

  get isAsking(): boolean {
    return this.missing > 0;
  }

  readonly interrupt = (error?: string): boolean => {
    this.error = error;
    this.deadlineMs = 0;
    return true;
  };

  beginToAsk(nowMs: number): void {
    this.askedAtMs = nowMs;
    this.missing = this.stores.length;
    this.reached = Infinity;
  }

  /** An error, such as one during a failover, counts as no replica. */
  onReply(_position: number, buffer: Uint8Array, offset: number, length: number): void {
    const isNumber = buffer[offset] === COLON;
    const number = isNumber ? parseInteger(buffer, offset + 1, length - INTEGER_FRAME_BYTES) : 0;
    this.reached = Math.min(this.reached, number ?? 0);
    if (--this.missing === 0) this.onAnswered(this);
  }
}
