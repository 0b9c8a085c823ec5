/** JSON.MSET key path value [key path value ...]: applies the triples in order, and either all of them or none. */
import { latin1Text } from '#libs/foundation/kernel';
import type { StorageContext } from '../../context/storage-context.js';
import {
  isErrorReply,
  type SpanningRequest,
  type Step,
  type Steps,
} from '../../cross-partition/cross-partition-form.js';
import { KEY, VALUE } from '../../table/argument-docs.js';
import { keyRange } from '../../table/command-row.js';
import type { Pages } from '../document/pages.js';
import { PATH, pathArgument, valueArgument } from '../json-arguments.js';
import { defineJsonWrite, mutationOf, openForWrite } from '../json-command.js';
import { setPath } from '../set-path.js';
import { EMPTY_TEXT_ERROR } from '../value/parse-json.js';

const TRIPLE = 3;

export const jsonMset = defineJsonWrite({
  id: 1421,
  name: 'json.mset',
  arity: -4,
  keys: keyRange(1, -1, TRIPLE),
  crossPartition: runAcross,
  summary: 'Sets values in several documents atomically.',
  complexity: 'As JSON.SET, for each triple.',
  differences:
    'A triple sees the earlier ones, so it can change a document that they create. A key gets one notification.',
  arguments: [{ name: 'triplet', type: 'block', multiple: true, arguments: [KEY, PATH, VALUE] }],
  run,
});

function run(context: StorageContext): void {
  const { request, reply, keyspace } = context;
  const keyIndexes = new Map<string, number>();
  const firstIndexes: number[] = [];
  for (let i = 1; i < request.count; i += TRIPLE) {
    const name = latin1Text(request.buffer, request.offsets[i], request.lengths[i]);
    if (!keyIndexes.has(name)) keyIndexes.set(name, i);
    firstIndexes.push(keyIndexes.get(name)!);
  }
  // A lookup can remove an expired key, which may move other entries. All keys are therefore looked up before any is read.
  for (const index of keyIndexes.values()) keyspace.lookupForWrite(index);
  keyspace.keepCollectionsOpen();
  const documents = new Map<number, Pages>();
  firstIndexes.forEach((keyIndex, nth) => {
    if (!documents.has(keyIndex)) documents.set(keyIndex, openForWrite(context, keyIndex));
    setPath(
      documents.get(keyIndex)!,
      pathArgument(request, nth * TRIPLE + 2),
      valueArgument(context, nth * TRIPLE + 3),
    );
  });
  const changed = [...documents].filter(([, pages]) => pages.hasChanged);
  if (keyspace.mutateAll(changed.map(([keyIndex, pages]) => mutationOf(context, pages, keyIndex)))) reply.ok();
}

/** An error must leave all partitions unchanged, so each share is rehearsed first. */
function* runAcross(request: SpanningRequest): Steps {
  const { words, keys } = request;
  // A value of the client that fails like the rehearsal's last one would be mistaken for it.
  const empty = keys.find((index) => words[index + 2].length === 0);
  const error = yield* firstError(request, empty === undefined ? keys.length : keys.indexOf(empty));
  if (error !== undefined) return error;
  const shares = empty === undefined ? [...request.keysByPartition().values()] : [[empty]];
  const replies = yield shares.map((share) => stepOf(request, share));
  return replies.find(isErrorReply) ?? replies[0];
}

/** Returns the error of the earliest invalid triple among the first `count`. If several shares fail, it is found by bisection. */
function* firstError(request: SpanningRequest, count: number): Steps<Uint8Array | undefined> {
  let errors = yield* rehearse(request, count);
  for (let valid = 0, invalid = count; errors.length > 1 && invalid - valid > 1;) {
    const middle = (valid + invalid) >>> 1;
    const found = yield* rehearse(request, middle);
    if (found.length === 0) valid = middle;
    else [invalid, errors] = [middle, found];
  }
  return errors.at(0);
}

/**
 * Returns the errors of the shares of the first `count` triples. Each share gets a last triple with an empty value: the command
 * then changes nothing, and reports that value only if all other triples are valid.
 */
function* rehearse(request: SpanningRequest, count: number): Steps<Uint8Array[]> {
  if (count === 0) return [];
  const { words, keys } = request;
  const shares = [...request.keysByPartition().values()]
    .map((share) => share.filter((index) => index <= keys[count - 1]))
    .filter((share) => share.length > 0);
  const replies = yield shares.map((share) => stepOf(request, share, [words[share[0]], '$', '']));
  return replies.filter((reply) => latin1Text(reply, 0, reply.length) !== `-${EMPTY_TEXT_ERROR}\r\n`);
}

function stepOf(request: SpanningRequest, share: readonly number[], more: readonly (string | Uint8Array)[] = []): Step {
  const { words } = request;
  return request.step(share[0], [words[0], ...share.flatMap((index) => words.slice(index, index + TRIPLE)), ...more]);
}
