/** The operations that a command applies to one collection, and their results. */
import { type Element, KEEP_TTL, type Mutation } from '#libs/commands';
import { type CollectionType, isExtendedType, OperationWriter, VALUE_TYPE } from '#libs/data/engine';
import { assert, type ByteWriter, MAX_EXPIRES_AT_MS, NO_BYTES } from '#libs/foundation/kernel';

const EXPIRY_CELL_BYTES = 12;

export const KEEP_HINT = -1;

export class KeyMutation implements Mutation {
  readonly operations = new OperationWriter();
  keyIndex = 0;
  type: CollectionType = VALUE_TYPE.HASH;
  /** Whether the operations start from an empty collection, which replaces the key. */
  isReplacing = false;
  /** A time, NO_EXPIRY or KEEP_TTL. */
  expiresAtMs = KEEP_TTL;
  /** Whether the first {@link nameCount} of {@link names} replace the notification in the command's row. */
  isNamed = false;
  nameCount = 0;
  readonly names: string[] = [];
  /** The class of each name, or 0 for that of the type. */
  readonly classes: number[] = [];
  mayGrow = true;
  /** Whether the mutation grows the collection, although the store's limit does not apply. */
  exceedsStoreLimit = false;
  staysLarge = false;
  isWatched = true;
  keepsLabels = false;
  isIncidental = false;
  /** The collection's new hint, or KEEP_HINT. */
  hint: number = KEEP_HINT;
  /** Whether the mutation removes expired fields, which no client has asked for. */
  isExpiry = false;
  edits: ByteWriter | undefined = undefined;
  added = 0;
  removed = 0;
  replaced = 0;
  hasCreatedKey = false;
  hasRemovedKey = false;
  /** The next mutation that is applied together with this one. */
  next: KeyMutation | undefined = undefined;

  begin(keyIndex: number, type: CollectionType, isReplacing: boolean, expiresAtMs: number): void {
    this.operations.clear();
    this.keyIndex = keyIndex;
    this.type = type;
    this.isReplacing = isReplacing;
    this.expiresAtMs = expiresAtMs;
    this.mayGrow = true;
    this.exceedsStoreLimit = false;
    this.staysLarge = false;
    this.isWatched = true;
    this.keepsLabels = false;
    this.isIncidental = false;
    this.hint = KEEP_HINT;
    this.isExpiry = false;
    this.edits = undefined;
    this.isNamed = false;
    this.nameCount = 0;
    this.added = 0;
    this.removed = 0;
    this.replaced = 0;
    this.hasCreatedKey = false;
    this.hasRemovedKey = false;
    this.next = undefined;
  }

  /** Releases the operations and the link, and returns the next mutation. */
  finish(): KeyMutation | undefined {
    const { next } = this;
    this.operations.clear();
    this.next = undefined;
    return next;
  }

  put(
    key: Uint8Array,
    keyOffset: number,
    keyLength: number,
    value: Uint8Array,
    valueOffset: number,
    valueLength: number,
    expiresAtMs = 0,
  ): void {
    const score = this.type === VALUE_TYPE.HASH ? expiresAtMs : 0;
    assert(score === 0 || (Number.isInteger(score) && score > 0 && score <= MAX_EXPIRES_AT_MS), 'expiry out of range');
    this.operations.put(key, keyOffset, keyLength, value, valueOffset, valueLength, score);
    // An expiry adds two cells that repeat the field.
    if (score !== 0) this.operations.storeBytes += 2 * (keyLength + EXPIRY_CELL_BYTES);
  }

  beginPut(keyLength: number, valueLength: number): ByteWriter {
    return this.operations.beginPut(keyLength, valueLength, 0);
  }

  putMember(member: Uint8Array, offset: number, length: number, score = 0): void {
    this.operations.put(member, offset, length, NO_BYTES, 0, 0, this.type === VALUE_TYPE.ZSET ? score : 0);
  }

  putElement({ keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength, score }: Element): void {
    const { type } = this;
    if (type === VALUE_TYPE.LIST) this.append(valueBuffer, valueOffset, valueLength);
    else if (type === VALUE_TYPE.SET || type === VALUE_TYPE.ZSET)
      this.putMember(keyBuffer, keyOffset, keyLength, score);
    else this.put(keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength, score);
  }

  remove(key: Uint8Array, offset: number, length: number): void {
    this.operations.remove(key, offset, length);
  }

  removeRange(rank: number, count: number): void {
    this.operations.removeRange(rank, count);
  }

  append(value: Uint8Array, offset: number, length: number): void {
    this.operations.put(NO_BYTES, 0, 0, value, offset, length, 0);
  }

  insert(index: number, value: Uint8Array, offset: number, length: number): void {
    this.operations.insert(index, value, offset, length);
  }

  replace(index: number, value: Uint8Array, offset: number, length: number): void {
    this.operations.replace(index, value, offset, length);
  }

  setBits(key: Uint8Array, keyLength: number, leastLength: number, positions: Uint16Array, count: number): void {
    assert(isExtendedType(this.type), 'only extended types have this operation');
    this.operations.setBits(key, keyLength, leastLength, positions, count);
  }

  keepLarge(): void {
    this.staysLarge = true;
  }

  setHint(hint: number): void {
    assert((hint & 0xff) === hint, 'a hint is one byte');
    this.hint = hint;
  }

  assumeNoGrowth(): void {
    this.mayGrow = false;
  }

  ignoreStoreLimit(): void {
    this.mayGrow = false;
    this.exceedsStoreLimit = true;
  }

  hideFromUndo(): void {
    this.isIncidental = true;
  }

  keepLabels(): void {
    this.keepsLabels = true;
  }

  hideFromWatch(): void {
    this.isWatched = false;
  }

  notify(name: string, eventClass = 0): void {
    this.isNamed = true;
    this.names[this.nameCount] = name;
    this.classes[this.nameCount++] = eventClass;
  }

  silence(): void {
    this.isNamed = true;
  }
}
