/**
 * Decides when a shard's history is fetched from other owners: if this node has none, a damaged one or one that begins later.
 * If no owner has a history, this node's begins with the entries in memory.
 */
import type { RoutingTable } from '#libs/control/cluster';
import { startTask } from '#libs/foundation/kernel';
import { groupOf } from '#libs/durability/replication';
import { peersOf } from '../../replication/group-roles.js';
import { HistoryFetch, needsCopy } from './history-fetch.js';
import type { ShardHistory, StoreHistory } from '../storage/store-history.js';
import type { RecordedParts } from '../recording/log-recorder.js';
import { ShardWriter } from '../storage/shard-writer.js';

/** The most shard histories that are fetched at once. */
const MAX_TRANSFERS = 4;
/** Shards that a read waits for may begin until there are this many transfers. */
const MAX_URGENT_TRANSFERS = 8;
/** Shards that have a history leave the other transfers to those without one. */
const MAX_EXTENSIONS = 2;
/**
 * If an owner that may have the history is busy or down, all owners are asked again up to this many times, every
 * RETRY_MS. A try does not count if any transfer has made progress since the last.
 */
const MAX_TRIES = 30;
const RETRY_MS = 1_000;
/** A damaged history is kept for about an hour while such an owner may come back. The delay grows by RETRY_MS with each try. */
const MAX_REPAIR_TRIES = 85;

/** What the receiver knows of one shard. */
interface Standing {
  fetch?: HistoryFetch | undefined;
  /** The most pages that any attempt has brought. */
  furthestPage: number;
  /** The failed attempts, and the receiver's progress at the last. */
  tries?: { readonly count: number; readonly notBeforeMs: number; readonly progress: number } | undefined;
  /** What the history was last compared with. Another start, or other reachable owners, need a new comparison. */
  compared?: { readonly routing: RoutingTable; readonly sinceMs: number; readonly peers: string } | undefined;
}

export class HistoryReceiver {
  /** Counts the pages that have brought a shard further than any earlier attempt. */
  progress = 0;
  private readonly standings = new WeakMap<ShardHistory, Standing>();
  /** The standings that have a fetch. */
  private readonly fetching = new Set<Standing>();
  private routing!: RoutingTable;

  constructor(private readonly parts: RecordedParts) {}

  /** Call this several times a second. */
  step(routing: RoutingTable): void {
    this.routing = routing;
    for (const standing of this.fetching) if (standing.fetch?.isCurrent === false) this.end(standing);
    this.fetchNext();
    this.compareNext();
  }

  /** Whether other owners may have more history of this node's replicas in the partition. */
  isWanted(partition: number): boolean {
    return [...this.parts.historyIndex.stores.values()].some((store) => this.lacksHistory(store, partition));
  }

  /** Fetches a missing history ahead of the others. Returns false unless it may arrive soon. */
  hurry(routing: RoutingTable, store: StoreHistory, partition: number): boolean {
    this.routing = routing;
    const shard = store.shards[partition];
    if (shard.sinceMs > 0 || !this.lacksHistory(store, partition)) return false;
    const { fetch, tries } = this.standingOf(shard);
    if (fetch !== undefined) return true;
    if (this.peersOf(store, partition).length === 0) return false;
    if (this.parts.clock.monotonicMs() < (tries?.notBeforeMs ?? 0)) return false;
    if (this.parts.recorder.isCaughtUp && this.fetching.size < MAX_URGENT_TRANSFERS) this.begin(store, partition);
    return true;
  }

  private fetchNext(): void {
    if (this.parts.recorder.isCaughtUp)
      this.beginDue(MAX_TRANSFERS, (store, partition) => this.lacksHistory(store, partition));
  }

  private compareNext(): void {
    if (this.parts.recorder.isCaughtUp)
      this.beginDue(MAX_EXTENSIONS, (store, partition) => this.mayBeginLater(store, partition));
  }

  private beginDue(maxTransfers: number, isDue: (store: StoreHistory, partition: number) => boolean): void {
    const nowMs = this.parts.clock.monotonicMs();
    for (const store of this.parts.historyIndex.stores.values()) {
      for (let partition = 0; partition < store.shards.length; partition++) {
        if (this.fetching.size >= maxTransfers) return;
        const { fetch, tries } = this.standingOf(store.shards[partition]);
        if (fetch === undefined && nowMs >= (tries?.notBeforeMs ?? 0) && isDue(store, partition))
          this.begin(store, partition);
      }
    }
  }

  lacksHistory(store: StoreHistory, partition: number): boolean {
    const { awaitsHistory, sinceMs, needsRepair } = store.shards[partition];
    return (sinceMs === 0 ? awaitsHistory : needsRepair) && this.hasShard(store, partition);
  }

