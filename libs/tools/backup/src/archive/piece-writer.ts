/** Collects the entries of one point in pieces. It uploads a piece while the next one is being filled. */
import type { SelectedKey } from '#libs/commands';
import { ByteWriter } from '#libs/foundation/kernel';
import type { RdbKey } from '#libs/protocol/rdb';
import { keyAt } from '#libs/tools/client';
import { compress } from '../objects/compression.js';
import { type Archive, pieceName } from './archive.js';
import { writeEntry } from './piece-entries.js';
import { type Piece, type Point, sha256Of } from './point.js';

/** The size at which a piece is closed, before compression. An entry is never split. */
const PIECE_BYTES = 4 * 1024 * 1024;
const MAX_UPLOADS = 2;
const LARGEST_KEYS = 3;
/** Smaller keys are not reported, because they cannot delay a point and their names may be secret. */
const LARGE_KEY_BYTES = 64 * 1024;

export class PieceWriter {
  entries = 0;
  /** The largest first. */
  largest: { readonly name: string; readonly bytes: number }[] = [];
  private readonly names: string[] = [];
  private store = '';
  private uploads: Promise<Piece>[] = [];
  private readonly out = new ByteWriter();
  private lowest = Infinity;
  private highest = 0;

  constructor(
    private readonly archive: Archive,
    private readonly point: Pick<Point, 'number' | 'id'>,
  ) {}

  beginStore(name: string): void {
    this.store = name;
    this.uploads = [];
  }

  /** Without `state`, it adds a deletion. */
  add(partition: number, key: SelectedKey, state?: Omit<RdbKey, 'key'>): void {
    const start = this.out.length;
    writeEntry(this.out, partition, key, state);
    this.entries++;
    this.lowest = Math.min(this.lowest, partition);
    this.highest = Math.max(this.highest, partition);
    const bytes = this.out.length - start;
    if (bytes < LARGE_KEY_BYTES) return;
    const name = keyAt(key.key, { store: this.store, database: key.database });
    this.largest = [...this.largest, { name, bytes }].toSorted((a, b) => b.bytes - a.bytes).slice(0, LARGEST_KEYS);
  }

  /** Closes the piece if it is full, and waits while too many uploads are in progress. */
  async drain(): Promise<void> {
    if (this.out.length < PIECE_BYTES) return;
    await this.uploads.at(-MAX_UPLOADS);
    this.closePiece();
  }

  endStore(): Promise<Piece[]> {
    if (this.out.length > 0) this.closePiece();
    return Promise.all(this.uploads);
  }

  /** Removes the pieces of a point that is known not to exist. If that fails, a later cleanup removes them. */
  async discard(): Promise<void> {
    await Promise.allSettled(this.uploads);
    await this.archive.remove('pieces', this.names).catch(() => undefined);
  }

  private closePiece(): void {
    const name = pieceName(this.point, this.names.length);
    const partitions = [this.lowest, this.highest] as const;
    const upload = compress(this.out.toBytes()).then(async (bytes) => {
      await this.archive.addPiece(name, bytes);
      return { name, partitions, bytes: bytes.length, sha256: sha256Of(bytes).toString('hex') };
    });
    // `drain` or `endStore` throws a failure.
    upload.catch(() => undefined);
    this.names.push(name);
    this.uploads.push(upload);
    this.out.reset();
    [this.lowest, this.highest] = [Infinity, 0];
  }
}
