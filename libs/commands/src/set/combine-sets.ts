/** Runs SUNION, SINTER and SDIFF, and their STORE forms. */
import { type Combination, combine, type CombineSite, openSources, storeMembers } from '../collection/combine.js';
import { SET_TYPE } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import type { Outcome } from '../table/command.js';

export function replyCombinedSets(site: CombineSite, combination: Combination): Outcome {
  const { reply, request } = site;
  const sources = openSources(site, 1, request.count, SET_TYPE);
  if (typeof sources === 'string') return failWith(site, sources);
  const members = combine(site, combination, sources);
  if (typeof members === 'string') return failWith(site, members);
  reply.setHeader(members.count);
  for (let i = 0; i < members.count; i++) members.reply(reply, i);
  return 'done';
}

export function storeCombinedSets(site: CombineSite, combination: Combination): Outcome {
  const sources = openSources(site, 2, site.request.count, SET_TYPE);
  if (typeof sources === 'string') return failWith(site, sources);
  const members = combine(site, combination, sources);
  return typeof members === 'string' ? failWith(site, members) : storeMembers(site, SET_TYPE, members);
}
