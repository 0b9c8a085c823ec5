/**
 * Signs the changes of a batch with their author. A shard's first record of an author also has the author's details, and so
 * has the first of each later period. The periods grow with the author's age, so a history can drop the details of a
 * short connection soon after its changes.
 */
import { type ByteWriter, latin1Bytes, latin1Text, RecentMap } from '#libs/foundation/kernel';
import { SERVER_AUTHORS, type ServerAuthor } from './author.js';
import { EVENT_KINDS, removalCauseOf, tableByKind } from './event-kinds.js';
import {
  CHANGE_ID_BYTES,
  readSignature,
  SIGNATURE_BYTES,
  SIGNATURE_FLAGS,
  SIGNATURE_FLAGS_AT,
  UNDONE_BYTES,
} from './signature.js';

/** Gateways introduce their authors again within seconds, so only so many new ones in that time can displace one. */
const KEPT_AUTHORS = 65_536;
const MIN_PERIOD_MS = 10_000;
const MAX_PERIOD_MS = 600_000;
const HIGH = 0x1_0000_0000;
const NO_MARKS = new Uint8Array(0);
const NO_PARTS = { commandId: 0, pair: undefined, changeId: undefined, undone: 0, isIncidental: false };

const SIGNED_KINDS = tableByKind<'always' | 'if-deleted' | 'never'>(
  {
    entrySet: 'always',
    entryRemoved: 'if-deleted',
    entryExpirySet: 'always',
    shardCleared: 'always',
    collectionUnit: 'always',
    elementsChanged: 'always',
    collectionRelinked: 'always',
    entryRangeSet: 'always',
    entryCreated: 'never',
    entryModified: 'never',
    epochStarted: 'never',
    partitionDropped: 'never',
    snapshotBegun: 'never',
    snapshotEnded: 'never',
    changeNoted: 'never',
    replyKept: 'never',
    transactionAdvanced: 'never',
    deletionMissed: 'always',
    flushNoted: 'never',
  },
  'never',
);

/** An author writes to one store only. */
export class Author {
  seesAuthors = false;
  /** One bit for each partition whose log has the details in this period. */
  marks = NO_MARKS;
  /** The signer's `generation` when the period began. */
  generation = -1;
  firstMs = 0;
  periodMs = 0;
  periodEndMs = 0;

  /** `details` are encoded, and empty for the server's own authors and for those that this node does not know. */
  constructor(
    readonly id: number,
    readonly details = '',
  ) {}
}

export class Signer {
  /** These six go into the records that begin now. Without an author, records are not signed. */
  author: Author | undefined = undefined;
  commandId = 0;
  pair: Uint8Array | undefined = undefined;
  changeId: Uint8Array | undefined = undefined;
  undone = 0;
  isIncidental = false;
  private readonly known = new RecentMap<number, Author>(KEPT_AUTHORS);
  private last = new Author(0);
  private generation = 0;
  private nowMs = 0;
  /** The definitions in the batch, in order. Each counts only as long as its record stays. */
  private readonly definitions: { readonly at: number; readonly marks: Uint8Array; readonly partition: number }[] = [];

  introduce(id: number, details: string): Author {
    let author = this.known.get(id);
    if (author === undefined) this.known.set(id, (author = new Author(id, details)));
    return author;
  }

  /** Signs with a client's id, until {@link author} is cleared. */
  use(id: number, nowMs: number): void {
    if (this.last.id !== id || this.last.details === '') this.last = this.known.get(id) ?? new Author(id);
    this.author = this.last;
    this.nowMs = nowMs;
  }

  /** Runs an action whose changes are the server's own, also in the middle of a client's command. */
  asServer<T>(name: ServerAuthor, store: { readonly historyMs: number }, action: () => T): T {
    // All readers of the log must recognize a relocation, and only a history needs the other authors.
    if (name !== 'relocation' && store.historyMs === 0) return action();
    return this.signing({ ...NO_PARTS, author: new Author(SERVER_AUTHORS[name]) }, action);
  }

  /** Runs an action whose changes are undone together with the keys of an encoded pair. */
  asPaired<T>(pair: Uint8Array | undefined, action: () => T): T {
    if (pair === undefined || this.author === undefined) return action();
    return this.signing({ pair }, action);
  }

  /** Runs an action that undoes a key's changes from the one with this sequence on. */
  asUndoing<T>(undone: number, action: () => T): T {
    return undone > 0 ? this.signing({ undone }, action) : action();
  }

  /** Runs an action that repeats a record with this signature. */
  asSigned<T>(signature: Uint8Array, action: () => T): T {
    const { authorId, definition, ...parts } = readSignature(signature);
    if (definition !== undefined)
      this.introduce(authorId, latin1Text(definition.details, 0, definition.details.length));
    return this.signing({ ...parts, author: this.known.get(authorId) ?? new Author(authorId) }, action);
  }

  /** Makes each author's next record in each shard define it. Call this if a log or a history may lack the earlier ones. */
  redefineAll(): void {
    this.generation++;
  }

