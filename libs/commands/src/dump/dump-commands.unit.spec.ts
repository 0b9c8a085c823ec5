// DUMP and RESTORE on a storage node: payloads that real servers wrote, options, limits and corrupt payloads.
import fc from 'fast-check';
import { latin1Bytes } from '#libs/foundation/kernel';
import { crc64, RdbReader, skipValue, TRANSFER_LIMITS } from '#libs/protocol/rdb';
import { explorationSize } from '../../../../test/support/long-run.js';
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { contentsOf, fixtures, KEY } from './samples.support.spec.js';

const OK = '+OK\r\n';
const FIXTURES = fixtures();
const bench = new StorageBench(64 * 1024 * 1024);
const contents = () => contentsOf(async (commands) => commands.map((command) => bench.runWords(command)));
const dump = () => decoded(bench.run('DUMP k')) as string;
const restore = (payload: string, ttl = 0, ...options: string[]) =>
  bench.runWords(['RESTORE', KEY, String(ttl), payload, ...options]);
const payloadOf = (sample: string) => FIXTURES.findLast((fixture) => fixture.sample === sample)!.payload;

/** Appends a valid checksum to a value and its version. */
function sealed(body: string): string {
  const checksum = Buffer.alloc(8);
  checksum.writeBigUInt64LE(crc64(latin1Bytes(body)));
  return body + checksum.toString('latin1');
}

beforeEach(() => {
  bench.maxValueBytes = 1024 * 1024;
  bench.run('FLUSHALL');
  bench.events.length = 0;
});

describe('payloads of real servers', () => {
  it('cover every type that is in use', () => {
    const types = [...new Set(FIXTURES.map(({ payload }) => payload.charCodeAt(0)))].toSorted((a, b) => a - b);
    expect(types).toEqual([0, 2, 4, 5, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 24, 25, 27]);
  });

  it.each(FIXTURES)('$server: the $sample is restored, and survives DUMP and RESTORE', async (fixture) => {
    expect(restore(fixture.payload)).toBe(OK);
    const restored = await contents();
    expect(restored).toMatchObject(fixture.contents as object);
    expect(restore(dump(), 0, 'REPLACE')).toBe(OK);
    expect(await contents()).toEqual(restored);
  });

  it('can be skipped without decoding them', () => {
    for (const { payload } of FIXTURES) {
      const input = new RdbReader(latin1Bytes(payload), TRANSFER_LIMITS);
      expect(skipValue(input, input.u8(), payload.charCodeAt(payload.length - 10))).toBe(true);
      expect(input.remaining).toBe(10);
    }
  });

  it('keep the idempotent producers of a stream', () => {
    restore(payloadOf('stream with idempotent producers'));
    const [[id]] = decoded(bench.run('XRANGE k - +'));
    expect(decoded(bench.run('XADD k IDMP p1 m1 * f v'))).toBe(id);
  });

  it('keep released stream entries claimable, without a consumer', () => {
    restore(payloadOf('stream with released entries'));
    restore(dump(), 0, 'REPLACE');
    expect(bench.runWords(['XGROUP', 'DELCONSUMER', KEY, 'g', ''])).toBe(':0\r\n');
    expect(decoded(bench.run('XPENDING k g'))).toEqual([
      4,
      '0-1',
      '3-1',
      [
        ['7', '1'],
        ['a', '1'],
      ],
    ]);
    expect(decoded(bench.run('XPENDING k g - + 1'))).toEqual([['0-1', '', -1, 1]]);
    const claimed = decoded(bench.run('XAUTOCLAIM k g c 1000000 0 JUSTID')) as string[][];
    expect(claimed[1]).toEqual(['0-1', '3-1']);
  });
});

