/**
 * Does the work of a cutover ahead of time, while one side follows the other. It sends only ordinary commands, so either
 * side can be Redis, a Redis Cluster or HyperCache.
 *
 * The follower calls `run` once, applies each batch inside `write`, and calls `invalidate` after each snapshot. When the
 * writers have stopped, it calls `verify` while it still follows. Then it aborts the signal, waits for `run`, and calls
 * `release` and `report`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { FetchError } from '#libs/protocol/rdb';
import { counted, type Place, ToolError } from '#libs/tools/client';
import type { ExpiryHold } from '#libs/tools/keys';
import type { Write } from '../replay/batch-writer.js';
import { ExpiryKeeper } from './expiry-keeper.js';
import { KeySpace, type Side } from './key-space.js';
import { LiveVerifier, type VerifierOptions } from './live-verifier.js';
import { effectOf } from './write-effect.js';
import { WriteGate } from './write-gate.js';

const ROUND_INTERVAL_MS = 200;
const RETRY_DELAY_MS = 1_000;

export interface CutoverOptions extends VerifierOptions {
  readonly source: Side;
  readonly target: Side;
  /** The places of the target that are copied. They belong to one store. */
  readonly places: readonly Place[];
  /** Commands must take their expiries from its `ofKey` and `ofField`, and snapshots from its `key`. */
  readonly hold: ExpiryHold;
  readonly verifies: boolean;
  /** The `safeUntilMs` of the run that this one resumes. */
  readonly safeUntilMs?: number | undefined;
  /** The `nextLeadMs` of the `ExpiryMissed` that ended the previous attempt. */
  readonly leadMs?: number | undefined;
  /** Ends `run`. It must also end `caughtUp`. */
  readonly signal: AbortSignal;
}

export class Cutover {
  private readonly gate = new WriteGate();
  private readonly spaces: KeySpace[] = [];
  private readonly keeper: ExpiryKeeper;
  private readonly verifier: LiveVerifier | undefined;
  private round: Promise<void> | undefined;
  private isPaused = false;
  /** The number of verified keys, or the failure. */
  private verdict: number | ToolError | undefined;

  constructor(private readonly options: CutoverOptions) {
    const { source, target, hold, verifies } = options;
    this.keeper = new ExpiryKeeper(hold, this.gate, options.safeUntilMs, options.leadMs);
    if (verifies) this.verifier = new LiveVerifier(this.open(source), this.open(target), options);
  }

  /** A later run can resume until this time. Store it with each position. It can be infinite. */
  get safeUntilMs(): number {
    return this.keeper.safeUntilMs;
  }

  /** The end of the status line. */
  get status(): { readonly kind: 'preparing' | 'different' | 'ready'; readonly text: string } {
    const { keeper, verifier } = this;
    if (!keeper.isSurveyed) return { kind: 'preparing', text: 'preparing the expiries' };
    if (verifier !== undefined && verifier.different.size > 0) {
      return { kind: 'different', text: counted(verifier.different.size, 'key differs', 'keys differ') };
    }
    if (verifier !== undefined && verifier.pending === undefined) {
      return { kind: 'preparing', text: `compared ${counted(verifier.scanned, 'key')} so far` };
    }
    const left = keeper.pending === undefined ? 'all keys' : counted(keeper.pending + (verifier?.pending ?? 0), 'key');
    return { kind: 'ready', text: `ready for the cutover (${left} left)` };
  }

  /** Works until the signal is aborted. It passes `ExpiryMissed` and unexpected errors to `abort`, which must abort it. */
  async run(abort: (reason: unknown) => void): Promise<void> {
    const { keeper, verifier } = this;
    const { target, signal, caughtUp } = this.options;
    const [surveyed, swept] = [this.open(target), this.open(target)];
    const tasks = [
      () => keeper.sweepIfDue(swept),
      async () => {
        if (this.isPaused) return;
        await (keeper.isSurveyed ? keeper.pruneIfDue(surveyed) : caughtUp().then(() => keeper.survey(surveyed)));
      },
      async () => {
        const shouldStop = (): boolean => this.isPaused || (keeper.isSweeping && verifier?.pending === undefined);
        if (keeper.isSurveyed && !shouldStop()) await (this.round = verifier?.round(shouldStop));
      },
    ];
    // A write of an expiry must have its reply before the release starts, so only the readers are interrupted.
    const readers = this.spaces.filter((space) => space !== surveyed && space !== swept);
    signal.addEventListener('abort', () => readers.forEach((space) => space.close()), { once: true });
    await Promise.all(tasks.map((task) => this.repeat(task).catch(abort)));
    for (const space of this.spaces) space.close();
  }

  /**
   * Runs a task that translates and applies one batch, and returns its writes. No expiry is adjusted meanwhile. Throws
   * `ExpiryMissed` if the batch may have come too late.
   */
  write(task: () => Promise<readonly Write[]>): Promise<void> {
    return this.gate.together(async () => {
      for (const write of await task()) {
        const effect = effectOf(write);
        this.keeper.note(effect);
        this.verifier?.note(effect);
      }
      this.keeper.check();
    });
  }

  /** Starts the preparation again, after a snapshot or SWAPDB has changed keys that no write names. */
  invalidate(): void {
    this.keeper.invalidate();
    this.verifier?.invalidate();
  }

  /** Call it inside `write` after keys were deleted that no write names. */
  noteFlush(): void {
    this.verifier?.noteFlush();
  }

  /** Call it after a failover of the source, because a cursor of Redis is valid only on the server that returned it. */
  noteFailover(): void {
    const { verifier } = this;
    if (verifier?.pending === undefined) verifier?.invalidate();
  }

  /** Compares the keys that are left. `report` has the result. */
  async verify(): Promise<void> {
    this.isPaused = true;
    await this.round?.catch(() => undefined);
    this.verdict = await this.verifier?.finish().catch(expectedFailure);
  }

  /** Restores the expiries that are still held. */
  async release(): Promise<void> {
    const { hold, reporter, places } = this.options;
    if (!hold.hasKeys && !hold.hasFields) return;
    const target = new KeySpace(this.options.target, places, new AbortController().signal);
    try {
      reporter.begin('Restoring expiries', this.keeper.pending ?? (await target.count()));
      await this.keeper.release(target, (keys) => reporter.advance(keys));
    } finally {
      reporter.end();
      target.close();
    }
  }

  /** Prints the result of `verify`, or throws its failure. */
  report(): void {
    if (this.verdict instanceof ToolError) throw this.verdict;
    if (this.verdict !== undefined) this.options.reporter.result(`Verified ${counted(this.verdict, 'key')}.`);
  }

  private open(side: Side): KeySpace {
    this.spaces.push(new KeySpace(side, this.options.places, this.options.signal));
    return this.spaces.at(-1)!;
  }

  /** A failed task is repeated for as long as the follower runs, because the follower decides when a side is lost. */
  private async repeat(task: () => Promise<void>): Promise<void> {
    const { signal, reporter } = this.options;
    for (let wasFailing = false; !signal.aborted;) {
      const failure = await task().then(() => undefined, expectedFailure);
      if (signal.aborted) return;
      this.keeper.check();
      if (failure !== undefined && !wasFailing) reporter.warn(`Cannot prepare the cutover yet: ${failure.message}`);
      wasFailing = failure !== undefined;
      await sleep(wasFailing ? RETRY_DELAY_MS : ROUND_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
    }
  }
}

function expectedFailure(error: unknown): ToolError {
  if (error instanceof ToolError || error instanceof FetchError) return new ToolError(error.message);
  throw error;
}
