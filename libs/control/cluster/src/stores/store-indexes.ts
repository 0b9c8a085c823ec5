import { utf8Bytes } from '#libs/foundation/kernel';

/** A search index of a store. Its strings hold one byte per character. */
export interface TableIndex {
  readonly name: string;
  readonly aliases: readonly string[];
  /** The arguments of FT.CREATE after the name. */
  readonly definition: readonly string[];
}

/** An index that a flush has dropped from a store with a history, and that has not been created again. UNDO reports it. */
export interface FlushedIndex {
  readonly name: string;
  /** By the leading coordinator's clock. */
  readonly atMs: number;
}

interface IndexedStore {
  readonly flushedIndexes?: readonly FlushedIndex[];
  readonly indexes?: readonly TableIndex[];
}

/** Clients recognize these texts. */
export const UNKNOWN_INDEX = 'Unknown Index name';
export const INDEX_EXISTS = 'Index already exists';

/** The tag and length of a protobuf field, at most. */
const FIELD_BYTES = 5;
/** The tags, lengths and time of a flushed index, at most. Any index with its definition is larger. */
const FLUSHED_BYTES = 20;

/** Finds an index by its name or an alias. */
export function findIndex({ indexes }: IndexedStore, name: string): TableIndex | undefined {
  return indexes?.find((index) => index.name === name || index.aliases.includes(name));
}

/** Returns an upper bound for the size of the stores' indexes in the cluster table. */
export function indexesBytes(stores: readonly IndexedStore[]): number {
  const flushedBytes = stores
    .flatMap(({ flushedIndexes = [] }) => flushedIndexes)
    .reduce((sum, { name }) => sum + FLUSHED_BYTES + utf8Bytes(name).length, 0);
  return stores.flatMap(({ indexes = [] }) => indexes).reduce((sum, index) => sum + indexBytes(index), flushedBytes);
}

/** Each change of an index measures all of them several times. */
const indexSizes = new WeakMap<TableIndex, number>();

function indexBytes(index: TableIndex): number {
  const known = indexSizes.get(index);
  if (known !== undefined) return known;
  const words = ['', index.name, ...index.aliases, ...index.definition];
  const bytes = words.reduce((sum, word) => sum + FIELD_BYTES + utf8Bytes(word).length, 0);
  indexSizes.set(index, bytes);
  return bytes;
}
