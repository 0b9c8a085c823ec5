/** JSON.MERGE key path value: OK, or nil if the member's object does not exist. */
import type { StorageContext } from '../../context/storage-context.js';
import { KEY, VALUE } from '../../table/argument-docs.js';
import { current } from '../document/children.js';
import { checkDepth } from '../document/edits.js';
import { mergePatch } from '../document/merge-patch.js';
import { nodeOf } from '../document/node.js';
import { PATH, pathArgument, valueArgument } from '../json-arguments.js';
import { commit, defineJsonWrite, openForWrite } from '../json-command.js';
import { addAtPath, matchesIn } from '../set-path.js';
import { lengthOf } from '../value/span.js';
import { spendCopies } from '../value/steps.js';

export const jsonMerge = defineJsonWrite({
  id: 1422,
  name: 'json.merge',
  arity: 4,
  summary: 'Merges a value into those at a path, as RFC 7396 defines. A null inside an object removes a member.',
  complexity: 'O(M + N) where M is the size of the patch and N that of the values that it replaces.',
  arguments: [KEY, PATH, VALUE],
  run,
});

function run(context: StorageContext): void {
  const { request, reply } = context;
  const pages = openForWrite(context);
  const path = pathArgument(request, 2);
  const patch = valueArgument(context, 3);
  const matches = matchesIn(pages, path);
  if (matches.length === 0 && !addAtPath(pages, path, patch)) return reply.nullBulk();
  spendCopies(matches.length, lengthOf(patch));
  for (const match of matches.sort((a, b) => b.depth - a.depth)) {
    checkDepth(match.depth, patch);
    mergePatch(current(match)!, nodeOf(patch));
  }
  pages.touch();
  reply.ok();
  commit(context, pages);
}
