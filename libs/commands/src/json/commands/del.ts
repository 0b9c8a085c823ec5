/** JSON.DEL key [path] and JSON.FORGET: the number of removed values. */
import type { StorageContext } from '../../context/storage-context.js';
import { KEY } from '../../table/argument-docs.js';
import { current } from '../document/children.js';
import { removeValue } from '../document/edits.js';
import { rootOf } from '../document/node.js';
import { checkAtMost, OPTIONAL_PATH, pathArgument } from '../json-arguments.js';
import { commit, defineJsonWrite, openForWrite } from '../json-command.js';
import { outermost } from '../matches.js';
import { matchesIn } from '../set-path.js';
import { lengthOf } from '../value/span.js';

const ROW = {
  arity: -2,
  event: 'json.del',
  isRemoval: true,
  keyAccess: [['RW', 'delete']],
  complexity: 'O(N) where N is the size of the removed values.',
  arguments: [KEY, OPTIONAL_PATH],
  run,
} as const;

export const jsonDel = defineJsonWrite({
  ...ROW,
  id: 1425,
  name: 'json.del',
  summary: 'Removes the values at a path. Removing the root, or its last member or element, deletes the key.',
});

export const jsonForget = defineJsonWrite({ ...ROW, id: 1426, name: 'json.forget', summary: 'The same as JSON.DEL.' });

function run(context: StorageContext): void {
  const { request, reply } = context;
  checkAtMost(request, 3);
  const pages = openForWrite(context);
  const matches = outermost(matchesIn(pages, pathArgument(request, 2)));
  context.keyspace.noteMissedDeletion(1);
  reply.integer(matches.length);
  if (matches.length === 0) return;
  if (matches[0].parent === undefined) pages.clear();
  else {
    // In this order, no removal changes an index on the way to a later one.
    for (const match of matches.sort((a, b) => b.depth - a.depth || b.index - a.index)) removeValue(current(match)!);
    const root = rootOf(pages);
    if (lengthOf(root) === 0) pages.clear();
  }
  commit(context, pages, true);
}
