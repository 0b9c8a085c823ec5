/** Follows a store from one start point: it shows the lag, prepares the cutover, and completes it when the user stops. */
import { setTimeout as sleep } from 'node:timers/promises';
import { compareIds, earlierId } from '#libs/data/change-feed';
import { SLOT_COUNT, slotOfKey } from '#libs/foundation/kernel';
import { counted, ToolError } from '#libs/tools/client';
import { Cutover, oneServer } from '#libs/tools/import';
import { ExpiryHold, type Job, slotPrefixesIn, type StoreFields } from '#libs/tools/keys';
import type { Ledger } from './ledger.js';
import { LibrarySync } from './library-sync.js';
import { isExportMarker } from './markers.js';
import { Mirror } from './mirror.js';
import type { StartPoint } from './start-point.js';
import type { StoreReader } from './store-reader.js';
import { type CommandOptions, TargetCommands } from './target-commands.js';

const STATUS_INTERVAL_MS = 1_000;
/** How often the function libraries and the source's clock are read. */
const SYNC_INTERVAL_MS = 5_000;
const CATCH_UP_POLL_MS = 5;
/** After a stop signal, the changes until then get this long to reach the target. */
const MAX_CATCH_UP_MS = 10_000;
/** The feed lags by the difference between the source's clocks. Up to this much of it is added to that time. */
const MAX_SKEW_MS = 60_000;

export interface SessionOptions extends CommandOptions {
  readonly verify?: boolean;
  readonly skipFunctions?: boolean;
}

export interface SessionParts {
  /** Its signal asks for the cutover. */
  readonly job: Job;
  /** Ends all work of the session, with the first failure as its reason. */
  readonly ending: AbortController;
  readonly source: StoreReader;
  readonly definition: StoreFields;
  readonly ledger: Ledger;
  readonly start: StartPoint;
}

export class ExportSession {
  readonly mirror: Mirror;
  private readonly cutover: Cutover;
  private readonly libraries: LibrarySync;
  private isVerified = false;

  constructor(
    private readonly parts: SessionParts,
    options: SessionOptions,
  ) {
    const {
      job,
      ending: { signal },
      source,
      definition,
      ledger,
      start,
    } = parts;
    const { target } = ledger;
    const commands = new TargetCommands(target, job.reporter, options);
    const cutover = new Cutover({
      source: {
        primaries: oneServer(job.server),
        options: job,
        isHyperCache: true,
        ignoresIdleTimeout: definition.idle_ttl_ms > 0,
        placeOf: ({ database }) => ({ store: source.store, database: database - target.places[0].database }),
      },
      target,
      places: target.places,
      // It stays empty, because the target gets real expiries.
      hold: new ExpiryHold(),
      verifies: options.verify === true,
      reporter: job.reporter,
      signal,
      caughtUp: () => this.caughtUp(),
      isMarker: isExportMarker,
      markerCount: () => ledger.names.length,
      isSkipped: (key) => 'value' in key && commands.isSkipped(key.value),
    });
    const prefixes = slotPrefixesIn(definition);
    const partitionOf = (key: Uint8Array): number =>
      Math.floor((slotOfKey(key, 0, key.length, prefixes) * source.start.partitionCount) / SLOT_COUNT);
    this.cutover = cutover;
    this.mirror = new Mirror({ job: { ...job, signal }, source, ledger, cutover, commands, start, partitionOf });
    this.libraries = new LibrarySync(source, ledger, job.reporter, options.skipFunctions === true);
  }

  /** Brings a target that has been claimed to its start point. Returns a sentence about that. */
  async prepare(): Promise<string> {
    const {
      start,
      ledger: { target },
    } = this.parts;
    await this.libraries.run();
    if (start.kind === 'copy') return `Copied ${counted(await this.mirror.copy(), 'key')} to ${target.name}.`;
    await this.mirror.releaseExpiries();
    const point = start.kind === 'cutover' ? 'the cutover' : `the position in ${target.name}`;
    return `Continuing from ${point}, as of ${new Date(start.state.from.ms).toISOString()}.`;
  }

