/** One entry in memory. */
import { readHeld } from '../held-value.js';
import type { Lifetime } from '../policy.js';
import type { Found } from '../store.js';

export class MemoryEntry implements Found {
  value: unknown = undefined;
  keyBytes: number;
  bytes = 0;
  /** Entries that were written together share this object. In L1, `keepUntil` can be earlier than the other times. */
  lifetime!: Lifetime;
  /** A promise of `value` that all hits share, unless each needs a copy. */
  promise: Promise<unknown> | undefined = undefined;
  /** A read that is still in progress may hold the entry, so it must never be reused for another key. */
  isPinned = false;
  space: Space | undefined = undefined;
  newer: MemoryEntry | undefined = undefined;
  older: MemoryEntry | undefined = undefined;

  constructor(
    public key: string,
    packed: Packed,
    lifetime: Lifetime,
    readonly tags: readonly string[],
  ) {
    this.keyBytes = Buffer.byteLength(key);
    this.assign(packed.value, packed.bytes, lifetime);
  }

  assign(value: unknown, bytes: number, lifetime: Lifetime): void {
    this.value = value;
    this.promise = undefined;
    this.bytes = this.keyBytes + bytes;
    this.lifetime = lifetime;
  }

  get refreshAt(): number {
    return this.lifetime.refreshAt;
  }

  get expiresAt(): number {
    return this.lifetime.expiresAt;
  }

  get keepUntil(): number {
    return this.lifetime.keepUntil;
  }

  get isInMemory(): boolean {
    return true;
  }

  read(): unknown {
    return readHeld(this.value);
  }

  dropAt(time: number): void {
    const { refreshAt, expiresAt, keepUntil } = this.lifetime;
    if (time < keepUntil) this.lifetime = { refreshAt, expiresAt, keepUntil: time };
  }
}

/** A value in the form in which memory holds it. */
export interface Packed {
  readonly value: unknown;
  readonly bytes: number;
}

/** The entries of one namespace. An empty space is discarded and never used again. */
export interface Space {
  readonly prefix: string;
  readonly entries: Map<string, MemoryEntry>;
  readonly tagged: Map<string, Set<MemoryEntry>>;
}
