/** XRANGE: reads a range of entries, oldest first. */
import { readFeedRange } from '../feed/xrange.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import { defineStreamCommand } from './define-stream-command.js';
import { replyRange } from './range-query.js';

export const xrange = defineStreamCommand(
  {
    id: 960,
    name: 'xrange',
    arity: -4,
    flags: ['readonly'],
    keys: ONE_KEY,
    keyAccess: [['RO', 'access']],
    route: 'key',
    group: 'stream',
    since: '5.0.0',
    summary: 'Returns the entries of a stream, or the changes of a change feed, between two ids.',
    complexity: 'O(log N + M) where N is the length of the stream and M the number of entries returned.',
    arguments: [
      KEY,
      { name: 'start', type: 'string' },
      { name: 'end', type: 'string' },
      { name: 'count', type: 'integer', token: 'COUNT', optional: true },
    ],
    execute: (context) => replyRange(context, false),
  },
  readFeedRange,
);
