/** Finds and replays the chain of versions that a large value consists of, and writes the base of a new chain. */
import { StoreEngine, VALUE_TYPE } from '#libs/data/engine';
import {
  encodeBase,
  entryPrefix,
  isContinuation,
  isPartKey,
  keyAfter,
  keyAfterEntry,
  keyAfterVersion,
  type KeyRange,
  type KeyVersion,
  nextPart,
  partKey,
  partsOf,
  PastValue,
  readShard,
  readVersion,
  readVersionKey,
  sizeOfRow,
  type StableCollection,
  stampBefore,
  versionKey,
} from '#libs/data/history';
import { DecodeError } from '#libs/foundation/kernel';
import type { OrderedEntry } from '#libs/foundation/ports';
import type { VersionLayers } from './layers/version-layers.js';
import { type Task, TaskLock } from './task.js';

/** The limits of one step. Replaying it takes a few milliseconds. */
const STEP = { maxEntries: 512, maxBytes: 32 * 1024 };
/** Most chains are short, so a search begins with a small read. */
const FIRST_STEP = { ...STEP, maxEntries: 4 };
/** Replays share an engine until it has this size. It is then left to the garbage collector. */
const SCRATCH_BYTES = 1024 * 1024;

export interface StoredVersion extends OrderedEntry {
  readonly version: KeyVersion;
}

export interface Chain {
  readonly root: StoredVersion;
  /** The newest version that is not a change of the expiry. */
  readonly last: StoredVersion;
  /** The later versions, oldest range first. Each relink begins another range. */
  readonly ranges: readonly KeyRange[];
  readonly baseBytes: number;
  readonly changeBytes: number;
  /** The time of the oldest change of the contents, or Infinity. */
  readonly firstChangeMs: number;
}

export class VersionChains {
  /** Must be held to read a chain or to commit a trim, so that no version disappears under a reader. Only trims remove versions. */
  readonly lock = new TaskLock();
  private scratch: StoreEngine | undefined;

  constructor(
    private readonly layers: VersionLayers,
    private readonly hashSeed: () => number,
  ) {}

  /** Returns an entry's newest version that is accepted, from the version key `from` backwards. */
  *search(from: Uint8Array, accepts: (stored: StoredVersion) => boolean): Task<StoredVersion | undefined> {
    const to = keyAfterEntry(readVersionKey(from).prefix);
    let entries = yield* this.layers.page({ from, to }, FIRST_STEP);
    while (entries.length > 0) {
      for (const { key, value } of entries) {
        if (isPartKey(key)) continue;
        const stored = { key, value, version: readVersion(key, value) };
        if (accepts(stored)) return stored;
      }
      entries = yield* this.layers.page({ from: keyAfterVersion(entries[entries.length - 1].key), to }, STEP);
    }
    return undefined;
  }

  /** Returns the chain that ends at or before a version key, or undefined if it has a gap. */
  *find(end: Uint8Array): Task<Chain | undefined> {
    const { storeId, partition } = readShard(end);
    const ranges: KeyRange[] = [];
    const sizes = { baseBytes: 0, changeBytes: 0, firstChangeMs: Infinity };
    let later: KeyVersion | undefined;
    let last: StoredVersion | undefined;
    const endsRange = (stored: StoredVersion): boolean => {
      const { key, value, version } = stored;
      const { cause, link } = version;
      const isChange = cause === 'expire' || (cause !== 'unit' && isContinuation(link));
      sizes[isChange ? 'changeBytes' : 'baseBytes'] += sizeOfRow(key.length, value.length);
      if (cause === 'expire') return false;
      if (!precedes(version, later)) return true;
      if (isChange) sizes.firstChangeMs = version.ms;
      later = version;
      last ??= stored;
      return cause === 'relinked' || !isContinuation(link);
    };
    for (let from = end; ;) {
      const root = yield* this.search(from, endsRange);
      if (root === undefined || root.version !== later) return undefined;
      ranges.push({ from, to: root.key });
      const { link } = root.version;
      if (link?.kind === 'base') sizes.baseBytes += link.partBytes;
      if (link?.kind !== 'relinked') return { root, last: last ?? root, ranges: ranges.toReversed(), ...sizes };
      const { database, key } = link.source;
      from = versionKey(entryPrefix(storeId, partition, database, key, 0, key.length), root.version);
    }
  }

  *replay({ root, ranges }: Chain): Task<PastValue> {
    const engine = (this.scratch ??= new StoreEngine({
      partitionCount: 1,
      hashSeed: this.hashSeed(),
      limitBytes: Infinity,
      segmentBytes: SCRATCH_BYTES,
    }));
    const past = new PastValue(engine.collections);
    try {
      past.apply(root.version);
      if (root.version.cause === 'base') yield* this.each(partsOf(root.key), false, ({ value }) => past.addPart(value));
      for (const range of ranges) {
        yield* this.each(range, true, ({ key, value }) => {
          if (!isPartKey(key)) past.apply(readVersion(key, value));
        });
      }
    } finally {
      if (engine.collections.usedBytes >= SCRATCH_BYTES) this.scratch = undefined;
    }
    if (!past.isWhole) throw new DecodeError('a collection in the history lacks elements');
    return past;
  }

  /**
   * Writes a collection as the parts of a version key, and returns the value that makes the version their base. Readers
   * ignore the parts until that is stored.
   */
  *writeParts(
    put: (part: OrderedEntry) => Task,
    key: Uint8Array,
    source: StableCollection,
    head: Pick<KeyVersion, 'epoch' | 'expiresAtMs' | 'signature'> & { readonly stamp: number },
  ): Task<Uint8Array> {
    const total = source.collections.count(source.slot);
    const position = { index: 0, offset: 0 };
    let partBytes = 0;
    for (let index = 0; index === 0 || position.index < total; index++) {
      if (source.slot.valueLength === 0) throw new DecodeError('the engine has released a frozen collection');
      const value = nextPart(source, position);
      partBytes += value.length;
      yield* put({ key: partKey(key, index), value });
    }
    return encodeBase({ ...head, type: source.type, total, partBytes });
  }

  private *each(range: KeyRange, isReverse: boolean, visit: (entry: OrderedEntry) => void): Task {
    for (let rest = range; ;) {
      const entries = yield* this.layers.page(rest, { ...STEP, isReverse });
      if (entries.length === 0) return;
      for (const entry of entries) visit(entry);
      const { key } = entries[entries.length - 1];
      rest = isReverse ? { from: range.from, to: key } : { from: keyAfter(key), to: range.to };
    }
  }
}

/** Whether a version has contents, and is the one that `later` continues. */
function precedes({ link, type, value }: KeyVersion, later: KeyVersion | undefined): boolean {
  if (link === undefined && (value === undefined || type !== VALUE_TYPE.STRING)) return false;
  return later?.link === undefined || (type === later.type && link?.stamp === stampBefore(later.link));
}
