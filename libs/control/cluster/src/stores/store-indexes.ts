import { utf8Bytes } from '#libs/foundation/kernel';

/** A search index of a store. Its strings hold one byte per character. */
export interface TableIndex {
  readonly name: string;
  readonly aliases: readonly string[];
  /** The arguments of FT.CREATE after the name. */
  readonly definition: readonly string[];
}

interface IndexedStore {
  readonly indexes?: readonly TableIndex[];
}

/** Clients recognize these texts. */
export const UNKNOWN_INDEX = 'Unknown Index name';
export const INDEX_EXISTS = 'Index already exists';

/** The tag and length of a protobuf field, at most. */
const FIELD_BYTES = 5;

/** Finds an index by its name or an alias. */
export function findIndex({ indexes }: IndexedStore, name: string): TableIndex | undefined {
  return indexes?.find((index) => index.name === name || index.aliases.includes(name));
}

/** Returns an upper bound for the size of the stores' indexes in the cluster table. */
export function indexesBytes(stores: readonly IndexedStore[]): number {
  return stores
    .flatMap(({ indexes = [] }) => indexes)
    .flatMap(({ name, aliases, definition }) => ['', name, ...aliases, ...definition])
    .reduce((sum, word) => sum + FIELD_BYTES + utf8Bytes(word).length, 0);
}
