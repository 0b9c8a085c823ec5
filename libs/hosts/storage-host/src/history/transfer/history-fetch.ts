/**
 * Fetches one shard's history from the first of its other owners that has it. Records have the same times in all owners' logs,
 * so their history up to this node's last record joins seamlessly with what this node's log adds after it.
 */
import { lossCauseOf } from '#libs/data/history';
import { BOUNDS, ByteReader, concatBytes, DecodeError } from '#libs/foundation/kernel';
import type { RequestOutcome } from '#libs/foundation/ports';
import { groupOf, restAfterChunkMs } from '#libs/durability/replication';
import { HistoryWrites } from '../storage/history-writes.js';
import type { ShardHistory } from '../storage/store-history.js';
import { FetchedRun } from './fetched-run.js';
import { readPieceEntries, readPieceHead } from './history-piece.js';
import { ShardWriter } from '../storage/shard-writer.js';
import { outcomeOf, type Task, waitFor } from '../storage/task.js';
import {
  decodeHistoryReply,
  encodeHistoryRequest,
  type HistoryReply,
  type HistoryRequest,
} from './history-messages.js';
import type { HistoryParts } from '../storage/history-parts.js';

const PAGE_MS = 5_000;
/** A request is repeated this often: a replica may lack the last records for a moment, and a long transfer must survive a lost page. */
const MAX_REPEATS = 3;
const REPEAT_MS = 50;
const UNFIT_REPLY = 'a reply about a history does not fit its request';

/** `none`: no owner has more. `later`: one that may have cannot answer now. `obsolete`: the fetch is no longer current. */
type Failure = 'none' | 'later' | 'obsolete';
export type FetchOutcome = 'copied' | 'compared' | Failure;

export interface FetchOwner {
  isReachable(nodeId: string): boolean;
  /** Called with the number of pages that have arrived from the current peer. */
  onPages(count: number): void;
  onCommit(): void;
}

export class HistoryFetch {
  /** A position belongs to the group of one replication factor, so a raise makes the fetch obsolete. */
  private readonly factor: number;
  private run: FetchedRun | undefined;
  private askedAtMs = 0;
  private isCancelled = false;

  constructor(
    private readonly parts: HistoryParts,
    private readonly writer: ShardWriter,
    private readonly owner: FetchOwner,
  ) {
    this.factor = parts.stores.factors[writer.store.storeId];
  }

  get isCurrent(): boolean {
    const { writer } = this;
    return !this.isCancelled && writer.isCurrent && this.parts.stores.factors[writer.store.storeId] === this.factor;
  }

  /** Removes what has arrived. The task ends after its current wait. */
  cancel(): void {
    this.isCancelled = true;
    this.endRun();
  }

  *from(peers: readonly string[]): Task<FetchOutcome> {
    let failure: Failure = 'none';
    for (const peer of peers) {
      let outcome = yield* outcomeOf(needsCopy(this.writer.shard) ? this.copy(peer) : this.compare(peer));
      this.endRun();
      if (outcome instanceof Error) outcome = this.dropMalformed(outcome);
      if (outcome === 'later') failure = outcome;
      else if (outcome !== 'none') return outcome;
    }
    return failure;
  }

  /** If nothing has changed since the peer's history began, this one is complete from then on too. Otherwise it is replaced. */
  private *compare(peer: string): Task<FetchOutcome> {
    const { store, partition, shard } = this.writer;
    const reply = yield* this.ask(peer, { ...this.firstRequest(), sinceMs: shard.sinceMs });
    if (typeof reply === 'string') return reply === 'silent' ? 'later' : reply;
    if (reply.outcome === 'earlier') return yield* this.copy(peer);
    if (reply.outcome !== 'unchanged') throw new DecodeError(UNFIT_REPLY);
    const reader = new ByteReader(reply.bytes);
    const sinceMs = reader.u53();
    if (sinceMs === 0 || sinceMs >= shard.sinceMs) return 'none';
    shard.loss = lossCauseOf(reader.u53());
    shard.sinceMs = sinceMs;
    new HistoryWrites().touch(store, partition).applyTo(this.parts.disk);
    return 'compared';
  }

