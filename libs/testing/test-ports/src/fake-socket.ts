import { latin1Text } from '#libs/foundation/kernel';
import type { ClientSocket } from '#libs/foundation/ports';

/** A client socket that records what is written to it. A test can simulate backpressure with `isSlow`. */
export class FakeSocket implements ClientSocket {
  readonly remoteAddress = '127.0.0.1:40000';
  readonly localAddress = '127.0.0.1:6379';
  queuedBytes = 0;
  isPaused = false;
  isEnded = false;
  isDestroyed = false;
  /** While true, written bytes stay queued and the socket keeps ownership of their buffers. */
  isSlow = false;
  private readonly chunks: Uint8Array[] = [];

  write(buffer: Uint8Array, length = buffer.length): boolean {
    const bytes = buffer.subarray(0, length);
    this.chunks.push(this.isSlow ? bytes : bytes.slice());
    if (!this.isSlow) return true;
    this.queuedBytes += bytes.length;
    return false;
  }

  pauseReading(): void {
    this.isPaused = true;
  }

  resumeReading(): void {
    this.isPaused = false;
  }

  end(): void {
    this.isEnded = true;
  }

  destroy(): void {
    this.isDestroyed = true;
  }

  /** Number of writes so far. */
  get writes(): number {
    return this.chunks.length;
  }

  /** Everything sent so far, one char per byte. */
  get text(): string {
    return this.chunks.map((chunk) => latin1Text(chunk, 0, chunk.length)).join('');
  }

  /** Returns the text written since the last call, and clears it. */
  take(): string {
    const { text } = this;
    this.chunks.length = 0;
    return text;
  }
}
