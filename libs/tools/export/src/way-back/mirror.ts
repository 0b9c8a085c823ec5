/** Makes the target equal to the store, and keeps it so: it copies the keys, applies the feed, and reads stale keys again. */
import { type CutKey, MAX_WANTED_KEYS, type WantedKey, wantedKeyText } from '#libs/commands';
import { type ChangeId, ChangeReader, compareIds, earlierId, idBeforeTurnOf } from '#libs/data/change-feed';
import { encodeCommand } from '#libs/protocol/resp';
import { Backoff, counted } from '#libs/tools/client';
import { countKeys, type Cutover } from '#libs/tools/import';
import { CutLost, type Job, MAX_LISTED_KEYS, placesOf } from '#libs/tools/keys';
import { ChangePlanner } from './change-planner.js';
import { removeCutover } from './cutover-record.js';
import { releaseExpiries, withKeys } from './export-target.js';
import { CopyNeeded, Refusal } from './failures.js';
import { Flushes } from './flushes.js';
import { type FailedWrite, isProbe, type TargetWrite } from './lane-commits.js';
import { type Ledger, MAX_KEYS_PER_WRITE, type Round } from './ledger.js';
import { type ExportState, isExportMarker, mayHoldExpiries } from './markers.js';
import { MAX_STALE_KEYS, StaleKeys } from './stale-keys.js';
import type { StartPoint } from './start-point.js';
import { type Coverage, type FeedPage, type StoreReader } from './store-reader.js';
import type { TargetCommands } from './target-commands.js';

/** A round ends at the first opportunity after one of these. */
const ROUND_WRITES = 4_000;
const ROUND_BYTES = 1024 * 1024;
/** Without changes, the position is still written this often, so that it stays within the source's log. */
const IDLE_ROUND_MS = 1_000;
const MAX_WANTED_BYTES = 256 * 1024;

export interface MirrorParts {
  readonly job: Job;
  readonly source: StoreReader;
  readonly ledger: Ledger;
  readonly cutover: Cutover;
  readonly commands: TargetCommands;
  readonly start: StartPoint;
  readonly partitionOf: (key: Uint8Array) => number;
}

export class Mirror {
  /** The target has all changes up to this id. Undefined until it has a whole copy and the feed has been read. */
  settled: ChangeId | undefined;
  /** The number of changes that have been read. */
  changes = 0;
  private state: ExportState;
  /** Set until the feed has passed the copy. */
  private copied: Coverage | undefined;
  private readonly stale: StaleKeys;
  private readonly planner: ChangePlanner;
  private readonly roundWrites: number;
  private committedAtMs = -Infinity;
  private warnings = 0;

  constructor(private readonly parts: MirrorParts) {
    const { source, ledger, commands, start } = parts;
    this.state = start.state;
    this.roundWrites = Math.min(ROUND_WRITES, ledger.target.maxLaneKeys / MAX_KEYS_PER_WRITE);
    this.stale = new StaleKeys(ledger);
    this.planner = new ChangePlanner(ledger, this.stale, commands, source);
  }

  /** Writes the markers, after which no write of an earlier run can commit. */
  async claim(): Promise<void> {
    const { source, ledger, start } = this.parts;
    // A lane that takes over the position of a former marker must take over its stale keys in the same commit.
    const listings = start.kind === 'markers' ? start.stale.map((subject) => this.stale.want(subject)) : [];
    const writes = listings.filter(({ subject }) => ledger.isInherited(subject.key));
    const [failure] = await this.commit({ all: start.kind === 'markers' ? 'keep' : 'reset', writes });
    if (failure !== undefined) throw new Refusal(this.textOf(failure));
    await ledger.removeFormer();
    await removeCutover(source, ledger.target);
    if (start.kind === 'copy') await this.commitAll(start.stale.map((subject) => this.stale.unlist(subject)));
  }

  /** Call it after the claim, so that no earlier run can hold an expiry again. */
  async releaseExpiries(): Promise<void> {
    if (!mayHoldExpiries(this.state)) return;
    await releaseExpiries(this.parts.ledger.target, this.parts.job);
    this.state = { ...this.state, safeUntilMs: 0 };
    await this.commit({ all: 'keep' });
  }