  /** Whether another owner may have an earlier history that the retention would keep. */
  private mayBeginLater(store: StoreHistory, partition: number): boolean {
    const { routing, parts } = this;
    const shard = store.shards[partition];
    const { sinceMs } = shard;
    const standing = this.standingOf(shard);
    const { compared } = standing;
    if (compared?.routing === routing && compared.sinceMs === sinceMs) return false;
    const historyMs = parts.stores.byId.get(store.storeId)?.definition.historyMs ?? 0;
    if (sinceMs <= Math.max(store.floorMs, parts.latestMs() - historyMs) || !this.hasShard(store, partition))
      return false;
    const reachable = this.peersOf(store, partition).filter((node) => routing.reachable[node] === 1);
    const peers = reachable
      .map((node) => routing.nodes[node].incarnation)
      .toSorted((a, b) => a - b)
      .join();
    standing.compared = { routing, sinceMs, peers };
    return compared?.sinceMs !== sinceMs || compared.peers !== peers;
  }

  /** Whether this node has the complete shard, and its history did not come with a move. */
  private hasShard(store: StoreHistory, partition: number): boolean {
    const { isInherited, state, stores } = this.parts;
    if (!state.ownership.isOwner(partition) || isInherited(partition)) return false;
    return stores.positions.last(groupOf(partition, stores.factors[store.storeId])).epoch > 0;
  }

  private peersOf({ storeId }: StoreHistory, partition: number): readonly number[] {
    const { routing, parts } = this;
    return peersOf(routing, partition, parts.stores.factors[storeId], parts.state.nodeId);
  }

  private begin(store: StoreHistory, partition: number): void {
    const writer = new ShardWriter(this.parts, store, partition);
    const standing = this.standingOf(writer.shard);
    const { nodes, reachable } = this.routing;
    const owners = this.peersOf(store, partition);
    const peers = owners.filter((node) => reachable[node] === 1).map((node) => nodes[node].nodeId);
    const isComparison = !needsCopy(writer.shard);
    // An owner that comes back is compared with anyway.
    const isOwnerMissing = !isComparison && peers.length < owners.length;
    if (peers.length === 0) return this.giveUp(writer, isOwnerMissing);
    const fetch = new HistoryFetch(this.parts, writer, {
      isReachable: (nodeId) => this.routing.reachable[this.routing.nodeIndexOf(nodeId)] === 1,
      onPages: (count) => {
        if (count > standing.furthestPage) [standing.furthestPage, this.progress] = [count, this.progress + 1];
      },
      onCommit: () => forgetTries(standing),
    });
    standing.fetch = fetch;
    this.fetching.add(standing);
    startTask(fetch.from(peers), (outcome) => {
      if (standing.fetch === fetch) this.end(standing);
      if (outcome === 'none' || outcome === 'later') this.giveUp(writer, isOwnerMissing || outcome === 'later');
      const beginsAnew = outcome === 'none' && !isComparison && !this.lacksHistory(store, partition);
      if (outcome === 'copied' || beginsAnew) this.fetchNext();
      else if (outcome !== 'obsolete' && isComparison) this.compareNext();
    });
  }

  /** Gives up, but retries later if some owner may have the history. */
  private giveUp({ store, partition, shard }: ShardWriter, isUncertain: boolean): void {
    const { progress, parts } = this;
    const standing = this.standingOf(shard);
    const count = (standing.tries?.count ?? 1) + Number(standing.tries?.progress === progress);
    // Errors of a disk may pass, so they never end a history.
    if (shard.health === 'unreadable' || (isUncertain && count < (shard.needsRepair ? MAX_REPAIR_TRIES : MAX_TRIES))) {
      const delayMs = RETRY_MS * (shard.needsRepair ? Math.min(count, MAX_REPAIR_TRIES) : 1);
      standing.tries = { count, progress, notBeforeMs: parts.clock.monotonicMs() + delayMs };
      standing.compared = undefined;
      return;
    }
    if (shard.health === 'damaged') parts.recorder.end(store, partition, 'damaged');
    if (isUncertain && shard.sinceMs === 0) shard.loss ??= 'not-supplied';
    shard.awaitsHistory = false;
    forgetTries(standing);
  }

  private end(standing: Standing): void {
    standing.fetch?.cancel();
    standing.fetch = undefined;
    this.fetching.delete(standing);
  }

  private standingOf(shard: ShardHistory): Standing {
    let standing = this.standings.get(shard);
    if (standing === undefined) this.standings.set(shard, (standing = { furthestPage: 0 }));
    return standing;
  }
}

function forgetTries(standing: Standing): void {
  standing.tries = undefined;
  standing.furthestPage = 0;
}
