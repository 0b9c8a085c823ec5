/**
 * Active expiry of hash fields. The engine knows only the earliest field expiry of each partition, which costs no memory
 * per hash. A round scans the partitions in which that time has passed, and removes the expired fields that it finds.
 */
import { type Request, requestOfWords } from '#libs/commands';
import { EntryView, SCAN_END, VALUE_TYPE } from '#libs/data/engine';
import { ALL_DATABASES } from '#libs/foundation/kernel';
import type { StoreShards } from '../stores/store-shards.js';
import type { MutationListener } from './collection-writer.js';
import type { StorageKeyspace } from './keyspace.js';

/** Scanning an entry is this many times cheaper than expiring one. */
const SCANS_PER_EXPIRY = 8;
/** The pause after a round, for each entry that it scanned. It keeps scanning below about 5% of the node's time. */
const PAUSE_MS_PER_ENTRY = 0.02;

interface DueHash {
  readonly database: number;
  /** The key is the only argument. */
  readonly request: Request;
}

class Round {
  partition = 0;
  /** Where the scan of the partition continues, or SCAN_END between partitions. */
  prefix = SCAN_END;
  scannedCount = 0;
  startsAtMs = 0;
  /** The hashes that the last step of the scan found. */
  readonly due: DueHash[] = [];
}

export class FieldExpiryWalk {
  private readonly rounds = new WeakMap<StoreShards, Round>();
  private readonly entry = new EntryView();

  constructor(
    private readonly keyspace: StorageKeyspace,
    private readonly stores: { readonly keyspaceEvents: MutationListener | undefined },
  ) {}

  /** Does about as much work as expiring `maxEntries` keys. Returns whether more can be done at once. */
  step(store: StoreShards, maxEntries: number, nowMs: number): boolean {
    let round = this.rounds.get(store);
    if (round === undefined) this.rounds.set(store, (round = new Round()));
    const isInPartition = round.prefix !== SCAN_END || round.due.length > 0;
    if (!isInPartition && (nowMs < round.startsAtMs || !this.enterPartition(store, round, nowMs))) return false;
    if (!store.decides(round.partition)) this.abandonPartition(store, round);
    else if (round.due.length > 0) this.expire(store, round, nowMs);
    else this.scan(store, round, SCANS_PER_EXPIRY * maxEntries, nowMs);
    if (round.prefix === SCAN_END && round.due.length === 0) round.partition++;
    return true;
  }

  /** Moves to the next partition that is due. Ends the round and returns false if there is none. */
  private enterPartition(store: StoreShards, round: Round, nowMs: number): boolean {
    const { nextFieldExpiryMs } = store.engine;
    for (; round.partition < nextFieldExpiryMs.length; round.partition++) {
      if (nextFieldExpiryMs[round.partition] > nowMs || !store.decides(round.partition)) continue;
      // The scan, and every hash that is stored meanwhile, lower it again.
      nextFieldExpiryMs[round.partition] = Infinity;
      round.prefix = 0;
      return true;
    }
    round.startsAtMs = nowMs + round.scannedCount * PAUSE_MS_PER_ENTRY;
    round.partition = 0;
    round.scannedCount = 0;
    return false;
  }

  /** The partition is scanned again if this node becomes its primary again. */
  private abandonPartition({ engine }: StoreShards, round: Round): void {
    engine.nextFieldExpiryMs[round.partition] = 0;
    round.prefix = SCAN_END;
    round.due.length = 0;
  }

  private scan({ engine }: StoreShards, round: Round, maxEntries: number, nowMs: number): void {
    const { entry } = this;
    const { nextFieldExpiryMs } = engine;
    const { partition } = round;
    round.prefix = engine.scan(partition, ALL_DATABASES, round.prefix, maxEntries, (ref) => {
      round.scannedCount++;
      engine.readHead(ref, entry);
      if (entry.type !== VALUE_TYPE.HASH) return;
      const { database, buffer, keyOffset, keyLength, valueOffset, valueLength } = entry;
      const timeMs = engine.collections.hashes.nextExpiryMs(buffer, valueOffset, valueLength);
      if (timeMs > nowMs) nextFieldExpiryMs[partition] = Math.min(nextFieldExpiryMs[partition], timeMs);
      else if (timeMs !== 0) {
        round.due.push({ database, request: requestOfWords([buffer.subarray(keyOffset, keyOffset + keyLength)]) });
      }
    });
  }

  private expire(store: StoreShards, { partition, due }: Round, nowMs: number): void {
    const { keyspace } = this;
    const { database, request } = due[due.length - 1];
    if (store.isPinned(partition, request.buffer, 0, request.lengths[0])) {
      store.engine.nextFieldExpiryMs[partition] = 0;
      due.pop();
      return;
    }
    keyspace.bind(store, request, database, partition, nowMs);
    keyspace.reportMutationsTo(this.stores.keyspaceEvents);
    if (!keyspace.expireFields(0)) due.pop();
  }
}
