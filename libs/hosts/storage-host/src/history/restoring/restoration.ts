/** Restores the entries of a partition to a past state, piece by piece, with the same events as any other write. */
import { ABSENT } from '#libs/data/engine';
import {
  type HistoryAnswer,
  type KeyEffect,
  type KeyLinks,
  type NamedKey,
  type RestoredPiece,
  type RestoreStep,
  type ShardFacts,
  STAGED_KEY_CHANGED,
} from '#libs/commands';
import { databaseRange } from '#libs/data/history';
import { errorText, hexText, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import { ENTRY_OVERHEAD_BYTES } from '../../keyspace/write-admission.js';
import type { StoreShards } from '../../stores/store-shards.js';
import type { RestoreSite } from './collection-restore.js';
import { decideEntry, type EntryDecision, isNamed, reportedEffect } from './decide-entry.js';
import { type Effect, EntryRestorer, type RestorationTarget } from './entry-restorer.js';
import type { StoreHistory } from '../storage/store-history.js';
import type { EntryPlace, HistoryPiece, HistoryReader, PieceEntry } from '../reading/history-reader.js';
import type { RecordedParts } from '../recording/log-recorder.js';
import { OpenPiece } from './open-piece.js';
import type { RecentChanges } from './recent-changes.js';
import { StagedKeys } from './staged-keys.js';
import { type Task, waitFor } from '../storage/task.js';

/** The most unfinished pieces that are kept, and for how long after their last operation. */
const MAX_OPEN_PIECES = 256;
const KEPT_MS = 10_000;
/** The memory for staged values: that of the largest group, and as much again. */
const MAX_STAGED_BYTES = 256 * 1024 * 1024;
/** The size of a collection is estimated from this many of its elements. */
const MEASURED_ELEMENTS = 1_024;
const NO_IDS = new Uint8Array(0);
const LOST = 'ERR a collection was evicted or flushed while it was being restored';

export interface RestorationParts extends RecordedParts {
  readonly reader: HistoryReader;
  readonly recentChanges: RecentChanges;
}

/** Why a step ends at an entry. `stale`: the key has changed or been forgotten since its history was read. */
type Halt = 'more' | 'blocked' | 'locked' | 'stale' | 'refused' | 'lost';

interface Tally {
  readonly counts: Record<Exclude<KeyEffect, 'conflict'>, number>;
  readonly named: NamedKey[];
  ungroupedMs: number;
}

export class Restoration {
  private readonly entries: EntryRestorer;
  private readonly staged: StagedKeys;
  /** Each unfinished piece, with the id of the step that continues it. */
  private readonly pieces = new Map<OpenPiece, string>();

  constructor(private readonly parts: RestorationParts) {
    this.entries = new EntryRestorer(parts);
    this.staged = new StagedKeys(parts.recentChanges, MAX_STAGED_BYTES);
  }

  /** Returns the piece that a step continues, if there is one. It also keeps the step's time from being trimmed. */
  continued(store: StoreHistory, partition: number, step: RestoreStep): OpenPiece | undefined {
    const nowMs = this.parts.clock.monotonicMs();
    if (leadsToWrites(step)) store.hold.renew(step.undo === undefined ? step.atMs : step.atMs - 1, nowMs);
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
    // The piece is registered first, so that it releases its lock even if the step throws.
    this.pieces.set(piece, '');
    const tally: Tally = { counts: { set: 0, deleted: 0, left: 0, skipped: 0 }, named: [], ungroupedMs: 0 };
    let halt: Halt | undefined;
    while (piece.current !== undefined && halt === undefined) {
      if (!isLeftToHome(site, piece, step)) halt = this.applyCurrent(piece, site, step, tally);
      if (halt === undefined) piece.advance();
    }
    if (halt === 'refused' || halt === 'lost') {
      this.close(piece);
      return { ok: false, error: halt === 'lost' ? LOST : errorText('OUT_OF_MEMORY') };
    }
    const { next } = piece;
    this.putAside(piece, this.idOf(site.store.definition.id, site.partition, { ...step, from: next }), halt);
    const facts = step.undo?.isDetailed === true ? this.factsOf(site, piece, tally) : undefined;
    return { ok: true, value: { ...tally.counts, named: tally.named, next, facts } };
  }

  /** Returns the error if the key does not get its staged value. */
  commitStaged(target: RestorationTarget, key: Uint8Array, name: string): string | undefined {
    const { store, partition, database } = target;
    const staged = this.staged.get({ storeId: store.definition.id, partition, database, key });
    if (staged?.owner !== this.ownerOf(partition, name) || isMarkedAfter(store, key, staged.forgottenMs))
      return STAGED_KEY_CHANGED;
    if (staged.isSame) return undefined;
    const effect = this.parts.stores.events.signer.asUndoing(staged.undone, () =>
      this.entries.restore({ ...target, isAtOnce: true }, key, staged.entry, () => ({
        past: staged.past ?? 'missing',
      })),
    );
    if (effect === 'refused') return errorText('OUT_OF_MEMORY');
    return effect === 'skipped' ? STAGED_KEY_CHANGED : undefined;
  }

  /** Drops the pieces of abandoned restores. Call this periodically. */
  tick(): void {
    const nowMs = this.parts.clock.monotonicMs();
    for (const piece of this.pieces.keys()) if (nowMs - piece.usedAtMs > KEPT_MS) this.close(piece);
    this.staged.trim(nowMs);
  }

  private applyCurrent(piece: OpenPiece, site: RestoreSite, step: RestoreStep, tally: Tally): Halt | undefined {
    const current = piece.current as PieceEntry;
    const decision = decideEntry(step, site.isDryRun, current.plan);
    const target = { ...site, database: step.into ?? step.database, isDryRun: decision.action !== 'write' };
    const effect = obstacleOf(target, piece, decision) ?? this.restore(target, piece, current, step);
    if (isHalt(effect)) return effect;
    if (effect === 'absent' && step.undo === undefined) return undefined;
    if (effect === 'set' && decision.action === 'write') site.store.statistics.sets++;
    if (effect !== 'skipped' && decision.action === 'stage') this.stage(target, piece, step, effect === 'left');
    const reported = reportedEffect(decision, effect);
    if (!decision.isGrouped && reported !== 'conflict') tally.counts[reported]++;
    if (isNamed(decision, reported, step)) {
      const links = decision.reportsLinks ? linksOf(target, piece, effect) : undefined;
      tally.named.push({ effect: reported, key: current.key, partners: decision.partners, links });
    }
    tally.ungroupedMs = Math.max(tally.ungroupedMs, current.plan?.ungroupedMs ?? 0);
    return undefined;
  }

  /** The records of an undo name the first change that they take back. */
  private restore(target: RestorationTarget, piece: OpenPiece, current: PieceEntry, { undo }: RestoreStep): Effect {
    const { signer } = this.parts.stores.events;
    const restore = (): Effect => this.entries.restore(target, current.key, current.entry, () => piece.load(current));
    if (current.plan === undefined) return restore();
    return signer.asUndoing(current.upTo.sequence + 1, () => signer.asPaired(undo?.pair, restore));
  }

  /** Keeps the piece for the step with this id, unless it is of no further use. */
  private putAside(piece: OpenPiece, id: string, halt: Halt | undefined): void {
    const key = halt === 'locked' ? piece.current?.key : undefined;
    piece.lockedKey = key && latin1Text(key, 0, key.length);
    piece.isBlocked = halt === 'blocked';
    piece.usedAtMs = this.parts.clock.monotonicMs();
    // An identical restore may have reached this entry earlier. Its piece then serves both.
    if (piece.isDone || halt === 'stale' || this.pieceOf(id) !== undefined) this.close(piece);
    else this.pieces.set(piece, id);
  }

  private factsOf(
    { store, partition, nowMs }: RestoreSite,
    { databases }: OpenPiece,
    { ungroupedMs }: Tally,
  ): ShardFacts {
    const moment = { ms: Math.max(this.parts.latestMs(), nowMs), sequence: store.sequenceIn(partition) };
    const evictions = Object.values(store.statistics.evicted).reduce((sum, count) => sum + count);
    return { moment, databases, ungroupedMs, evictions, roomBytes: this.parts.stores.memory.roomOf(store) };
  }

  private stage(
    { store, partition, database }: RestorationTarget,
    piece: OpenPiece,
    step: RestoreStep,
    isSame: boolean,
  ): void {
    const { key, entry, upTo } = piece.current as PieceEntry;
    this.staged.add(
      { storeId: store.definition.id, partition, database, key },
      {
        owner: this.ownerOf(partition, step.undo?.whole),
        // The copy does not retain the history's page.
        entry: entry && { ...entry, value: entry.value && new Uint8Array(entry.value) },
        past: piece.past,
        bytes: piece.valueBytes,
        undone: upTo.sequence + 1,
        isSame,
        forgottenMs: piece.forgottenMs,
        stagedAtMs: this.parts.clock.monotonicMs(),
      },
    );
  }

  private ownerOf(partition: number, name: string | undefined): string {
    return `${this.parts.state.ownership.epochs[partition]} ${name}`;
  }

  private begin(place: EntryPlace, step: RestoreStep): OpenPiece {
    const { store, partition, database } = place;
    const isWatched = step.undo !== undefined && leadsToWrites(step);
    const watch = isWatched ? this.parts.recentChanges.watch(store.storeId, partition) : undefined;
    const start = step.from ?? databaseRange(store.storeId, partition, database).from;
    const piece = new OpenPiece(this.parts, place, start, this.read(place, step, isWatched), watch);
    piece.usedAtMs = this.parts.clock.monotonicMs();
    // The watch must end even if the operation never runs again.
    if (isWatched) this.pieces.set(piece, '');
    return piece;
  }

  /** The history must have every change that the watch does not cover. */
  private *read(place: EntryPlace, step: RestoreStep, isWatched: boolean): Task<HistoryPiece> {
    if (step.mode === 'check') {
      const databases = step.undo?.isDetailed === true ? yield* this.parts.reader.databases(place) : [];
      return { entries: [], next: undefined, databases };
    }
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
}

const HALTS: ReadonlySet<string> = new Set<Halt>(['more', 'blocked', 'locked', 'stale', 'refused', 'lost']);

function isHalt(effect: Effect | Halt): effect is Halt {
  return HALTS.has(effect);
}

/** Returns what keeps the piece's current key from getting its past state, if anything does. */
function obstacleOf(
  { store, partition, database }: RestorationTarget,
  piece: OpenPiece,
  { action }: EntryDecision,
): 'skipped' | 'locked' | 'stale' | undefined {
  const { key, entry } = piece.current as PieceEntry;
  if (entry?.forgottenUntilMs !== undefined || piece.predatesMove || store.homes?.isAway(partition, key) === true)
    return 'skipped';
  if (isMarkedAfter(store, key, piece.forgottenMs)) return 'stale';
  if (action === 'write' && store.transactions.isLocked(key, 0, key.length)) return 'locked';
  return action !== 'preview' && piece.watch?.hasChanged(database, key) === true ? 'stale' : undefined;
}

/**
 * Whether another partition reports the piece's current key. A key that was gone before its prefix changed has versions only in
 * its former home, which therefore reports it as skipped. So does a step that asks for one key of a pair.
 */
function isLeftToHome({ store, partition }: RestoreSite, piece: OpenPiece, { database, undo }: RestoreStep): boolean {
  const { key, isRelocated } = piece.current as PieceEntry;
  if (store.homes?.isAway(partition, key) !== true || undo?.pair !== undefined) return false;
  return isRelocated || !piece.predatesMove || store.find(partition, database, key) !== ABSENT;
}

function leadsToWrites({ mode }: RestoreStep): boolean {
  return mode === 'apply' || mode === 'stage';
}

function linksOf(target: RestorationTarget, piece: OpenPiece, effect: Effect): KeyLinks | undefined {
  const { key, plan } = piece.current as PieceEntry;
  const pastBytes = effect === 'set' ? ENTRY_OVERHEAD_BYTES + key.length + piece.valueBytes : 0;
  const nowBytes = presentBytes(target, key);
  return (
    plan && {
      changeIds: plan.changeIds ?? NO_IDS,
      bytes: piece.valueBytes,
      growthBytes: effect === 'set' || effect === 'deleted' ? pastBytes - nowBytes : 0,
      isContested: plan.isContested,
      isOverfull: plan.isOverfull,
      isAbsent: nowBytes === 0,
    }
  );
}

function presentBytes({ store: { engine }, partition, database }: RestorationTarget, key: Uint8Array): number {
  const ref = engine.find(partition, database, key, 0, key.length);
  if (ref === ABSENT) return 0;
  return Math.ceil(engine.bytesOf(ref, { elements: MEASURED_ELEMENTS, exactBelowBytes: 0, estimatedTrees: 0 }));
}

function isMarkedAfter({ definition: { forgetMarkers } }: StoreShards, key: Uint8Array, ms: number): boolean {
  if (forgetMarkers === undefined || (forgetMarkers.at(-1)?.atMs ?? 0) <= ms) return false;
  return forgetMarkers.some(({ pattern, atMs }) => atMs > ms && globMatch(latin1Bytes(pattern), key, 0, key.length));
}
