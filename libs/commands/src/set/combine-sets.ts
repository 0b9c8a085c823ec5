/** Runs SUNION, SINTER and SDIFF, and their STORE forms. */
import { type Combination, combine, openSources, storeMembers } from '../collection/combine.js';
import { SET_TYPE } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';

export function replyCombinedSets(context: StorageContext, combination: Combination): Outcome {
  const { keyspace, reply, request } = context;
  const sources = openSources(context, 1, request.count, SET_TYPE);
  if (typeof sources === 'string') return failWith(context, sources);
  const members = combine(keyspace, combination, sources);
  if (typeof members === 'string') return failWith(context, members);
  reply.setHeader(members.count);
  for (let i = 0; i < members.count; i++) members.reply(reply, i);
  return 'done';
}

export function storeCombinedSets(context: StorageContext, combination: Combination): Outcome {
  const sources = openSources(context, 2, context.request.count, SET_TYPE);
  if (typeof sources === 'string') return failWith(context, sources);
  const members = combine(context.keyspace, combination, sources);
  return typeof members === 'string' ? failWith(context, members) : storeMembers(context, 1, SET_TYPE, members);
}
