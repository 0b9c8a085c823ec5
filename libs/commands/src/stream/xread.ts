/** XREAD: reads the entries after an id from one or more streams. It always runs on the primary. */
import { failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { readFeeds } from '../feed/xread.js';
import { streamKeys } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { BLOCKING_READ, positionAt } from './blocking-reads.js';
import { defineStreamCommand } from './define-stream-command.js';
import { readStream, viewStream } from './open-stream.js';
import { replyStreamKey, replyStreamsHeader } from './read-replies.js';
import { parseReadRequest, READ_OPTIONS, STREAMS_ARGUMENT } from './read-request.js';
import type { RankRange } from './stream.js';
import { readAcross } from './read-across.js';

export const xread = defineStreamCommand(
  {
    id: 961,
    name: 'xread',
    arity: -4,
    flags: ['readonly', 'blocking', 'movablekeys'],
    keys: streamKeys(1),
    keyAccess: [['RO', 'access']],
    route: 'key',
    crossPartition: readAcross,
    needsPrimary: true,
    group: 'stream',
    since: '5.0.0',
    summary: 'Returns the entries of streams, or the changes of change feeds, after the given ids.',
    differences: 'Streams and change feeds cannot be mixed.',
    complexity: 'O(log N + M) where N is the length of the stream and M the number of entries returned.',
    arguments: [...READ_OPTIONS, STREAMS_ARGUMENT],
    execute,
    blocking: BLOCKING_READ,
  },
  readFeeds,
);

function execute(context: StorageContext): Outcome {
  const { request, reply } = context;
  const read = parseReadRequest(request, 'xread');
  if (typeof read === 'string') return failWith(context, read);
  const unread: { keyIndex: number; entries: RankRange }[] = [];
  for (let keyIndex = read.firstKey; keyIndex < read.firstKey + read.streams; keyIndex++) {
    const stream = readStream(context, keyIndex);
    if (stream === undefined) return 'done';
    const position = positionAt(request, stream, keyIndex + read.streams);
    if (typeof position === 'string') return failWith(context, position);
    const entries = stream.entriesAfter(position);
    if (entries.count > 0) unread.push({ keyIndex, entries });
  }
  replyStreamsHeader(reply, unread.length);
  for (const { keyIndex, entries } of unread) {
    replyStreamKey(context, keyIndex);
    viewStream(context, keyIndex).replyEntries(reply, entries, read.count);
  }
  return 'done';
}
