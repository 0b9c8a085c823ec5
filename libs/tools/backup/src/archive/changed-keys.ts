/** The keys of one store that a point must read. A partition whose changes are unknown, or too many, is read whole instead. */
import { MAX_SELECTION_BYTES, SELECTED_KEY_HEAD_BYTES, type SelectedKey, writeSelectedKey } from '#libs/commands';
import { ByteWriter } from '#libs/foundation/kernel';

const MAX_MEMORY_BYTES = 64 * 1024 * 1024;
/** An estimate of what a set needs for each name, besides its characters. */
const NAME_OVERHEAD_BYTES = 64;

interface Changed {
  readonly names: Set<string>;
  readonly flushed: Set<number>;
  selectionBytes: number;
}

export class ChangedKeys {
  readonly whole = new Set<number>();
  private readonly changed = new Map<number, Changed>();

  /** The stores of a point share `memory`, and therefore its bound. */
  constructor(private readonly memory = { bytes: 0 }) {}

  get count(): number {
    return [...this.changed.values()].reduce((sum, { names }) => sum + names.size, 0);
  }

  get flushes(): [partition: number, database: number][] {
    return [...this.changed].flatMap(([partition, { flushed }]) =>
      [...flushed].map((database): [number, number] => [partition, database]),
    );
  }

  /** Whether anything has changed in the partition. */
  has(partition: number): boolean {
    return this.whole.has(partition) || this.changed.has(partition);
  }

  addKey(partition: number, key: SelectedKey): void {
    const changed = this.of(partition);
    if (changed === undefined) return;
    const name = nameOf(key);
    if (changed.names.has(name)) return;
    const bytes = SELECTED_KEY_HEAD_BYTES + key.key.length;
    changed.names.add(name);
    changed.selectionBytes += bytes;
    this.memory.bytes += bytes + NAME_OVERHEAD_BYTES;
    if (changed.selectionBytes > MAX_SELECTION_BYTES || this.memory.bytes > MAX_MEMORY_BYTES) this.addWhole(partition);
  }

  addFlush(partition: number, database: number): void {
    this.of(partition)?.flushed.add(database);
  }

  addWhole(partition: number): void {
    const changed = this.changed.get(partition);
    if (changed !== undefined) this.memory.bytes -= changed.selectionBytes + changed.names.size * NAME_OVERHEAD_BYTES;
    this.changed.delete(partition);
    this.whole.add(partition);
  }

  /** The argument of HC.CUTKEYS for a partition that is not read whole. */
  selection(partition: number): Uint8Array {
    const out = new ByteWriter();
    for (const key of this.remaining(partition)) writeSelectedKey(out, key);
    return out.written();
  }

  /** Notes that the cut has the key. Returns whether the point needs it. */
  take(partition: number, key: SelectedKey): boolean {
    return this.whole.has(partition) || this.changed.get(partition)?.names.delete(nameOf(key)) === true;
  }

  /** The changed keys that have not been taken. Once a partition has been read, they are its deletions. */
  *remaining(partition: number): Generator<SelectedKey> {
    for (const name of this.changed.get(partition)?.names ?? []) {
      yield { database: name.charCodeAt(0), key: Buffer.from(name.slice(1), 'latin1') };
    }
  }

  private of(partition: number): Changed | undefined {
    if (!this.has(partition)) this.changed.set(partition, { names: new Set(), flushed: new Set(), selectionBytes: 0 });
    return this.changed.get(partition);
  }
}

function nameOf({ database, key }: SelectedKey): string {
  return String.fromCharCode(database) + Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}
