import { DecodeError } from '#libs/foundation/kernel';
import fc from 'fast-check';
import {
  decodeHistoryReply,
  decodeHistoryRequest,
  encodeHistoryReply,
  encodeHistoryRequest,
  type HistoryReply,
} from './history-messages.js';

const ASKED = { transfer: 0x0a0b0c0d, page: 7, storeId: 258, partition: 3, upTo: { epoch: 5, sequence: 2 ** 40 } };
const PIECE: HistoryReply = { outcome: 'piece', bytes: Uint8Array.of(1, 2, 3) };

describe('history messages', () => {
  it.each([
    [
      'the question',
      encodeHistoryRequest(ASKED),
      '48595043012a19000000' + '01' + '0d0c0b0a' + '07000000' + '0201' + '0300' + '05000000' + '0000000000010000',
    ],
    ['the answer', encodeHistoryReply(PIECE), '48595043012b05000000' + '01' + '03' + '010203'],
  ])('%s encodes to these bytes', (_name, frame, expected) => {
    expect(Buffer.from(frame).toString('hex')).toBe(expected);
  });

  it('survive a round trip', () => {
    expect(decodeHistoryRequest(encodeHistoryRequest(ASKED))).toEqual(ASKED);
    for (const outcome of ['none', 'later', 'part', 'piece'] as const) {
      expect(decodeHistoryReply(encodeHistoryReply({ ...PIECE, outcome }))).toEqual({ ...PIECE, outcome });
    }
  });

  it.each([
    ['question', encodeHistoryRequest(ASKED), decodeHistoryRequest],
    ['answer', encodeHistoryReply(PIECE), decodeHistoryReply],
  ] as const)('arbitrary bytes in place of the %s give a value or a DecodeError', (_name, frame, decode) => {
    const damaged = fc.tuple(fc.nat(frame.length - 1), fc.nat(255)).map(([at, byte]) => frame.with(at, byte));
    const cut = fc.nat(frame.length - 1).map((length) => frame.slice(0, length));
    fc.assert(
      fc.property(fc.oneof(damaged, cut, fc.uint8Array({ maxLength: 80 })), (bytes) => {
        try {
          decode(bytes);
        } catch (error) {
          if (!(error instanceof DecodeError)) throw error;
        }
      }),
    );
  });
});
