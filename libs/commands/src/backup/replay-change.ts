/** What another server must do to repeat a write, for exports and feeds of values. The caller sets the key's expiry. */
import { CHANGE_FLAGS, type ChangeReader, REPLAY_FORMS, type ReplayForm } from '#libs/data/change-feed';
import { ElementView, EntryHeader, OPERATION, OperationReader, PackedReader } from '#libs/data/engine';
import { readRangeChange, readRelinkSource } from '#libs/data/events';
import { ByteWriter, DecodeError, latin1Text } from '#libs/foundation/kernel';
import type { RdbValue, Words } from '#libs/protocol/rdb';
import { formatDouble } from '#libs/protocol/resp';
import { type Element, HASH_TYPE, LIST_TYPE, SET_TYPE, STREAM_TYPE, ZSET_TYPE } from '../context/collections.js';
import { STRING_TYPE } from '../context/storage-context.js';
import { readEdits } from '../json/document/edit-log.js';
import { JSON_TYPE } from '../json/json-type.js';
import { moduleTypeOf } from '../module-types/registry.js';
import { SERIES_TYPE } from '../series/series-type.js';
import { valueOf } from './cut-reader.js';
import { writeCutElement } from './cut-records.js';
import { KeyCommands, keyOfElement, valueOfElement } from './key-commands.js';
import { replayList } from './replay-list.js';
import { replayStream } from './replay-stream.js';

export type Replay =
  | { readonly kind: 'value'; readonly value: RdbValue }
  /** Commands that must run exactly once. HPEXPIREAT has one field. */
  | { readonly kind: 'commands'; readonly commands: readonly Words[] }
  /** The key takes the value of this other key, whose removal follows. */
  | { readonly kind: 'renamed'; readonly isModule: boolean; readonly database: number; readonly key: Uint8Array }
  /** The key now has a type that Redis stores in another format. */
  | { readonly kind: 'foreign'; readonly typeName: string }
  /** The change does not say enough, so the key must be read again. */
  | { readonly kind: 'unknown' };

const UNKNOWN: Replay = { kind: 'unknown' };
/** The length of an empty list. */
const NEW_LIST_CONTEXT = new Uint8Array(4);

/**
 * Translates a change with the cause `set`. `placeholder` is a text that no list contains. Only a feed shows
 * the changes of series. Throws DecodeError.
 */
export function replayOf(change: ChangeReader, key: Uint8Array, placeholder: string, isForFeed = false): Replay {
  const { buffer, valueOffset, valueLength } = change;
  const form = buffer[valueOffset] as ReplayForm;
  const type = buffer[valueOffset + 1];
  const content = buffer.subarray(valueOffset + 2, valueOffset + valueLength);
  const format = moduleTypeOf(type)?.format;
  const hasEdits = type === JSON_TYPE || (type === SERIES_TYPE && isForFeed);
  if (format?.isRedisFormat === false && !hasEdits) return { kind: 'foreign', typeName: format.typeName };
  switch (form) {
    case REPLAY_FORMS.whole:
      return replayValue(type, type === STRING_TYPE ? content : unpacked(type, content));
    case REPLAY_FORMS.changed: {
      const { flags, oldOffset, oldLength } = change;
      const hasContext = (flags & (CHANGE_FLAGS.oldValue | CHANGE_FLAGS.context)) !== 0;
      const context = hasContext ? buffer.subarray(oldOffset, oldOffset + oldLength) : undefined;
      if (hasEdits && context !== undefined) return { kind: 'commands', commands: readEdits(context, key) };
      return replayOperations(new KeyCommands(key, placeholder), type, content, context);
    }
    case REPLAY_FORMS.created: {
      if (type === STREAM_TYPE || hasEdits) return replayValue(type, orderedElements(type, content));
      const out = new KeyCommands(key, placeholder);
      out.add('DEL');
      return replayOperations(out, type, content, type === LIST_TYPE ? NEW_LIST_CONTEXT : undefined);
    }
    case REPLAY_FORMS.range: {
      const { start, bytes, previousLength } = readRangeChange(content, headerOf(type, content));
      if (bytes.length > 0) return { kind: 'commands', commands: [['SETRANGE', key, String(start), bytes]] };
      return { kind: 'commands', commands: start > previousLength ? [['SETRANGE', key, String(start - 1), '\0']] : [] };
    }
    case REPLAY_FORMS.relinked:
      return { kind: 'renamed', isModule: format !== undefined, ...readRelinkSource(content, headerOf(type, content)) };
    case REPLAY_FORMS.omitted:
      return UNKNOWN;
    default:
      throw new DecodeError(`change of the unknown form ${String(form satisfies never)}`);
  }
}

