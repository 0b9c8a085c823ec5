import { ByteWriter, DecodeError } from '#libs/foundation/kernel';
import { appendOperation, fieldsOfRecord, noFields, OPERATION_FLAGS, OperationsReader } from './operations-frame.js';
import {
  decodeInvalidations,
  decodeTrackingRenewal,
  encodeInvalidations,
  encodeTrackingRenewal,
} from './tracking-frames.js';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const compact = (text: string): string => text.replaceAll(' ', '');

const RENEWAL = { subscription: 7, version: 2, isActive: true, gatewayId: 'g1', prefixes: ['', 'a\xff'] };
const INVALIDATIONS = {
  ...{ subscription: 7, stream: 8, sequence: 9, version: 2, tableVersion: 5, nodeId: 's1' },
  invalidations: [
    { kind: 'key', storeId: 1, client: 3, key: 'k\xff' },
    { kind: 'broadcast', storeId: 0, client: 0, key: '' },
    { kind: 'flush', storeId: 2, client: 0, key: '' },
  ],
} as const;

describe('the frames of client-side caching', () => {
  it('have fixed bytes', () => {
    const renewal = encodeTrackingRenewal(RENEWAL);
    expect(hex(renewal)).toBe(compact('48595043 01 3a 13000000 01 07000000 02000000 01 026731 0000 020061ff'));
    expect(decodeTrackingRenewal(renewal)).toEqual(RENEWAL);
    const invalidations = encodeInvalidations(INVALIDATIONS);
    const header = '48595043 01 3b 3b000000 01 07000000 08000000 09000000 02000000 05000000 027331';
    const records = '00 0100 03000000 02000000 6bff 01 0000 00000000 00000000 02 0200 00000000 00000000';
    expect(hex(invalidations)).toBe(compact(header + records));
    expect(decodeInvalidations(invalidations)).toEqual(INVALIDATIONS);
  });

  it('decode or throw DecodeError, whichever byte is wrong', () => {
    for (const [frame, decode] of [
      [encodeTrackingRenewal(RENEWAL), decodeTrackingRenewal],
      [encodeInvalidations(INVALIDATIONS), decodeInvalidations],
    ] as const) {
      const errors = [...frame.keys()].flatMap((i) => {
        try {
          decode(frame.with(i, 0xf0));
          return [];
        } catch (error) {
          return [error];
        }
      });
      expect(errors.length).toBeGreaterThan(10);
      expect(errors.filter((error) => !(error instanceof DecodeError))).toEqual([]);
    }
  });

  it('carry a tracker between the routes and the command of an operation, also when it is sent again', () => {
    const tracker = { subscription: 7, client: 3, registersReads: true, isNoLoop: true };
    const fields = {
      ...noFields(),
      flags: OPERATION_FLAGS.tracked,
      database: 15,
      tracker,
      buffer: Uint8Array.of(42),
      length: 1,
    };
    const writer = new ByteWriter();
    appendOperation(writer, fields, 1, 2, 3, 4, 5, [{ partition: 6, epoch: 7, generation: 8 }]);
    expect(hex(writer.written().subarray(10, 12))).toBe('048f');
    expect(hex(writer.written().subarray(-10))).toBe(compact('07000000 03000000 03 2a'));
    const reader = new OperationsReader();
    reader.openRecord(writer.toBytes(), 0);
    const again = noFields();
    fieldsOfRecord(reader, again);
    expect(again).toMatchObject({ flags: OPERATION_FLAGS.tracked, database: 15, tracker, length: 1 });
  });
});
