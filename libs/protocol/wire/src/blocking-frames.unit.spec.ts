import { BOUNDS, DecodeError } from '#libs/foundation/kernel';
import { decodeAttempt, decodeWaiters, encodeAttempt, encodeWaiters, FRAME_TYPES } from './index.js';

const COMMAND = Uint8Array.of(1, 2, 3);
const IDS = { gatewayId: 'g-1', incarnation: 2 ** 52, waiter: 2 ** 40, target: 7, slot: 9, number: 2 ** 41 };
const ATTEMPT = { ...IDS, mode: 'renew', sinceMs: 1_800_000_000_000 } as const;

describe('an attempt', () => {
  const trailerOf = (attempt = {}): Uint8Array => encodeAttempt(COMMAND, { ...ATTEMPT, ...attempt }).slice(3);
  const decode = (trailer: Uint8Array) => decodeAttempt(trailer, 0, trailer.length);

  it('is decoded as it was encoded', () => {
    expect(decode(trailerOf())).toEqual(ATTEMPT);
  });

  it('is rejected if it is truncated, has an unknown mode, or names no valid gateway', () => {
    const trailer = trailerOf();
    const truncated = Array.from(trailer, (_, length) => trailer.subarray(0, length));
    for (const bad of [...truncated, trailer.with(0, 42), trailer.with(1, 5), trailerOf({ gatewayId: 'a.b' })]) {
      expect(() => decode(bad)).toThrow(DecodeError);
    }
  });
});

it('divides a long list of waiters into frames that any bus accepts', () => {
  const waiters = Array.from({ length: 12_000 }, (_, waiter) => ({ waiter, target: waiter % 3 }));
  const frames = encodeWaiters(FRAME_TYPES.HINTS, { senderId: 's1', incarnation: 5, waiters });
  expect(Math.max(...frames.map(({ length }) => length))).toBeLessThan(BOUNDS.minPayloadBytes);
  expect(frames.flatMap((frame) => decodeWaiters(FRAME_TYPES.HINTS, frame).waiters)).toEqual(waiters);
});
