/**
 * Keeps the number of held expiries small, so that a cutover restores them without a scan.
 *
 * Only an expiry that is near needs to be held. A *survey* scans the target after a snapshot, gives distant expiries
 * their real times, and lists the keys that stay held. A *sweep* scans it whenever the earliest real expiry comes
 * near, and holds those that are near by then. No real expiry may pass while commands are replayed.
 */
import { ToolError } from '#libs/tools/client';
import { type ExpiryHold, held, isHeld, released } from '#libs/tools/keys';
import { fieldReleases, releasePage } from '../replay/target-keys.js';
import { KeySet, type Page } from './key-set.js';
import type { KeySpace } from './key-space.js';
import type { WriteEffect } from './write-effect.js';
import type { WriteGate } from './write-gate.js';

/** A sweep starts at least this long before the earliest real expiry. An expiry is near within twice the lead. */
const MIN_LEAD_MS = 120_000;
const LEAD_PER_KEY_MS = 0.1;
const LEAD_IN_SWEEPS = 3;
/** The target's clock may be ahead by this much. */
const CLOCK_MARGIN_MS = 10_000;
/** A sweep collects near expiries, because waiting for the gate after each page would take most of its time. */
const MAX_COLLECTED_KEYS = 2_000;
const PRUNE_INTERVAL_MS = 60_000;
/** These commands give a key the expiries of another one. */
const TRANSFERS: ReadonlySet<string> = new Set(['RENAME', 'RENAMENX', 'COPY', 'MOVE']);

/** The copy must start again from a snapshot. */
export class ExpiryMissed extends ToolError {
  constructor(readonly nextLeadMs: number) {
    super('keys may have expired at the target before their last writes arrived');
  }
}

export function mayHavePassed(timeMs: number): boolean {
  return Date.now() + CLOCK_MARGIN_MS >= timeMs;
}

export class ExpiryKeeper {
  /** After a survey, these two include all keys with a held expiry, and all hashes with a held field. */
  private readonly keys = new KeySet();
  private readonly hashes = new KeySet();
  /** The keys that were renamed or copied during the current sweep, whose scan can miss them. */
  private transferred: KeySet | undefined;
  /** Counts the changes whose keys are unknown. */
  private generation = 0;
  private surveyedGeneration = -1;
  private prunedAtMs = Date.now();

  constructor(
    private readonly hold: ExpiryHold,
    private readonly gate: WriteGate,
    /** The earliest real expiry that the hold does not know of, until a sweep has finished. */
    private unsweptMs = Infinity,
    private leadMs = MIN_LEAD_MS,
  ) {
    hold.nearMs = hold.earliestRealMs = Infinity;
  }

  get isSurveyed(): boolean {
    return this.surveyedGeneration === this.generation;
  }

  /** A sweep has a deadline, so the comparison of all keys waits for it. */
  get isSweeping(): boolean {
    return this.transferred !== undefined;
  }

  /** The number of keys that `release` has to visit, or undefined if it needs a scan. */
  get pending(): number | undefined {
    const { keys, hashes } = this;
    return this.isSurveyed && !keys.hasOverflowed && !hashes.hasOverflowed ? keys.size + hashes.size : undefined;
  }

  /** No key expires at the target before this time, even if a survey continues and the process is then killed. */
  get safeUntilMs(): number {
    return Math.min(this.earliestMs, this.isSurveyed ? Infinity : Date.now() + 2 * this.leadMs);
  }

  note({ name, keys, hasHeldTime }: WriteEffect): void {
    const isTransfer = TRANSFERS.has(name);
    const isOfFields = name.startsWith('H');
    for (const { place, key } of keys) {
      if (name === 'DEL' || name === 'UNLINK') {
        this.keys.delete(place, key);
        this.hashes.delete(place, key);
        continue;
      }
      if (isTransfer) this.transferred?.add(place, key);
      if (isTransfer || (hasHeldTime && !isOfFields)) this.keys.add(place, key);
      const mayHoldFields = isTransfer || name === 'RESTORE' || (hasHeldTime && isOfFields);
      if (mayHoldFields && this.hold.hasFields) this.hashes.add(place, key);
    }
  }

  invalidate(): void {
    this.generation++;
  }

  check(): void {
    if (mayHavePassed(this.earliestMs)) throw new ExpiryMissed(2 * this.leadMs);
  }

  async survey(target: KeySpace): Promise<void> {
    const { hold, generation } = this;
    this.raiseLead(LEAD_PER_KEY_MS * (await target.count()));
    this.keys.clear();
    this.hashes.clear();
    for await (const page of hold.hasKeys || hold.hasFields ? target.pages() : []) {
      if (generation !== this.generation) return;
      await this.gate.alone(async () => {
        if (hold.hasFields) await this.listHashes(target, page);
        await this.adjust(target, page, (timeMs) => hold.ofKey(released(timeMs)));
      });
    }
    this.surveyedGeneration = generation;
  }