  /** Returns the length of the signature that a record would get, or 0. */
  lengthFor(kind: number, detail: number, partition: number): number {
    const { author, pair } = this;
    const signed = SIGNED_KINDS[kind];
    if (author === undefined || signed === 'never') return 0;
    if (signed === 'if-deleted' && removalCauseOf(detail) !== 'deleted') return 0;
    const definitionBytes = this.mustDefine(author, partition) ? 8 + author.details.length : 0;
    const fixedBytes = (this.hasId(kind) ? CHANGE_ID_BYTES : 0) + (this.undone > 0 ? UNDONE_BYTES : 0);
    return SIGNATURE_BYTES + fixedBytes + (pair === undefined ? 0 : 4 + pair.length) + definitionBytes;
  }

  /** Appends the signature of the record at `recordAt`. Returns false if it gets none. */
  sign(writer: ByteWriter, recordAt: number, kind: number, detail: number, partition: number): boolean {
    const length = this.lengthFor(kind, detail, partition);
    if (length === 0) return false;
    writer.reserve(length);
    const { view, buffer, length: at } = writer;
    const { id } = this.author as Author;
    view.setUint32(at, id >>> 0, true);
    view.setUint16(at + 4, id / HIGH, true);
    view.setUint16(at + 6, this.commandId, true);
    buffer[at + SIGNATURE_FLAGS_AT] = SIGNATURE_FLAGS.knowsIds;
    if (this.isIncidental) buffer[at + SIGNATURE_FLAGS_AT] |= SIGNATURE_FLAGS.incidental;
    writer.length = at + SIGNATURE_BYTES;
    if (length > SIGNATURE_BYTES) this.addParts(writer, recordAt, at, kind, partition);
    return true;
  }

  /** Call this when the records from this offset on are discarded. */
  withdraw(from: number): void {
    const { definitions } = this;
    while (definitions.length > 0 && definitions[definitions.length - 1].at >= from) {
      const { marks, partition } = definitions.pop() as (typeof definitions)[number];
      marks[partition >> 3] &= ~(1 << (partition & 7));
    }
  }

  endBatch(): void {
    if (this.definitions.length > 0) this.definitions.length = 0;
  }

  /** The keys of a flush are independent, and an undo never selects an incidental change or a missed deletion. */
  private hasId(kind: number): boolean {
    if (this.changeId === undefined || this.isIncidental) return false;
    return kind !== EVENT_KINDS.shardCleared && kind !== EVENT_KINDS.deletionMissed;
  }

  private addParts(writer: ByteWriter, recordAt: number, at: number, kind: number, partition: number): void {
    const { pair } = this;
    const author = this.author as Author;
    if (this.hasId(kind)) {
      writer.buffer[at + SIGNATURE_FLAGS_AT] |= SIGNATURE_FLAGS.changeId;
      writer.bytes(this.changeId as Uint8Array);
    }
    if (this.undone > 0) {
      writer.buffer[at + SIGNATURE_FLAGS_AT] |= SIGNATURE_FLAGS.undone;
      writer.u53(this.undone);
    }
    if (pair !== undefined) {
      writer.buffer[at + SIGNATURE_FLAGS_AT] |= SIGNATURE_FLAGS.pair;
      writer.u32(pair.length);
      writer.bytes(pair);
    }
    if (!this.mustDefine(author, partition)) return;
    writer.buffer[at + SIGNATURE_FLAGS_AT] |= SIGNATURE_FLAGS.definition;
    writer.u32(4 + author.details.length);
    writer.u32(author.periodMs);
    writer.bytes(latin1Bytes(author.details));
    this.mark(author, partition, recordAt);
  }

  private mustDefine(author: Author, partition: number): boolean {
    if (author.details === '') return false;
    if (author.generation !== this.generation || this.nowMs > author.periodEndMs) this.beginPeriod(author);
    const { marks } = author;
    return partition >> 3 >= marks.length || (marks[partition >> 3] & (1 << (partition & 7))) === 0;
  }

  private beginPeriod(author: Author): void {
    const { nowMs } = this;
    author.firstMs ||= nowMs;
    author.generation = this.generation;
    author.periodMs = Math.floor(Math.min(Math.max(nowMs - author.firstMs, MIN_PERIOD_MS), MAX_PERIOD_MS));
    author.periodEndMs = nowMs + author.periodMs;
    author.marks.fill(0);
  }

  private mark(author: Author, partition: number, at: number): void {
    const byte = partition >> 3;
    // Earlier marks are not copied, because those of this batch could then not be withdrawn.
    if (byte >= author.marks.length) author.marks = new Uint8Array(Math.max(32, 1 << (32 - Math.clz32(byte))));
    author.marks[byte] |= 1 << (partition & 7);
    this.definitions.push({ at, marks: author.marks, partition });
  }

  private signing<T>(parts: Partial<Pick<Signer, 'author' | keyof typeof NO_PARTS>>, action: () => T): T {
    const { author, commandId, pair, changeId, undone, isIncidental } = this;
    Object.assign(this, parts);
    try {
      return action();
    } finally {
      Object.assign(this, { author, commandId, pair, changeId, undone, isIncidental });
    }
  }
}
