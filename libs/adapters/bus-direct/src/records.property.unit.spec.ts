import type { Socket } from 'node:net';
import fc from 'fast-check';
import { channelOf, decodeChannel, NO_MATCH, replyNumberOf, replyOf } from './channels.js';
import { RecordReader, RecordWriter } from './records.js';

const MAX_BODY_BYTES = 40_000;
const length = fc.oneof(fc.nat(30), fc.nat(MAX_BODY_BYTES));
const record = fc.tuple(fc.nat(255), fc.nat(255), fc.integer({ min: 0, max: 2 ** 32 - 1 }), length);
const bodyOf = (bytes: number, seed: number) => Buffer.alloc(bytes, `${seed},`);

describe('records', () => {
  it('arrive unchanged, however late the socket takes them and however it splits them', () => {
    const steps = fc.array(fc.tuple(record, fc.boolean(), fc.boolean()), { maxLength: 30 });
    const chunkSizes = fc.array(fc.integer({ min: 1, max: 50_000 }), { minLength: 1 });
    fc.assert(
      fc.property(steps, chunkSizes, (written, sizes) => {
        const queued: Buffer[] = [];
        const sent: Buffer[] = [];
        const drain = () => sent.push(Buffer.concat(queued.splice(0)));
        const socket = {
          writable: true,
          write: (bytes: Buffer) => queued.push(bytes),
          get writableLength() {
            return queued.length;
          },
        };
        const writer = new RecordWriter(socket as unknown as Socket);
        for (const [[kind, channel, number, bytes], endsTurn, drains] of written) {
          writer.add(kind, channel, number, bodyOf(bytes, number));
          if (endsTurn) writer.flush();
          if (drains) drain();
        }
        writer.flush();
        drain();

        const read: unknown[] = [];
        const onRecord = (kind: number, channel: number, number: number, body: Uint8Array) =>
          read.push([kind, channel, number, bodyOf(body.length, number).equals(body) && body.length]) > 0;
        const reader = new RecordReader({ onRecord }, MAX_BODY_BYTES);
        const stream = Buffer.concat(sent);
        for (let at = 0, index = 0; at < stream.length; index++) {
          const chunk = stream.subarray(at, (at += sizes[index] ?? 20_000));
          reader.read(chunk);
          chunk.fill(0xff);
        }
        expect(read).toEqual(written.map(([fields]) => fields));
      }),
    );
  });

  it('are refused by their header if they are too long', () => {
    const header = Buffer.alloc(10);
    header.writeUInt32LE(MAX_BODY_BYTES + 1);
    expect(() => new RecordReader({ onRecord: () => true }, MAX_BODY_BYTES).read(header)).toThrow('too long');
  });
});

describe('a channel', () => {
  const token = fc.oneof(fc.constantFrom('0', '00', '07', '4294967295', '4294967296', 'r', '1r'), fc.nat().map(String));
  const replyTo = fc.option(
    fc.tuple(fc.constantFrom('a.', 'a.1', 'b.', ''), token).map((parts) => parts.join('')),
    { nil: undefined },
  );

  it('expresses its own reply subject, and no other one wrongly', () => {
    fc.assert(
      fc.property(replyTo, replyTo, (own, other) => {
        const channel = decodeChannel(Buffer.from(JSON.stringify(channelOf('subject', own, undefined))));
        expect(replyOf(channel, replyNumberOf(channel, own))).toBe(own);
        const number = replyNumberOf(channel, other);
        expect(number === NO_MATCH || replyOf(channel, number >>> 0) === other).toBe(true);
      }),
    );
  });

  it.each([
    'nonsense',
    'null',
    '{"subject":"a.*","isNumbered":false}',
    '{"subject":"a","isNumbered":true}',
    '{"subject":"a","reply":"b","isNumbered":true}',
    '{"subject":"a","reply":"b c","isNumbered":false}',
    '{"subject":"a","isNumbered":false,"headers":{"a":1}}',
  ])('cannot be defined as %s', (text) => {
    expect(() => decodeChannel(Buffer.from(text))).toThrow('channel definition');
  });
});
