/** JSON.TYPE key [path]: the types of the matches. RESP3 wraps the reply in another array. */
import type { StorageContext } from '../../context/storage-context.js';
import { KEY } from '../../table/argument-docs.js';
import { checkAtMost, OPTIONAL_PATH, pathArgument } from '../json-arguments.js';
import { defineJsonRead, PER_MATCH, readDocument } from '../json-command.js';
import { firstMatch, replyToRead } from '../matches.js';

export const jsonType = defineJsonRead({
  id: 1442,
  name: 'json.type',
  arity: -2,
  dependsOnlyOnValue: true,
  summary: 'Returns the types of the values at a path.',
  complexity: PER_MATCH,
  arguments: [KEY, OPTIONAL_PATH],
  run,
});

function run(context: StorageContext): void {
  const { request, reply } = context;
  checkAtMost(request, 3);
  const path = pathArgument(request, 2);
  const root = readDocument(context);
  if (reply.version === 3) reply.arrayHeader(1);
  if (root === undefined || (path.isLegacy && firstMatch(root, path) === undefined)) reply.nullBulk();
  else replyToRead(reply, root, path, undefined, ({ type }) => reply.bulkText(type));
}