  /** Replaces the target's keys, and returns their number. */
  async copy(): Promise<number> {
    const { source, job, ledger } = this.parts;
    await this.removeKeys(() => true);
    let count = 0;
    const places = placesOf({ name: source.store, databases: ledger.target.places.length });
    job.reporter.begin('Copying', await source.use((connection) => countKeys(connection, places)));
    this.state = { ...this.state, from: (await source.position()).closed };
    try {
      this.copied = await source.readKeys([], async (keys) => {
        await this.commitAll(this.writesOfKeys(keys));
        count += keys.filter(({ value }) => !this.parts.commands.isSkipped(value)).length;
        job.reporter.advance(keys.length);
      });
    } catch (error) {
      throw error instanceof CutLost ? new CopyNeeded(`the copy was interrupted (${error.message})`) : error;
    }
    job.reporter.end();
    return count;
  }

  /** Applies the next page of the feed each time that it is resumed. Yields whether the target has a whole copy. */
  async *follow(): AsyncGenerator<boolean> {
    for await (const page of this.parts.source.pages(this.state.from)) {
      await this.apply(page);
      await this.readStaleKeys();
      if (this.copied !== undefined && compareIds(page.upTo, this.copied.until) >= 0) {
        this.copied = undefined;
        this.state = { ...this.state, phase: 'following' };
        await this.commit({ all: 'keep' });
      }
      if (this.copied === undefined) this.settled = page.upTo;
      yield this.settled !== undefined;
    }
  }

  /** Call it between pages. The source's position goes back when a node whose clock is ahead loses its primaries. */
  async syncPosition(): Promise<void> {
    const { latest } = await this.parts.source.position();
    this.copied &&= { ...this.copied, until: earlierId(this.copied.until, latest) };
  }

  private async apply({ changes, upTo }: FeedPage): Promise<void> {
    const { cutover, ledger } = this.parts;
    const isCopied = (change: ChangeReader): boolean => this.copied?.positions.includes(change) === true;
    const flushes = new Flushes(changes, isCopied);
    if (!flushes.isEmpty) {
      await this.removeKeys(({ partition, database, key }) => {
        const flush = flushes.lastOf(partition, database);
        return flush !== undefined && !ledger.has(key, flush);
      });
      cutover.noteFlush();
      this.stale.wantAll();
    }
    const change = new ChangeReader();
    change.open(changes);
    let hasMore = change.advance();
    do {
      await this.noted(async () => {
        const writes: TargetWrite[] = [];
        const endOffset = change.offset + ROUND_BYTES;
        while (hasMore) {
          if (change.cause !== 'cleared' && !isCopied(change) && !flushes.undoes(change)) {
            for (const write of this.planner.writesOf(change)) writes.push(write);
          }
          this.changes++;
          const { id } = change;
          hasMore = change.advance();
          const isFull = writes.length >= this.roundWrites || change.offset >= endOffset;
          if (isFull && compareIds(id, idBeforeTurnOf(change)) <= 0) break;
        }
        await this.advance(writes, hasMore ? idBeforeTurnOf(change) : upTo);
        return writes;
      });
    } while (hasMore);
  }

  /** A command fails if the target's key is not as expected, for example because it has expired or was evicted there. */
  private async advance(changes: readonly TargetWrite[], upTo: ChangeId): Promise<void> {
    const writes = this.withinLimit(changes).concat(this.stale.settle(upTo, ROUND_WRITES));
    const isDue = writes.length > 0 || performance.now() - this.committedAtMs >= IDLE_ROUND_MS;
    const failures = isDue ? await this.commit({ writes, upTo }) : [];
    for (const failure of unexplained(failures)) {
      if (++this.warnings <= MAX_LISTED_KEYS)
        this.parts.job.reporter.warn(`${this.textOf(failure)}. Copying the key again.`);
    }
    // RENAME may have passed a wrong value on. No other command reads a second key.
    const renames = failures.length === 0 ? [] : writes.filter(({ words }) => words[0] === 'RENAME');
    const suspects = [...failures.map(({ write }) => write), ...renames];
    // The commands after a failed probe may have built a part of the value.
    const removals = failures.filter(({ write }) => isProbe(write)).map(({ write }) => this.removalOf(write.subject));
    await this.commitAll([...suspects.map(({ subject }) => this.stale.want(subject)), ...removals]);
    // Until the failed keys are listed, a later run must treat all keys of this round as failed.
    this.state = { ...this.state, from: upTo };
  }

  /** A round cannot end inside a turn of the source. If it has too many keys in one lane, those are read again instead. */
  private withinLimit(writes: readonly TargetWrite[]): TargetWrite[] {
    const { ledger } = this.parts;
    const overfull = ledger.overfullLanes(writes);
    return writes.map((write) =>
      overfull.size > 0 && overfull.has(ledger.laneOf(write.subject.key)) ? this.stale.want(write.subject) : write,
    );
  }

