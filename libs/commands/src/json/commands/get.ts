/** JSON.GET key [INDENT text] [NEWLINE text] [SPACE text] [FORMAT STRING] [path ...]: JSON text, or nil if the key does not exist. */
import { latin1Text } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentIs, type Request } from '../../arguments/request.js';
import type { StorageContext } from '../../context/storage-context.js';
import { KEY } from '../../table/argument-docs.js';
import type { JsonNode } from '../document/node.js';
import { type Layout, TextWriter } from '../document/text-writer.js';
import { argumentSpan, LEGACY_ROOT, OPTIONAL_PATH, pathArgument } from '../json-arguments.js';
import { defineJsonRead, readDocument } from '../json-command.js';
import { firstMatch, noSuchPath } from '../matches.js';
import type { Path } from '../path/path.js';
import { select } from '../path/select.js';
import { beginText, endText, replyListText, replyText } from '../text-replies.js';
import { CHAR } from '../value/characters.js';
import { JsonError } from '../value/json-error.js';
import { EMPTY, spanOf } from '../value/span.js';

const LAYOUT_OPTIONS = ['indent', 'newline', 'space'] as const;

export const jsonGet = defineJsonRead({
  id: 1423,
  name: 'json.get',
  arity: -2,
  dependsOnlyOnValue: true,
  summary: 'Returns the values at paths as JSON text. For several paths, it returns an object with a member for each.',
  complexity: 'O(N) where N is the size of the returned values.',
  differences: 'The option FORMAT takes only STRING, which is the default.',
  arguments: [
    KEY,
    ...LAYOUT_OPTIONS.map((name) => ({ name, type: 'string', token: name.toUpperCase(), optional: true }) as const),
    { ...OPTIONAL_PATH, multiple: true },
  ],
  run,
});

function run(context: StorageContext): void {
  const { request, reply } = context;
  const paths: Path[] = [];
  let layout: Layout | undefined;
  for (let i = 2; i < request.count; i++) {
    const option = i + 1 < request.count ? optionAt(request, i) : undefined;
    if (option !== undefined)
      layout = { indent: EMPTY, newline: EMPTY, space: EMPTY, ...layout, [option]: argumentSpan(request, ++i) };
    else if (i + 1 < request.count && argumentIs(request, i, 'format')) checkFormat(request, ++i);
    // Older clients send NOESCAPE, which has no effect in Redis either.
    else if (!argumentIs(request, i, 'noescape')) paths.push(pathArgument(request, i));
  }
  const root = readDocument(context);
  const path = paths.length > 0 ? paths[0] : LEGACY_ROOT;
  if (root === undefined) reply.nullBulk();
  else if (paths.length > 1) replySeveral(reply, root, paths, layout);
  else if (path.isLegacy) replyText(reply, onlyMatch(root, path), layout);
  else replyListText(reply, select(root, path), layout);
}

function checkFormat(request: Request, index: number): void {
  if (!argumentIs(request, index, 'string'))
    throw new JsonError('ERR wrong reply format: only FORMAT STRING is supported');
}

function optionAt(request: Request, index: number): keyof Layout | undefined {
  return LAYOUT_OPTIONS.find((name) => argumentIs(request, index, name));
}

/** If any path is JSONPath, all of them get an array of their matches. */
function replySeveral(reply: ReplyWriter, root: JsonNode, paths: readonly Path[], layout: Layout | undefined): void {
  const areLegacy = paths.every(({ isLegacy }) => isLegacy);
  const distinct = new Map(paths.map((path) => [latin1Text(path.bytes, 0, path.bytes.length), path]));
  const start = beginText(reply);
  const text = new TextWriter(reply, layout);
  text.open(CHAR.OPEN_BRACE);
  for (const path of distinct.values()) {
    text.name(spanOf(path.bytes));
    if (areLegacy) text.value(onlyMatch(root, path));
    else text.list(select(root, path));
  }
  text.close(CHAR.CLOSE_BRACE);
  endText(reply, start);
}

function onlyMatch(root: JsonNode, path: Path): JsonNode {
  const match = firstMatch(root, path);
  if (match === undefined) throw noSuchPath(path);
  return match;
}