  /** Returns once the user has stopped the export, and the target has all changes until then. */
  async follow(greeting: string): Promise<void> {
    const { ending, ledger } = this.parts;
    const stopped = new ToolError('stopped');
    const end = (reason: unknown): void => ending.abort(reason);
    const fail = (reason: unknown): void => {
      end(reason);
      // A round may be waiting for a target that does not answer.
      if (ending.signal.reason !== stopped) ledger.close();
    };
    await Promise.all([
      this.applyFeed(greeting).then(() => end(stopped), fail),
      this.cutover.run(fail),
      this.awaitStop().catch(fail),
    ]);
    if (ending.signal.reason !== stopped) throw ending.signal.reason;
    await ledger.confirm();
    this.cutover.report();
  }

  private async applyFeed(greeting: string): Promise<void> {
    const { mirror, libraries } = this;
    let hasGreeted = false;
    let syncedAtMs = performance.now();
    for await (const isWhole of mirror.follow()) {
      if (!hasGreeted && isWhole) {
        hasGreeted = true;
        this.parts.job.reporter.result(`${greeting} Following the store's changes.`);
      }
      if (this.isVerified) return libraries.run();
      if (performance.now() - syncedAtMs < SYNC_INTERVAL_MS) continue;
      await libraries.run();
      await mirror.syncPosition();
      syncedAtMs = performance.now();
    }
  }

  private async awaitStop(): Promise<void> {
    await this.showLag();
    await this.caughtUp();
    await this.cutover.verify();
    this.isVerified = true;
  }

  /** The lag is measured on the source's clock, which is carried forward while the source does not answer. */
  private async showLag(): Promise<void> {
    const { mirror } = this;
    const { job, ending, source } = this.parts;
    const signal = AbortSignal.any([job.signal, ending.signal]);
    while (!signal.aborted) {
      const [changes, sinceMs] = [mirror.changes, performance.now()];
      await sleep(STATUS_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
      if (signal.aborted || mirror.settled === undefined) continue;
      const lagMs = Math.max(0, source.nowMs - mirror.settled.ms);
      const rate = Math.ceil((1000 * (mirror.changes - changes)) / (performance.now() - sinceMs));
      const { kind, text } = this.cutover.status;
      const isBehind = lagMs >= STATUS_INTERVAL_MS;
      const readiness = isBehind && kind !== 'different' ? 'catching up' : text;
      const activity = isBehind ? 'behind' : rate === 0 ? 'idle' : 'busy';
      job.reporter.status(
        `Lag: ${(lagMs / 1000).toFixed(1)} s; ${counted(rate, 'change')}/s; ${readiness}`,
        `${activity} ${kind}`,
      );
    }
  }

  /** Waits until the target has the changes so far. Only a stop signal limits the wait. */
  private async caughtUp(): Promise<void> {
    const { mirror } = this;
    const { job, ending, source } = this.parts;
    const { latest, closed } = await source.position();
    const limitMs = MAX_CATCH_UP_MS + Math.min(latest.ms - closed.ms, MAX_SKEW_MS);
    let [goal, askedAtMs] = [latest, performance.now()];
    for (let deadlineMs = Infinity; mirror.settled === undefined || compareIds(mirror.settled, goal) < 0;) {
      ending.signal.throwIfAborted();
      if (job.signal.aborted) deadlineMs = Math.min(deadlineMs, performance.now() + limitMs);
      if (performance.now() > deadlineMs) throw new ToolError('interrupted while the target was behind');
      await sleep(CATCH_UP_POLL_MS);
      if (performance.now() - askedAtMs < SYNC_INTERVAL_MS) continue;
      // The position can go back; see `Mirror.syncPosition`.
      [goal, askedAtMs] = [earlierId(goal, (await source.position()).latest), performance.now()];
    }
  }
}
