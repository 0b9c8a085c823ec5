/** Runs SUNION, SINTER and SDIFF, and their STORE forms. */
import { type Combination, combine, openSources, storeMembers } from '../collection/combine.js';
import { WORKING_SET_ERROR } from '../collection/working-set.js';
import { SET_TYPE } from '../context/collections.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';

export function replyCombinedSets(context: StorageContext, combination: Combination): Outcome {
  const { keyspace, reply, request } = context;
  const sources = openSources(context, 1, request.count, SET_TYPE);
  if (sources === undefined) return fail(context, 'WRONG_TYPE');
  const members = combine(keyspace, combination, sources);
  if (members.isOverLimit) return failWith(context, WORKING_SET_ERROR);
  reply.setHeader(members.count);
  for (let i = 0; i < members.count; i++) members.reply(reply, i);
  return 'done';
}

export function storeCombinedSets(context: StorageContext, combination: Combination): Outcome {
  const sources = openSources(context, 2, context.request.count, SET_TYPE);
  if (sources === undefined) return fail(context, 'WRONG_TYPE');
  return storeMembers(context, 1, SET_TYPE, combine(context.keyspace, combination, sources));
}
