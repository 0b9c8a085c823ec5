/**
 * The keys that are read from the source again, because a change did not say enough. Such a key is *wanted* until it has been
 * read. It is then ahead of the feed, and its changes are skipped until the feed has passed it. Its lane's marker lists it all
 * that time, so that a later run reads it once more.
 */
import { type WantedKey, wantedKeyText } from '#libs/commands';
import { type ChangeId, type ChangeReader, compareIds } from '#libs/data/change-feed';
import type { TargetWrite } from './lane-commits.js';
import type { Ledger } from './ledger.js';
import type { Coverage } from './store-reader.js';

/** With more, a new copy is the shorter way. */
export const MAX_STALE_KEYS = 1_000_000;

export class StaleKeys {
  private readonly wanted = new Map<string, WantedKey>();
  /** In the order in which they were read. */
  private readonly ahead = new Map<string, { readonly subject: WantedKey; readonly coverage: Coverage }>();

  constructor(private readonly ledger: Ledger) {}

  get size(): number {
    return this.wanted.size + this.ahead.size;
  }

  has(subject: WantedKey): boolean {
    const name = wantedKeyText(subject);
    return this.wanted.has(name) || this.ahead.has(name);
  }

  /** Whether the key has the change already, or will have it once it has been read. */
  covers(subject: WantedKey, change: ChangeReader): boolean {
    if (this.size === 0) return false;
    const name = wantedKeyText(subject);
    return this.wanted.has(name) || this.ahead.get(name)?.coverage.positions.includes(change) === true;
  }

  /** Returns the write that lists the key in its marker. */
  want(subject: WantedKey): TargetWrite {
    const name = wantedKeyText(subject);
    this.ahead.delete(name);
    // A view would retain its whole page.
    this.wanted.set(name, { ...subject, key: new Uint8Array(subject.key) });
    return this.markerWrite(subject, 'HSET', name, '');
  }

  /** Call it after a flush, which may have removed keys that were read after it. */
  wantAll(): void {
    for (const { subject } of this.ahead.values()) this.want(subject);
  }

  /** Returns up to this many wanted keys, and fewer if their names exceed `maxBytes`. */
  next(maxCount: number, maxBytes: number): WantedKey[] {
    const keys: WantedKey[] = [];
    for (const [name, subject] of this.wanted) {
      if (keys.push(subject) === maxCount || (maxBytes -= name.length) <= 0) break;
    }
    return keys;
  }

  noteRead(keys: readonly WantedKey[], coverage: Coverage): void {
    for (const subject of keys) {
      this.wanted.delete(wantedKeyText(subject));
      this.ahead.set(wantedKeyText(subject), { subject, coverage });
    }
  }

  /** Forgets up to `maxCount` keys that the feed has passed. Returns the writes that remove them from their markers. */
  settle(upTo: ChangeId, maxCount: number): TargetWrite[] {
    const writes: TargetWrite[] = [];
    for (const [name, { subject, coverage }] of this.ahead) {
      if (writes.length === maxCount || compareIds(coverage.until, upTo) > 0) break;
      this.ahead.delete(name);
      writes.push(this.unlist(subject));
    }
    return writes;
  }

  unlist(subject: WantedKey): TargetWrite {
    return this.markerWrite(subject, 'HDEL', wantedKeyText(subject));
  }

  private markerWrite(subject: WantedKey, command: string, ...rest: string[]): TargetWrite {
    const { ledger } = this;
    return {
      subject,
      place: ledger.target.places[0],
      words: [command, ledger.names[ledger.laneOf(subject.key)], ...rest],
    };
  }
}
