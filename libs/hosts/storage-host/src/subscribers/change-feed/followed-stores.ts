/**
 * The stores whose replay feed a client has asked this node for lately. Their changes to collections are described, and the latest
 * changes of the unreplicated ones stay in memory. Both only save work: a replay feed is complete without them, as far as the log
 * reaches. The state therefore needs no agreement between nodes, and ends by itself.
 */
import {
  ChangeExtractor,
  type ChangeId,
  ChangeTail,
  FEED_LEVELS,
  type IsForeign,
  TAIL_BYTES,
} from '#libs/data/change-feed';
import type { EventBatch } from '#libs/data/events';
import { ByteWriter } from '#libs/foundation/kernel';
import type { StoreShards } from '../../stores/store-shards.js';

/** Long enough for a client to restart, or for an export to start after an import. */
export const FOLLOW_LEASE_MS = 300_000;

export interface FollowedStore {
  readonly shards: StoreShards;
  readonly tail: ChangeTail;
  readonly extractor: ChangeExtractor;
  /** The last batch that was logged before the lease began. */
  readonly startTicket: number;
  askedAtMs: number;
}

export class FollowedStores {
  private all: readonly FollowedStore[] = [];
  private readonly batch = new ByteWriter();
  private loggedTicket = 0;
  /** The outcome of all batches up to this ticket is known. */
  private settledTicket = 0;

  constructor(
    private readonly stores: ReadonlyMap<number, StoreShards>,
    private readonly isForeign: IsForeign,
  ) {}

  /** Whether one of them has, or is to get, a replication factor above one. */
  get hasReplicated(): boolean {
    return this.all.some(({ shards: { definition } }) => (definition.raisingTo ?? definition.replicas) > 1);
  }

  /** Starts or extends a store's lease. `now` is the highest id so far. Returns undefined if the store cannot be read yet. */
  renew(storeId: number, now: ChangeId, nowMs: number): FollowedStore | undefined {
    const shards = this.stores.get(storeId);
    if (shards === undefined) return undefined;
    const followed = this.all.find((each) => each.shards === shards) ?? this.begin(shards, now);
    followed.askedAtMs = nowMs;
    // Earlier batches are read from the log, so they must have reached it.
    return followed.startTicket <= this.settledTicket ? followed : undefined;
  }

  tick(nowMs: number): void {
    if (this.all.length === 0) return;
    for (const { shards, askedAtMs } of this.all) {
      const isDropped = this.stores.get(shards.definition.id) !== shards;
      if (isDropped || nowMs - askedAtMs >= FOLLOW_LEASE_MS) shards.isFollowed = false;
    }
    this.all = this.all.filter(({ shards }) => shards.isFollowed);
  }

  onLogged({ writer, length }: EventBatch, wallMs: number, logical: number, ticket: number): void {
    const { all, batch } = this;
    this.loggedTicket = ticket;
    for (let i = 0; i < all.length; i++) {
      const { shards, extractor, tail } = all[i];
      if (shards.definition.replicas > 1) continue;
      batch.reset();
      if (extractor.extract(writer.buffer, 0, length, wallMs, logical, batch) > 0)
        tail.add(batch.toBytes(), wallMs, logical, ticket);
    }
  }

  onKept(ticket: number): void {
    this.settledTicket = ticket;
    for (let i = 0; i < this.all.length; i++) this.all[i].tail.commit(ticket);
  }

  onLost(ticket: number): void {
    this.settledTicket = Math.max(this.settledTicket, ticket);
    for (const { tail } of this.all) tail.drop(ticket);
  }

  private begin(shards: StoreShards, now: ChangeId): FollowedStore {
    const { engine, definition } = shards;
    const extractor = ChangeExtractor.ofStore(definition.id, FEED_LEVELS.replay, engine.partitionCount, this.isForeign);
    const followed = {
      shards,
      extractor,
      tail: new ChangeTail(TAIL_BYTES, now),
      startTicket: this.loggedTicket,
      askedAtMs: 0,
    };
    shards.isFollowed = true;
    this.all = [...this.all, followed];
    return followed;
  }
}
