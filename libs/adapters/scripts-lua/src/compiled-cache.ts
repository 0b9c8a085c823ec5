import type { CompiledCode } from './lua-interpreter.js';

/** Compiled code by SHA1. The least recently used code is evicted first, but the newest is kept whatever its size. */
export class CompiledCache {
  private readonly entries = new Map<string, CompiledCode>();
  private newest: CompiledCode | undefined = undefined;
  /** The very string with which the newest code was last asked for, because comparing two copies is slow. */
  private newestSha = '';
  usedBytes = 0;

  constructor(private readonly maxBytes: number) {}

  get(sha: string): CompiledCode | undefined {
    const code = sha === this.newestSha ? this.newest : this.entries.get(sha);
    if (code !== undefined) this.newestSha = sha;
    if (code === undefined || code === this.newest) return code;
    this.entries.delete(sha);
    this.entries.set(sha, code);
    return (this.newest = code);
  }

  add(sha: string, code: CompiledCode): void {
    this.remove(sha);
    this.usedBytes += sizeOf(code);
    for (const oldest of this.entries.keys()) {
      if (this.usedBytes <= this.maxBytes) break;
      this.remove(oldest);
    }
    this.entries.set(sha, code);
    this.newest = code;
    this.newestSha = sha;
  }

  private remove(sha: string): void {
    const code = this.entries.get(sha);
    if (code !== undefined) this.usedBytes -= sizeOf(code);
    this.entries.delete(sha);
  }
}

function sizeOf({ image }: CompiledCode): number {
  return image.bytes;
}
