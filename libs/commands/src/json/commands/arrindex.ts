/** JSON.ARRINDEX key path value [start [stop]]: the first index of the value in each array, or -1. */
import type { StorageContext } from '../../context/storage-context.js';
import { KEY, VALUE } from '../../table/argument-docs.js';
import { childCount, forEachElement } from '../document/children.js';
import { areEqual } from '../document/compare.js';
import { nodeOf } from '../document/node.js';
import { checkAtMost, indexArgument, PATH, pathArgument, valueArgument } from '../json-arguments.js';
import { defineJsonRead, readDocument } from '../json-command.js';
import { noSuchPath, replyToRead } from '../matches.js';

export const jsonArrindex = defineJsonRead({
  id: 1437,
  name: 'json.arrindex',
  arity: -4,
  dependsOnlyOnValue: true,
  summary: 'Finds a value in the arrays at a path. The index `stop` is excluded, and 0 means the end.',
  complexity: 'O(N) where N is the size of the arrays.',
  arguments: [
    KEY,
    PATH,
    VALUE,
    {
      name: 'range',
      type: 'block',
      optional: true,
      arguments: [
        { name: 'start', type: 'integer' },
        { name: 'stop', type: 'integer', optional: true },
      ],
    },
  ],
  run,
});

function run(context: StorageContext): void {
  const { request, reply } = context;
  checkAtMost(request, 6);
  const path = pathArgument(request, 2);
  const value = nodeOf(valueArgument(context, 3));
  const start = indexArgument(request, 4);
  const stop = indexArgument(request, 5);
  const root = readDocument(context);
  if (root === undefined) throw noSuchPath(path);
  replyToRead(reply, root, path, 'array', (array) => {
    const length = childCount(array);
    const first = start < 0 ? Math.max(length + start, 0) : Math.min(start, length - 1);
    const end = stop > 0 ? stop : length + stop;
    let found = -1;
    forEachElement(array, first, (element) => {
      if (element.index < end && areEqual(element, value, true)) found = element.index;
      return found >= 0 || element.index >= end;
    });
    reply.integer(found);
  });
}
