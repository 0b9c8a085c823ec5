/** Introduces each author to a link's node, in the frame of its first operation. */
import { ByteWriter } from '#libs/foundation/kernel';
import { type Introduction, writeIntroduction } from '#libs/protocol/wire';

/** Authors are introduced again after this time or this many others, long before a node forgets them. */
const REPEAT_MS = 10_000;
const MAX_INTRODUCED = 16_384;

export class LinkIntroductions {
  private readonly introduced = new Set<number>();
  private readonly unsent = new ByteWriter();
  private lastId = 0;
  private forgottenAtMs = 0;

  get bytes(): number {
    return this.unsent.length;
  }

  /** An id of 0 names no author. */
  add(id: number, authors: { withId(id: number): Introduction | undefined }): void {
    if (id === 0 || id === this.lastId) return;
    this.lastId = id;
    const author = this.introduced.has(id) ? undefined : authors.withId(id);
    if (author === undefined) return;
    if (this.introduced.size >= MAX_INTRODUCED) this.introduced.clear();
    this.introduced.add(id);
    writeIntroduction(this.unsent, author);
  }

  /** Returns the introductions for the next frame. They are valid until the next {@link add}. */
  take(): Uint8Array | undefined {
    if (this.unsent.length === 0) return undefined;
    const bytes = this.unsent.written();
    this.unsent.reset();
    return bytes;
  }

  /** Call this if the node may have missed a frame, or has restarted. */
  forget(): void {
    if (this.introduced.size > 0) this.introduced.clear();
    this.lastId = 0;
  }

  tick(nowMs: number): void {
    if (nowMs - this.forgottenAtMs < REPEAT_MS) return;
    this.forgottenAtMs = nowMs;
    this.forget();
  }
}
