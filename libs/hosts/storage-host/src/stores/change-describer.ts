/**
 * Describes a change to a collection, for the note after its event. Stores need that while they are followed or have a feed of
 * values. A description has what a reader needs to turn element operations into commands, and what the event lacks:
 *
 * | field      | content                                                                                         |
 * | ---------- | ----------------------------------------------------------------------------------------------- |
 * | context    | Its length u32. For a list: the previous length u32, then the element that an insertion moves,  |
 * |            | if the first operation inserts in the middle. For a stream, in the order of the operations: the |
 * |            | key before each removed range and its last key, each with a length u32; and for each group that |
 * |            | is written, 1 as u8 if it exists. For a JSON document: its edits; see edit-log.ts.              |
 * | operations | Only if the event has the packed result instead, and never for a document. After the units or   |
 * |            | the relink of a large collection: one put for each element.                                     |
 */
import { isStreamGroup } from '#libs/commands';
import { MAX_CHANGE_VALUE_BYTES, MAX_REPLAY_BYTES } from '#libs/data/change-feed';
import {
  type CollectionCursor,
  type Collections,
  ElementView,
  type EntryView,
  isExtendedType,
  OPERATION,
  OperationReader,
  OperationWriter,
  VALUE_TYPE,
} from '#libs/data/engine';
import { ByteWriter } from '#libs/foundation/kernel';

const LENGTH_BYTES = 4;

export class ChangeDescriber {
  private readonly out = new ByteWriter();
  private readonly operation = new OperationReader();
  private readonly found = new ElementView();
  private readonly cursor: CollectionCursor;
  private isDocument = false;
  /** Whether the description has a context. Finding it may have searched the collection. */
  hasContext = false;

  constructor(private readonly collections: Collections) {
    this.cursor = collections.cursor();
  }

  /** Call this before the operations are applied to `old`. Returns false if the change gets no description. */
  begin(old: EntryView, operations: ByteWriter, edits: ByteWriter | undefined): boolean {
    const { out } = this;
    out.reset();
    this.isDocument = isExtendedType(old.type);
    if (this.isDocument) return edits !== undefined && this.describeDocument(edits);
    if (operations.length > MAX_REPLAY_BYTES) return false;
    out.u32(0);
    this.operation.open(operations.buffer, 0, operations.length);
    this.hasContext = old.type === VALUE_TYPE.LIST || old.type === VALUE_TYPE.STREAM;
    if (this.hasContext && !(old.type === VALUE_TYPE.LIST ? this.describeList(old) : this.describeStream(old)))
      return false;
    out.view.setUint32(0, out.length - LENGTH_BYTES, true);
    return true;
  }

  /** Returns the description, or undefined if the event is enough. `isLarge` is the form of the result. */
  end(operations: Uint8Array, appliedBytes: number, isLarge: boolean): ByteWriter | undefined {
    if (!isLarge && !this.isDocument) this.out.bytes(operations, 0, appliedBytes);
    return isLarge && !this.hasContext ? undefined : this.out;
  }

  /** Describes a whole collection. Returns undefined if a feed would leave it out. */
  ofCopy(entry: EntryView): ByteWriter | undefined {
    const { out, cursor } = this;
    const operations = new OperationWriter();
    for (let isMore = cursor.open(entry); isMore; isMore = cursor.forward()) {
      const { element } = cursor;
      if (operations.out.length + element.keyLength + element.valueLength > MAX_CHANGE_VALUE_BYTES) return undefined;
      putElement(operations, entry.type, element);
    }
    out.reset();
    out.u32(0);
    out.bytes(operations.out.written());
    return out;
  }

  private describeDocument(edits: ByteWriter): boolean {
    if (edits.length > MAX_CHANGE_VALUE_BYTES) return false;
    this.hasContext = true;
    this.out.u32(edits.length);
    this.out.bytes(edits.buffer, 0, edits.length);
    return true;
  }

  private describeList(old: EntryView): boolean {
    const { out, operation, cursor } = this;
    out.u32(this.collections.count(old));
    const isInsertion = operation.advance() && operation.code === OPERATION.INSERT;
    if (!isInsertion || operation.index === 0 || !cursor.open(old, operation.index)) return true;
    const { valueBuffer, valueOffset, valueLength } = cursor.element;
    if (valueLength > MAX_REPLAY_BYTES) return false;
    out.bytes(valueBuffer, valueOffset, valueLength);
    return true;
  }

  /** The ranks of all ranges refer to the unchanged stream; see `StreamChanges.removeRange`. */
  private describeStream(old: EntryView): boolean {
    const { out, operation, found } = this;
    while (operation.advance()) {
      if (out.length > MAX_REPLAY_BYTES) return false;
      if (operation.code === OPERATION.REMOVE_RANGE) {
        if (!this.addKey(old, operation.index - 1) || !this.addKey(old, operation.index + operation.count - 1))
          return false;
      } else if (operation.code === OPERATION.PUT && isStreamGroup(operation.element)) {
        const { keyBuffer, keyOffset, keyLength } = operation.element;
        out.u8(this.collections.streams.find(old, keyBuffer, keyOffset, keyLength, found) ? 1 : 0);
      }
    }
    return true;
  }

  private addKey(old: EntryView, rank: number): boolean {
    if (!this.cursor.open(old, rank)) return false;
    const { keyBuffer, keyOffset, keyLength } = this.cursor.element;
    this.out.u32(keyLength);
    this.out.bytes(keyBuffer, keyOffset, keyLength);
    return true;
  }
}

/** Appends the operation that adds an element, with only the fields that its type has. */
export function putElement(operations: OperationWriter, type: number, element: ElementView): void {
  const keyLength = type === VALUE_TYPE.LIST ? 0 : element.keyLength;
  const valueLength = type === VALUE_TYPE.SET || type === VALUE_TYPE.ZSET ? 0 : element.valueLength;
  const score = type === VALUE_TYPE.HASH || type === VALUE_TYPE.ZSET ? element.score : 0;
  operations.put(
    element.keyBuffer,
    element.keyOffset,
    keyLength,
    element.valueBuffer,
    element.valueOffset,
    valueLength,
    score,
  );
}
