/**
 * How commands read and change collections. A command opens a {@link Collection}, decides, describes the outcome in a
 * {@link Mutation} and passes that to `keyspace.mutate()`. The keyspace reuses all of these objects.
 */
import type { ByteWriter } from '#libs/foundation/kernel';
import type { ByteRanges } from '#libs/protocol/resp';

/** The codes of the collection types. */
export const HASH_TYPE = 1;
export const LIST_TYPE = 2;
export const SET_TYPE = 3;
export const ZSET_TYPE = 4;
export const STREAM_TYPE = 5;
/** See module-types/module-type.ts. What is said of streams below also holds for these types. */
export type ModuleTypeCode = number & { readonly isExtended: true };
export type CollectionType =
  | typeof HASH_TYPE
  | typeof LIST_TYPE
  | typeof SET_TYPE
  | typeof ZSET_TYPE
  | typeof STREAM_TYPE
  | ModuleTypeCode;

/**
 * An element as byte ranges. A hash or stream uses the key and value, a set the key, a sorted set the key (member) and
 * score, and a list the value. The bytes are valid until the next change to the keyspace.
 */
export interface Element {
  readonly keyBuffer: Uint8Array;
  readonly keyOffset: number;
  readonly keyLength: number;
  readonly valueBuffer: Uint8Array;
  readonly valueOffset: number;
  readonly valueLength: number;
  /** For a hash field, its expiry in Unix milliseconds, or 0. */
  readonly score: number;
}

/**
 * An open collection. Any number can be open at once. Each is valid until the next change to the keyspace, or until a
 * hash is opened, which may remove expired fields. Ranks start at
 * 0 and follow the position in a list, (score, member) in a sorted set, the key in a stream, and no particular order in a hash or set.
 */
export interface Collection {
  /** The number of elements. It is 0 if the key does not exist. */
  readonly count: number;
  /** Whether the collection is stored as trees instead of a packed value. */
  readonly isLarge: boolean;
  /**
   * The byte that {@link Mutation.setHint} has left, or 0. It is neither logged nor replicated, and a packed collection has
   * none. It can therefore save work, but must not affect a result.
   */
  readonly hint: number;
  /** Returns the element with this key. The next `find` overwrites the result. It does not move the cursor. */
  find(key: Uint8Array, offset: number, length: number): Element | undefined;
  /** Moves the cursor to a rank and returns the element. The next move overwrites the result. */
  at(rank: number): Element | undefined;
  /** Moves the cursor forward. After a move has returned undefined, only {@link at} may follow. */
  next(): Element | undefined;
  /** Moves the cursor backward. */
  previous(): Element | undefined;
  /**
   * Locates all members of a packed set, or each field and then its value in a packed hash. The next call overwrites the
   * result. Returns undefined for a large collection.
   */
  packedStrings(): ByteRanges | undefined;
  /** Returns the rank of a sorted set's member, or -1. */
  rankOf(member: Uint8Array, offset: number, length: number): number;
  /** Counts a sorted set's elements whose score is below this one or, if `inclusive`, equal to it. */
  countBelow(score: number, inclusive: boolean): number;
  /** Counts a stream's elements with a smaller key, which is the rank that this key has or would have. */
  countBelowKey(key: Uint8Array, offset: number, length: number): number;
  /**
   * Visits about `count` elements of a hash, set or sorted set, and returns the next cursor. Cursor 0 starts and ends a
   * scan. `visit` must not use any collection.
   */
  scan(cursor: number, count: number, visit: (element: Element) => void): number;
}

/** The part of a collection that reading it in order needs. */
export type OrderedElements = Pick<Collection, 'count' | 'find' | 'at' | 'next' | 'previous' | 'countBelowKey'>;

/**
 * A list of element operations on one key. They are applied in order, and each sees the result of the previous ones.
 * All bytes are copied at once, so they may come from the request, a scratch buffer or an element.
 */
