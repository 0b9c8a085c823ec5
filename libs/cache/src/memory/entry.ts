/** One entry in memory. */
import type { Serializer } from '../codecs.js';
import type { Lifetime } from '../policy.js';
import type { Found } from '../store.js';

/** A value that every hit decodes again. */
export class Encoded {
  constructor(
    readonly data: string | Buffer,
    readonly serializer: Serializer,
  ) {}
}

export class MemoryEntry implements Found {
  value: unknown = undefined;
  readonly keyBytes: number;
  bytes = 0;
  refreshAt = Infinity;
  expiresAt = Infinity;
  /** In L1 this can be earlier than the other times. */
  keepUntil = Infinity;
  /** Until this time a hit can return `value` without further checks. */
  hitUntil = Infinity;
  /** A promise of `value` that all hits share. */
  promise: Promise<unknown> | undefined = undefined;
  space: Space | undefined = undefined;
  newer: MemoryEntry | undefined = undefined;
  older: MemoryEntry | undefined = undefined;

  constructor(
    readonly key: string,
    packed: Packed,
    lifetime: Lifetime,
    readonly tags: readonly string[],
  ) {
    this.keyBytes = Buffer.byteLength(key);
    this.assign(packed, lifetime);
  }

  assign({ value, bytes }: Packed, lifetime: Lifetime): void {
    this.value = value;
    this.promise = undefined;
    this.bytes = this.keyBytes + bytes;
    this.refreshAt = lifetime.refreshAt;
    this.expiresAt = lifetime.expiresAt;
    this.keepUntil = lifetime.keepUntil;
    this.hitUntil = value instanceof Encoded ? 0 : lifetime.refreshAt;
  }

  get isInMemory(): boolean {
    return true;
  }

  read(): unknown {
    const { value } = this;
    return value instanceof Encoded ? value.serializer.decode(value.data) : value;
  }

  dropAt(time: number): void {
    this.keepUntil = Math.min(this.keepUntil, time);
    this.hitUntil = Math.min(this.hitUntil, time);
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
