/** The commands with which backups and imports transfer a large series, one string of serialize.ts at a time. */
import { NO_BYTES } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentBytes } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import { writeData } from '../context/reply-data.js';
import { KEEP_TTL } from '../context/storage-context.js';
import type { RefusingRow } from '../module-types/refusing-command.js';
import { KEY } from '../table/argument-docs.js';
import { BAD_FORMAT, loadString, stringAt, usesOfDefinition } from './serialize.js';
import { openSeries, READS_KEY, WRITES_KEY } from './series-command.js';
import { SERIES_TYPE } from './series-type.js';

const COMPLEXITY = 'O(N) where N is the size of the piece.';

export const TRANSFER_ROWS: readonly RefusingRow[] = [
  {
    ...READS_KEY,
    id: 2119,
    name: 'hc.tsdump',
    flags: ['readonly'],
    summary: 'Returns the next cursor and a piece of a time series for HC.TSLOAD. Cursor 0 starts and ends the scan.',
    complexity: COMPLEXITY,
    arguments: [KEY, { name: 'cursor', type: 'integer' }],
    execute(context) {
      const { keyspace, reply, request } = context;
      const cursor = integerArgument(request, 2);
      if (cursor === undefined || cursor < 0) return fail(context, 'SYNTAX');
      const elements = keyspace.readCollection(1, SERIES_TYPE);
      if (elements === undefined || elements.count === 0) return fail(context, elements ? 'NO_SUCH_KEY' : 'WRONG_TYPE');
      writeData(reply, stringAt(elements, cursor) ?? [0, NO_BYTES]);
    },
  },
  {
    ...WRITES_KEY,
    id: 2120,
    name: 'hc.tsload',
    flags: ['write', 'denyoom'],
    summary: 'Stores a piece that HC.TSDUMP returned. Piece number 1 replaces the key.',
    complexity: COMPLEXITY,
    arguments: [KEY, { name: 'number', type: 'integer' }, { name: 'piece', type: 'string' }],
    uses: (request) =>
      request.count > 3 && integerArgument(request, 2) === 1 ? usesOfDefinition(argumentBytes(request, 3)) : [],
    notifications: { stored: 'ts.add' },
    execute(context) {
      const { keyspace, reply, request } = context;
      const isFirst = integerArgument(request, 2) === 1;
      if (isFirst) keyspace.lookupForWrite(1);
      else openSeries(context, 'write');
      const mutation = isFirst ? keyspace.replacement(1, SERIES_TYPE, KEEP_TTL) : keyspace.mutation(1, SERIES_TYPE);
      if (!loadString(argumentBytes(request, 3), isFirst, mutation)) return failWith(context, BAD_FORMAT);
      if (keyspace.mutate(mutation)) reply.ok();
    },
  },
];
