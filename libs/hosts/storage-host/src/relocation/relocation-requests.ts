/**
 * What a node does for a relocation as an owner, whichever partitions it serves. A request has the cluster id, a number and a
 * word, and its reply is one byte, 1 or 0. It shares the subject of {@link SyncRequests}.
 *
 * | word | number | the reply is 1 |
 * |---|---|---|
 * | none | the relocation's id | once the copy is on disk, if no copied key has changed |
 * | `abandon` | the relocation's id | always. The gateway will never ask for the switch |
 * | `idle` | 0 | if no backup has a cut here |
 * | `saved` | a table version | if this node has saved and applied that table |
 */
import { isReachable, type RoutingTable } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import type { Bus, Clock } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import type { KeyHomes } from '../stores/key-homes.js';
import type { StoreShards } from '../stores/store-shards.js';

const PEER_TIMEOUT_MS = 1_000;
/** The room for copies outlasts this node's own removal of strays by this time, for those of the other primaries. */
const ROOM_GRACE_MS = 5_000;

export interface RelocationRequestsParts {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly subjects: Subjects;
  readonly nodeId: string;
  readonly stores: ReadonlyMap<number, StoreShards>;
  readonly cuts: { readonly isIdle: boolean };
  /** The table that the node has saved and applied. */
  routing(): RoutingTable | undefined;
  latestMs(): number;
}

export class RelocationRequests {
  private isAsking = false;
  private lastBusyMs = 0;
  /** As of the last tick. */
  private readonly usages = new WeakMap<StoreShards, { readonly heldBytes: number; readonly mostBytes: number }>();

  constructor(private readonly parts: RelocationRequestsParts) {}

  /** Set while the node has confirmed the copy of a pending relocation. */
  get copiedAtMs(): number | undefined {
    return [...this.parts.stores.values()].find(({ homes }) => homes?.freeze?.isSpoiled === false)?.homes?.freeze
      ?.copiedAtMs;
  }

  /** Returns `sync` if the reply depends on a sync of the log. */
  answer(number: number, word: string | undefined): boolean | 'sync' {
    const { stores, cuts, routing, latestMs } = this.parts;
    if (word === 'idle') return cuts.isIdle;
    if (word === 'saved') return (routing()?.tableVersion ?? 0) >= number;
    const store = [...stores.values()].find(({ homes }) => homes?.placement.pending?.id === number);
    if (word === 'abandon') store?.homes?.abandon(store.definition);
    if (word !== undefined) return word === 'abandon';
    const freeze = store?.homes?.freeze;
    if (freeze !== undefined) freeze.copiedAtMs = latestMs();
    return store !== undefined && freeze?.isSpoiled !== true && 'sync';
  }

  /** Call this periodically. */
  tick(): void {
    for (const store of this.parts.stores.values()) {
      const { homes } = store;
      if (homes === undefined) continue;
      if (homes.awaitsPeers && !this.isAsking) this.askPeers(store);
      if (store.keepsAllInMemory) this.followCopies(store, homes);
      if (store.copyRoomBytes === 0) continue;
      const nowMs = this.parts.clock.monotonicMs();
      if (homes.placement.pending !== undefined || homes.unswept.size > 0) this.lastBusyMs = nowMs;
      else if (nowMs - this.lastBusyMs >= ROOM_GRACE_MS) store.setCopyRoom(0);
    }
  }

  /** What clients write into spare room would stay in a store without eviction, so its room grows and shrinks with the copies. */
  private followCopies(store: StoreShards, { placement: { pending } }: KeyHomes): void {
    const before = this.usages.get(store);
    if (pending === undefined && before === undefined) return;
    const { heldBytes, copyRoomBytes } = store;
    const mostBytes = pending?.bytes ?? 0;
    const bound = Math.max(copyRoomBytes, before?.mostBytes ?? 0);
    store.setCopyRoom(Math.max(0, Math.min(bound, copyRoomBytes + heldBytes - (before?.heldBytes ?? heldBytes))));
    if (pending === undefined && store.copyRoomBytes === 0) this.usages.delete(store);
    else this.usages.set(store, { heldBytes, mostBytes });
  }

  /** If the coordinators and this node were lost, the others would choose a placement without knowing which copies are gone. */
  private askPeers({ homes }: StoreShards): void {
    const { bus, subjects, nodeId: self, routing } = this.parts;
    const table = routing()?.table;
    if (table === undefined || homes === undefined) return;
    const peers = table.nodes.filter(
      ({ role, status, nodeId }) => role === 'storage-node' && isReachable(status) && nodeId !== self,
    );
    if (peers.length === 0) return void (homes.awaitsPeers = false);
    const request = latin1Bytes(`${table.clusterId} ${table.tableVersion} saved`);
    const replies: boolean[] = [];
    this.isAsking = true;
    for (const { nodeId } of peers)
      bus.request(subjects.peerSyncLog(nodeId), request, PEER_TIMEOUT_MS, (outcome) => {
        if (replies.push(outcome.ok && outcome.message.payload[0] === 1) < peers.length) return;
        this.isAsking = false;
        if (!replies.includes(false) && routing()?.table === table) homes.awaitsPeers = false;
      });
  }
}
