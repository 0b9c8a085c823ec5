/** Hashes: keyed collections whose fields may expire. An element's score is its expiry in Unix milliseconds, or 0. */
import { VALUE_TYPE } from '../records/record.js';
import type { CollectionForms } from './collection-forms.js';
import type { CollectionValue } from './collection-slot.js';
import { isLargeHead, readU32, ROOT_BYTES, TREES_AT } from './collection-value.js';
import { ElementView } from './element-view.js';
import { KeyedCollection } from './keyed-collection.js';
import { EXPIRY_BYTES, isFieldExpiry, readFieldExpiry } from './score-bytes.js';

export class Hash extends KeyedCollection {
  private readonly earliest = new ElementView();

  constructor(forms: CollectionForms) {
    super(forms, VALUE_TYPE.HASH);
  }

  override isValidScore(score: number): boolean {
    return isFieldExpiry(score);
  }

  /** Returns the earliest expiry of the fields in an entry's value, or 0. It may be called during another operation. */
  nextExpiryMs(value: Uint8Array, offset: number, length: number): number {
    if (!isLargeHead(value[offset])) return firstPackedExpiryMs(value, offset, offset + length);
    const tree = length === ROOT_BYTES ? readU32(value, offset + TREES_AT[1]) : 0;
    if (tree === 0) return 0;
    this.forms.trees.expiries.read(tree, 0, this.earliest);
    return this.earliest.score;
  }

  /** Counts the fields that expire at or before a time. */
  countExpired(slot: CollectionValue, nowMs: number): number {
    const { reader, trees } = this.forms;
    if (slot.valueLength === 0) return 0;
    if (this.forms.open(slot)) return trees.expiries.countUpTo(trees.root.scores, nowMs);
    while (reader.forward() && reader.score !== 0 && reader.score <= nowMs);
    return reader.index;
  }

  /** Shows the field with this rank in order of expiry as the view's key and score. The field must have an expiry. */
  readExpiring(slot: CollectionValue, rank: number, view: ElementView): void {
    const { trees } = this.forms;
    if (this.forms.open(slot)) trees.expiries.read(trees.root.scores, rank, view);
    else this.elementAt(slot, rank, view);
  }

  /** A field whose expiry stays the same keeps its place. */
  protected override placeOf({ score }: ElementView): number {
    const { reader } = this.forms;
    const isFound = reader.at < reader.end;
    if (isFound && reader.score === score) return reader.at;
    if (score === 0) return reader.end;
    for (reader.rewind(); reader.forward() && reader.score !== 0 && reader.score < score;);
    return reader.at;
  }
}

/** Whether a field in an entry's value has an expiry. It reads no tree, so the trees may have been released. */
export function hasFieldExpiry(value: Uint8Array, offset: number, length: number): boolean {
  if (!isLargeHead(value[offset])) return firstPackedExpiryMs(value, offset, offset + length) !== 0;
  return length === ROOT_BYTES && readU32(value, offset + TREES_AT[1]) !== 0;
}

/** Reads only the head of the first field. The engine stores values without validating them, so this never throws. */
function firstPackedExpiryMs(value: Uint8Array, offset: number, end: number): number {
  const valueLengthAt = skipVarint(value, skipVarint(value, offset + 1, end), end);
  if (valueLengthAt >= end || (value[valueLengthAt] & 1) === 0) return 0;
  const expiryAt = skipVarint(value, valueLengthAt, end);
  return expiryAt + EXPIRY_BYTES <= end ? readFieldExpiry(value, expiryAt) : 0;
}

function skipVarint(bytes: Uint8Array, from: number, end: number): number {
  let at = from;
  while (at < end && bytes[at] >= 0x80) at++;
  return at + 1;
}
