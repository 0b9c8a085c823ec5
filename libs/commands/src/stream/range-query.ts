/** The handler of XRANGE and XREVRANGE. */
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import type { Outcome } from '../table/command.js';
import { readStream } from './open-stream.js';
import { boundArgument } from './stream-id.js';

export function replyRange(context: StorageContext, isReversed: boolean): Outcome {
  const { request, reply } = context;
  const start = boundArgument(request, isReversed ? 3 : 2, 'start');
  if (typeof start === 'string') return failWith(context, start);
  const end = boundArgument(request, isReversed ? 2 : 3, 'end');
  if (typeof end === 'string') return failWith(context, end);
  let limit: number | undefined = Infinity;
  for (let index = 4; index < request.count; index += 2) {
    if (index + 1 === request.count || !argumentIs(request, index, 'count')) return fail(context, 'SYNTAX');
    limit = integerArgument(request, index + 1);
    if (limit === undefined) return fail(context, 'NOT_AN_INTEGER');
  }
  const stream = readStream(context, 1);
  if (stream === undefined) return 'done';
  if (!stream.exists) reply.arrayHeader(0);
  else if (limit <= 0) reply.nullArray();
  else stream.replyEntries(reply, stream.entries(start, end), limit, isReversed);
  return 'done';
}
