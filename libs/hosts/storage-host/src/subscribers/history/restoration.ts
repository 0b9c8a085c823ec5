/**
 * Restores entries to a past state, with the same events as any other write. An entry that would have expired meanwhile
 * is not restored, because expiries are absolute times.
 */
import type { HistoryAnswer, KeyEffect, NamedKey, RestoredPiece, RestoreStep } from '#libs/commands';
import { ABSENT, encodeEntryBody, type EntryRef, EntryView, type ValueType } from '#libs/data/engine';
import { databaseRange, type HistoricalEntry } from '#libs/data/history';
import { ByteWriter, equalBytes, errorText, hexText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import type { Clock, Rng, Timers } from '#libs/foundation/ports';
import { globMatch } from '#libs/protocol/resp';
import type { NodeState } from '../../context/node-state.js';
import type { NodeStores } from '../../node/node-stores.js';
import type { StoreShards } from '../../stores/store-shards.js';
import { type CollectionOutcome, CollectionRestore, type RestoreSite } from './collection-restore.js';
import type { StoreHistory } from './store-history.js';
import type { EntryPlace, HistoryPiece, HistoryReader, PieceEntry } from './history-reader.js';
import type { LogRecorder } from './log-recorder.js';
import { OpenPiece } from './open-piece.js';
import type { RecentChanges } from './recent-changes.js';
import { type Task, waitFor } from './task.js';
import type { VersionChains } from './version-chains.js';

/** The most unfinished pieces that are kept, and for how long after their last operation. */
const MAX_OPEN_PIECES = 256;
const KEPT_MS = 10_000;
const LOST = 'ERR a collection was evicted or flushed while it was being restored';

export interface RestorationParts {
  readonly stores: NodeStores;
  readonly state: NodeState;
  readonly reader: HistoryReader;
  readonly chains: VersionChains;
  readonly recorder: LogRecorder;
  readonly recentChanges: RecentChanges;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
}

interface RestorationTarget extends RestoreSite {
  readonly database: number;
}

/** `absent`: the entry existed neither then nor now. `stale`: the key has changed or been forgotten since its history was read. */
type Effect = Exclude<CollectionOutcome, 'empty'> | 'deleted' | 'absent' | 'skipped' | 'locked' | 'stale';

export class Restoration {
  private readonly view = new EntryView();
  private readonly body = new ByteWriter();
  /** Each unfinished piece, with the id of the step that continues it. */
  private readonly pieces = new Map<OpenPiece, string>();

  constructor(private readonly parts: RestorationParts) {}

  /** Returns the piece that a step continues, if there is one. It also keeps the step's time from being trimmed. */
  continued(store: StoreHistory, partition: number, step: RestoreStep): OpenPiece | undefined {
    const nowMs = this.parts.clock.monotonicMs();
    if (step.mode === 'apply') store.hold.renew(step.undo === undefined ? step.atMs : step.atMs - 1, nowMs);
    const piece = this.pieceOf(this.idOf(store.storeId, partition, step));
    if (piece !== undefined) piece.usedAtMs = nowMs;
    return piece;
  }

  /** Returns the piece that a step continues, or reads it. */
  *open(store: StoreHistory, partition: number, step: RestoreStep): Task<OpenPiece> {
    const piece =
      this.continued(store, partition, step) ?? this.begin({ store, partition, database: step.database }, step);
    yield* waitFor((done) => piece.whenReady(done));
    if (piece.failure === undefined) return piece;
    this.close(piece);
    throw piece.failure;
  }

  /** Restores the piece's entries up to one that needs another operation. */
  apply(piece: OpenPiece, site: RestoreSite, step: RestoreStep): HistoryAnswer<RestoredPiece> {
    if (!this.pieces.delete(piece) && this.pieces.size >= MAX_OPEN_PIECES)
      return { ok: false, error: errorText('BUSY') };
    const target = { ...site, database: step.into ?? step.database };
    const counts = { set: 0, deleted: 0, left: 0, skipped: 0 };
    const named: NamedKey[] = [];
    let isStale = false;
    for (; piece.current !== undefined; piece.advance()) {
      // The piece is registered first, so that it releases its lock even if the step throws.
      this.pieces.set(piece, '');
      const { key, isContested = false, partners = [] } = piece.current;
      // The gateway decides on a pair once it knows both keys.
      const isPaired = partners.length > 0 && step.undo?.pair === undefined;
      const isDryRun = site.isDryRun || isContested || isPaired;
      const { current } = piece;
      const effect = this.parts.stores.events.signer.asPaired(step.undo?.pair, () =>
        this.restore(isDryRun ? { ...target, isDryRun } : target, piece, current),
      );
      if (effect === 'refused' || effect === 'lost') {
        this.close(piece);
        return { ok: false, error: effect === 'lost' ? LOST : errorText('OUT_OF_MEMORY') };
      }
      piece.isBlocked = effect === 'blocked';
      piece.lockedKey = effect === 'locked' ? latin1Text(key, 0, key.length) : undefined;
      isStale = effect === 'stale';
      if (effect === 'more' || effect === 'blocked' || effect === 'locked' || effect === 'stale') break;
      if (effect === 'absent' && step.undo === undefined) continue;
      if (effect === 'set' && !isDryRun) site.store.statistics.sets++;
      const reported = reportedEffect(effect, isContested);
      if (!isPaired && reported !== 'conflict') counts[reported]++;
      if (isPaired || isNamed(reported, step))
        named.push({ effect: reported, key, partners: isPaired ? partners : [] });
    }
    const { next } = piece;
    piece.usedAtMs = this.parts.clock.monotonicMs();
    const id = this.idOf(site.store.definition.id, site.partition, { ...step, from: next });
    this.pieces.delete(piece);
    // An identical restore may have reached this entry earlier. Its piece then serves both.
    if (piece.isDone || isStale || this.pieceOf(id) !== undefined) this.close(piece);
    else this.pieces.set(piece, id);
    return { ok: true, value: { ...counts, named, next } };
  }

  /** Drops the pieces of abandoned restores. Call this periodically. */
  tick(): void {
    const nowMs = this.parts.clock.monotonicMs();
    for (const piece of this.pieces.keys()) if (nowMs - piece.usedAtMs > KEPT_MS) this.close(piece);
  }

  private begin(place: EntryPlace, step: RestoreStep): OpenPiece {
    const { store, partition, database } = place;
    const isWatched = step.undo !== undefined && step.mode === 'apply';
    const watch = isWatched ? this.parts.recentChanges.watch(store.storeId, partition) : undefined;
    const start = step.from ?? databaseRange(store.storeId, partition, database).from;
    const piece = new OpenPiece(
      { ...this.parts, shard: store.shards[partition] },
      start,
      this.read(place, step, isWatched),
      watch,
    );
    piece.usedAtMs = this.parts.clock.monotonicMs();
    // The watch must end even if the operation never runs again.
    if (isWatched) this.pieces.set(piece, '');
    return piece;
  }

  /** The history must have every change that the watch does not cover. */
  private *read(place: EntryPlace, step: RestoreStep, isWatched: boolean): Task<HistoryPiece> {
    if (step.mode === 'check') return { entries: [], next: undefined };
    if (isWatched) yield* waitFor((done) => this.parts.recorder.whenCaughtUp(done));
    return yield* this.parts.reader.piece(place, step);
  }

  private pieceOf(id: string): OpenPiece | undefined {
    for (const [piece, continuedBy] of this.pieces) if (continuedBy === id) return piece;
    return undefined;
  }

  private close(piece: OpenPiece): void {
    this.pieces.delete(piece);
    piece.release();
    piece.watch?.end();
  }

  /** Includes the epoch, because a change of primary may undo the last writes to a staging key. */
  private idOf(
    storeId: number,
    partition: number,
    { mode, atMs, database, into, pattern, from, undo }: RestoreStep,
  ): string {
    const epoch = this.parts.state.ownership.epochs[partition];
    return [
      storeId,
      partition,
      epoch,
      mode,
      atMs,
      database,
      into,
      pattern && hexText(pattern),
      from && hexText(from),
      undo && JSON.stringify(undo),
    ].join();
  }

  private restore(target: RestorationTarget, piece: OpenPiece, current: PieceEntry): Effect {
    const { store, database, nowMs, isDryRun } = target;
    const { key, entry } = current;
    if (entry?.forgottenUntilMs !== undefined) return 'skipped';
    if (isMarkedAfter(store, key, piece.forgottenMs)) return 'stale';
    if (!isDryRun && store.transactions.isLocked(key, 0, key.length)) return 'locked';
    if (!isDryRun && piece.watch?.hasChanged(database, key) === true) return 'stale';
    if (entry === undefined || (entry.expiresAtMs !== 0 && entry.expiresAtMs <= nowMs)) return this.remove(target, key);
    if (entry.value !== undefined) return this.replace(target, key, entry, entry.value);
    const large = piece.load(current);
    const { past } = large;
    if (past === 'loading') return 'more';
    if (past === 'missing') return 'skipped';
    if (past.bytes !== undefined) return this.replace(target, key, entry, past.bytes);
    large.restore ??= new CollectionRestore(this.parts, past, { database, key, expiresAtMs: entry.expiresAtMs });
    const outcome = large.restore.step(target);
    return outcome === 'empty' ? this.remove(target, key) : outcome;
  }

  private remove(target: RestorationTarget, key: Uint8Array): Effect {
    const { store, partition, database, isDryRun } = target;
    const ref = find(target, key);
    if (ref === ABSENT) return 'absent';
    if (!isDryRun) this.parts.stores.remover.remove(store, partition, ref, 'deleted', database, key, 0, key.length);
    return 'deleted';
  }

  private replace(target: RestorationTarget, key: Uint8Array, entry: HistoricalEntry, value: Uint8Array): Effect {
    const ref = find(target, key);
    if (ref !== ABSENT && this.isSame(target.store, ref, entry, value)) return 'left';
    return target.isDryRun || this.set(target, key, entry, value, ref) ? 'set' : 'refused';
  }

  private isSame(
    store: StoreShards,
    ref: EntryRef,
    { type, expiresAtMs }: HistoricalEntry,
    value: Uint8Array,
  ): boolean {
    const { view } = this;
    store.engine.read(ref, view);
    return (
      view.type === type &&
      view.expiresAtMs === expiresAtMs &&
      view.valueLength === value.length &&
      equalBytes(view.buffer, view.valueOffset, value, 0, value.length)
    );
  }

  private set(
    { store, partition, database, nowMs }: RestorationTarget,
    key: Uint8Array,
    { type, expiresAtMs }: HistoricalEntry,
    value: Uint8Array,
    ref: EntryRef,
  ): boolean {
    const { body } = this;
    const { pressured, remover } = this.parts.stores;
    const old = store.isNoted ? remover.notes.valueOf(store, ref) : undefined;
    body.reset();
    encodeEntryBody(body, database, type as ValueType, expiresAtMs, key, 0, key.length, value, 0, value.length);
    if (pressured.set(store, partition, body.buffer, 0, body.length, nowMs) !== 'made') return false;
    if (store.isNoted) remover.notes.add(store, partition, old);
    return true;
  }
}

function isMarkedAfter({ definition: { forgetMarkers } }: StoreShards, key: Uint8Array, ms: number): boolean {
  if (forgetMarkers === undefined || (forgetMarkers.at(-1)?.atMs ?? 0) <= ms) return false;
  return forgetMarkers.some(({ pattern, atMs }) => atMs > ms && globMatch(latin1Bytes(pattern), key, 0, key.length));
}

function reportedEffect(effect: Exclude<KeyEffect, 'conflict'> | 'absent', isContested: boolean): KeyEffect {
  if (effect === 'absent' || effect === 'left') return 'left';
  return isContested ? 'conflict' : effect;
}

function isNamed(effect: KeyEffect, { namesChanges }: RestoreStep): boolean {
  return effect === 'skipped' || effect === 'conflict' || (effect !== 'left' && namesChanges === true);
}

function find({ store, partition, database, nowMs }: RestorationTarget, key: Uint8Array): EntryRef {
  const ref = store.entries.find(partition, database, key, 0, key.length);
  return ref === ABSENT || store.isExpired(partition, ref, nowMs) ? ABSENT : ref;
}