  /** A piece of the history arrives in one or more pages. The last piece says how far the history reaches. */
  private *copy(peer: string): Task<FetchOutcome> {
    const { clock, chains } = this.parts;
    const run = (this.run = new FetchedRun(this.parts, this.writer, 'replace'));
    const request = this.firstRequest();
    const pages: Uint8Array[] = [];
    for (let page = 0; ; page++) {
      const reply = yield* this.askPatiently(peer, { ...request, page });
      if (typeof reply === 'string') return reply;
      if (reply.outcome === 'earlier' || reply.outcome === 'unchanged') throw new DecodeError(UNFIT_REPLY);
      this.owner.onPages(page + 1);
      pages.push(reply.bytes.slice());
      if (pages.reduce((sum, { length }) => sum + length, 0) > BOUNDS.maxAssemblyBytes)
        throw new DecodeError('a piece of a history is too large');
      const reachMs = reply.outcome === 'part' ? 0 : yield* this.write(run, concatBytes(pages.splice(0)));
      if (reachMs > 0) return yield* chains.lock.hold(this.commit(run, reachMs));
      yield* this.pause(restAfterChunkMs(clock.monotonicMs() - this.askedAtMs));
    }
  }

  /** Returns the reach that the piece states, or 0. */
  private *write(run: FetchedRun, piece: Uint8Array): Task<number> {
    const { store, partition } = this.writer;
    const reader = new ByteReader(piece);
    const { storeId, reachMs } = readPieceHead(reader);
    if (storeId !== store.storeId) throw new DecodeError('a history is of another store');
    run.add(readPieceEntries(reader, storeId, partition));
    yield* waitFor((done) => run.write(done));
    return reachMs;
  }

  /** The peer may have trimmed its history since the comparison. */
  private *commit(run: FetchedRun, reachMs: number): Task<FetchOutcome> {
    const { writer } = this;
    const { store, shard } = writer;
    if (!this.isCurrent || (!needsCopy(shard) && reachMs >= shard.sinceMs)) return 'copied';
    this.owner.onCommit();
    if (shard.isBroken) {
      store.repairs++;
      this.parts.incidents.add('HistoryRepaired', writer, shard.needsRepair ? 'damaged' : (shard.loss ?? 'damaged'));
    }
    yield* waitFor((done) => run.commit(reachMs, done));
    return 'copied';
  }

  private *askPatiently(peer: string, request: HistoryRequest): Task<HistoryReply | Failure> {
    for (let repeats = 1; ; repeats++) {
      const reply = yield* this.ask(peer, request);
      const mayPass = reply === (request.page === 0 ? 'later' : 'silent');
      if (!mayPass || repeats > MAX_REPEATS || !this.owner.isReachable(peer))
        return reply === 'silent' ? 'later' : reply;
      yield* this.pause(REPEAT_MS * repeats);
    }
  }

  private *ask(peer: string, request: HistoryRequest): Task<HistoryReply | Failure | 'silent'> {
    const { clock, data, subjects } = this.parts;
    if (!this.isCurrent) return 'obsolete';
    this.askedAtMs = clock.monotonicMs();
    const answer = yield* waitFor<RequestOutcome>((done) =>
      data.request(subjects.historyOf(peer), encodeHistoryRequest(request), PAGE_MS, done),
    );
    if (!this.isCurrent) return 'obsolete';
    if (!answer.ok) return 'silent';
    const reply = decodeHistoryReply(answer.message.payload);
    return reply.outcome === 'none' || reply.outcome === 'later' ? reply.outcome : reply;
  }

  private firstRequest(): HistoryRequest {
    const { rng, stores } = this.parts;
    const { store, partition } = this.writer;
    const upTo = stores.positions.last(groupOf(partition, this.factor));
    return { transfer: rng.nextU32(), page: 0, storeId: store.storeId, partition, upTo, sinceMs: undefined };
  }

  private pause(delayMs: number): Task {
    return waitFor((done) => this.parts.timers.after(delayMs, done));
  }

  /** The guard counts and logs the error. */
  private dropMalformed(error: Error): 'none' {
    this.parts.guard(() => {
      throw error;
    });
    return 'none';
  }

  private endRun(): void {
    this.run?.end();
    this.run = undefined;
  }
}

/** Whether the shard takes a peer's history without comparing it with its own. */
export function needsCopy({ sinceMs, needsRepair }: ShardHistory): boolean {
  return sinceMs === 0 || needsRepair;
}
