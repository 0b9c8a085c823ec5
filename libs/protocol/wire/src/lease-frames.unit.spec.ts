import { ByteReader, ByteWriter, DecodeError, latin1Bytes } from '#libs/foundation/kernel';
import {
  decodeLeaseReport,
  decodeRevocations,
  encodeLeaseReport,
  encodeRevocations,
  LEASE_CELLS,
  LEASE_REQUEST,
  NODE_CELL,
  partitionCell,
  readGrant,
  readUses,
  storeCell,
  writeDecline,
  writeGrant,
  writeKeyUse,
  writeReadCounts,
} from './lease-frames.js';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const compact = (text: string): string => text.replaceAll(' ', '');

function written(write: (out: ByteWriter) => void): Uint8Array {
  const out = new ByteWriter();
  write(out);
  return out.toBytes();
}

function usesOf(bytes: Uint8Array): unknown[] {
  const uses: unknown[] = [];
  readUses(new ByteReader(bytes), {
    onKey: (storeId, database, partition, offset, length) =>
      uses.push({ storeId, database, partition, key: hex(bytes.subarray(offset, offset + length)) }),
    onCounts: (storeId, hits, misses) => uses.push({ storeId, hits, misses }),
  });
  return uses;
}

const POSITION = { link: 7, stream: 8, sequence: 9 };
const USES = written((out) => {
  writeKeyUse(out, 1, 2, 3, 2);
  out.bytes(latin1Bytes('k\xff'));
  writeReadCounts(out, 4, 5, 6);
});
const RENEWAL = { ...POSITION, askedAtMs: 2 ** 32 + 1, uses: USES };
const REVOCATIONS = {
  ...POSITION,
  isAwaited: true,
  lease: { askedAtMs: 2 ** 32 + 1, durationMs: 400 },
  cells: [5, storeCell(1), partitionCell(2), NODE_CELL],
};

describe('the frames of hot reads', () => {
  it('have fixed bytes for a renewal and an acknowledgement', () => {
    const renewal = encodeLeaseReport(RENEWAL);
    const head = '48595043 01 3c 2b000000 01 07000000 08000000 09000000 01 0100000001000000';
    expect(hex(renewal)).toBe(compact(`${head} 00 0100 02 0300 0200 6bff 01 0400 05000000 06000000`));
    expect(decodeLeaseReport(renewal)).toEqual(RENEWAL);
    expect(usesOf(USES)).toEqual([
      { storeId: 1, database: 2, partition: 3, key: '6bff' },
      { storeId: 4, hits: 5, misses: 6 },
    ]);
    const acknowledgement = { ...POSITION, askedAtMs: undefined, uses: new Uint8Array() };
    const frame = encodeLeaseReport(acknowledgement);
    expect(hex(frame)).toBe(compact('48595043 01 3c 16000000 01 07000000 08000000 09000000 00 0000000000000000'));
    expect(decodeLeaseReport(frame)).toEqual(acknowledgement);
  });

  it('have fixed bytes for revocations, with and without a confirmation', () => {
    const frame = encodeRevocations(REVOCATIONS);
    const head = '48595043 01 3d 28000000 01 07000000 08000000 09000000 01 0100000001000000 9001';
    expect(hex(frame)).toBe(compact(`${head} 05000000 01001000 02001100 00401100`));
    expect(decodeRevocations(frame)).toEqual(REVOCATIONS);
    const empty = { ...POSITION, isAwaited: false, lease: undefined, cells: [] };
    const bytes = encodeRevocations(empty);
    expect(hex(bytes)).toBe(compact('48595043 01 3d 18000000 01 07000000 08000000 09000000 00 0000000000000000 0000'));
    expect(decodeRevocations(bytes)).toEqual(empty);
  });

  it.each([
    ['LEASE', encodeLeaseReport(RENEWAL), (frame) => usesOf(decodeLeaseReport(frame).uses)],
    ['REVOCATIONS', encodeRevocations(REVOCATIONS), decodeRevocations],
  ])('decode or throw DecodeError, whichever byte of %s is wrong and wherever it ends', (_, frame, decode) => {
    const cutAt = (length: number): Uint8Array => frame.with(6, Math.max(0, length - 10)).subarray(0, length);
    for (const damage of [(i: number) => frame.with(i, 0xf0), cutAt]) {
      const errors = [...frame.keys()].flatMap((i) => {
        try {
          decode(damage(i));
          return [];
        } catch (error) {
          return [error];
        }
      });
      expect(errors.length).toBeGreaterThan(10);
      expect(errors.filter((error) => !(error instanceof DecodeError))).toEqual([]);
    }
  });

  it('refuse a cell beyond the table, and an unknown kind of use', () => {
    expect(() => decodeRevocations(encodeRevocations({ ...REVOCATIONS, cells: [LEASE_CELLS] }))).toThrow(DecodeError);
    expect(() => usesOf(USES.with(0, 2))).toThrow(DecodeError);
  });
});

describe('a grant', () => {
  const reply = latin1Bytes(':1\r\n');
  const granted = (grant): Uint8Array =>
    written((out) => {
      out.bytes(reply);
      writeGrant(out, grant);
    });

  it.each([
    [{ cell: 5, lifetimeMs: 1_000, isMissing: false }, '05000000 e8030000 01'],
    [{ cell: 2 ** 20 - 1, lifetimeMs: Infinity, isMissing: true }, 'ffff0f00 ffffffff 02'],
  ])('has fixed bytes after the reply: %j', (grant, bytes) => {
    expect(hex(granted(grant))).toBe(compact(`3a310d0a ${bytes}`));
    expect(readGrant(granted(grant))).toEqual({ ...grant, reply });
  });

  it('never lengthens a lifetime', () => {
    const carried = (lifetimeMs: number) => readGrant(granted({ cell: 0, lifetimeMs, isMissing: false }))?.lifetimeMs;
    expect([1.9, 2 ** 32 - 1, 2 ** 40].map(carried)).toEqual([1, 2 ** 32 - 2, 2 ** 32 - 2]);
  });

  it('is asked for and declined with one byte each, and is void without a reply', () => {
    expect([LEASE_REQUEST, ...written(writeDecline)]).toEqual([0xb2, 0]);
    expect(readGrant(written(writeDecline))).toBeUndefined();
    expect(readGrant(granted({ cell: 5, lifetimeMs: 1, isMissing: false }).subarray(reply.length))).toBeUndefined();
  });
});
