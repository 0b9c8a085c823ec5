import { EntryHeader, PLAIN } from './record.js';

/**
 * The locations of an entry's parts, filled in by {@link StoreEngine.read}. One view is reused for many reads. The
 * bytes belong to the engine: they are read-only and valid only until the next mutation of the store. The plain copy of
 * a compressed entry also ends with the second further read into the view, unless `PlainValues.keep` is called.
 */
export class EntryView extends EntryHeader {
  buffer: Uint8Array = new Uint8Array(0);
  /** The offset of the whole EntrySet body, which can be copied as is into a log record, frame or snapshot. */
  bodyOffset = 0;
  /** Low 16 bits of the shard's sequence at the last mutation. */
  version = 0;
  /** The memory of the last plain copy that the view has shown. See plain-values.ts. */
  slab: { holders: number } | undefined = undefined;

  /** Whether the entry is stored compressed. The view's bytes are then a copy, which must not be changed in place. */
  get isCompressed(): boolean {
    return this.dictionary !== PLAIN;
  }
}
