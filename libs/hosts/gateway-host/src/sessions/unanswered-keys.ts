/**
 * The keys of a connection's commands whose replies are not in its output yet. An invalidation must follow those
 * replies, or the client would cache a reply that is already stale. Positions are those of the connection's commands.
 */
import { KeyIndexes, type Request, type StorageCommand } from '#libs/commands';
import { latin1Text } from '#libs/foundation/kernel';

/** Answered keys are removed when there are this many, or twice as many as the last removal left. */
const MIN_PRUNE_KEYS = 256;
const KEYS = new KeyIndexes();

/** The positions from `head` on, `unanswered` of them, have no reply in the output yet. */
export interface ReplyOrder {
  readonly head: number;
  readonly unanswered: number;
}

export class UnansweredKeys {
  /** The last command that names each key. */
  private readonly positions = new Map<string, number>();
  private pruneAt = MIN_PRUNE_KEYS;
  /** The last command whose keys are not known, and the last of all. */
  private lastOpaque: number | undefined;
  private last: number | undefined;

  constructor(private readonly order: ReplyOrder) {}

  add(command: StorageCommand, request: Request, position: number): void {
    if (!this.isNewest(position)) return;
    const count = KEYS.find(command, request);
    if (count === 0) return this.addOpaque(position);
    if (this.positions.size >= this.pruneAt) this.prune();
    const { buffer, offsets, lengths } = request;
    for (let i = 0; i < count; i++)
      this.positions.set(latin1Text(buffer, offsets[KEYS.at(i)], lengths[KEYS.at(i)]), position);
    this.last = position;
  }

  /** Adds a command that may use any key. */
  addOpaque(position: number): void {
    if (this.isNewest(position)) this.lastOpaque = this.last = position;
  }

  /** Returns the last unanswered command that may use the key, or any key for `undefined`. */
  lastUsing(key: string | undefined): number | undefined {
    if (!this.isUnanswered(this.last)) return undefined;
    if (key === undefined) return this.last;
    const rank = Math.max(this.rankOf(this.lastOpaque), this.rankOf(this.positions.get(key)));
    return rank < 0 ? undefined : (this.order.head + rank) >>> 0;
  }

  isUnanswered(position: number | undefined): boolean {
    return this.rankOf(position) >= 0;
  }

  /** Frees the memory of answered commands. */
  prune(): void {
    for (const [key, position] of this.positions) if (!this.isUnanswered(position)) this.positions.delete(key);
    this.pruneAt = Math.max(MIN_PRUNE_KEYS, 2 * this.positions.size);
  }

  /** False for a command whose reply is suppressed, which has no position of its own. */
  private isNewest(position: number): boolean {
    return this.rankOf(position) > this.rankOf(this.last);
  }

  /** Returns the index among the unanswered commands, or -1. */
  private rankOf(position: number | undefined): number {
    const rank = position === undefined ? -1 : (position - this.order.head) >>> 0;
    return rank < this.order.unanswered ? rank : -1;
  }
}
