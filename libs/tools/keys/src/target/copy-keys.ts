/** Copies batches to HyperCache. The next batch is read while the previous one is written, so at most two are in memory. */
import { parseLibraryShebang } from '#libs/foundation/kernel';
import type { RdbKey } from '#libs/protocol/rdb';
import { type Connection, counted, keyAt, ToolError } from '#libs/tools/client';
import type { Job } from '../job/job.js';
import { MAX_LISTED_KEYS } from '../job/reporter.js';
import { librariesIfAny } from '../sources/server-source.js';
import type { Batch } from '../sources/source.js';
import type { StoreFields } from '../job/store-definitions.js';
import { CompressionPace } from './compression-pace.js';
import { EvictionWatch } from './eviction-watch.js';
import { KeyWriter } from './key-writer.js';
import { LiveKeyWriter, type LiveOptions } from './live-key-writer.js';
import { Overdraft } from './overdraft.js';

export interface CopyOptions {
  readonly skipsUnsupported: boolean;
  readonly allowsEviction: boolean;
  /** Whether the keys have fitted under the same limits before. See overdraft.ts. */
  readonly mayOverdraw?: boolean;
  /** Set if clients are using the stores. */
  readonly live?: LiveOptions;
  /** Called once all keys before the position are written. */
  readonly onPosition?: (position: string) => Promise<void>;
}

export class KeyCopy {
  expired = 0;
  skipped = 0;
  private readonly writer: KeyWriter;
  private readonly evictions: EvictionWatch;

  constructor(
    target: Connection,
    stores: readonly StoreFields[],
    private readonly job: Job,
    private readonly options: CopyOptions,
  ) {
    const sender = options.mayOverdraw === true ? new Overdraft(target, stores) : target;
    const paced = options.allowsEviction ? sender : new CompressionPace(target, stores, sender, job.signal);
    this.writer =
      options.live === undefined
        ? new KeyWriter(target, stores, job.signal, paced)
        : new LiveKeyWriter(target, stores, job.signal, paced, options.live);
    this.evictions = new EvictionWatch(target);
  }

  get written(): number {
    return this.writer.written;
  }

  /** The number of keys that the stores had already. Only counted if they are in use. */
  get existing(): number {
    return this.writer instanceof LiveKeyWriter ? this.writer.existing : 0;
  }

  /** A sentence about the keys that were left out, with a leading space. Empty if there were none. */
  get leftOut(): string {
    const reasons = [
      ...(this.expired > 0 ? [counted(this.expired, 'expired key')] : []),
      ...(this.skipped > 0 ? [counted(this.skipped, 'unsupported key')] : []),
    ];
    return reasons.length === 0 ? '' : ` Left out ${reasons.join(' and ')}.`;
  }

  async copy(batches: AsyncIterable<Batch>): Promise<void> {
    let writing = Promise.resolve();
    try {
      for await (const batch of batches) {
        await writing;
        this.job.signal.throwIfAborted();
        writing = this.write(batch);
        // A failure is thrown by the next `await`.
        writing.catch(() => undefined);
      }
    } finally {
      await writing;
    }
    await this.evictions.check();
  }

  private async write({ place, keys, position }: Batch): Promise<void> {
    const { reporter } = this.job;
    const nowMs = Date.now();
    const live: RdbKey[] = [];
    for (const key of keys) {
      if ('problem' in key) this.skip(`${keyAt(key.key, place)}: ${key.problem}`);
      else if (hasExpired(key, nowMs)) this.expired++;
      else live.push(key);
    }
    if (!this.options.allowsEviction) await this.evictions.add(place.store);
    await this.writer.write(place, live);
    reporter.advance(keys.length);
    if (this.evictions.isDue) await this.evictions.check();
    if (position !== undefined) await this.options.onPosition?.(position);
  }

  private skip(problem: string): void {
    if (!this.options.skipsUnsupported) throw new ToolError(`${problem}; --skip-unsupported leaves such keys out`);
    if (++this.skipped <= MAX_LISTED_KEYS) this.job.reporter.warn(`Skipped ${problem}.`);
  }
}

export function hasExpired({ expiresAtMs, value }: RdbKey, nowMs: number): boolean {
  const isOver = (timeMs: number): boolean => timeMs !== 0 && timeMs <= nowMs;
  return isOver(expiresAtMs) || (value.type === 'hash' && value.expiries.every(isOver));
}

/** Throws if one of the libraries would replace other code of the target. */
export async function checkLibraries(target: Connection, libraries: readonly Uint8Array[]): Promise<void> {
  if (libraries.length === 0) return;
  const nameOf = (code: Uint8Array): string | undefined => {
    const header = parseLibraryShebang(code);
    return typeof header === 'string' ? undefined : header.name;
  };
  const existing = new Map((await librariesIfAny(target, () => undefined)).map((code) => [nameOf(code), code]));
  const changed = libraries.find((code) => Buffer.compare(code, existing.get(nameOf(code)) ?? code) !== 0);
  if (changed === undefined) return;
  const advice = '--overwrite replaces it, and --skip-functions keeps it';
  throw target.failure(`the function library ${nameOf(changed)} has other code than that of the source; ${advice}`);
}

export async function loadLibraries(target: Connection, libraries: readonly Uint8Array[]): Promise<void> {
  for (const code of libraries) {
    const [header] = Buffer.from(code.subarray(0, 100)).toString().split('\n');
    await target.call(['FUNCTION', 'LOAD', 'REPLACE', code], undefined, `cannot load the function library "${header}"`);
  }
}
