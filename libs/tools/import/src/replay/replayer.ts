/** Applies the snapshot and then the commands of one primary, or of an append-only file, to HyperCache. */
import { assertNever, SLOT_COUNT } from '#libs/foundation/kernel';
import { type CommandStreamReader, IMPORT_LEASE, RdbError } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Connection, counted, type Place, ToolError } from '#libs/tools/client';
import {
  type Batch,
  checkLibraries,
  EvictionWatch,
  type Job,
  KeyCopy,
  type RdbSource,
  type Source,
  totalKeys,
} from '#libs/tools/keys';
import { BatchWriter, MARKER_PREFIX, UNWRITTEN, type Write, type WriteUnit } from './batch-writer.js';
import { type EmptiedDocuments, ruleOfServer } from './emptied-documents.js';
import { FIRST_MARKER, importClientName } from './import-traces.js';
import { LibraryMirror } from './library-mirror.js';
import type { ReplayTarget } from './replay-target.js';
import { type Share, type SlotFilter, slotOf } from './share.js';
import { flushPlaces, removeKeys } from './target-keys.js';
import { type Action, type SlotRange, type Step, Translator } from './translator.js';

/** A batch ends with the first unit that reaches one of these. */
const MAX_BATCH_WRITES = 4_000;
const MAX_BATCH_BYTES = 1024 * 1024;

interface StepBatch {
  readonly units: Step[][];
  commands: number;
  wantsAck: boolean;
}

/** The part of a cutover that must see what the replay changes. */
export interface ReplayObserver {
  invalidate(): void;
  noteFlush(): void;
  write(task: () => Promise<readonly Write[]>): Promise<void>;
}

export class Replayer {
  /** The number of commands that were applied. */
  commands = 0;
  private readonly writer: BatchWriter;
  private readonly translator: Translator;
  private readonly evictions: EvictionWatch;
  /** Every primary of a cluster has the same libraries, so only the first one's are used. */
  private readonly libraries: LibraryMirror | undefined;

  private constructor(
    private readonly connection: Connection,
    private readonly job: Job,
    private readonly target: ReplayTarget,
    private readonly share: Share,
    private readonly cutover: ReplayObserver | undefined,
  ) {
    this.writer = new BatchWriter(connection, job, `${MARKER_PREFIX}${share.index}`, target.scope.markerPlace);
    // Of an append-only file, only the final state counts.
    this.writer.dividesUnits = cutover === undefined;
    this.translator = new Translator(target, share, (text) => job.reporter.warn(text));
    this.evictions = new EvictionWatch(connection);
    const hasLibraries = share.index === 0 && target.options.skipFunctions !== true;
    this.libraries = hasLibraries ? new LibraryMirror(connection, target.libraryNames) : undefined;
  }

  static async open(job: Job, target: ReplayTarget, share: Share, cutover?: ReplayObserver): Promise<Replayer> {
    const connection = await Connection.open(job.server, {
      ...job,
      clientName: importClientName(target.scope.markerPlace),
    });
    return new Replayer(connection, job, target, share, cutover);
  }

  get emptiedDocuments(): EmptiedDocuments | undefined {
    return this.translator.emptiedDocuments;
  }

  /** Continues the copy of an earlier run, in place of `load`. */
  async resume(markerValue: string, emptied: EmptiedDocuments | undefined): Promise<void> {
    const { scope, options } = this.target;
    this.translator.emptiedDocuments = emptied;
    this.writer.adopt(markerValue);
    await this.target.lease.take(this.connection);
    if (options.allowEviction !== true) await this.evictions.add(scope.store);
  }

  /** Stores a note in the marker. */
  record(note: string): Promise<void> {
    return this.writer.write([], note);
  }

