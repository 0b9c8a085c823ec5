// A Redis client writes three times the limit into stores of 32 MiB, in entries of mixed sizes. With every kind of
// policy, a store's accounted memory stays within its limit, and the process's resident memory stays within the limit
// plus a stated slack.
import type { PolicyName } from '#libs/control/cluster';
import { withRaw } from '../client-cases/target.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { encoded, type RawConnection } from '../support/raw-connection.js';
import { noise } from '../support/values.js';

const MIB = 1024 * 1024;
const LIMIT = 32 * MIB;
const GIVEN_BYTES = 3 * LIMIT;
/**
 * The allowed growth of the process beyond the limit, after a warm-up with the same traffic. It covers free space
 * between entries and in the last segment (about 2 MiB), log buffers, and uncollected garbage, mostly command and reply
 * buffers. Garbage fluctuates, so the lowest of several readings counts.
 */
const SLACK_BYTES = 80 * MIB;
const WARM_UP_BYTES = 24 * MIB;
const BATCH = 200;
/** Memory is checked once in this many batches. */
const CHECK_EVERY = 4;
/** Most entries are small, most bytes are in large ones. */
const SIZES = [20, 60, 100, 200, 300, 700, 1_500, 4_000, 20_000, 60_000];
const VALUE = noise(Math.max(...SIZES));
const OOM = /^-OOM command not allowed when used memory > 'maxmemory'/;

/**
 * The minimum number of the latest 200 entries that must be present. ttl-only and w-tinylfu may prefer other entries.
 */
const LEAST_FOUND_OF_200: Partial<Record<PolicyName, number>> = { 'ttl-only': 20, 'w-tinylfu': 20 };

const sizeOf = (i: number): number => SIZES[((i * 2_654_435_761) >>> 8) % SIZES.length];
const keyOf = (i: number): string => `key:${i}`;

/** The value of a metric of the store. */
async function used({ service }: Standalone): Promise<number> {
  const { body } = await service.admin('/metrics');
  const line = body.split('\n').find((each) => each.startsWith('hypercache_memory_usage_bytes{store="pressed"'));
  return Number(line?.slice(line.lastIndexOf(' ') + 1));
}

interface Filled {
  readonly count: number;
  readonly refused: readonly number[];
  readonly highestUsed: number;
  /** The lowest resident memory in the second half of the run. */
  readonly steadyResident: number;
}

/** Writes entries with an expiry until this many bytes are written, and reads some of them again. */
async function fill(standalone: Standalone, raw: RawConnection, bytes: number): Promise<Filled> {
  const refused: number[] = [];
  let count = 0;
  let highestUsed = 0;
  const residents: number[] = [];
  for (let given = 0, batches = 1; given < bytes; count += BATCH, batches++) {
    const commands: Uint8Array[] = [];
    for (let i = count; i < count + BATCH; i++) {
      given += sizeOf(i);
      commands.push(encoded(['SET', keyOf(i), VALUE.slice(0, sizeOf(i)), 'EX', String(1_000 + (i % 500))]));
      commands.push(encoded(['GET', keyOf(i >> 1)]));
    }
    raw.write(Buffer.concat(commands));
    const replies = await raw.replies(2 * BATCH);
    for (let i = 0; i < BATCH; i++) {
      const reply = Buffer.from(replies[2 * i]).toString();
      if (reply === '+OK\r\n') continue;
      expect(reply).toMatch(OOM);
      refused.push(count + i);
    }
    if (batches % CHECK_EVERY !== 0 && given < bytes) continue;
    highestUsed = Math.max(highestUsed, await used(standalone));
    residents.push(standalone.service.residentBytes());
  }
  return { count, refused, highestUsed, steadyResident: Math.min(...residents.slice(residents.length / 2)) };
}

/** Returns how many of the last written entries are present. Each must have its written value. */
async function readBack(raw: RawConnection, from: number, to: number): Promise<number> {
  let found = 0;
  for (let i = from; i < to; i++) {
    const value = await raw.run('GET', keyOf(i));
    if (value === null) continue;
    expect(value).toBe(VALUE.slice(0, sizeOf(i)));
    found++;
  }
  return found;
}

/** Each case names a policy and a type of store. */
export function pressureCases(policies: readonly (readonly [PolicyName, string])[]): void {
  let standalone: Standalone;
  afterEach(() => standalone?.stop());

  it.each(policies)(
    'stays within it with the policy %s',
    async (policy, type) => {
      standalone = await startStandalone({ HC_NODE_MEMORY_LIMIT: '256mb' });
      await withRaw(standalone.service.ports.respPort, async (raw) => {
        const create = ['STORE', 'CREATE', 'pressed', 'TYPE', type, 'POLICY', policy, 'MAXMEMORY', '32mb'];
        expect(await raw.run(...create)).toBe('OK');
        expect(await raw.run('STORE', 'CREATE', 'warm', 'POLICY', 'sieve', 'MAXMEMORY', '1mb')).toBe('OK');
        expect(await raw.run('SELECT', 'warm')).toBe('OK');
        await fill(standalone, raw, WARM_UP_BYTES);
        expect(await raw.run('SELECT', 'pressed')).toBe('OK');
        const residentBefore = standalone.service.residentBytes();
        const { count, refused, highestUsed, steadyResident } = await fill(standalone, raw, GIVEN_BYTES);
        expect(highestUsed).toBeLessThanOrEqual(LIMIT);
        expect(highestUsed).toBeGreaterThan(LIMIT * 0.85);
        expect(steadyResident - residentBefore).toBeLessThanOrEqual(LIMIT + SLACK_BYTES);
        if (policy === 'noeviction') {
          expect(refused.length).toBeGreaterThan(count / 2);
          expect(await readBack(raw, 0, 200)).toBe(200);
          expect(await raw.run('SET', 'one more', VALUE)).toMatch(OOM);
        } else {
          expect(refused).toEqual([]);
          const found = await readBack(raw, count - 200, count);
          expect(found).toBeGreaterThan(LEAST_FOUND_OF_200[policy] ?? 190);
        }
      });
    },
    120_000,
  );
}
