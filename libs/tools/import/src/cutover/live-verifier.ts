/**
 * Compares two sides while one follows the other. It compares all keys once, and then those that have changed since.
 *
 * A key leaves the set of changed keys before it is read, and returns after each write to the target. A difference
 * may only be lag, so it counts once the target has caught up without a write to that key.
 */
import { type FetchedKey, fetchKeys, planFetch } from '#libs/protocol/rdb';
import { counted, keyAt, type Place, ToolError } from '#libs/tools/client';
import {
  differenceOf,
  hasExpired,
  MAX_LISTED_KEYS,
  MIN_PRECISION_MS,
  RELATIVE_EXPIRY_PRECISION_MS,
  releasedKey,
  type Reporter,
} from '#libs/tools/keys';
import { KeySet, type Page } from './key-set.js';
import type { KeySpace } from './key-space.js';
import type { WriteEffect } from './write-effect.js';

/** A key that expires this soon may be gone at the source already, whose clock can be ahead. */
const CLOCK_MARGIN_MS = 1_000;
/** A source sends these for what expires, even after its writers have stopped. */
const EXPIRATIONS: ReadonlySet<string> = new Set(['DEL', 'UNLINK', 'HDEL']);

export interface VerifierOptions {
  readonly reporter: Reporter;
  /** Resolves once all writes that the source had executed at the call are applied and noted. */
  readonly caughtUp: () => Promise<void>;
  /** Whether the key is a marker, on either side. */
  readonly isMarker: (key: Uint8Array) => boolean;
  /** How many more markers the target has than the source. If it is given, the numbers of keys are compared too. */
  readonly markerCount?: () => number;
  /** Whether the copy leaves out this key of the source. Unreadable keys are always left out. */
  readonly isSkipped?: (key: FetchedKey) => boolean;
}

type OnDifference = (place: Place, key: Uint8Array, difference: string) => void;

export class LiveVerifier {
  /** The number of keys that the current pass over all keys has read. */
  scanned = 0;
  /** The keys that differed although the target had caught up, and have not changed since. */
  readonly different = new KeySet();
  private readonly changed = new KeySet();
  /** The keys that changed during the current round. They are likely to change again. */
  private readonly hot = new KeySet();
  /** Reading a large value delays the source's clients, so it is read again only in the pause. */
  private readonly large = new KeySet();
  private readonly skipped = new KeySet();
  /** The rest of the pass over all keys. Undefined once it is complete. */
  private pass: AsyncGenerator<Page> | undefined;
  private writes = 0;
  private flushes = 0;
  private warnings = 0;

  constructor(
    private readonly source: KeySpace,
    private readonly target: KeySpace,
    private readonly options: VerifierOptions,
  ) {
    this.invalidate();
  }

  /** The number of keys that `finish` has to compare, or undefined if it needs a scan. */
  get pending(): number | undefined {
    return this.pass === undefined ? this.changed.size + this.different.size : undefined;
  }

  note({ name, keys }: WriteEffect): void {
    if (keys.length > 0 && !EXPIRATIONS.has(name)) this.writes++;
    for (const { place, key } of keys) {
      this.changed.add(place, key);
      if (this.pass === undefined) this.hot.add(place, key);
      this.different.delete(place, key);
    }
    if (this.changed.hasOverflowed) this.invalidate();
  }

  noteFlush(): void {
    this.flushes++;
  }

  invalidate(): void {
    for (const keys of [this.changed, this.hot, this.different, this.large, this.skipped]) keys.clear();
    this.scanned = 0;
    this.pass = this.allKeys();
  }

  /** Compares what is due while the source is written to. It waits for the target after each page, so following comes first. */
  async round(shouldStop: () => boolean): Promise<void> {
    for await (const page of this.restOfPass()) {
      await this.compareLive(page);
      if (shouldStop()) return;
    }
    for (const { place, keys } of this.changed.pages()) {
      if (shouldStop()) return;
      await this.compareLive({
        place,
        keys: keys.filter((key) => !this.hot.has(place, key) && !this.large.has(place, key)),
      });
    }
    this.hot.clear();
  }

  /** Compares the rest after the writers have stopped. Returns the number of keys, or throws if the sides differ. */
  async finish(): Promise<number> {
    const { source, target, options } = this;
    const mostKeys = await source.count();
    await options.caughtUp();
    const { writes } = this;
    const copiedKeys = (await target.count()) - (options.markerCount?.() ?? 0);
    let failures = await this.compareRest(mostKeys);
    // Keys may still expire at the source, so its two counts enclose that of the target.
    const keys = (await source.count()) - this.skipped.size;
    await options.caughtUp();
    const isCountWrong =
      options.markerCount !== undefined && (copiedKeys < keys || copiedKeys > mostKeys - this.skipped.size);
    if (isCountWrong && failures === 0 && writes === this.writes) {
      options.reporter.warn('The two sides have different numbers of keys. Comparing all keys again.');
      this.invalidate();
      failures = await this.compareRest(mostKeys);
    }
    if (writes !== this.writes) throw new ToolError('verification failed, because the source is still written to');
    if (failures === 0) return keys;
    throw new ToolError(
      `verification failed for ${failures} of ${counted(Math.max(keys, copiedKeys, failures), 'key')}`,
    );
  }

