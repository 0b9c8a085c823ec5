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
  readonly value: unknown;
  readonly bytes: number;
  readonly refreshAt: number;
  readonly expiresAt: number;
  /** In L1 this can be earlier than the other times. */
  keepUntil: number;
  /** Until this time a hit can return `value` without further checks. */
  hitUntil: number;
  /** A promise of `value` that all hits share. */
  promise: Promise<unknown> | undefined = undefined;
  space: Space | undefined = undefined;
  newer: MemoryEntry | undefined = undefined;
  older: MemoryEntry | undefined = undefined;

  constructor(
    readonly key: string,
    { value, bytes }: Packed,
    lifetime: Lifetime,
    readonly tags: readonly string[],
  ) {
    this.value = value;
    this.bytes = bytes + Buffer.byteLength(key);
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
