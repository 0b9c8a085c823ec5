/**
 * Removes what HISTORY-FORGET has erased from a node's files, in rounds. A round begins a segment, writes a checkpoint once memory
 * has no trace of the values, and later deletes all earlier files. See "Erasing" in docs/internals/storage.md.
 */
import { DROPPED_STORE_PATTERN, ERASURE_DELAY_MS, lastMarkerMs } from '#libs/control/cluster';
import type { EventLog } from '#libs/durability/event-log';
import { startTask, type Task, waitFor } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { Prober } from '#libs/hosts/cluster-member';
import type { NodeState } from '../context/node-state.js';
import type { StorageOptions } from '../context/options.js';
import type { StoragePorts } from '../context/storage-ports.js';
import { checkCatchUp } from '../health/catch-up-check.js';
import type { NodeHistory } from '../history/index.js';
import type { NodeStores } from '../node/node-stores.js';
import type { NodeLog } from '../persistence/node-log.js';
import type { StoreShards } from '../stores/store-shards.js';
import { loadProgress, type MarkerTimes, type Round, saveProgress } from './erasure-file.js';

/** The interval at which a waiting step looks again. */
const POLL_MS = 250;
/** The pause before a round, so that markers in a row share it, and before a failed step is repeated. */
const PAUSE_MS = 5_000;
/** Each round costs a checkpoint, so they begin at least this far apart. */
const ROUND_INTERVAL_MS = 60_000;
/** The most rounds that wait for their deletion. */
const MAX_ROUNDS = 32;

export interface NodeErasureParts {
  readonly ports: StoragePorts;
  readonly options: StorageOptions;
  readonly state: NodeState;
  readonly stores: NodeStores;
  readonly persistence: { readonly log: NodeLog } | undefined;
  readonly history: NodeHistory | undefined;
  shardTimeMs(): number;
}

/** What a node with persistence has on disk. */
interface Files {
  readonly disk: Disk;
  readonly log: NodeLog;
  readonly events: EventLog;
}

