/**
 * The replies of a store's recent blocking pops, by partition and by the gateway's slot. They are shard state: replyKept
 * records carry them to the log, replicas and snapshots. Each owner discards them by age and size on its own.
 */
import type { KeptReply } from '#libs/data/events';
import { BOUNDS } from '#libs/foundation/kernel';

/** An estimate of the memory of a kept reply, apart from its bytes. */
const OVERHEAD_BYTES = 384;

type Place = Pick<KeptReply, 'partition' | 'incarnation' | 'slot'>;

export class KeptReplies {
  private readonly byPartition = new Map<number, Map<string, KeptReply>>();
  private readonly oldestFirst = new Set<KeptReply>();
  private bytes = 0;

  get size(): number {
    return this.oldestFirst.size;
  }

  find(place: Place): KeptReply | undefined {
    return this.byPartition.get(place.partition)?.get(nameOf(place));
  }

  inPartition(partition: number): KeptReply[] {
    return [...(this.byPartition.get(partition)?.values() ?? [])];
  }

  /** Replaces the slot's reply, unless that belongs to a later attempt. */
  add(kept: KeptReply): void {
    const previous = this.find(kept);
    if (previous !== undefined && previous.number > kept.number) return;
    if (previous !== undefined) this.remove(previous);
    const replies = this.byPartition.get(kept.partition) ?? new Map<string, KeptReply>();
    this.byPartition.set(kept.partition, replies.set(nameOf(kept), kept));
    this.oldestFirst.add(kept);
    this.bytes += kept.reply.length + OVERHEAD_BYTES;
    if (this.bytes > BOUNDS.maxKeptRepliesBytes) this.removeWhile(() => this.bytes > BOUNDS.maxKeptRepliesBytes);
  }

  expire(nowMs: number): void {
    if (this.size > 0) this.removeWhile(({ keptAtMs }) => keptAtMs + BOUNDS.keptReplyMs <= nowMs);
  }

  clear(partition: number): void {
    for (const kept of this.inPartition(partition)) this.remove(kept);
  }

  private removeWhile(isDue: (oldest: KeptReply) => boolean): void {
    for (const oldest of this.oldestFirst) {
      if (!isDue(oldest)) return;
      this.remove(oldest);
    }
  }

  private remove(kept: KeptReply): void {
    this.byPartition.get(kept.partition)?.delete(nameOf(kept));
    this.oldestFirst.delete(kept);
    this.bytes -= kept.reply.length + OVERHEAD_BYTES;
  }
}

function nameOf({ incarnation, slot }: Place): string {
  return `${incarnation}:${slot}`;
}