export interface Mutation {
  /** The number of elements that `mutate()` added and removed. */
  readonly added: number;
  readonly removed: number;
  /** The number of existing elements that `mutate()` overwrote. An equal score or set member does not count. */
  readonly replaced: number;
  /** For a JSON document or a series in a store with a complete feed: the edits that the operations result from. */
  edits: ByteWriter | undefined;
  /** Sets a field of a hash or an element of a stream. A field expires at `expiresAtMs`, by default never. */
  put(
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
    value: Uint8Array,
    valueOffset: number,
    valueLength: number,
    expiresAtMs?: number,
  ): void;
  /** Like {@link put}, for an element that is built in parts. The caller must append its key and value to the result at once. */
  beginPut(keyLength: number, valueLength: number): ByteWriter;
  /** Adds a member to a set, or to a sorted set with its score. */
  putMember(member: Uint8Array, offset: number, length: number, score?: number): void;
  /** Adds a copy of an element of the same type. A list appends it. */
  putElement(element: Element): void;
  /** Removes the element with this key, if there is one. Not for lists. */
  remove(key: Uint8Array, offset: number, length: number): void;
  /** Removes up to `count` elements of a list, sorted set or stream, starting at a rank. Both numbers must be below 2^32. */
  removeRange(rank: number, count: number): void;
  /** Appends a value to a list. */
  append(value: Uint8Array, offset: number, length: number): void;
  /** Inserts a value into a list so that it has this index, from 0 to the list's length. */
  insert(index: number, value: Uint8Array, offset: number, length: number): void;
  /** Replaces the value at an index of a list. */
  replace(index: number, value: Uint8Array, offset: number, length: number): void;
  /**
   * Sets the bits at the first `count` positions in an element's value, which is created or padded with zeros to hold them
   * and to have `leastLength` bytes. Bit 0 is the lowest of the first byte. Memory is reserved for `leastLength` bytes, so
   * pass 0 if the value does not grow. Only for module types.
   */
  setBits(key: Uint8Array, keyLength: number, leastLength: number, positions: Uint16Array, count: number): void;
  /** Stores the collection as trees even if it could be packed, so that later changes are logged without the rest. */
  keepLarge(): void;
  /** Sets {@link Collection.hint}. Other mutations keep the hint, so each one that makes it wrong must set it to 0. */
  setHint(hint: number): void;
  /** Declares that the collection does not grow, although elements are stored. A full store then accepts the mutation. */
  assumeNoGrowth(): void;
  /** Lets a full store accept the growth even if its overdraft is used up. The node's overdraft still bounds it. */
  ignoreStoreLimit(): void;
  /** Declares that the labels of an existing time series stay as they are, so that its index need not read them. */
  keepLabels(): void;
  /** Keeps the mutation from failing a WATCH of the key, unless it creates or removes the key. */
  hideFromWatch(): void;
  /** Declares the mutation to be bookkeeping, which UNDO neither selects nor counts as a conflict. */
  hideFromUndo(): void;
  /**
   * Sends this keyspace notification in place of the one in the command's row. Repeated calls send several. The class
   * is one of EVENT_CLASSES and defaults to that of the collection's type.
   */
  notify(name: string, eventClass?: number): void;
  /** Sends no notification in place of the one in the command's row. `new` and `del` are still sent. */
  silence(): void;
}

/** The part of `Keyspace` that serves collections. */
export interface CollectionAccess {
  /** Whether the store's change feed shows what changes in its collections. */
  hasCompleteFeed(): boolean;
  hasHistory(): boolean;
  /** Whether a user may read the first key, and may write the second without reading it. */
  isWriteOnlyForReaders(key: Uint8Array, other: Uint8Array): boolean;
  /** Opens a key for a read, as `lookup` does. A hash shows no expired fields. Returns undefined if the key has another type. */
  readCollection(keyIndex: number, type: CollectionType): Collection | undefined;
  /** Opens a key for a write, as `lookupForWrite` does. Returns undefined if the key has another type. */
  writeCollection(keyIndex: number, type: CollectionType): Collection | undefined;
  /** Opens an entry that a lookup has returned, without counting another use. Returns undefined if it has another type. */
  viewCollection(keyIndex: number, ref: number, type: CollectionType): Collection | undefined;
  /**
   * A command may use its first 16 collections together, and each later one until it reads another key. After this call
   * it may use all together. Each compressed one then needs memory for its plain copy until the command ends.
   */
  keepCollectionsOpen(): void;
  /** Starts a mutation of a key that {@link writeCollection} has opened. */
  mutation(keyIndex: number, type: CollectionType): Mutation;
  /**
   * Starts a mutation that replaces a key of any type with a new collection, or deletes it if no element is added.
   * `expiresAtMs` defaults to NO_EXPIRY.
   */
  replacement(keyIndex: number, type: CollectionType, expiresAtMs?: number): Mutation;
  /**
   * Applies one or two mutations in order, after reserving memory for both. A mutation creates its key if necessary and
   * removes it with its last element. One that changes nothing causes no event and no notification. Removals need no
   * free memory.
   *
   * Returns false, with nothing changed, as `setString` does. Whatever the command has written to the reply since it
   * opened its first collection is then discarded, so a command may reply with elements before it removes them.
   */
  mutate(first: Mutation, second?: Mutation): boolean;
  /** Like {@link mutate}, for an element that leaves key 1 and joins key 2. UNDO keeps these changes together. */
  moveElement(first: Mutation, second: Mutation): boolean;
  /** Like {@link mutate}, for any number of mutations of different keys. */
  mutateAll(mutations: readonly Mutation[]): boolean;
  /** Returns a random integer from 0 to `bound` - 1. The simulator's seed determines it. */
  randomBelow(bound: number): number;
}
