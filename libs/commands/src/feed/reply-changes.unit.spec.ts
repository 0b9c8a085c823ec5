import { ChangeExtractor, FEED_LEVELS } from '#libs/data/change-feed';
import { EventBatch, joinRecords } from '#libs/data/events';
import { ByteWriter, latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { ReplyWriter } from '#libs/protocol/resp';
import { replyChanges } from './reply-changes.js';

it('adds the field `transaction` to the stream entries of a transaction only', () => {
  const batch = new EventBatch();
  batch.origin = { epochs: Uint32Array.of(1), groups: Uint8Array.of(1) };
  const remove = (sequence: number) => batch.entryRemoved(0, 0, sequence, 'deleted', 0, latin1Bytes('k'), 0, 1);
  remove(1);
  const from = batch.length;
  remove(2);
  remove(3);
  joinRecords(batch, from);
  const changes = new ByteWriter();
  const extractor = new ChangeExtractor(1, Uint8Array.of(FEED_LEVELS.keys), () => false);
  const count = extractor.extract(batch.writer.buffer, 0, batch.length, 1_000, 0, changes);

  const reply = new ReplyWriter();
  replyChanges(reply, { changes: changes.written(), count });
  const entries = latin1Text(reply.buffer, 0, reply.length).split('*2\r\n').slice(1);
  const words = entries.map((entry) => entry.split('\r\n').filter((line) => line !== '' && !line.startsWith('$')));
  expect(words.map(([, header, ...fields]) => [header, fields.length, ...fields.slice(-2)])).toEqual([
    ['*14', 14, 'version', '1'],
    ['*16', 16, 'transaction', 'continues'],
    ['*16', 16, 'transaction', 'ends'],
  ]);
});
