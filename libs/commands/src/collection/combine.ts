/** Union, intersection and difference of sets and sorted sets. A set's members count as having the score 1. */
import { errorText } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';
import { type Collection, type CollectionType, type Element, SET_TYPE } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import { ABSENT, type StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { type ComputedResult, storeResult } from './store-result.js';
import { hashSeedOf, WORKING_SET_DIFFERENCE, WORKING_SET_ERROR, WorkingSet } from './working-set.js';

const MAX_SOURCES = 32 * 1024;
/** The bounds of one command's work: members that it reads or looks up, and their total length. */
const MAX_STEPS = 8 * 1024 * 1024;
const MAX_STEP_BYTES = 128 * 1024 * 1024;
const TOO_MUCH_WORK = `ERR the command would examine more than ${MAX_STEPS} members or ${MAX_STEP_BYTES} bytes`;

export const COMBINE_DIFFERENCE =
  `It takes at most ${MAX_SOURCES} keys, and examines at most ${MAX_STEPS} members or 128 MiB. ` +
  WORKING_SET_DIFFERENCE;

export type Combination = 'union' | 'intersection' | 'difference';
export type Aggregate = 'sum' | 'min' | 'max' | 'count';

export interface Source {
  readonly collection: Pick<Collection, 'count' | 'at' | 'next' | 'find'>;
  hasScores: boolean;
  weight: number;
}

/** Where a command runs: on a storage node, or on a gateway that has read what it needs of the keys. */
export interface CombineSite {
  readonly request: Request;
  readonly reply: ReplyWriter;
  /** Returns undefined unless the key is absent, a set, or of the given type. */
  open(keyIndex: number, type: CollectionType): Source | undefined;
  store(result: ComputedResult): Outcome;
  /** See {@link WorkingSet}. */
  hashSeed(): number;
}

export function siteOf(context: StorageContext): CombineSite {
  const { keyspace, request, reply, database } = context;
  const open = (keyIndex: number, type: CollectionType): Source | undefined => {
    const ref = keyspace.lookupInDatabase(keyIndex, database);
    const isSet = ref !== ABSENT && keyspace.view(ref).type === SET_TYPE;
    keyspace.keepCollectionsOpen();
    const collection = keyspace.readCollection(keyIndex, isSet ? SET_TYPE : type);
    return collection && { collection, hasScores: !isSet, weight: 1 };
  };
  const hashSeed = (): number => hashSeedOf(keyspace);
  return { request, reply, open, hashSeed, store: (result) => storeResult(context, result) };
}

/**
 * Opens the keys from argument `first` to before `end`. They must be sets, or may also be sorted sets if `type` is
 * ZSET_TYPE. Returns the text of an error otherwise.
 */
export function openSources(site: CombineSite, first: number, end: number, type: CollectionType): Source[] | string {
  if (end - first > MAX_SOURCES) return `ERR at most ${MAX_SOURCES} keys can be combined`;
  const sources: Source[] = [];
  for (let i = first; i < end; i++) {
    const source = site.open(i, type);
    if (source === undefined) return errorText('WRONG_TYPE');
    sources.push(source);
  }
  return sources;
}

/** Returns the members, or the text of an error. */
export function combine(
  site: CombineSite,
  combination: Combination,
  sources: Source[],
  aggregate: Aggregate = 'sum',
): WorkingSet | string {
  const result = new WorkingSet(site.hashSeed());
  const work = new Work();
  // COUNT adds up the weights of the sources that have the member.
  if (aggregate === 'count') for (const source of sources) source.hasScores = false;
  const add = ({ keyBuffer, keyOffset, keyLength }: Element, score: number): boolean =>
    result.add(keyBuffer, keyOffset, keyLength, score);
  if (combination === 'union') addUnion(result, sources, aggregate, work);
  else if (combination === 'intersection') visitIntersection(sources, aggregate, work, add);
  else visitDifference(sources, work, add);
  if (work.isOverLimit) return TOO_MUCH_WORK;
  return result.isOverLimit ? WORKING_SET_ERROR : result;
}

/** Replies with the size of the intersection, up to `limit` unless that is 0. */
export function replyIntersectionSize(site: CombineSite, sources: Source[], limit: number): Outcome {
  const work = new Work();
  let count = 0;
  visitIntersection(sources, 'sum', work, () => ++count !== limit);
  if (work.isOverLimit) return failWith(site, TOO_MUCH_WORK);
  site.reply.integer(count);
  return 'done';
}

/** Replaces the key in argument 1 with the members, and replies with their number. */
export function storeMembers(site: CombineSite, type: CollectionType, members: WorkingSet): Outcome {
  return site.store({
    keyIndex: 1,
    type,
    forEach(add) {
      for (let i = 0; i < members.count; i++)
        add(members.buffer, members.offsetOf(i), members.lengthOf(i), members.scores[i]);
    },
  });
}

/** A request can name one large key many times, so the size of the data does not bound the work. */
class Work {
  private steps = 0;
  private bytes = 0;

  get isOverLimit(): boolean {
    return this.steps > MAX_STEPS || this.bytes > MAX_STEP_BYTES;
  }

  /** Counts one use of a member. Returns false if the command must stop. */
  allows(member: Element): boolean {
    this.steps++;
    this.bytes += member.keyLength;
    return !this.isOverLimit;
  }
}

/** Returns false to stop. */
type MemberVisitor = (element: Element, score: number) => boolean;

function addUnion(result: WorkingSet, sources: Source[], aggregate: Aggregate, work: Work): void {
  const { scores } = result;
  for (const source of smallestFirst(sources)) {
    const { collection } = source;
    for (let element = collection.at(0); element !== undefined; element = collection.next()) {
      if (!work.allows(element)) return;
      const index = result.intern(element.keyBuffer, element.keyOffset, element.keyLength);
      if (index < 0) return;
      const score = weighted(source, element) || 0;
      scores[index] = Number.isNaN(scores[index]) ? score : aggregated(aggregate, scores[index], score);
    }
  }
}

function visitIntersection(sources: Source[], aggregate: Aggregate, work: Work, visit: MemberVisitor): void {
  const [first, ...others] = smallestFirst(sources);
  for (let element = first.collection.at(0); element !== undefined; element = first.collection.next()) {
    let score = weighted(first, element) || 0;
    let matches = 0;
    for (const other of others) {
      if (!work.allows(element)) return;
      const found = other.collection.find(element.keyBuffer, element.keyOffset, element.keyLength);
      if (found === undefined) break;
      score = aggregated(aggregate, score, weighted(other, found));
      matches++;
    }
    if (matches === others.length && !visit(element, score)) return;
  }
}

function visitDifference([first, ...rest]: Source[], work: Work, visit: MemberVisitor): void {
  const others = rest.filter(({ collection }) => collection.count > 0);
  for (let element = first.collection.at(0); element !== undefined; element = first.collection.next()) {
    let isFound = false;
    for (let i = 0; i < others.length && !isFound; i++) {
      if (!work.allows(element)) return;
      isFound = others[i].collection.find(element.keyBuffer, element.keyOffset, element.keyLength) !== undefined;
    }
    if (!isFound && !visit(element, weighted(first, element))) return;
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
  if (aggregate === 'sum' || aggregate === 'count') return total + score || 0;
  return (aggregate === 'min' ? score < total : score > total) ? score : total;
}
