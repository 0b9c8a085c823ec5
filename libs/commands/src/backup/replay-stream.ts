/**
 * Turns the element operations of a stream into commands of Redis 7.0. See stream-layout.ts for the elements. Those that only
 * index others, and the messages of idempotent producers, need no command.
 */
import { OPERATION, type OperationReader } from '#libs/data/engine';
import { ByteReader, latin1Bytes } from '#libs/foundation/kernel';
import type { Element } from '../context/collections.js';
import { idText } from '../stream/stream-id.js';
import { PartReader, RELEASED_MARK } from '../stream/stream-layout.js';
import type { KeyCommands } from './key-commands.js';

/** The first byte of an element's key, and the byte after the name in a group's section. */
const SECTION = { header: 0, group: 1, ofGroup: 2, entry: 3 } as const;
const OF_GROUP = { consumer: 0, pending: 1 } as const;
const MAX_ID_PART = 2n ** 64n - 1n;

const key = new PartReader();
const value = new PartReader();

export function isStreamGroup({ keyBuffer, keyOffset }: Element): boolean {
  return keyBuffer[keyOffset] === SECTION.group;
}

/** Returns false if the operations cannot be translated. */
export function replayStream(out: KeyCommands, operation: OperationReader, contextBytes: Uint8Array): boolean {
  const context = new ByteReader(contextBytes);
  let header: string[] | undefined;
  let hasAdded = false;
  while (operation.advance()) {
    if (operation.code === OPERATION.REMOVE_RANGE) {
      if (!replayRange(out, context)) return false;
      continue;
    }
    const isPut = operation.code === OPERATION.PUT;
    const { keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength } = operation.element;
    const section = keyBuffer[keyOffset];
    key.open(keyBuffer, keyOffset + 1, keyOffset + keyLength);
    value.open(valueBuffer, valueOffset, valueOffset + valueLength);
    if (section === SECTION.entry) replayEntry(out, isPut);
    else if (section === SECTION.group) replayGroup(out, isPut, context);
    else if (section === SECTION.ofGroup) replayInGroup(out, isPut);
    else if (key.isAtEnd)
      header = [idText(value.id()), 'MAXDELETEDID', idText(value.id()), 'ENTRIESADDED', String(value.integer())];
    hasAdded ||= isPut && section === SECTION.entry;
  }
  // XADD changes the header by itself.
  if (header !== undefined && !hasAdded) out.add('XSETID', ...header);
  return true;
}

/** A range in a group's section is followed by the removal of the group. */
function replayRange(out: KeyCommands, context: ByteReader): boolean {
  const { buffer } = context;
  const beforeAt = context.skip(context.u32());
  const lastLength = context.u32();
  const lastAt = context.skip(lastLength);
  if (buffer[lastAt] !== SECTION.entry) return true;
  // Redis 7.0 can trim only the oldest entries.
  if (buffer[beforeAt] === SECTION.entry) return false;
  const { ms, sequence } = key.open(buffer, lastAt + 1, lastAt + lastLength).id();
  if (sequence < MAX_ID_PART) out.add('XTRIM', 'MINID', `${ms}-${BigInt(sequence) + 1n}`);
  else if (ms < MAX_ID_PART) out.add('XTRIM', 'MINID', `${BigInt(ms) + 1n}-0`);
  else out.add('XTRIM', 'MAXLEN', '0');
  return true;
}

function replayEntry(out: KeyCommands, isPut: boolean): void {
  const id = idText(key.id());
  if (!isPut) return out.extend('XDEL', id);
  const words = ['XADD', out.key, id];
  for (let left = value.size(); left > 0; left--) {
    const length = value.size();
    words.push(value.buffer.subarray(value.at, (value.at += length)));
  }
  out.commands.push(words);
}

function replayGroup(out: KeyCommands, isPut: boolean, context: ByteReader): void {
  const group = latin1Bytes(key.name());
  if (!isPut) return void out.commands.push(['XGROUP', 'DESTROY', out.key, group]);
  const progress = [idText(value.id()), 'ENTRIESREAD', String(BigInt(value.integer()) - 1n)];
  out.commands.push(['XGROUP', context.u8() === 1 ? 'SETID' : 'CREATE', out.key, group, ...progress]);
}

function replayInGroup(out: KeyCommands, isPut: boolean): void {
  const group = latin1Bytes(key.countedName());
  const part = key.buffer[key.at++];
  if (part === OF_GROUP.consumer) {
    out.commands.push(['XGROUP', isPut ? 'CREATECONSUMER' : 'DELCONSUMER', out.key, group, latin1Bytes(key.name())]);
  }
  if (part !== OF_GROUP.pending) return;
  const id = idText(key.id());
  if (!isPut) return out.add('XACK', group, id);
  // As in an exported file, a released entry goes to the consumer with the empty name.
  const isReleased = value.buffer[value.at] === RELEASED_MARK;
  if (isReleased) value.at++;
  const [timeMs, deliveries] = [String(value.integer()), String(value.integer())];
  const consumer = latin1Bytes(value.name());
  out.add(
    'XCLAIM',
    group,
    consumer,
    '0',
    id,
    'TIME',
    isReleased ? '0' : timeMs,
    'RETRYCOUNT',
    deliveries,
    'FORCE',
    'JUSTID',
  );
}