  /**
   * Replaces this share's keys and libraries with those of the snapshot. Returns a sentence part with their numbers.
   * `emptied` is the rule of the source's JSON module, if that module is known.
   */
  async load(snapshot: RdbSource | undefined, signal: AbortSignal, emptied?: EmptiedDocuments): Promise<string> {
    this.translator.emptiedDocuments = emptied ?? ruleOfServer(snapshot?.server);
    const { connection, job, target, writer } = this;
    const { scope, options, markers } = target;
    const sizes = (snapshot?.sizes ?? []).filter(({ place }) => scope.placeOf(place.database) !== undefined);
    const hasKeys = target.mayHaveKeys || markers.has(writer.marker);
    const mayReplace = options.overwrite === true || options.continues === true;
    if (this.libraries !== undefined && !mayReplace && target.libraryNames.size === 0)
      await checkLibraries(connection, snapshot?.libraries ?? []);
    await this.libraries?.replaceAll(snapshot?.libraries ?? []);
    markers.add(writer.marker);
    this.cutover?.invalidate();
    // The former position must be gone before the first key is. A full store refuses the write, but not the deletion.
    if (hasKeys) await this.mark().catch(() => connection.call(['DEL', writer.marker], scope.markerPlace));
    await this.asBatch(() => (hasKeys ? this.flush(scope.places) : this.mark()).then(() => []));
    if (hasKeys) await target.lease.removeOthers(connection);
    if (writer.marker !== FIRST_MARKER)
      await connection.call(['SET', FIRST_MARKER, UNWRITTEN, 'NX'], scope.markerPlace);
    if (options.allowEviction !== true) await this.evictions.add(scope.store);
    const copy = new KeyCopy(
      connection,
      [scope.definition],
      { ...job, signal },
      { skipsUnsupported: options.skipUnsupported === true, allowsEviction: options.allowEviction === true },
    );
    if (snapshot !== undefined) {
      job.reporter.begin('Importing', totalKeys({ sizes }));
      await copy.copy(this.heldBatches(snapshot)).finally(() => job.reporter.end());
    }
    this.cutover?.invalidate();
    return `${counted(copy.written, 'key')}${copy.skipped > 0 ? ` (without ${counted(copy.skipped, 'unsupported key')})` : ''}`;
  }

  /**
   * Applies the commands in order, until the chunks end. A chunk should hold all bytes that are available, because no
   * batch spans two. `onApplied` receives the offset up to which the target has all commands. `note` returns
   * what the marker records about the reader's position.
   */
  async replay(
    reader: CommandStreamReader,
    chunks: AsyncIterable<Uint8Array>,
    onApplied: (offset: number, wantsAck: boolean) => void,
    note: () => string = () => '',
  ): Promise<void> {
    for await (const chunk of chunks) {
      reader.push(chunk);
      for (;;) {
        let batch!: StepBatch;
        await this.asBatch(async () => {
          batch = this.nextBatch(reader);
          if (batch.units.length === 0) return [];
          this.job.signal.throwIfAborted();
          await this.apply(batch.units, note);
          return batch.units.flat().filter((step) => 'bytes' in step);
        });
        if (batch.units.length === 0) break;
        this.commands += batch.commands;
        onApplied(reader.completeOffset, batch.wantsAck);
        if (this.evictions.isDue) await this.checkEvictions();
      }
    }
  }

  /** Throws if the target has lost any of the writes so far. */
  async confirm(): Promise<void> {
    await this.checkEvictions();
    await this.writer.write([]);
  }

  close(): void {
    this.connection.close();
  }

  private asBatch(task: () => Promise<readonly Write[]>): Promise<unknown> {
    return this.cutover?.write(task) ?? task();
  }

  private nextBatch(reader: CommandStreamReader): StepBatch {
    const batch: StepBatch = { units: [], commands: 0, wantsAck: false };
    const endOffset = reader.completeOffset + MAX_BATCH_BYTES;
    for (let writes = 0; writes < MAX_BATCH_WRITES && reader.completeOffset < endOffset;) {
      const unit = reader.next();
      if (unit === undefined) break;
      const steps: Step[] = [];
      for (const command of unit) {
        const before = steps.length;
        this.translator.translate(command, steps);
        if (steps.length > before) batch.commands++;
        batch.wantsAck ||= command.name === 'REPLCONF';
      }
      batch.units.push(steps);
      writes += steps.length;
    }
    return batch;
  }

  /** An action ends the transaction before it, even inside a transaction of the source. */
  private async apply(units: readonly Step[][], note: () => string): Promise<void> {
    let batch: WriteUnit[] = [];
    for (const steps of withJoinedTrims(units)) {
      let writes: Write[] = [];
      for (const step of steps) {
        if ('bytes' in step) {
          writes.push(step);
          continue;
        }
        await this.writer.write([...batch, writes]);
        [batch, writes] = [[], []];
        await this.perform(step);
        if (step.kind === 'swap') this.cutover?.invalidate();
        else this.cutover?.noteFlush();
        this.writer.forgetWatch();
      }
      if (writes.length > 0) batch.push(writes);
    }
    await this.writer.write(batch, note());
  }

