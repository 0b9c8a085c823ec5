/** LCS compares two strings. Its limits keep the table near 16 MiB, and the time well within the node's lease. */
import { concatBytes, errorText } from '#libs/foundation/kernel';
import type { ReplyWriter } from '#libs/protocol/resp';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentIs, type Request } from '../arguments/request.js';
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { word } from '../table/argument-docs.js';
import { TWO_KEYS } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStorageCommand } from '../table/define-command.js';
import { commonSubsequence, type Match } from './common-subsequence.js';
import { bytesOf, stringValue } from './string-value.js';

/** Redis's default limit: 512 MiB at four bytes per cell. */
const MAX_CELLS = 2 ** 27;
const MAX_STRING_BYTES = 4 * 1024 * 1024;

/** LCS key1 key2 [LEN] [IDX] [MINMATCHLEN len] [WITHMATCHLEN] */
export const lcs = defineStorageCommand({
  id: 865,
  name: 'lcs',
  arity: -3,
  route: 'key',
  flags: ['readonly'],
  keys: TWO_KEYS,
  keyAccess: [['RO', 'access']],
  group: 'string',
  since: '7.0.0',
  summary:
    'Returns the longest common subsequence of two strings, its length or its positions. The product of the lengths, each plus 1, may be at most 134,217,728.',
  differences: 'The limit on the product does not follow `proto-max-bulk-len`, and each string may have at most 4 MiB.',
  complexity: 'O(N*M) where N and M are the lengths of the strings.',
  arguments: [
    { name: 'key1', type: 'key' },
    { name: 'key2', type: 'key' },
    word('LEN', { optional: true }),
    word('IDX', { optional: true }),
    { name: 'len', type: 'integer', token: 'MINMATCHLEN', optional: true },
    word('WITHMATCHLEN', { optional: true }),
  ],
  execute,
});

interface Options {
  wantsLength: boolean;
  wantsPositions: boolean;
  minMatchLength: number;
  withMatchLength: boolean;
}

function execute(context: StorageContext): Outcome {
  const { keyspace, reply, request, database } = context;
  // A lookup may remove an expired entry, which invalidates views. So both keys are looked up before either is read.
  keyspace.lookup(1);
  keyspace.lookup(2);
  const [a, b] = [1, 2].map((keyIndex) => {
    const value = stringValue(context, keyspace.lookupInDatabase(keyIndex, database));
    return value && bytesOf(value);
  });
  if (a === undefined || b === undefined) return failWith(context, 'ERR The specified keys must contain string values');
  const options = parseOptions(request);
  if (typeof options === 'string') return failWith(context, options);
  if ((a.length + 1) * (b.length + 1) > MAX_CELLS) {
    return failWith(context, 'ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len');
  }
  if (Math.max(a.length, b.length) > MAX_STRING_BYTES)
    return failWith(context, `ERR String too long for LCS: each may have ${MAX_STRING_BYTES} bytes`);
  const matches = commonSubsequence(a, b);
  const length = matches.reduce((sum, match) => sum + match.length, 0);
  if (options.wantsPositions) writePositions(reply, matches, length, options);
  else if (options.wantsLength) reply.integer(length);
  else
    reply.bulk(concatBytes(matches.toReversed().map((match) => a.subarray(match.startA, match.startA + match.length))));
  return 'done';
}

/** Returns the options, or the text of an error. */
function parseOptions(request: Request): Options | string {
  const options: Options = { wantsLength: false, wantsPositions: false, minMatchLength: 0, withMatchLength: false };
  for (let i = 3; i < request.count; i++) {
    if (argumentIs(request, i, 'len')) options.wantsLength = true;
    else if (argumentIs(request, i, 'idx')) options.wantsPositions = true;
    else if (argumentIs(request, i, 'withmatchlen')) options.withMatchLength = true;
    else if (argumentIs(request, i, 'minmatchlen') && i + 1 < request.count) {
      const length = integerArgument(request, ++i);
      if (length === undefined) return errorText('NOT_AN_INTEGER');
      options.minMatchLength = length;
    } else return errorText('SYNTAX');
  }
  const wantsBoth = options.wantsLength && options.wantsPositions;
  return wantsBoth ? 'ERR If you want both the length and indexes, please just use IDX.' : options;
}

function writePositions(reply: ReplyWriter, matches: readonly Match[], totalLength: number, options: Options): void {
  const listed = matches.filter((match) => match.length >= options.minMatchLength);
  reply.mapHeader(2);
  reply.bulkText('matches');
  reply.arrayHeader(listed.length);
  for (const { startA, startB, length } of listed) {
    reply.arrayHeader(options.withMatchLength ? 3 : 2);
    for (const start of [startA, startB]) {
      reply.arrayHeader(2);
      reply.integer(start);
      reply.integer(start + length - 1);
    }
    if (options.withMatchLength) reply.integer(length);
  }
  reply.bulkText('len');
  reply.integer(totalLength);
}
