/** JSON.ARRPOP key [path [index]]: the removed elements as JSON text, or nil for an empty array. */
import { ByteWriter } from '#libs/foundation/kernel';
import type { StorageContext } from '../../context/storage-context.js';
import { KEY } from '../../table/argument-docs.js';
import { childCount, elementOf } from '../document/children.js';
import { removeValue } from '../document/edits.js';
import { TextWriter } from '../document/text-writer.js';
import { checkAtMost, indexArgument, PATH, pathArgument } from '../json-arguments.js';
import { commit, defineJsonWrite, rootForWrite } from '../json-command.js';
import { editMatches, isArray, lastResult } from '../matches.js';

export const jsonArrpop = defineJsonWrite({
  id: 1435,
  name: 'json.arrpop',
  arity: -2,
  isRemoval: true,
  summary:
    'Removes and returns an element of the arrays at a path, by default the last. The index is clamped to the array.',
  complexity: 'O(M + log N) for each array, where M is the size of the element and N the length of the array.',
  differences: 'The option FORMAT is not supported.',
  arguments: [
    KEY,
    {
      name: 'path-index',
      type: 'block',
      optional: true,
      arguments: [PATH, { name: 'index', type: 'integer', optional: true }],
    },
  ],
  run,
});

function run(context: StorageContext): void {
  const { request, reply } = context;
  checkAtMost(request, 4);
  const index = indexArgument(request, 3, -1);
  const root = rootForWrite(context);
  const path = pathArgument(request, 2);
  // The elements are copied, because their pages are gone when the reply is written.
  const texts = new ByteWriter();
  const popped = editMatches(root, path, isArray, (array) => {
    const length = childCount(array);
    if (length === 0) return null;
    const element = elementOf(array, index < 0 ? Math.max(length + index, 0) : Math.min(index, length - 1))!;
    const start = texts.length;
    new TextWriter(texts).value(element);
    removeValue(element);
    return { start, length: texts.length - start };
  });
  if (!path.isLegacy) reply.arrayHeader(popped.length);
  for (const text of path.isLegacy ? [lastResult(popped, path, 'an array')] : popped) {
    if (text === undefined || text === null) reply.nullBulk();
    else reply.bulk(texts.buffer, text.start, text.length);
  }
  // Redis reports a pop from an empty array only for a legacy path.
  if (path.isLegacy) root.pages.touch();
  commit(context, root.pages, true);
}
