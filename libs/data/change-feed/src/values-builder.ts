/**
 * The changes of a feed of values. A string of ordinary size is the change's value. Any other write is described as in a replay
 * feed, and is translated into commands where it leaves the cluster. A reader that ignores descriptions sees it as left out.
 */
import { type EntryHeader, VALUE_TYPE } from '#libs/data/engine';
import type { EntryBodyReader, EventRecord, NoteBodyReader } from '#libs/data/events';
import { MAX_CHANGE_VALUE_BYTES } from './bounds.js';
import { CHANGE_CAUSES, CHANGE_FLAGS } from './change-record.js';
import { REPLAY_FORMS, ReplayBuilder } from './replay-builder.js';

const DESCRIBED = CHANGE_FLAGS.described | CHANGE_FLAGS.leftOut;

export class ValuesBuilder extends ReplayBuilder {
  protected override readonly maxContentBytes = MAX_CHANGE_VALUE_BYTES;

  override onEntrySet(record: EventRecord, body: EntryBodyReader): boolean {
    const { fields } = this;
    super.onEntrySet(record, body);
    if (fields.valueType !== VALUE_TYPE.STRING || fields.form !== REPLAY_FORMS.whole) return true;
    fields.flags = (fields.flags & ~DESCRIBED) | CHANGE_FLAGS.value;
    fields.form = 0;
    return true;
  }

  override onChangeNoted(record: EventRecord, body: NoteBodyReader): boolean {
    const { fields } = this;
    this.addTrace(body);
    this.describe(record, body, CHANGE_FLAGS.context);
    const { hasValue, isLeftOut, leftOutType, valueOffset, valueLength } = body.readNote();
    if (hasValue && valueLength <= MAX_CHANGE_VALUE_BYTES) {
      fields.flags |= CHANGE_FLAGS.oldValue;
      fields.oldOffset = valueOffset;
      fields.oldLength = valueLength;
    } else if (hasValue || (isLeftOut && leftOutType <= VALUE_TYPE.STRING)) fields.flags |= CHANGE_FLAGS.leftOut;
    // The record of a removal has no type.
    if (fields.cause !== CHANGE_CAUSES.set && leftOutType >= 0) {
      fields.flags |= CHANGE_FLAGS.described;
      fields.form = REPLAY_FORMS.omitted;
      fields.valueType = leftOutType;
    }
    return false;
  }

  protected override setKey(record: EventRecord, body: EntryBodyReader): EntryHeader {
    this.fields.flags |= DESCRIBED;
    return super.setKey(record, body);
  }
}