describe('RESTORE', () => {
  it.each(['string "v"', 'list', 'large hash', 'stream with groups'])('sets or clears the expiry of a %s', (sample) => {
    const payload = payloadOf(sample);
    expect(restore(payload, 5_000)).toBe(OK);
    expect(bench.run('PTTL k')).toBe(':5000\r\n');
    expect(restore(payload)).toMatch(/^-BUSYKEY/);
    expect(restore(payload, bench.nowMs + 7, 'REPLACE', 'ABSTTL')).toBe(OK);
    expect(bench.run('PTTL k')).toBe(':7\r\n');
    expect(restore(payload, 0, 'REPLACE', 'FREQ', '3')).toBe(OK);
    expect(bench.run('PTTL k')).toBe(':-1\r\n');
    expect(restore(payload, bench.nowMs, 'REPLACE', 'ABSTTL')).toBe(OK);
    expect(bench.run('DUMP k')).toBe('$-1\r\n');
    expect(bench.events).toHaveLength(4);
  });

  it('omits expired fields, and creates no hash if all have expired', () => {
    bench.run('HSETEX k PX 10 FIELDS 1 a 1');
    bench.run('HSETEX k PX 20 FIELDS 1 b 2');
    const payload = dump();
    bench.nowMs += 10;
    expect(restore(payload, 0, 'REPLACE')).toBe(OK);
    expect(decoded(bench.run('HPTTL k FIELDS 2 a b'))).toEqual([-2, 10]);
    bench.nowMs += 10;
    expect(bench.run('DUMP k')).toBe('$-1\r\n');
    bench.run('SET k old');
    expect(restore(payload, 0, 'REPLACE')).toBe(OK);
    expect(bench.run('EXISTS k')).toBe(':0\r\n');
  });

  it.each([
    ['\x07\x00\x0a\x00', 'Bad data format: the module type AAAAAAAAA is not supported'],
    ['\x1c\x01\x00\x00\x03\x01x\x0e\x00', 'Bad data format: RDB type 28 (array) is not supported'],
    ['\x63\x00\x0a\x00', 'Bad data format: RDB type 99 is not supported'],
    ['\x00\x01v\x63\x00', 'DUMP payload version or checksum are wrong'],
  ])('explains why it refuses %j', (body, error) => {
    expect(restore(sealed(body))).toBe(`-ERR ${error}\r\n`);
  });

  it('keeps the old value if the store is full', () => {
    const full = new StorageBench();
    full.run('SET k old');
    full.fillStore();
    for (const sample of ['compressed string', 'list of long elements']) {
      expect(full.runWords(['RESTORE', KEY, '0', payloadOf(sample), 'REPLACE'])).toMatch(/^-OOM/);
    }
    expect(full.run('GET k')).toBe('$3\r\nold\r\n');
  });

  it('applies the size limits to the uncompressed value, as DUMP does', () => {
    restore(payloadOf('list of long elements'));
    bench.maxValueBytes = 9_000;
    expect(bench.run('DUMP k')).toBe('-ERR the value has more than 36000 bytes\r\n');
    expect(restore(payloadOf('compressed string'), 0, 'REPLACE')).toBe(
      '-ERR the value has more than 9000 bytes in one string\r\n',
    );
  });

  it('either refuses a damaged payload with a valid checksum and changes nothing, or stores a sound value', async () => {
    const edit = fc.tuple(
      fc.nat(),
      fc.nat(2),
      fc.oneof(
        fc.constantFrom('', '\x00', '\x01', '\xff', '\x80\x7f\xff\xff\xff'),
        fc.nat(255).map((byte) => String.fromCharCode(byte)),
      ),
    );
    const small = FIXTURES.filter(({ payload }) => payload.length < 700);
    const property = fc.asyncProperty(
      fc.constantFrom(...small),
      fc.array(edit, { minLength: 1, maxLength: 2 }),
      async ({ payload }, edits) => {
        let body = payload.slice(0, -10);
        for (const [place, removed, inserted] of edits) {
          const at = place % (body.length + 1);
          body = body.slice(0, at) + inserted + body.slice(at + (removed === 2 ? 1 : removed * inserted.length));
        }
        bench.events.length = 0;
        const reply = restore(sealed(body + payload.slice(-10, -8)), 0, 'REPLACE');
        if (reply !== OK) {
          expect(reply).toMatch(/^-ERR (Bad data format|the value has more than)/);
          expect(bench.events).toEqual([]);
        } else if (dump() !== null) {
          const restored = await contents();
          expect(restore(dump(), 0, 'REPLACE')).toBe(OK);
          expect(await contents()).toEqual(restored);
        }
      },
    );
    await fc.assert(property, { numRuns: explorationSize({ short: 800, long: 20_000 }) });
  }, 600_000);
});
