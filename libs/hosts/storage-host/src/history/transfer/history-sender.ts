/**
 * Sends this node's histories of a partition to other nodes. The next primary gets them with the partition's move. An
 * owner that has a replica but not its past requests them store by store, page by page.
 */
import { lossCode } from '#libs/data/history';
import { contains } from '#libs/durability/conflicts';
import { DecodeError } from '#libs/foundation/kernel';
import type { BusSubscription, TimerHandle } from '#libs/foundation/ports';
import { HistoryTransfer } from './history-transfer.js';
import {
  decodeHistoryRequest,
  encodeHistoryReply,
  HISTORY_HEAD_BYTES,
  type HistoryReply,
  type HistoryRequest,
} from './history-messages.js';
import { numbers, type StoreHistory } from '../storage/store-history.js';
import type { RecordedParts } from '../recording/log-recorder.js';

/** The most concurrent transfers. Each holds a piece in memory. */
const MAX_TRANSFERS = 16;
/** A transfer is dropped if its next page is not requested within this time. */
const KEPT_MS = 10_000;
/** Owners fetch their partitions in turn, so another transfer may follow within this time. */
const FOLLOW_UP_MS = 3_000;
/** No operation waits for a fetch, so it outlasts a disk that stalls for this long. */
const MAX_STALLED_MS = 30_000;

/** Owners trim at different moments. A trimmed history counts as earlier only by more than this share of its period. */
const MIN_GAIN_SHARE = 1 / 4;

const NONE: HistoryReply = { outcome: 'none', bytes: new Uint8Array(0) };
const LATER: HistoryReply = { ...NONE, outcome: 'later' };

type Reply = (answer: HistoryReply) => void;

interface Transfer {
  readonly copy: HistoryTransfer;
  /** The page that is expected next. */
  page: number;
  /** The last page, which is sent again if its request is repeated. */
  last?: HistoryReply;
  /** The unsent part of the last piece that was read. */
  rest: Uint8Array;
  expiry: TimerHandle;
}

export class HistorySender {
  private readonly transfers = new Map<number, Transfer>();
  private subscription: BusSubscription | undefined;
  private askedAtMs = -Infinity;

  constructor(private readonly parts: RecordedParts) {}

  get isSending(): boolean {
    return this.transfers.size > 0 || this.parts.clock.monotonicMs() < this.askedAtMs + FOLLOW_UP_MS;
  }

  /** Starts serving other owners. Call it once the history of earlier processes has been loaded. */
  start(): void {
    const { data, subjects, state, guard } = this.parts;
    this.subscription = data.subscribe(subjects.historyOf(state.nodeId), ({ payload, replyTo }) => {
      if (replyTo !== undefined)
        guard(() => this.answer(payload, (answer) => data.publish(replyTo, encodeHistoryReply(answer))));
    });
  }

  stop(): void {
    this.subscription?.unsubscribe();
    for (const { expiry } of this.transfers.values()) expiry.cancel();
  }

  /** Starts a transfer of all histories of a partition, up to now. */
  all(partition: number): HistoryTransfer | undefined {
    const { historyIndex, stores } = this.parts;
    const histories = [...historyIndex.stores.values()].flatMap((store) => {
      const entries = stores.byId.get(store.storeId);
      const { sinceMs, resets } = store.shards[partition];
      if (entries === undefined || sinceMs === 0) return [];
      return { store, resets, sequence: entries.sequenceIn(partition), entries };
    });
    return histories.length === 0 ? undefined : new HistoryTransfer(this.parts, partition, histories);
  }

  /** Throws DecodeError if the request is malformed. Otherwise replies at most once, possibly later. */
  private answer(question: Uint8Array, reply: Reply): void {
    const asked = decodeHistoryRequest(question);
    if (asked.partition >= this.parts.stores.positions.partitionCount) {
      throw new DecodeError(`partition ${asked.partition}, which there is not`);
    }
    const transfer = this.transfers.get(asked.transfer);
    if (transfer === undefined && asked.page === 0) return this.begin(asked, reply);
    if (transfer?.last !== undefined && asked.page === transfer.page - 1) {
      this.keep(asked.transfer, transfer);
      return reply(transfer.last);
    }
    if (transfer === undefined || transfer.page !== asked.page || transfer.copy.isReading) reply(LATER);
    else this.resume(asked.transfer, transfer, reply);
  }

