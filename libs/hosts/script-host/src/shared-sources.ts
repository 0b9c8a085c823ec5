import type { ScriptCode } from '#libs/foundation/ports';

/** A shorter source is cheaper to send than to share. */
const MIN_SOURCE_BYTES = 1024;
const MAX_SHARED_BYTES = 16 * 1024 * 1024;

/**
 * The long sources that the gateway and the storage node of a standalone server share, so that calls need not carry them.
 * A source is never removed, because a call that relies on it may be in flight. At the bound, calls carry their source.
 */
export class SharedSources {
  private readonly sources = new Map<string, Uint8Array>();
  private bytes = 0;

  constructor(private readonly maxBytes: number = MAX_SHARED_BYTES) {}

  /** Returns whether {@link get} finds the source from now on. Keeps the source without copying it. */
  share({ sha, source }: ScriptCode): boolean {
    if (source.length < MIN_SOURCE_BYTES) return false;
    if (this.sources.has(sha)) return true;
    if (this.bytes + source.length > this.maxBytes) return false;
    this.sources.set(sha, source);
    this.bytes += source.length;
    return true;
  }

  get(sha: string): Uint8Array | undefined {
    return this.sources.get(sha);
  }
}