  async sweepIfDue(target: KeySpace): Promise<void> {
    const { hold, gate, generation } = this;
    const startMs = Date.now();
    if (this.earliestMs - startMs > this.leadMs) return;
    const transferred = new KeySet();
    await gate.alone(async () => {
      this.raiseLead(LEAD_PER_KEY_MS * (await target.count()));
      [this.unsweptMs, hold.earliestRealMs, this.transferred] = [this.earliestMs, Infinity, transferred];
    });
    const holdIfNear = (timeMs: number): number => (isHeld(timeMs) ? timeMs : hold.ofKey(timeMs));
    const near = new KeySet();
    const holdNear = async (): Promise<void> => {
      for (const page of near.pages()) await gate.alone(() => this.adjust(target, page, holdIfNear));
      near.clear();
    };
    for await (const page of target.pages()) {
      for (const [i, timeMs] of (await timesOf(target, page)).entries()) {
        if (timeMs > 0 && holdIfNear(timeMs) !== timeMs) near.add(page.place, page.keys[i]);
      }
      if (near.size >= MAX_COLLECTED_KEYS) await holdNear();
    }
    await holdNear();
    await gate.alone(async () => {
      for (const page of transferred.pages()) await this.adjust(target, page, holdIfNear);
      this.transferred = undefined;
      this.check();
      if (generation === this.generation && !transferred.hasOverflowed) this.unsweptMs = Infinity;
    });
    this.raiseLead(LEAD_IN_SWEEPS * (Date.now() - startMs));
  }

  /** Forgets the keys that have lost their held expiries. */
  async pruneIfDue(target: KeySpace): Promise<void> {
    if (Date.now() - this.prunedAtMs < PRUNE_INTERVAL_MS) return;
    for (const page of this.keys.pages()) await this.gate.alone(() => this.adjust(target, page, (timeMs) => timeMs));
    for (const page of this.hashes.pages()) await this.gate.alone(() => this.listHashes(target, page));
    this.prunedAtMs = Date.now();
  }

  /** Restores all held expiries. Nothing else may write to the target any more. */
  async release(target: KeySpace, onProgress: (keys: number) => void): Promise<void> {
    const releaseAll = async (pages: AsyncIterable<Page> | Iterable<Page>, hasFields: boolean): Promise<void> => {
      for await (const page of pages) {
        for await (const part of target.split(page)) await releasePage(part.connection, part, hasFields);
        onProgress(page.keys.length);
      }
    };
    if (this.pending === undefined) return releaseAll(target.pages(), this.hold.hasFields);
    await releaseAll(this.hashes.pages(), true);
    await releaseAll(this.keys.pages(), false);
  }

  private get earliestMs(): number {
    return Math.min(this.unsweptMs, this.hold.earliestRealMs);
  }

  private raiseLead(leadMs: number): void {
    this.leadMs = Math.max(this.leadMs, Math.ceil(leadMs));
    this.hold.nearMs = 2 * this.leadMs;
  }

  /** Changes the expiries of the keys, and lists those that are held then. It must run alone. */
  private async adjust(target: KeySpace, page: Page, change: (timeMs: number) => number): Promise<void> {
    const { place, keys } = page;
    const before = await timesOf(target, page);
    const after = before.map((timeMs) => (timeMs > 0 ? change(timeMs) : timeMs));
    const changes = new Map<Uint8Array, string>();
    for (const [i, key] of keys.entries()) {
      if (isHeld(after[i])) this.keys.add(place, key);
      if (after[i] !== before[i]) changes.set(key, String(after[i]));
    }
    await target.callEach({ place, keys: [...changes.keys()] }, (key) => ['PEXPIREAT', key, changes.get(key)!, 'XX']);
    for (const [i, key] of keys.entries()) if (!isHeld(after[i])) this.keys.delete(place, key);
  }

  private async listHashes(target: KeySpace, page: Page): Promise<void> {
    const found = new Set<unknown>();
    for await (const { connection, place, keys } of target.split(page)) {
      for await (const releases of fieldReleases(connection, place, keys))
        for (const [, key] of releases) found.add(key);
    }
    for (const key of page.keys) {
      if (found.has(key)) this.hashes.add(page.place, key);
      else this.hashes.delete(page.place, key);
    }
  }
}

/** Returns a negative number for a key whose expiry is missing, or so late that it is never held. */
async function timesOf(target: KeySpace, page: Page): Promise<number[]> {
  const times = (await target.callEach(page, (key) => ['PEXPIRETIME', key])).map(Number);
  return times.map((timeMs) => (held(timeMs) === timeMs ? -1 : timeMs));
}
