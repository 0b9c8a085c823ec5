import fc from 'fast-check';
import { ByteWriter, DecodeError } from '#libs/foundation/kernel';
import * as wire from './index.js';

const id = (bytes: number) => fc.uint8Array({ minLength: bytes, maxLength: bytes });
const u32 = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const contexts = fc.record(
  {
    requestNumber: u32,
    correlationId: fc.string(),
    isSampled: fc.boolean(),
    wantsTimings: fc.boolean(),
    traceId: id(16),
    spanId: id(8),
    traceState: fc.option(fc.string({ minLength: 1 }), { nil: undefined }),
  },
  { noNullPrototype: true },
);
const requests = fc.array(
  fc.record({ context: contexts, key: fc.string(), operation: fc.string(), group: u32, sequence: u32 }),
);

describe('a request context', () => {
  it('travels between the header of an operation and its command', () => {
    const property = fc.property(contexts, fc.boolean(), (context, hasFlow) => {
      const writer = new ByteWriter();
      const flow = hasFlow ? { id: 1, maxReplyBytes: 9 } : undefined;
      const trace = wire.encodeRequestContext(context);
      wire.appendOperation(
        writer,
        { ...wire.noFields(), flow, trace, buffer: Uint8Array.of(7), length: 1 },
        1,
        2,
        3,
        4,
        5,
      );
      const reader = new wire.OperationsReader();
      reader.openRecord(writer.written(), 0);
      expect([reader.buffer[reader.commandOffset], reader.commandLength]).toEqual([7, 1]);
      expect(wire.requestContextOffset(reader.buffer, 0)).toBe(reader.traceOffset);
      expect(wire.requestNumberOf(reader.buffer, reader.traceOffset)).toBe(context.requestNumber);
      const spanId = new Uint8Array(8).fill(9);
      wire.rewriteParentSpan(reader.buffer, reader.traceOffset, spanId);
      expect(wire.decodeRequestContext(reader.buffer, reader.traceOffset)).toEqual({ ...context, spanId });
    });
    fc.assert(property);
  });
});

describe('a REQUESTS frame', () => {
  it('decodes to what was encoded', () => {
    fc.assert(
      fc.property(requests, (list) => void expect(wire.decodeRequests(wire.encodeRequests(list))).toEqual(list)),
    );
  });

  it('decodes or throws DecodeError when a byte is wrong', () => {
    const property = fc.property(requests, fc.nat(), fc.nat(255), (list, at, byte) => {
      const frame = wire.encodeRequests(list);
      frame[at % frame.length] = byte;
      try {
        return Array.isArray(wire.decodeRequests(frame));
      } catch (error) {
        return error instanceof DecodeError;
      }
    });
    fc.assert(property);
  });
});

describe('a TIMINGS frame', () => {
  it('keeps times to the microsecond', () => {
    const step = { name: 'replicate s2', replica: 's2', startMs: 0.125, durationMs: 1244.001, isFinished: false };
    const timings = { incarnation: 7, operationId: 8, steps: [step] };
    expect(wire.decodeTimings(wire.encodeTimings(timings))).toEqual(timings);
  });
});

it('pins the bytes of a COST frame', () => {
  const cost = { incarnation: 1, operationId: 2, call: 3, ms: 1.5 };
  const frame = wire.encodeCost(cost);
  expect(Buffer.from(frame).toString('hex')).toBe('48595043012f1100000001010000000200000003000000dc050000');
  expect(wire.decodeCost(frame)).toEqual(cost);
  expect(() => wire.decodeCost(frame.subarray(0, -1))).toThrow(DecodeError);
});
