/** JSON.ARRLEN, JSON.STRLEN, JSON.OBJLEN and JSON.OBJKEYS: each reads one property of the values of one type. */
import type { ReplyWriter } from '#libs/protocol/resp';
import type { StorageContext } from '../../context/storage-context.js';
import { KEY } from '../../table/argument-docs.js';
import { childCount, forEachChild } from '../document/children.js';
import type { JsonNode } from '../document/node.js';
import { checkAtMost, OPTIONAL_PATH, pathArgument } from '../json-arguments.js';
import { defineJsonRead, noSuchKey, PER_MATCH, readDocument } from '../json-command.js';
import { firstMatch, replyToRead } from '../matches.js';
import { lengthOf } from '../value/span.js';

const ROW = { arity: -2, complexity: PER_MATCH, arguments: [KEY, OPTIONAL_PATH] } as const;

export const jsonArrlen = defineJsonRead({
  ...ROW,
  id: 1438,
  name: 'json.arrlen',
  dependsOnlyOnValue: true,
  summary: 'Returns the lengths of the arrays at a path.',
  run: (context) => run(context, 'array', replyChildCount),
});

export const jsonStrlen = defineJsonRead({
  ...ROW,
  id: 1439,
  name: 'json.strlen',
  dependsOnlyOnValue: true,
  summary: 'Returns the lengths in bytes of the strings at a path.',
  run: (context) => run(context, 'string', (reply, { text }) => reply.integer(lengthOf(text))),
});

export const jsonObjlen = defineJsonRead({
  ...ROW,
  id: 1440,
  name: 'json.objlen',
  dependsOnlyOnValue: true,
  summary: 'Counts the members of the objects at a path.',
  run: (context) => run(context, 'object', replyChildCount),
});

export const jsonObjkeys = defineJsonRead({
  ...ROW,
  id: 1441,
  name: 'json.objkeys',
  dependsOnlyOnValue: true,
  summary: 'Returns the names in the objects at a path.',
  complexity: 'O(N log N) where N is the number of members.',
  run: (context) => run(context, 'object', replyNames),
});

function run(
  context: StorageContext,
  type: 'array' | 'string' | 'object',
  write: (reply: ReplyWriter, node: JsonNode) => void,
): void {
  const { request, reply } = context;
  checkAtMost(request, 3);
  const path = pathArgument(request, 2);
  const root = readDocument(context);
  if (root === undefined && !path.isLegacy) throw noSuchKey();
  // As in Redis, only the commands for objects reply nil to a legacy path without a match.
  if (root === undefined || (path.isLegacy && type === 'object' && firstMatch(root, path) === undefined))
    reply.nullBulk();
  else replyToRead(reply, root, path, type, (node) => write(reply, node));
}

function replyChildCount(reply: ReplyWriter, container: JsonNode): void {
  reply.integer(childCount(container));
}

function replyNames(reply: ReplyWriter, object: JsonNode): void {
  reply.arrayHeader(childCount(object));
  forEachChild(object, ({ name }) => reply.bulk(name.buffer, name.start, lengthOf(name)));
}