  private async readStaleKeys(): Promise<void> {
    if (this.stale.size > MAX_STALE_KEYS)
      throw new CopyNeeded(`over ${counted(MAX_STALE_KEYS, 'key')} had to be read again`);
    const backoff = new Backoff(this.parts.job);
    for (let wanted; (wanted = this.stale.next(MAX_WANTED_KEYS, MAX_WANTED_BYTES)).length > 0;) {
      try {
        await this.readAgain(wanted);
        backoff.noteProgress();
      } catch (error) {
        if (!(error instanceof CutLost) || !(await backoff.wait())) throw error;
      }
    }
  }

  private async readAgain(wanted: readonly WantedKey[]): Promise<void> {
    const missing = new Map(wanted.map((subject) => [wantedKeyText(subject), subject]));
    const coverage = await this.parts.source.readKeys(wanted, (keys) => {
      for (const { database, key } of keys) missing.delete(wantedKeyText(this.subjectOf(database, key)));
      return this.noted(() => this.commitAll(this.writesOfKeys(keys)));
    });
    await this.noted(() => this.commitAll([...missing.values()].map((subject) => this.removalOf(subject))));
    this.stale.noteRead(wanted, coverage);
  }

  private removeKeys(isChosen: (subject: WantedKey) => boolean): Promise<void> {
    const { target } = this.parts.ledger;
    return withKeys(target, this.parts.job.signal, async (space) => {
      for await (const { place, keys } of space.pages()) {
        const database = target.places.indexOf(place);
        const subjects = keys.filter((key) => !isExportMarker(key)).map((key) => this.subjectOf(database, key));
        await this.commitAll(subjects.filter(isChosen).map((subject) => this.removalOf(subject)));
      }
    });
  }

  private writesOfKeys(keys: readonly CutKey[]): TargetWrite[] {
    const { commands } = this.parts;
    return keys.flatMap(({ database, key, value, expiresAtMs }) => {
      if (isExportMarker(key)) return [];
      const subject = this.subjectOf(database, key);
      const place = commands.placeOf(subject);
      return commands
        .ofValue(subject, value, expiresAtMs)
        .flatMap((unit) => unit.map((words, i) => ({ subject, place, words, isJoined: i > 0 })));
    });
  }

  private subjectOf(database: number, key: Uint8Array): WantedKey {
    return { partition: this.parts.partitionOf(key), database, key };
  }

  private removalOf(subject: WantedKey): TargetWrite {
    return { subject, place: this.parts.commands.placeOf(subject), words: ['UNLINK', subject.key] };
  }

  /** Runs a task that applies writes, and reports those to the cutover. */
  private noted(task: () => Promise<readonly TargetWrite[]>): Promise<void> {
    return this.parts.cutover.write(async () =>
      (await task()).map(({ place, words }) => ({ place, bytes: encodeCommand(words) })),
    );
  }

  /** Applies writes that do not move the position, in as many rounds as they need. All must succeed, unless their key has expired. Returns them. */
  private async commitAll(writes: readonly TargetWrite[]): Promise<readonly TargetWrite[]> {
    for (let start = 0, end = 0; start < writes.length; start = end) {
      for (let bytes = 0; end < writes.length && end - start < this.roundWrites && bytes < ROUND_BYTES; end++) {
        for (const word of writes[end].words) bytes += word.length;
      }
      while (writes[end]?.isJoined === true) end++;
      const [failure] = unexplained(await this.commit({ writes: writes.slice(start, end) }));
      if (failure !== undefined) throw new Refusal(this.textOf(failure));
    }
    return writes;
  }

  private commit(round: Partial<Round>): Promise<FailedWrite[]> {
    const { job, ledger } = this.parts;
    job.signal.throwIfAborted();
    this.committedAtMs = performance.now();
    return ledger.commit({ state: this.state, upTo: this.state.from, ...round });
  }

  private textOf({ write, message }: FailedWrite): string {
    const { ledger, commands } = this.parts;
    return `${ledger.target.name}: cannot apply ${String(write.words[0])} to the ${commands.nameOf(write.subject)}: ${message}`;
  }
}

/** Leaves out the failures of the keys that a probe has found missing, because those have expired. */
function unexplained(failures: readonly FailedWrite[]): FailedWrite[] {
  const nameOf = ({ write }: FailedWrite): string => wantedKeyText(write.subject);
  const missing = new Set(failures.filter(({ write }) => isProbe(write)).map(nameOf));
  return failures.filter((failure) => !missing.has(nameOf(failure)));
}
