/**
 * The changes of a replay feed, from which a client can repeat each change on another server. The value of a change with the
 * cause `set` is a form (u8), the entry's type (u8) and the form's content. The place of the previous value has the context of
 * element operations, if the primary has described them.
 */
import { type EntryHeader, isExtendedType } from '#libs/data/engine';
import {
  ElementChange,
  type EntryBodyReader,
  type EventRecord,
  FIRST_UNIT,
  type NoteBodyReader,
  REPLACES_KEY,
} from '#libs/data/events';
import { ByteReader } from '#libs/foundation/kernel';
import { MAX_REPLAY_BYTES } from './bounds.js';
import { ChangeBuilder } from './change-builder.js';
import { CHANGE_FLAGS } from './change-record.js';

export const REPLAY_FORMS = {
  /** A string or a packed collection. */
  whole: 1,
  /** Element operations on the existing collection. */
  changed: 2,
  /** Element operations on an empty collection, which replaces the key. */
  created: 3,
  /** The value of an entryRangeSet record. */
  range: 4,
  /** The value of a collectionRelinked record. */
  relinked: 5,
  /** No content. The client has to read the key. */
  omitted: 6,
} as const;
export type ReplayForm = (typeof REPLAY_FORMS)[keyof typeof REPLAY_FORMS];

export class ReplayBuilder extends ChangeBuilder {
  protected readonly maxContentBytes: number = MAX_REPLAY_BYTES;
  private readonly elements = new ElementChange();
  /** Whether the record gives the key a large collection without listing its elements. */
  private isCopy = false;

  override onEntrySet(record: EventRecord, body: EntryBodyReader): boolean {
    return this.setEntry(REPLAY_FORMS.whole, record, body);
  }

  override onEntryRangeSet(record: EventRecord, body: EntryBodyReader): boolean {
    return this.setEntry(REPLAY_FORMS.range, record, body);
  }

  override onCollectionRelinked(record: EventRecord, body: EntryBodyReader): boolean {
    return this.setEntry(REPLAY_FORMS.relinked, record, body);
  }

  override onCollectionUnit(record: EventRecord, body: EntryBodyReader): boolean {
    return record.detail === FIRST_UNIT && this.setEntry(REPLAY_FORMS.omitted, record, body);
  }

  override onElementsChanged(record: EventRecord, body: EntryBodyReader): boolean {
    const { elements } = this;
    elements.read(record.buffer, this.setKey(record, body));
    // A base is the packed value that the key had before.
    const isNew = elements.follows === REPLACES_KEY && elements.baseLength === 0;
    this.isCopy = false;
    this.setContent(
      isNew ? REPLAY_FORMS.created : REPLAY_FORMS.changed,
      elements.operationsOffset,
      elements.operationsLength,
    );
    return true;
  }

  /** An export writes JSON documents whole, because its target may interpret paths differently. */
  override onChangeNoted(record: EventRecord, body: NoteBodyReader): boolean {
    if (!isExtendedType(this.fields.valueType)) this.describe(record, body, CHANGE_FLAGS.oldValue);
    return false;
  }

  /** Adds the note's description, if it has one. `flag` marks the presence of its context. */
  protected describe({ buffer }: EventRecord, body: NoteBodyReader, flag: number): void {
    const { fields } = this;
    const { hasDescription, valueOffset, valueLength } = body.readNote();
    if (!hasDescription) return;
    const description = new ByteReader(buffer, valueOffset, valueLength);
    const contextLength = description.u32();
    const contextAt = description.skip(contextLength);
    const replacesContent = this.isCopy || fields.form === REPLAY_FORMS.whole || isExtendedType(fields.valueType);
    if (contextLength + (replacesContent ? description.remaining : fields.valueLength) > this.maxContentBytes) return;
    const form = this.isCopy ? REPLAY_FORMS.created : REPLAY_FORMS.changed;
    if (replacesContent) this.setContent(form, contextAt + contextLength, description.remaining);
    fields.flags |= flag;
    fields.oldOffset = contextAt;
    fields.oldLength = contextLength;
  }

  private setEntry(form: ReplayForm, record: EventRecord, body: EntryBodyReader): true {
    const { valueOffset, valueLength } = this.setKey(record, body);
    this.isCopy = form === REPLAY_FORMS.relinked || form === REPLAY_FORMS.omitted;
    this.setContent(form, valueOffset, valueLength);
    return true;
  }

  protected setKey(record: EventRecord, body: EntryBodyReader): EntryHeader {
    super.onEntrySet(record, body);
    const entry = body.readEntry();
    this.fields.valueType = entry.type;
    return entry;
  }

  private setContent(form: ReplayForm, offset: number, length: number): void {
    const { fields } = this;
    fields.form = length > this.maxContentBytes ? REPLAY_FORMS.omitted : form;
    fields.valueOffset = offset;
    fields.valueLength = fields.form === REPLAY_FORMS.omitted ? 0 : length;
  }
}
