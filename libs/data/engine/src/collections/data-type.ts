/**
 * The behaviour that differs between collection types. Everything else is written once for all types: cursors, units
 * for snapshots and copies, digests and the release of trees work on elements.
 *
 * A new type normally needs no implementation of its own: it is an extended type (record.ts), stored as an ordered map.
 */
import type { Change, CollectionSlot, CollectionValue } from './collection-slot.js';
import type { OperationCode, OperationReader } from './element-operations.js';
import type { ElementView } from './element-view.js';

export interface DataType {
  /** The operations that {@link apply} accepts. */
  readonly operations: readonly OperationCode[];
  /** Whether an element may have this score, which is not NaN. */
  isValidScore(score: number): boolean;
  /** Applies the reader's current operation. The operation's bytes must be outside the store's memory. */
  apply(slot: CollectionSlot, operation: OperationReader): Change;
  /** Adds an element or replaces the one with the same key. A list appends it. */
  put(slot: CollectionSlot, element: ElementView): Change;
  /** Fills the view with the element of a key. Returns false if there is none. */
  find(slot: CollectionValue, key: Uint8Array, offset: number, length: number, view: ElementView): boolean;
}
