/** JSON.ARRTRIM key path start stop: the new lengths. */
import type { StorageContext } from '../../context/storage-context.js';
import { KEY } from '../../table/argument-docs.js';
import { childCount, current } from '../document/children.js';
import { logEdit } from '../document/edit-log.js';
import { removeElements } from '../document/edits.js';
import { indexArgument, PATH, pathArgument } from '../json-arguments.js';
import { commit, defineJsonWrite, rootForWrite } from '../json-command.js';
import { editMatches, isArray, replyLengths } from '../matches.js';

export const jsonArrtrim = defineJsonWrite({
  id: 1436,
  name: 'json.arrtrim',
  arity: 5,
  isRemoval: true,
  summary: 'Keeps only an inclusive range of the arrays at a path, and returns their lengths.',
  complexity: 'O(N) where N is the size of the removed elements.',
  arguments: [KEY, PATH, { name: 'start', type: 'integer' }, { name: 'stop', type: 'integer' }],
  run,
});

function run(context: StorageContext): void {
  const { request, reply } = context;
  const start = indexArgument(request, 3);
  const stop = indexArgument(request, 4);
  const root = rootForWrite(context);
  const path = pathArgument(request, 2);
  const lengths = editMatches(root, path, isArray, (array) => {
    const length = childCount(array);
    const first = start < 0 ? Math.max(length + start, 0) : start;
    const end = Math.min((stop < 0 ? Math.max(length + stop, 0) : stop) + 1, length);
    logEdit('JSON.ARRTRIM', array, { numbers: first < end ? [first, end - 1] : [1, 0] });
    removeElements(array, end, length);
    removeElements(current(array)!, 0, first);
    return Math.max(end - first, 0);
  });
  replyLengths(reply, path, lengths, 'an array');
  if (lengths.some((length) => length !== undefined)) root.pages.touch();
  commit(context, root.pages, true);
}
