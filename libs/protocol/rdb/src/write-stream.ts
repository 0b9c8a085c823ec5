/** Writes a stream in version 2 or 4 of its encoding, which read-stream.ts and read-groups.ts describe. */
import { latin1Bytes } from '#libs/foundation/kernel';
import type { ByteStrings } from './byte-strings.js';
import { ENTRY_FLAGS, ENTRY_HEAD_ITEMS } from './format.js';
import { UINT64_MAX, wrappingDifference } from './int64.js';
import { dependsOnFormat, type ListpackFormat, ListpackWriter } from './listpack.js';
import { writeProducers } from './producers.js';
import type { RdbWriter } from './rdb-writer.js';
import { NEVER_ACTIVE } from './read-groups.js';
import { RAW_ID_BYTES, ZERO_ID } from './stream-id.js';
import type { RdbEntry, RdbGroup, RdbId, RdbProducers, RdbStream } from './value.js';

/** Redis keeps the nodes that it reads, so they follow its default limits. A node has at least one entry. */
const MAX_NODE_ENTRIES = 100;
const MAX_NODE_BYTES = 4096;

/** With `producers`, it writes version 4. */
export function writeStream(out: RdbWriter, stream: RdbStream, producers?: RdbProducers): void {
  const { entries, strings, groups } = stream;
  const nodes = splitIntoNodes(stream);
  out.unsigned(nodes.length);
  for (const node of nodes) {
    out.unsigned(RAW_ID_BYTES);
    writeRawId(out, node[0].id);
    out.string(encodeNode(node, strings, out.listpackFormat));
  }
  out.unsigned(entries.length);
  writeId(out, stream.lastId);
  writeId(out, entries.at(0)?.id ?? ZERO_ID);
  writeId(out, stream.maxDeletedId);
  out.unsigned(stream.entriesAdded);
  out.unsigned(groups.length);
  for (const group of groups) writeGroup(out, group, producers !== undefined);
  if (producers !== undefined) writeProducers(out, producers);
}

/** Whether the stream can be read only by the servers that its {@link ListpackFormat} is for. */
export function needsMatchingFormat({ strings }: RdbStream): boolean {
  for (let index = 0; index < strings.count; index++) if (dependsOnFormat(strings.lengthOf(index))) return true;
  return false;
}

function splitIntoNodes({ entries, strings }: RdbStream): RdbEntry[][] {
  const nodes: RdbEntry[][] = [];
  for (const entry of entries) {
    const node = nodes.at(-1);
    const fits = node !== undefined && strings.offsetOf(entry.end) - strings.offsetOf(node[0].start) <= MAX_NODE_BYTES;
    if (fits && node.length < MAX_NODE_ENTRIES) node.push(entry);
    else nodes.push([entry]);
  }
  return nodes;
}

/** The first entry provides the base id and the shared fields. */
function encodeNode(entries: readonly RdbEntry[], strings: ByteStrings, format: ListpackFormat): Uint8Array {
  const node = new ListpackWriter(format);
  const [first] = entries;
  node.integer(entries.length);
  node.integer(0);
  node.integer((first.end - first.start) / 2);
  for (let index = first.start; index < first.end; index += 2) node.string(strings.at(index));
  node.integer(0);
  for (const entry of entries) {
    const { id, start, end } = entry;
    const isShared = haveSameFields(strings, first, entry);
    const fieldCount = (end - start) / 2;
    node.integer(isShared ? ENTRY_FLAGS.sameFields : 0);
    node.integer(wrappingDifference(id.ms, first.id.ms));
    node.integer(wrappingDifference(id.sequence, first.id.sequence));
    if (!isShared) node.integer(fieldCount);
    for (let index = start; index < end; index += 2) {
      if (!isShared) node.string(strings.at(index));
      node.string(strings.at(index + 1));
    }
    node.integer(ENTRY_HEAD_ITEMS + (isShared ? fieldCount : 1 + 2 * fieldCount));
  }
  return node.finish();
}

function haveSameFields(strings: ByteStrings, a: RdbEntry, b: RdbEntry): boolean {
  const count = a.end - a.start;
  if (count !== b.end - b.start) return false;
  for (let i = 0; i < count; i += 2) if (!strings.areEqual(a.start + i, b.start + i)) return false;
  return true;
}

function writeGroup(out: RdbWriter, group: RdbGroup, hasActiveTimes: boolean): void {
  const { name, lastId, entriesRead, consumers, pending } = group;
  out.string(latin1Bytes(name));
  writeId(out, lastId);
  out.unsigned(entriesRead ?? UINT64_MAX);
  const owned = new Map<string, RdbId[]>(consumers.map((consumer) => [consumer.name, []]));
  out.unsigned(pending.length);
  for (const { id, consumer, deliveredAtMs, deliveries } of pending) {
    writeRawId(out, id);
    out.i64(deliveredAtMs);
    out.unsigned(deliveries);
    owned.get(consumer)!.push(id);
  }
  out.unsigned(consumers.length);
  for (const consumer of consumers) {
    const ids = owned.get(consumer.name)!;
    out.string(latin1Bytes(consumer.name));
    out.i64(consumer.seenAtMs);
    if (hasActiveTimes) out.i64(consumer.activeAtMs ?? NEVER_ACTIVE);
    out.unsigned(ids.length);
    for (const id of ids) writeRawId(out, id);
  }
}

function writeId(out: RdbWriter, { ms, sequence }: RdbId): void {
  out.unsigned(ms);
  out.unsigned(sequence);
}

function writeRawId(out: RdbWriter, { ms, sequence }: RdbId): void {
  out.u64BigEndian(ms);
  out.u64BigEndian(sequence);
}
