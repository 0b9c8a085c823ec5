/**
 * The latest changes of a storage node, in memory: those that are not committed yet, which nobody may see, and behind them as many
 * committed ones as the bound allows. Batches come in the order of their times.
 */
import type { ByteWriter } from '#libs/foundation/kernel';
import { compareIds, idAtEnd, idBefore, LAST_SEQUENCE, laterId, type ChangeId } from './change-id.js';
import { ChangeReader } from './change-record.js';

interface TailBatch {
  readonly wallMs: number;
  readonly logical: number;
  readonly changes: Uint8Array;
  /** What the host calls it; these only grow. */
  readonly token: number;
}

export class ChangeTail {
  /** All that is committed up to here has left the tail, or never was in it. */
  floor: ChangeId;
  private batches: TailBatch[] = [];
  /** Those before it have left. */
  private head = 0;
  /** Those before it are committed. */
  private committed = 0;
  private bytes = 0;
  private lastCommitted: ChangeId;
  private readonly reader = new ChangeReader();

  constructor(
    private readonly maxBytes: number,
    start: ChangeId,
  ) {
    this.floor = start;
    this.lastCommitted = start;
  }

  get heldBytes(): number {
    return this.bytes;
  }

  add(changes: Uint8Array, wallMs: number, logical: number, token: number): void {
    this.batches.push({ wallMs, logical, changes, token });
    this.bytes += changes.length;
  }

  /** All up to this token is committed; `onChange` hears of each change that was not. */
  commit(token: number, onChange?: (change: ChangeReader) => void): void {
    const { batches, reader } = this;
    const before = this.committed;
    while (this.committed < batches.length && batches[this.committed].token <= token) {
      if (onChange !== undefined) {
        reader.open(batches[this.committed].changes);
        while (reader.advance()) onChange(reader);
      }
      this.committed++;
    }
    if (this.committed === before) return;
    const { wallMs, logical } = batches[this.committed - 1];
    this.lastCommitted = idAtEnd(wallMs, logical);
    this.trim();
  }

  /** What is not committed never will be: the log has lost it, or another primary has decided otherwise. */
  drop(token: number): void {
    const { batches, committed } = this;
    let end = committed;
    while (end < batches.length && batches[end].token <= token) this.bytes -= batches[end++].changes.length;
    batches.splice(committed, end - committed);
  }

  /** Whoever has read up to here misses nothing: no change will get an earlier id. `nowMs` is the time of the host's turn. */
  closed(nowMs: number): ChangeId {
    const open = this.batches[this.committed];
    if (open !== undefined) return idBefore(open.wallMs, open.logical);
    return laterId(this.lastCommitted, { ms: nowMs - 1, sequence: LAST_SEQUENCE });
  }

  /**
   * Appends committed changes of the store behind `after`, which must not lie before the floor, until `into` holds `maxBytes`.
   * Answers the last id that was looked at, undefined where all were.
   */
  read(after: ChangeId, storeId: number, maxBytes: number, into: ByteWriter): ChangeId | undefined {
    const { reader, batches, committed } = this;
    for (let at = this.firstBehind(after); at < committed; at++) {
      reader.open(batches[at].changes);
      while (reader.advance()) {
        if (reader.storeId !== storeId || compareIds(reader, after) <= 0) continue;
        into.bytes(reader.buffer, reader.offset, reader.length);
        if (into.length >= maxBytes) return reader.id;
      }
    }
    return undefined;
  }

  /** The first batch that may hold something behind `after`. */
  private firstBehind(after: ChangeId): number {
    let [low, high] = [this.head, this.committed];
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { wallMs, logical } = this.batches[middle];
      if (compareIds(idAtEnd(wallMs, logical), after) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private trim(): void {
    const { batches } = this;
    while (this.bytes > this.maxBytes && this.head < this.committed) {
      const { wallMs, logical, changes } = batches[this.head++];
      this.bytes -= changes.length;
      this.floor = idAtEnd(wallMs, logical);
    }
    if (this.head < 1_024 || this.head * 2 < batches.length) return;
    this.batches = batches.slice(this.head);
    this.committed -= this.head;
    this.head = 0;
  }
}