export class NodeErasure {
  /** Oldest first. */
  private rounds: Round[] = [];
  /** The markers of the round that has no checkpoint yet. */
  private begun: MarkerTimes = {};
  private phase: 'idle' | 'loading' | 'running' = 'idle';
  private isUnsaved = false;
  private saves = 0;
  private polledAtMs = -Infinity;
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly parts: NodeErasureParts) {}

  /** Call this several times a second. */
  tick(nowMs: number): void {
    if (nowMs - this.polledAtMs < POLL_MS || !this.parts.state.isMember) return;
    this.polledAtMs = nowMs;
    if (this.phase === 'idle' && this.marked.length > 0) startTask(this.start(), () => undefined);
    if (this.phase === 'running') this.withdrawOvertaken();
    for (const resume of this.waiting.splice(0)) resume();
  }

  /** The stores that have markers. */
  private get marked(): readonly StoreShards[] {
    return [...this.parts.stores.byId.values()].filter(({ definition }) => definition.forgetMarkers !== undefined);
  }

  /** The stores whose latest marker no round has taken up. */
  private get untreated(): readonly StoreShards[] {
    return this.marked.filter(({ definition, erasedAtMs }) => {
      const times = this.rounds.map(({ markers }) => markers[definition.id] ?? 0);
      return lastMarkerMs(definition) > Math.max(erasedAtMs, ...times);
    });
  }

  private *start(): Task {
    const { ports, persistence } = this.parts;
    const events = persistence?.log.events;
    const files = persistence && events && ports.disk && { disk: ports.disk, log: persistence.log, events };
    this.phase = 'loading';
    // These replies are from the node's own log.
    for (const store of this.marked) store.hasCopiedReplies = false;
    if (files !== undefined) yield* this.load(files);
    this.phase = 'running';
    const loops = files === undefined ? [] : [this.finishRounds(files), this.saveChanges(files)];
    for (const loop of [this.beginRounds(files), ...loops]) startTask(loop, () => undefined);
  }

  private *load({ disk, events }: Files): Task {
    const progress = yield* loadProgress(disk);
    if (progress?.logId !== events.id) return;
    for (const store of this.marked) store.erasedAtMs = progress.erased[store.definition.id] ?? 0;
    // After damage, recovery may have gone back to an earlier checkpoint.
    const { number, firstSegment } = events.checkpoint;
    this.rounds = progress.rounds.filter(({ checkpoint, segment }) => checkpoint <= number && segment <= firstSegment);
  }

  /** Data from other nodes may bring erased values into files that a round takes for clean. Another round must then follow. */
  private withdrawOvertaken(): void {
    const earliestMs = this.parts.persistence?.log.takeEarliestReceivedMs() ?? Infinity;
    for (const store of this.marked) {
      const { definition, erasedAtMs, hasCopiedReplies } = store;
      const markerMs = lastMarkerMs(definition);
      store.hasCopiedReplies = false;
      if (earliestMs > markerMs && (!hasCopiedReplies || erasedAtMs >= markerMs)) continue;
      const times = [this.begun, ...this.rounds.map(({ markers }) => markers)];
      this.isUnsaved ||= erasedAtMs > 0 || times.some((each) => each[definition.id] > 0);
      store.erasedAtMs = 0;
      for (const each of times) each[definition.id] = 0;
    }
  }

  private *beginRounds(files: Files | undefined): Task {
    for (;;) {
      yield* this.until(() => this.untreated.length > 0 && this.rounds.length < MAX_ROUNDS);
      yield* this.pause(PAUSE_MS);
      if (!(yield* this.hasCaughtUp())) continue;
      const stores = this.untreated;
      this.begun = Object.fromEntries(stores.map(({ definition }) => [definition.id, lastMarkerMs(definition)]));
      // A node that was behind has learned its new dictionaries from values that have been deleted since.
      for (const { engine } of stores) engine.compression?.renew();
      if (files !== undefined) yield* this.prepare(files, stores);
      else {
        yield* this.until(() => stores.every((store) => this.isDropped(store) || !store.isRenewing));
        this.complete(this.begun);
      }
      yield* this.pause(ROUND_INTERVAL_MS - PAUSE_MS);
    }
  }

  /** A node that is behind may still have an erased value as a current one. */
  private *hasCaughtUp(): Task<boolean> {
    const { state, ports, options } = this.parts;
    const prober = new Prober(ports.control, options.cluster);
    const reason = yield* waitFor<string | undefined>((done) => checkCatchUp(state, prober, done));
    return reason === undefined && state.ownership.released.size === 0;
  }

  /** Writes the round's first segment and its checkpoint. */
  private *prepare({ log, events }: Files, stores: readonly StoreShards[]): Task {
    const { options, shardTimeMs } = this.parts;
    // A reply has no key, and discarding it would make a repeated operation fail, so the round waits until it is too old.
    const watched = stores.map((store) => ({ store, hasOldReplies: store.keptReplies.watchPresent() }));
    yield* this.repeat(() => waitFor((done) => log.whenSynced(done)));
    const segment = events.beginSegment();
    const dueAtMs = shardTimeMs() + ((options.persistence?.retentionBytes ?? 0) > 0 ? ERASURE_DELAY_MS : 0);
    yield* this.until(() => events.end.segment >= segment);
    for (const { store, hasOldReplies } of watched)
      yield* this.until(() => this.isDropped(store) || (!store.isRenewing && !hasOldReplies()));
    yield* this.repeat(() => this.writeCheckpoint(log));
    this.rounds.push({ markers: this.begun, dueAtMs, segment, checkpoint: events.checkpoint.number });
    this.isUnsaved = true;
  }

  private *writeCheckpoint({ checkpoints }: NodeLog): Task<boolean> {
    const token = `erasure ${++this.saves}`;
    yield* this.until(() => checkpoints.save(token) !== 'pending');
    return checkpoints.save(token) === 'saved';
  }

  /** The newest round whose time has come. It deletes the files of the earlier ones too. */
  private get due(): Round | undefined {
    return this.rounds.findLast(({ dueAtMs }) => dueAtMs <= this.parts.shardTimeMs());
  }

  private *finishRounds({ events }: Files): Task {
    for (;;) {
      yield* this.until(() => this.due !== undefined);
      const round = this.due as Round;
      const ending = this.rounds.slice(0, this.rounds.indexOf(round) + 1);
      const stores = this.marked.filter(({ definition }) => ending.some(({ markers }) => markers[definition.id] > 0));
      const isDone =
        (yield* waitFor<boolean>((done) => events.eraseBefore(round, done))) &&
        (yield* this.purgeHistory(round, stores)) &&
        (yield* this.purgeTier(stores));
      if (isDone) for (const { markers } of this.rounds.splice(0, ending.length)) this.complete(markers);
      else yield* this.pause(PAUSE_MS);
    }
  }

  /** Gives way to a later round, so that a failing history does not keep the log. */
  private *purgeHistory(round: Round, stores: readonly StoreShards[]): Task<boolean> {
    const { history } = this.parts;
    if (history === undefined) return true;
    if (!stores.every(({ definition }) => history.hasAppliedMarkers(definition.id))) return false;
    const isPurged = history.purge();
    yield* this.until(() => isPurged() || this.due !== round);
    return isPurged();
  }

  /** Nothing records where the deleted values were, so this rewrites the whole tier. Writes get half of the time. */
  private *purgeTier(stores: readonly StoreShards[]): Task<boolean> {
    const { clock } = this.parts.ports;
    const disk = this.parts.stores.tier?.disk;
    if (disk?.hasBegun !== true || !stores.some(mayHaveTieredValues)) return true;
    if (disk.hasGarbage) return false;
    for (let from: Uint8Array | undefined; ;) {
      const beganMs = clock.monotonicMs();
      const next = yield* disk.purge(from);
      if (typeof next === 'boolean') return next;
      from = next;
      yield* this.pause(clock.monotonicMs() - beganMs);
    }
  }

  private complete(markers: MarkerTimes): void {
    for (const store of this.marked) store.erasedAtMs = Math.max(store.erasedAtMs, markers[store.definition.id] ?? 0);
    this.isUnsaved = true;
  }

  private *saveChanges({ disk, events }: Files): Task {
    for (;;) {
      yield* this.until(() => this.isUnsaved);
      yield* this.repeat(() => {
        this.isUnsaved = false;
        const erased = Object.fromEntries(this.marked.map(({ definition, erasedAtMs }) => [definition.id, erasedAtMs]));
        return saveProgress(disk, { logId: events.id, erased, rounds: this.rounds });
      });
    }
  }

  private isDropped(store: StoreShards): boolean {
    return this.parts.stores.byId.get(store.definition.id) !== store;
  }

  private *repeat(attempt: () => Task<boolean>): Task {
    while (!(yield* attempt())) yield* this.pause(PAUSE_MS);
  }

  private *pause(delayMs: number): Task {
    const { clock } = this.parts.ports;
    const endMs = clock.monotonicMs() + delayMs;
    yield* this.until(() => clock.monotonicMs() >= endMs);
  }

  /** Always waits for a tick, so that no step begins in a node that has stopped. */
  private *until(isMet: () => boolean): Task {
    do yield* waitFor((resume) => this.waiting.push(resume));
    while (!isMet());
  }
}

function mayHaveTieredValues({ tier, definition: { forgetMarkers = [] } }: StoreShards): boolean {
  return tier !== undefined || forgetMarkers.some(({ pattern }) => pattern === DROPPED_STORE_PATTERN);
}