function replayValue(type: number, content: Uint8Array | undefined): Replay {
  const value = content && valueOf(type, content);
  return value === undefined ? UNKNOWN : { kind: 'value', value };
}

function replayOperations(
  out: KeyCommands,
  type: number,
  operations: Uint8Array,
  context: Uint8Array | undefined,
): Replay {
  const reader = new OperationReader();
  reader.open(operations, 0, operations.length);
  let isKnown = false;
  if (type === LIST_TYPE) isKnown = context !== undefined && replayList(out, reader, context);
  else if (type === STREAM_TYPE) isKnown = context !== undefined && replayStream(out, reader, context);
  else if (type === HASH_TYPE || type === SET_TYPE || type === ZSET_TYPE) isKnown = replayKeyed(out, reader, type);
  return isKnown ? { kind: 'commands', commands: out.commands } : UNKNOWN;
}

function replayKeyed(out: KeyCommands, operation: OperationReader, type: number): boolean {
  while (operation.advance()) {
    const { code, element, index, count } = operation;
    const name = keyOfElement(element);
    if (code === OPERATION.REMOVE) out.extend(type === HASH_TYPE ? 'HDEL' : type === SET_TYPE ? 'SREM' : 'ZREM', name);
    else if (code === OPERATION.REMOVE_RANGE && type === ZSET_TYPE) {
      if (count > 0) out.add('ZREMRANGEBYRANK', String(index), String(index + count - 1));
    } else if (code !== OPERATION.PUT) return false;
    else if (type === SET_TYPE) out.extend('SADD', name);
    else if (type === ZSET_TYPE) out.extend('ZADD', formatDouble(element.score), name);
    else out.putField(name, valueOfElement(element), element.score);
  }
  return true;
}

/** Returns the elements of a packed collection as a cut has them. */
function unpacked(type: number, packed: Uint8Array): Uint8Array {
  const [reader, element, out] = [new PackedReader(), new ElementView(), new ByteWriter(2 * packed.length)];
  for (reader.open(packed, 0, packed.length); reader.forward();) {
    reader.fill(element);
    writeCutElement(out, type, element, element.score);
  }
  return out.written();
}

/** Like {@link unpacked}, for the operations that create a stream or a document. */
function orderedElements(type: number, operations: Uint8Array): Uint8Array | undefined {
  const [reader, out] = [new OperationReader(), new ByteWriter(2 * operations.length)];
  const elements = new Map<string, Element>();
  for (reader.open(operations, 0, operations.length); reader.advance();) {
    const { code, element } = reader;
    const key = latin1Text(operations, element.keyOffset, element.keyLength);
    if (code === OPERATION.PUT) elements.set(key, { ...element });
    else if (code === OPERATION.REMOVE) elements.delete(key);
    else return undefined;
  }
  for (const key of [...elements.keys()].sort()) writeCutElement(out, type, elements.get(key)!, 0);
  return out.written();
}

function headerOf(type: number, value: Uint8Array): EntryHeader {
  return Object.assign(new EntryHeader(), { type, valueOffset: 0, valueLength: value.length });
}
