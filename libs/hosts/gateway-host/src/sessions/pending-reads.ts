/**
 * The reads without a ticket that one connection has in flight. Such a read can be sent again only if no later write of the
 * connection has run on its partition, so those writes wait for it. See docs/internals/exactly-once.md.
 */
import { PartitionSet } from './partition-set.js';

/**
 * After a write has followed a read, this many reads get tickets, so that the next writes need not wait. With random keys, that
 * happens once in about a hundred reads, and a wait costs more than those tickets.
 */
const TICKETED_READS = 256;
/** After a pipelined write, this many reads of several partitions are split, if their replies can wait for replicas. */
const SPLIT_READS = 4_096;

export class PendingReads {
  /** False if there is certainly none. Reads are forgotten together, when the connection has nothing in flight. */
  hasAny = false;
  private ticketsLeft = 0;
  private splitsLeft = 0;
  private readonly partitions = new PartitionSet();
  /** By partition, the generation of its route in which a read was last queued to run again. */
  private repeated: Map<number, number> | undefined = undefined;

  /** Whether the connection has lately sent writes behind its reads. */
  get wantsTickets(): boolean {
    return this.ticketsLeft > 0;
  }

  add(partition: number): void {
    this.hasAny = true;
    this.partitions.add(partition);
  }

  has(partition: number): boolean {
    return this.hasAny && this.partitions.has(partition);
  }

  clear(): void {
    this.hasAny = false;
    this.partitions.clear();
    this.repeated = undefined;
  }

  onRepeated(partition: number, generation: number): void {
    (this.repeated ??= new Map()).set(partition, generation);
  }

  /** Whether a read waits to run again. The generation ends when the partition's operations are sent. */
  awaitsRepeat(partition: number, generation: number): boolean {
    return this.repeated?.get(partition) === generation;
  }

  /** Call this when a write follows an unanswered operation that may be a read. */
  onWriteBehind(): void {
    this.ticketsLeft = TICKETED_READS;
  }

  /** Counts a read against those that get tickets. Each of its parts then calls {@link takeTicket}. */
  split(parts: number): void {
    this.ticketsLeft += parts - 1;
  }

  onPipelinedWrite(): void {
    this.splitsLeft = SPLIT_READS;
  }

  takeSplit(): boolean {
    return this.splitsLeft > 0 && this.splitsLeft-- > 0;
  }

  takeTicket(): boolean {
    return this.ticketsLeft > 0 && this.ticketsLeft-- > 0;
  }
}