  private async perform(action: Action): Promise<void> {
    switch (action.kind) {
      case 'flush':
        return this.flush(action.places);
      case 'trim':
        return this.removeSlots(this.target.scope.places, filterOf(action.ranges));
      case 'swap':
        return this.swap(action.write, action.other);
      case 'function':
        return this.libraries?.apply(action.words).catch((error: unknown) => {
          throw error instanceof RdbError ? new ToolError(`cannot apply FUNCTION RESTORE: ${error.message}`) : error;
        });
      default:
        return assertNever(action);
    }
  }

  /** A gateway overwrites the marker when it restores expiries, so the lease must change after the marker is written. */
  private async mark(): Promise<void> {
    await this.writer.mark();
    await this.target.lease.take(this.connection);
  }

  /** A primary of a cluster flushes only the keys of its own slots. While other databases keep keys, the marker stays. */
  private async flush(places: readonly Place[]): Promise<void> {
    const { places: all, markerPlace } = this.target.scope;
    const isPartial = places.length < all.length;
    if (this.share.ownsSlot !== undefined || (isPartial && places.includes(markerPlace)))
      await this.removeSlots(places, () => true);
    else await flushPlaces(this.connection, places, markerPlace);
    if (!isPartial) await this.mark();
  }

  /** If the swap takes the marker and the lease to another database, they return together. */
  private async swap(write: Write, other: Place): Promise<void> {
    const { connection, writer } = this;
    const { lease, scope } = this.target;
    const [away, ...others] = [write.place, other].filter((place) => place !== scope.markerPlace);
    if (others.length > 0) return writer.writeAlone(write);
    await lease.stop();
    await writer.writeAlone(write);
    const moves = [writer.marker, IMPORT_LEASE].map((key) => ['MOVE', key, String(scope.markerPlace.database)]);
    const [replies] = await connection.run([[['UNWATCH'], ['MULTI'], ...moves, ['EXEC']]], away);
    const error = replies.flat().find((reply) => reply instanceof RespError);
    if (error !== undefined) throw connection.failure(`cannot move the key ${writer.marker}: ${error.message}`);
    await lease.take(connection);
  }

  private removeSlots(places: readonly Place[], hasSlot: SlotFilter): Promise<void> {
    const isChosen = (key: Uint8Array): boolean => hasSlot(slotOf(key)) && this.owns(key) && !this.target.uses(key);
    return removeKeys(this.connection, places, isChosen);
  }

  private owns(key: Uint8Array): boolean {
    return this.share.ownsSlot?.(slotOf(key)) ?? true;
  }

  private async checkEvictions(): Promise<void> {
    await this.evictions.check();
    this.writer.forgetWatch();
  }

  private async *heldBatches(snapshot: Source): AsyncGenerator<Batch> {
    const { scope, hold } = this.target;
    for await (const batch of snapshot.batches()) {
      const place = scope.placeOf(batch.place.database);
      const keys = batch.keys.filter(({ key }) => this.owns(key));
      if (place !== undefined) yield { place, keys: keys.map((key) => ('value' in key ? hold.key(key) : key)) };
    }
  }
}

/** Each trim scans the whole target, and Valkey needs one command per slot, so consecutive trims become one. */
function withJoinedTrims(units: readonly Step[][]): Step[][] {
  let ranges: SlotRange[] | undefined;
  const isKept = (step: Step): boolean => {
    if ('bytes' in step || step.kind !== 'trim') ranges = undefined;
    else if (ranges === undefined) ({ ranges } = step);
    else {
      for (const range of step.ranges) ranges.push(range);
      return false;
    }
    return true;
  };
  return units.map((steps) => steps.filter(isKept));
}

function filterOf(ranges: readonly SlotRange[]): SlotFilter {
  const slots = new Uint8Array(SLOT_COUNT);
  for (const [first, last] of ranges) slots.fill(1, first, last + 1);
  return (slot) => slots[slot] === 1;
}
