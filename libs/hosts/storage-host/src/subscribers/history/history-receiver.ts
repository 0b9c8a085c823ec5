/**
 * Fetches a shard's history from another owner, if this node has none, a damaged one or one that begins later.
 * Records have the same times
 * in all owners' logs, so their history up to this node's last record joins seamlessly with what this node's log adds
 * after it. If no owner has a history, this node's begins with the entries in memory.
 */
import { isUsed, type RoutingTable } from '#libs/control/cluster';
import { lossCauseOf } from '#libs/data/history';
import { BOUNDS, ByteReader, concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { Position } from '#libs/durability/ownership';
import type { Bus, Clock, RequestOutcome, Rng, Timers } from '#libs/foundation/ports';
import { groupOf } from '#libs/durability/replication';
import type { Subjects } from '#libs/protocol/wire';
import type { NodeState } from '../../context/node-state.js';
import type { NodeStores } from '../../node/node-stores.js';
import { peersOf } from '../../replication/group-roles.js';
import type { HistoryIndex } from './history-index.js';
import { HistoryWrites } from './history-writes.js';
import type { ShardHistory, StoreHistory } from './store-history.js';
import type { HistoryDisk } from './history-disk.js';
import { FetchedRun } from './layers/fetched-run.js';
import type { LogRecorder } from './log-recorder.js';
import { readPieceEntries, readPieceHead } from './history-piece.js';
import type { HistoryIncidents } from './history-incidents.js';
import { ShardWriter } from './shard-writer.js';
import { runTask, type Task, waitFor } from './task.js';
import type { VersionChains } from './version-chains.js';
import { decodeHistoryReply, encodeHistoryRequest } from './history-messages.js';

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
const PAGE_MS = 5_000;
/** A request is repeated this often: a replica may lack the last records for a moment, and a long transfer must survive a lost page. */
const MAX_REPEATS = 3;
const REPEAT_MS = 50;
/**
 * The pause between two pages, as a multiple of the last page's duration and at most MAX_PAUSE_MS. It leaves time for
 * operations.
 */
const PAUSE_FACTOR = 2;
const MAX_PAUSE_MS = 50;

/** The result of a request: the owner has nothing, cannot answer now, or its answer was accepted. */
type Reaction = 'none' | 'later' | 'taken';

/** The owners that are asked in turn. */
interface Round {
  readonly writer: ShardWriter;
  /** The first peer is asked. The others are fallbacks. */
  readonly peers: readonly string[];
  /** Whether a peer that was tried earlier may have the history but could not answer. */
  readonly isUncertain: boolean;
}

interface Transfer extends Round {
  readonly id: number;
  readonly upTo: Position;
  /** The replication factor of the group that `upTo` is in. The transfer starts again after a raise. */
  readonly factor: number;
  /** Undefined while the histories are only compared. */
  readonly run: FetchedRun | undefined;
  page: number;
  repeats: number;
  askedAtMs: number;
  /** The received parts of the current piece. */
  parts: Uint8Array[];
}

export interface HistoryReceiverParts {
  readonly data: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly subjects: Subjects;
  readonly options: { readonly nodeId: string };
  readonly disk: HistoryDisk;
  readonly historyIndex: HistoryIndex;
  readonly recorder: LogRecorder;
  readonly chains: VersionChains;
  readonly incidents: HistoryIncidents;
  readonly stores: NodeStores;
  readonly state: NodeState;
  /** Whether the partition's history may have arrived with its move. */
  isInherited(partition: number): boolean;
  /** Returns the latest time of any event so far. */
  latestMs(): number;
  /** Wraps the decoding of received messages. */
  guard(action: () => void): void;
}

export class HistoryReceiver {
  /** Counts the pages that have brought a shard further than any earlier attempt. */
  progress = 0;
  private readonly furthestPage = new WeakMap<ShardHistory, number>();
  private readonly transfers = new Map<ShardHistory, Transfer>();
  private readonly tries = new WeakMap<
    ShardHistory,
    { readonly count: number; readonly notBeforeMs: number; readonly progress: number }
  >();
  /** What a shard's history was last compared with. Another start, or other reachable owners, need a new comparison. */
  private readonly compared = new WeakMap<ShardHistory, { routing: RoutingTable; sinceMs: number; peers: string }>();
  private routing!: RoutingTable;

  constructor(private readonly parts: HistoryReceiverParts) {}

  /** Call this several times a second. */
  step(routing: RoutingTable): void {
    this.routing = routing;
    for (const transfer of this.transfers.values()) if (!this.isCurrent(transfer)) this.end(transfer);
    this.fetchNext();
    this.compareNext();
  }

  private fetchNext(): void {
    if (this.parts.recorder.isCaughtUp)
      this.beginDue(MAX_TRANSFERS, (store, partition) => this.lacksHistory(store, partition));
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
    if (this.transfers.has(shard)) return true;
    if (this.peersOf(store, partition).length === 0) return false;
    if (this.parts.clock.monotonicMs() < (this.tries.get(shard)?.notBeforeMs ?? 0)) return false;
    if (this.parts.recorder.isCaughtUp && this.transfers.size < MAX_URGENT_TRANSFERS)
      this.begin(new ShardWriter(this.parts, store, partition));
    return true;
  }

  private compareNext(): void {
    if (this.parts.recorder.isCaughtUp && isUsed('earlierHistories', this.routing.table.featureLevel))
      this.beginDue(MAX_EXTENSIONS, (store, partition) => this.mayBeginLater(store, partition));
  }

  private beginDue(maxTransfers: number, isDue: (store: StoreHistory, partition: number) => boolean): void {
    const nowMs = this.parts.clock.monotonicMs();
    for (const store of this.parts.historyIndex.stores.values()) {
      for (let partition = 0; partition < store.shards.length; partition++) {
        if (this.transfers.size >= maxTransfers) return;
        const shard = store.shards[partition];
        if (this.transfers.has(shard) || nowMs < (this.tries.get(shard)?.notBeforeMs ?? 0)) continue;
        if (isDue(store, partition)) this.begin(new ShardWriter(this.parts, store, partition));
      }
    }
  }

  private isCurrent(transfer: Transfer): boolean {
    const { writer, factor } = transfer;
    const isRaised = this.parts.stores.factors[writer.store.storeId] !== factor;
    return this.transfers.get(writer.shard) === transfer && writer.isCurrent && !isRaised;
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
    const compared = this.compared.get(shard);
    if (compared?.routing === routing && compared.sinceMs === sinceMs) return false;
    const historyMs = parts.stores.byId.get(store.storeId)?.definition.historyMs ?? 0;
    if (sinceMs <= Math.max(store.floorMs, parts.latestMs() - historyMs) || !this.hasShard(store, partition))
      return false;
    const reachable = this.peersOf(store, partition).filter((node) => routing.reachable[node] === 1);
    const peers = reachable
      .map((node) => routing.nodes[node].incarnation)
      .toSorted((a, b) => a - b)
      .join();
    this.compared.set(shard, { routing, sinceMs, peers });
    return compared?.sinceMs !== sinceMs || compared.peers !== peers;
  }

  /** Whether this node has the complete shard, and its history did not come with a move. */
  private hasShard(store: StoreHistory, partition: number): boolean {
    const { isInherited, state } = this.parts;
    return state.ownership.isOwner(partition) && !isInherited(partition) && this.lastIn(store, partition).epoch > 0;
  }

  private lastIn({ storeId }: StoreHistory, partition: number): Position {
    const { positions, factors } = this.parts.stores;
    return positions.last(groupOf(partition, factors[storeId]));
  }

  private peersOf({ storeId }: StoreHistory, partition: number): readonly number[] {
    const { routing, parts } = this;
    if (!isUsed('historyTransfers', routing.table.featureLevel)) return [];
    return peersOf(routing, partition, parts.stores.factors[storeId], parts.options.nodeId);
  }

  private begin(writer: ShardWriter): void {
    const { nodes, reachable } = this.routing;
    const owners = this.peersOf(writer.store, writer.partition);
    const peers = owners.filter((node) => reachable[node] === 1).map((node) => nodes[node].nodeId);
    // An owner that comes back is compared with anyway.
    this.ask({ writer, peers, isUncertain: needsCopy(writer.shard) && peers.length < owners.length });
  }

  /** A shard that has a history first compares it, unless the peer's `isEarlier`. */
  private ask({ writer, peers, isUncertain }: Round, isEarlier = false): void {
    const { rng, stores } = this.parts;
    const { store, partition, shard } = writer;
    if (peers.length === 0) return this.giveUp(writer, isUncertain);
    const run = needsCopy(shard) || isEarlier ? new FetchedRun(this.parts, writer, 'replace') : undefined;
    const asked = { id: rng.nextU32(), upTo: this.lastIn(store, partition), factor: stores.factors[store.storeId] };
    const transfer = { writer, peers, isUncertain, ...asked, run, page: 0, repeats: 0, askedAtMs: 0, parts: [] };
    this.transfers.set(shard, transfer);
    this.askPage(transfer);
  }

  /** Gives up, but retries later if some owner may have the history. */
  private giveUp({ store, partition, shard }: ShardWriter, isUncertain: boolean): void {
    const { progress, parts } = this;
    const last = this.tries.get(shard);
    const count = (last?.count ?? 1) + Number(last?.progress === progress);
    // Errors of a disk may pass, so they never end a history.
    if (shard.health === 'unreadable' || (isUncertain && count < (shard.needsRepair ? MAX_REPAIR_TRIES : MAX_TRIES))) {
      const delayMs = RETRY_MS * (shard.needsRepair ? Math.min(count, MAX_REPAIR_TRIES) : 1);
      this.tries.set(shard, { count, progress, notBeforeMs: parts.clock.monotonicMs() + delayMs });
      return void this.compared.delete(shard);
    }
    if (shard.health === 'damaged') parts.recorder.end(store, partition, 'damaged');
    if (isUncertain && shard.sinceMs === 0) shard.loss ??= 'not-supplied';
    shard.awaitsHistory = false;
    this.forgetTries(shard);
  }

  private forgetTries(shard: ShardHistory): void {
    this.tries.delete(shard);
    this.furthestPage.delete(shard);
  }

  private end({ writer, run }: Transfer): void {
    this.transfers.delete(writer.shard);
    run?.end();
  }

  private askPage(transfer: Transfer): void {
    const { clock, data, subjects } = this.parts;
    const { id, page, writer, upTo, peers, run } = transfer;
    const { store, partition, shard } = writer;
    const sinceMs = run === undefined ? shard.sinceMs : undefined;
    const question = encodeHistoryRequest({ transfer: id, page, storeId: store.storeId, partition, upTo, sinceMs });
    transfer.page++;
    transfer.askedAtMs = clock.monotonicMs();
    data.request(subjects.historyOf(peers[0]), question, PAGE_MS, (outcome) => this.onAnswer(transfer, outcome));
  }

  private onAnswer(transfer: Transfer, outcome: RequestOutcome): void {
    if (!this.isCurrent(transfer)) return this.abandon(transfer);
    // A malformed answer counts as `none`.
    let answer = (outcome.ok ? 'none' : 'later') as Reaction;
    this.parts.guard(() => {
      if (outcome.ok) answer = this.take(transfer, outcome.message.payload);
    });
    if (answer === 'later' && this.mayRepeat(transfer, outcome)) return this.repeat(transfer);
    if (answer !== 'taken') {
      this.end(transfer);
      this.ask({
        ...transfer,
        peers: transfer.peers.slice(1),
        isUncertain: transfer.isUncertain || answer === 'later',
      });
    }
    if (transfer.run === undefined) this.compareNext();
  }

  private mayRepeat({ run, page, repeats, peers }: Transfer, outcome: RequestOutcome): boolean {
    const isReachable = this.routing.reachable[this.routing.nodeIndexOf(peers[0])] === 1;
    return run !== undefined && repeats < MAX_REPEATS && isReachable && (outcome.ok ? page === 1 : page > 1);
  }

  private repeat(transfer: Transfer): void {
    transfer.page--;
    this.askPageAfter(transfer, REPEAT_MS * ++transfer.repeats);
  }

  /** Ends an obsolete transfer, unless another has taken its place. */
  private abandon(transfer: Transfer): void {
    if (this.transfers.get(transfer.writer.shard) === transfer) this.end(transfer);
  }

  /** Throws DecodeError. */
  private take(transfer: Transfer, payload: Uint8Array): Reaction {
    const { outcome, bytes } = decodeHistoryReply(payload);
    const { run } = transfer;
    if (outcome === 'none' || outcome === 'later') return outcome;
    if ((run === undefined) !== (outcome === 'earlier' || outcome === 'unchanged'))
      throw new DecodeError('a reply about a history does not fit its request');
    if (run === undefined)
      return this.takeComparison(transfer, outcome === 'unchanged' ? new ByteReader(bytes) : undefined);
    transfer.repeats = 0;
    if (transfer.page > (this.furthestPage.get(transfer.writer.shard) ?? 0)) {
      this.furthestPage.set(transfer.writer.shard, transfer.page);
      this.progress++;
    }
    transfer.parts.push(bytes.slice());
    if (transfer.parts.reduce((sum, part) => sum + part.length, 0) > BOUNDS.maxAssemblyBytes) {
      throw new DecodeError('a piece of a history is too large');
    }
    if (outcome === 'part') this.pause(transfer);
    else this.takePiece(transfer, run);
    return 'taken';
  }

  /** If nothing has changed since the peer's start, this history is complete from then on too. */
  private takeComparison(transfer: Transfer, unchanged: ByteReader | undefined): Reaction {
    const { store, partition, shard } = transfer.writer;
    if (unchanged === undefined) {
      this.end(transfer);
      this.ask(transfer, true);
      return 'taken';
    }
    const unchangedSinceMs = unchanged.u53();
    if (unchangedSinceMs === 0 || unchangedSinceMs >= shard.sinceMs) return 'none';
    shard.loss = unchanged.remaining > 0 ? lossCauseOf(unchanged.u53()) : undefined;
    shard.sinceMs = unchangedSinceMs;
    new HistoryWrites().touch(store, partition).applyTo(this.parts.disk);
    this.end(transfer);
    return 'taken';
  }

  private takePiece(transfer: Transfer, run: FetchedRun): void {
    const { store, partition } = transfer.writer;
    const reader = new ByteReader(concatBytes(transfer.parts));
    const { storeId, reachMs } = readPieceHead(reader);
    if (storeId !== store.storeId) throw new DecodeError('a history is of another store');
    transfer.parts = [];
    run.add(readPieceEntries(reader, storeId, partition), () => {
      if (reachMs === 0) return this.pause(transfer);
      runTask(this.parts.chains.lock.hold(this.commit(transfer, run, reachMs)), () => {
        this.abandon(transfer);
        this.fetchNext();
      });
    });
  }

  private pause(transfer: Transfer): void {
    const tookMs = this.parts.clock.monotonicMs() - transfer.askedAtMs;
    this.askPageAfter(transfer, Math.min(PAUSE_FACTOR * tookMs, MAX_PAUSE_MS));
  }

  private askPageAfter(transfer: Transfer, delayMs: number): void {
    this.parts.timers.after(delayMs, () =>
      this.isCurrent(transfer) ? this.askPage(transfer) : this.abandon(transfer),
    );
  }

  /** The peer may have trimmed its history since the comparison. */
  private *commit(transfer: Transfer, run: FetchedRun, reachMs: number): Task {
    const { writer } = transfer;
    const { store, shard } = writer;
    if (!this.isCurrent(transfer) || (!needsCopy(shard) && reachMs >= shard.sinceMs)) return;
    this.forgetTries(shard);
    if (shard.isBroken) {
      store.repairs++;
      this.parts.incidents.add('HistoryRepaired', writer, shard.needsRepair ? 'damaged' : (shard.loss ?? 'damaged'));
    }
    yield* waitFor((done) => run.commit(reachMs, done));
  }
}

function needsCopy({ sinceMs, needsRepair }: ShardHistory): boolean {
  return sinceMs === 0 || needsRepair;
}