  private async compareRest(totalKeys: number): Promise<number> {
    const { reporter } = this.options;
    if (this.different.hasOverflowed) this.invalidate();
    const failed = new KeySet();
    reporter.begin('Verifying', this.pending ?? Math.max(0, totalKeys - this.scanned));
    for (const pages of [this.different.pages(), this.restOfPass(), this.changed.pages()]) {
      for await (const page of pages) {
        await this.compare(page, (place, key, difference) => {
          if (failed.size < MAX_LISTED_KEYS && !failed.has(place, key))
            reporter.warn(`The ${keyAt(key, place)} ${difference}.`);
          failed.add(place, key);
        });
        reporter.advance(page.keys.length);
      }
    }
    reporter.end();
    if (this.pass !== undefined) throw new ToolError('verification failed, because the copy was replaced meanwhile');
    return failed.size;
  }

  /** Leaving this iteration keeps the position of the pass. */
  private async *restOfPass(): AsyncGenerator<Page> {
    for (let pass; (pass = this.pass) !== undefined;) {
      const next = await pass.next().catch((error: unknown) => {
        this.invalidate();
        throw error;
      });
      if (next.done !== true) yield next.value;
      else if (pass === this.pass) this.pass = undefined;
    }
  }

  /** Yields the keys of the source, and then those that only the target has. */
  private async *allKeys(): AsyncGenerator<Page> {
    for await (const page of this.source.pages()) {
      this.scanned += page.keys.length;
      yield page;
    }
    for await (const { place, keys: all } of this.target.pages()) {
      const keys = all.filter((key) => !this.options.isMarker(key));
      const found = await this.source.callEach({ place, keys }, (key) => ['EXISTS', key]);
      yield { place, keys: keys.filter((_, i) => found[i] !== 1) };
    }
  }

  private async compareLive(page: Page): Promise<void> {
    if (page.keys.length === 0) return;
    const { pass, flushes } = this;
    const suspects: Parameters<OnDifference>[] = [];
    try {
      await this.compare(page, (...suspect) => suspects.push(suspect));
      await this.options.caughtUp();
    } catch (error) {
      for (const key of page.keys) this.changed.add(page.place, key);
      if (this.changed.hasOverflowed) this.invalidate();
      throw error;
    }
    for (const [place, key, difference] of pass === this.pass ? suspects : []) {
      if (flushes !== this.flushes) this.changed.add(place, key);
      if (this.changed.has(place, key)) continue;
      this.different.add(place, key);
      if (++this.warnings <= MAX_LISTED_KEYS) this.options.reporter.warn(`The ${keyAt(key, place)} ${difference}.`);
    }
  }

  private async compare({ place, keys: all }: Page, onDifference: OnDifference): Promise<void> {
    for (const key of all) this.changed.delete(place, key);
    const keys = all.filter((key) => !this.options.isMarker(key));
    const { hasExpireTime } = await this.source.fetchOptions();
    const precisionMs = hasExpireTime ? MIN_PRECISION_MS : RELATIVE_EXPIRY_PRECISION_MS;
    for await (const originals of this.read(this.source, { place, keys })) {
      for await (const copies of this.read(this.target, { place, keys: [...originals.keys()] })) {
        for (const [key, copy] of copies) {
          const original = originals.get(key);
          this.skipped.delete(place, key);
          if (original === undefined) {
            if (isLasting(copy)) onDifference(place, key, 'is not in the source');
          } else if ('problem' in original || this.options.isSkipped?.(original) === true) {
            this.skipped.add(place, key);
          } else if (!hasExpired(original, Date.now() + precisionMs)) {
            const difference = differenceOf(original, copy, precisionMs, true);
            if (difference !== undefined) onDifference(place, key, difference);
          }
        }
      }
    }
  }

  /** Yields the values in groups that fit in memory. */
  private async *read(side: KeySpace, page: Page): AsyncGenerator<Map<Uint8Array, FetchedKey | undefined>> {
    const options = await side.fetchOptions();
    for await (const { connection, place, keys } of side.split(page)) {
      for (const group of await connection.fetch(planFetch(keys), place)) {
        if (group.isLarge) this.large.add(page.place, group.keys[0]);
        const values = await connection.fetch(fetchKeys(group, options), place);
        yield new Map(group.keys.map((key, i) => [key, values[i]]));
      }
    }
  }
}

function isLasting(copy: FetchedKey | undefined): boolean {
  return copy !== undefined && ('problem' in copy || !hasExpired(releasedKey(copy), Date.now() + CLOCK_MARGIN_MS));
}
