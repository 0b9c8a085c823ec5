/** Puts the changes of all storage nodes in one order, as far as nobody can have an earlier one. */
import { ByteWriter } from '#libs/foundation/kernel';
import { type ChangeId, compareIds, earlierId, FIRST_ID, LAST_ID, laterId } from './change-id.js';
import { ChangeReader } from './change-record.js';
import type { ChangesAnswer } from './feed-messages.js';

export type MergedChanges =
  | { readonly ok: true; readonly upTo: ChangeId; readonly changes: Uint8Array; readonly count: number }
  /** Some changes behind the asked id are no more; from `first` on all are there. */
  | { readonly ok: false; readonly first: ChangeId };

/** By node id: what each node answered that was asked for changes behind `after`. */
export function mergeAnswers(answers: ReadonlyMap<string, ChangesAnswer>, after: ChangeId): MergedChanges {
  const first = firstWhole(answers);
  if (compareIds(first, after) > 0) return { ok: false, first };
  let upTo = LAST_ID;
  for (const answer of answers.values()) upTo = earlierId(upTo, answer.upTo);
  if (answers.size === 0 || !hasAllPartitions([...answers.values()])) upTo = after;
  const writer = new ByteWriter();
  const count = mergeInto(
    [...answers.values()].map(({ changes }) => changes),
    upTo,
    writer,
  );
  return { ok: true, upTo: laterId(upTo, after), changes: writer.written(), count };
}

/**
 * A partition that nobody answers for is changing its primary, or has gone to a node that was not asked: somebody may have changes of it that the
 * others do not tell.
 */
function hasAllPartitions(answers: readonly ChangesAnswer[]): boolean {
  const bytes = Math.max(...answers.map(({ partitions }) => partitions.length));
  for (let at = 0; at < bytes; at++) {
    if (answers.reduce((bits, { partitions }) => bits | (partitions[at] ?? 0), 0) !== 0xff) return false;
  }
  return true;
}

/** From here on nothing is missing: neither what a node has dropped, nor what a node made that is no more. */
function firstWhole(answers: ReadonlyMap<string, ChangesAnswer>): ChangeId {
  let first = FIRST_ID;
  for (const answer of answers.values()) {
    first = laterId(first, answer.first);
    for (const { nodeId, until } of answer.earlier) if (!answers.has(nodeId)) first = laterId(first, until);
  }
  return first;
}

function mergeInto(parts: readonly Uint8Array[], upTo: ChangeId, into: ByteWriter): number {
  const readers = parts.map((part) => {
    const reader = new ChangeReader();
    reader.open(part);
    return reader;
  });
  let open = readers.filter((reader) => reader.advance());
  let last = FIRST_ID;
  let count = 0;
  while (open.length > 0) {
    let next = open[0];
    for (const reader of open) if (compareIds(reader, next) < 0) next = reader;
    if (compareIds(next, upTo) > 0) break;
    // Of a partition that was moved meanwhile two nodes may tell the same.
    if (compareIds(next, last) > 0) {
      into.bytes(next.buffer, next.offset, next.length);
      last = next.id;
      count++;
    }
    if (!next.advance()) open = open.filter((reader) => reader !== next);
  }
  return count;
}
