/** Union, intersection and difference of sets and sorted sets. A set's members count as having the score 1. */
import { type Collection, type CollectionType, type Element, SET_TYPE } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import { ABSENT, type Keyspace, type StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { hashedWorkingSet, WORKING_SET_ERROR, WorkingSet } from './working-set.js';

export type Combination = 'union' | 'intersection' | 'difference';
export type Aggregate = 'sum' | 'min' | 'max';

export interface Source {
  readonly collection: Collection;
  readonly hasScores: boolean;
  weight: number;
}

/**
 * Opens the keys from argument `first` to before `end`. They must be sets, or may also be sorted sets if `type` is
 * ZSET_TYPE. Returns undefined if one has another type.
 */
export function openSources(
  context: StorageContext,
  first: number,
  end: number,
  type: CollectionType,
): Source[] | undefined {
  const { keyspace, database } = context;
  const sources: Source[] = [];
  for (let i = first; i < end; i++) {
    const ref = keyspace.lookupInDatabase(i, database);
    const isSet = ref !== ABSENT && keyspace.view(ref).type === SET_TYPE;
    const collection = keyspace.readCollection(i, isSet ? SET_TYPE : type);
    if (collection === undefined) return undefined;
    sources.push({ collection, hasScores: !isSet, weight: 1 });
  }
  return sources;
}

/** Check `isOverLimit` on the result. */
export function combine(
  keyspace: Keyspace,
  combination: Combination,
  sources: Source[],
  aggregate: Aggregate = 'sum',
): WorkingSet {
  const result = hashedWorkingSet(keyspace);
  const add = ({ keyBuffer, keyOffset, keyLength }: Element, score: number): boolean =>
    result.add(keyBuffer, keyOffset, keyLength, score);
  if (combination === 'union') addUnion(result, sources, aggregate);
  else if (combination === 'intersection') visitIntersection(sources, aggregate, add);
  else visitDifference(sources, add);
  return result;
}

/** Counts the members of the intersection, up to `limit` unless that is 0. */
export function countIntersection(sources: Source[], limit: number): number {
  let count = 0;
  visitIntersection(sources, 'sum', () => ++count !== limit);
  return count;
}

/** Replaces a key with the members, and replies with their number. */
export function storeMembers(
  context: StorageContext,
  keyIndex: number,
  type: CollectionType,
  members: WorkingSet,
): Outcome {
  const { keyspace, reply } = context;
  if (members.isOverLimit) return failWith(context, WORKING_SET_ERROR);
  const mutation = keyspace.replacement(keyIndex, type);
  for (let i = 0; i < members.count; i++) {
    mutation.putMember(members.buffer, members.offsetOf(i), members.lengthOf(i), members.scores[i]);
  }
  if (keyspace.mutate(mutation)) reply.integer(members.count);
  return 'done';
}

/** Returns false to stop. */
type MemberVisitor = (element: Element, score: number) => boolean;

function addUnion(result: WorkingSet, sources: Source[], aggregate: Aggregate): void {
  const { scores } = result;
  for (const source of smallestFirst(sources)) {
    const { collection } = source;
    for (let element = collection.at(0); element !== undefined; element = collection.next()) {
      const index = result.intern(element.keyBuffer, element.keyOffset, element.keyLength);
      if (index < 0) return;
      const score = weighted(source, element) || 0;
      scores[index] = Number.isNaN(scores[index]) ? score : aggregated(aggregate, scores[index], score);
    }
  }
}

function visitIntersection(sources: Source[], aggregate: Aggregate, visit: MemberVisitor): void {
  const [first, ...others] = smallestFirst(sources);
  for (let element = first.collection.at(0); element !== undefined; element = first.collection.next()) {
    let score = weighted(first, element) || 0;
    let matches = 0;
    for (const other of others) {
      const found = other.collection.find(element.keyBuffer, element.keyOffset, element.keyLength);
      if (found === undefined) break;
      score = aggregated(aggregate, score, weighted(other, found));
      matches++;
    }
    if (matches === others.length && !visit(element, score)) return;
  }
}

function visitDifference([first, ...rest]: Source[], visit: MemberVisitor): void {
  const others = rest.filter(({ collection }) => collection.count > 0);
  for (let element = first.collection.at(0); element !== undefined; element = first.collection.next()) {
    const { keyBuffer, keyOffset, keyLength } = element;
    if (others.some(({ collection }) => collection.find(keyBuffer, keyOffset, keyLength) !== undefined)) continue;
    if (!visit(element, weighted(first, element))) return;
  }
}

/** The order also decides how sums are rounded, so it is the one that Redis uses. */
function smallestFirst(sources: Source[]): Source[] {
  return sources.toSorted((a, b) => a.collection.count - b.collection.count);
}

/** NaN if an infinity meets 0. */
function weighted({ hasScores, weight }: Source, element: Element): number {
  return hasScores ? element.score * weight : weight;
}

/** A sum that is NaN becomes 0, and MIN and MAX ignore NaN. */
function aggregated(aggregate: Aggregate, total: number, score: number): number {
  if (aggregate === 'sum') return total + score || 0;
  return (aggregate === 'min' ? score < total : score > total) ? score : total;
}