  private begin({ transfer: id, storeId, partition, upTo, sinceMs: otherMs }: HistoryRequest, reply: Reply): void {
    const { historyIndex, stores } = this.parts;
    const store = historyIndex.stores.get(storeId);
    const entries = stores.byId.get(storeId);
    if (store === undefined || entries === undefined) return reply(NONE);
    const { sinceMs, fetch, resets, health } = store.shards[partition];
    // Another owner's history may still be arriving here. Owners that have only asked for one must not wait for each other.
    if (sinceMs === 0 || health === 'damaged') return reply(fetch === 'arriving' ? LATER : NONE);
    if (health !== 'sound' || this.parts.disk.fault !== undefined) return reply(LATER);
    if (otherMs !== undefined && this.earlierStart(store, partition, otherMs) === undefined) return reply(NONE);
    const hasAll = contains(stores.positions.vector(entries.groupIn(partition)), upTo);
    // During a switch, the requested position may already be in the store's next group.
    if (!hasAll || stores.isSwitching || this.transfers.size >= MAX_TRANSFERS) return reply(LATER);
    if (otherMs !== undefined) return this.compare(store, partition, otherMs, reply);
    const history = { store, resets, sequence: upTo.sequence, entries };
    const copy = new HistoryTransfer(this.parts, partition, [history], MAX_STALLED_MS);
    const transfer = { copy, page: 0, rest: NONE.bytes, expiry: this.expiryOf(id) };
    this.transfers.set(id, transfer);
    this.resume(id, transfer, reply);
  }

  private compare(store: StoreHistory, partition: number, otherMs: number, reply: Reply): void {
    this.parts.recorder.whenCaughtUp(() => {
      const reachMs = this.earlierStart(store, partition, otherMs);
      if (reachMs === undefined) reply(NONE);
      // A marker may have erased the changes in between.
      else if (store.shards[partition].oldestMs <= otherMs || store.lastMarkerMs >= reachMs)
        reply({ ...NONE, outcome: 'earlier' });
      else reply({ outcome: 'unchanged', bytes: numbers(reachMs, lossCode(store.lossAtReach(partition))) });
    });
  }

  /** Returns the start of this node's history, if it is worth fetching for one that begins at `otherMs`. */
  private earlierStart(store: StoreHistory, partition: number, otherMs: number): number | undefined {
    const reachMs = store.reachMs(partition) ?? otherMs;
    const isTrimmed = reachMs === store.floorMs;
    return otherMs - reachMs > (isTrimmed ? MIN_GAIN_SHARE * (this.parts.latestMs() - reachMs) : 0)
      ? reachMs
      : undefined;
  }

  private keep(id: number, transfer: Transfer): void {
    this.askedAtMs = this.parts.clock.monotonicMs();
    transfer.expiry.cancel();
    transfer.expiry = this.expiryOf(id);
  }

  private resume(id: number, transfer: Transfer, reply: Reply): void {
    this.keep(id, transfer);
    if (transfer.rest.length > 0) return reply(this.nextPage(transfer));
    transfer.copy.next((piece) => {
      if (piece === undefined) {
        this.end(id);
        return reply(LATER);
      }
      transfer.rest = piece;
      reply(this.nextPage(transfer));
      if (transfer.copy.isOver && transfer.rest.length === 0) this.end(id);
    });
  }

  private nextPage(transfer: Transfer): HistoryReply {
    const { rest } = transfer;
    const length = this.parts.data.maxPayloadBytes - HISTORY_HEAD_BYTES;
    transfer.page++;
    transfer.rest = rest.subarray(length);
    transfer.last = { outcome: transfer.rest.length > 0 ? 'part' : 'piece', bytes: rest.subarray(0, length) };
    return transfer.last;
  }

  private expiryOf(id: number): TimerHandle {
    return this.parts.timers.after(KEPT_MS, () => this.end(id));
  }

  private end(id: number): void {
    this.transfers.get(id)?.expiry.cancel();
    this.transfers.delete(id);
  }
}
