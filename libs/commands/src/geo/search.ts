/** Runs GEOSEARCH, GEOSEARCHSTORE and the GEORADIUS commands. */
import type { ReplyWriter } from '#libs/protocol/resp';
import { storeResult } from '../collection/store-result.js';
import { WORKING_SET_ERROR, WorkingSet } from '../collection/working-set.js';
import { type Collection, ZSET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { replyDistance, replyPosition } from './geo-values.js';
import { decodePosition } from './positions.js';
import { coveringRanges, distanceWithin } from './search-area.js';
import { type SearchForm, SearchRequest } from './search-request.js';

/** The members that were found. Their scores in the working set are distances in the request's unit. */
interface Matches {
  readonly members: WorkingSet;
  readonly hashes: number[];
}

export function searchPositions(context: StorageContext, form: SearchForm): Outcome {
  const { keyspace, reply, request } = context;
  const set = keyspace.readCollection(form.kind === 'search' && form.canStore ? 2 : 1, ZSET_TYPE);
  if (set === undefined) return fail(context, 'WRONG_TYPE');
  const search = new SearchRequest(request, form, set);
  const error = search.parse();
  if (error !== undefined) return failWith(context, error);
  const matches = findMatches(set, search);
  const { members, hashes } = matches;
  if (members.isOverLimit) return failWith(context, WORKING_SET_ERROR);
  const chosen = choose(members, search);
  if (search.storeIndex === 0) {
    reply.arrayHeader(chosen.length);
    for (const index of chosen) replyMatch(reply, search, matches, index);
    return 'done';
  }
  const scores = search.storesDistance ? members.scores : hashes;
  return storeResult(context, {
    keyIndex: search.storeIndex,
    type: ZSET_TYPE,
    forEach(add) {
      for (const index of chosen) add(members.buffer, members.offsetOf(index), members.lengthOf(index), scores[index]);
    },
  });
}

function findMatches(set: Collection, search: SearchRequest): Matches {
  const matches: Matches = { members: new WorkingSet(), hashes: [] };
  const { center, shape, polygon, halfWidth, halfHeight, unitMeters } = search;
  const area = polygon ?? (center && { center, isBox: shape === 'box', halfWidth, halfHeight });
  if (area === undefined || set.count === 0) return matches;
  for (const [start, end] of coveringRanges(area)) {
    for (
      let member = set.at(set.countBelow(start, false));
      member !== undefined && member.score < end;
      member = set.next()
    ) {
      const distance = distanceWithin(area, decodePosition(member.score));
      if (distance === undefined || Number.isNaN(distance)) continue;
      if (!matches.members.add(member.keyBuffer, member.keyOffset, member.keyLength, distance / unitMeters))
        return matches;
      matches.hashes.push(member.score);
      if (search.isAny && matches.hashes.length === search.count) return matches;
    }
  }
  return matches;
}

/** COUNT without ANY returns the nearest members. */
function choose(members: WorkingSet, { order, count, isAny }: SearchRequest): Uint32Array {
  const { scores } = members;
  const direction = order || (count > 0 && !isAny ? 1 : 0);
  const all =
    direction === 0 ? members.order() : members.order().toSorted((a, b) => direction * (scores[a] - scores[b]));
  return count > 0 ? all.subarray(0, count) : all;
}

function replyMatch(reply: ReplyWriter, search: SearchRequest, { members, hashes }: Matches, index: number): void {
  const { withDistance, withHash, withPosition } = search;
  const extras = Number(withDistance) + Number(withHash) + Number(withPosition);
  if (extras > 0) reply.arrayHeader(1 + extras);
  members.reply(reply, index);
  if (withDistance) replyDistance(reply, members.scores[index]);
  if (withHash) reply.integer(BigInt(Math.trunc(hashes[index])));
  if (withPosition) replyPosition(reply, decodePosition(hashes[index]));
}
