/** XIDMPRECORD: remembers an idempotent producer's message for an entry that was already added. Replays of a stream use it. */
import { argumentText, type Request } from '../arguments/request.js';
import { fail, failWith } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { KEY } from '../table/argument-docs.js';
import { ONE_KEY } from '../table/command-row.js';
import type { Outcome } from '../table/command.js';
import { defineStreamCommand } from './define-stream-command.js';
import { changeStreamState, readStreamForWrite } from './open-stream.js';
import { NAME_TOO_LONG } from './producer-options.js';
import { DEFAULT_IDEMPOTENCE, Producers } from './producers.js';
import { compareIds, INVALID_ID, parseId } from './stream-id.js';
import { MAX_NAME_BYTES, type Message } from './stream-layout.js';

export const xidmprecord = defineStreamCommand({
  id: 841,
  name: 'xidmprecord',
  arity: 5,
  flags: ['write', 'denyoom', 'fast'],
  keys: ONE_KEY,
  keyAccess: [['RW', 'update']],
  route: 'key',
  // As in Redis, the handler sends no notification.
  notifications: { stored: 'xidmprecord' },
  group: 'stream',
  since: '8.6.2',
  summary: 'Records that an entry was added for a message of an idempotent producer. `hypercache import` uses it.',
  differences:
    'The entry may have been deleted, and a later entry replaces the one that is recorded for the message. A replay needs both.',
  complexity: 'O(log N) where N is the size of the stream.',
  arguments: [
    KEY,
    { name: 'pid', type: 'string' },
    { name: 'iid', type: 'string' },
    { name: 'stream-id', type: 'string' },
  ],
  execute,
});

function execute(context: StorageContext): Outcome {
  const message = parse(context.request);
  if (typeof message === 'string') return failWith(context, message);
  const stream = readStreamForWrite(context, 1);
  if (stream === undefined) return 'done';
  if (!stream.exists) return fail(context, 'NO_SUCH_KEY');
  const header = stream.header();
  if (compareIds(message.id, header.lastId) > 0) return failWith(context, 'ERR No such message in stream');
  const producers = new Producers(stream, header.idempotence ?? DEFAULT_IDEMPOTENCE, context.nowMs);
  const knownId = producers.find(message.producer, message.name);
  const order = knownId === undefined ? 1 : compareIds(message.id, knownId);
  if (order < 0) return failWith(context, 'ERR IID already exists for this producer with a different stream ID');
  if (order > 0) {
    const changes = changeStreamState(context, 1);
    producers.removeExpired(changes);
    changes.setHeader({ ...header, idempotence: producers.add(changes, message) });
    if (!changes.commit([])) return 'done';
  }
  context.reply.ok();
  return 'done';
}

function parse(request: Request): Message | string {
  const [, , producerBytes, nameBytes] = request.lengths;
  const id = parseId(argumentText(request, 4));
  if (id === undefined) return INVALID_ID;
  if (producerBytes === 0) return 'ERR producer ID must be non-empty';
  if (nameBytes === 0) return 'ERR idempotent ID must be non-empty';
  if (Math.max(producerBytes, nameBytes) > MAX_NAME_BYTES) return NAME_TOO_LONG;
  return { producer: argumentText(request, 2), name: argumentText(request, 3), id };
}
