/** Sends the same random command sequences to a storage node and to a real Redis, and compares the replies. */
import fc from 'fast-check';
import { explorationSize } from '../../../../test/support/long-run.js';
import {
  describeBesideRedis,
  describeBesideRedis8,
  describeBesideValkey,
  RealRedis,
} from '../../../../test/support/real-redis.js';
import { StorageBench } from './storage-bench.support.spec.js';

export type Words = readonly string[];

export interface Comparison {
  /** One command of a sequence. */
  readonly command: fc.Arbitrary<Words>;
  /** Commands that run first, such as those that fill a key to a packed or a tree size. */
  readonly setUp?: fc.Arbitrary<readonly Words[]>;
  /** Commands that run last, to compare the resulting data. */
  readonly readBack?: readonly Words[];
  /** Removes what may differ between two correct replies, such as the order of a set. */
  readonly comparable?: (command: Words, reply: string) => unknown;
  /** Sequences per protocol version in CI. `npm run test:long` runs twenty times as many. */
  readonly runs?: number;
}

const STORE_LIMIT_BYTES = 64 * 1024 * 1024;
const MAX_COMMANDS = 40;

/** Builds a command from fixed words, random words and random lists of words. */
export function words(...parts: readonly (string | fc.Arbitrary<string> | fc.Arbitrary<Words>)[]): fc.Arbitrary<Words> {
  const arbitraries = parts.map((part) => (typeof part === 'string' ? fc.constant(part) : part));
  return fc.tuple(...(arbitraries as fc.Arbitrary<string | string[]>[])).map((list) => list.flat());
}

/** Sorts the elements of a flat array, set or map reply, in groups of `groupSize` bulk strings. */
export function unordered(reply: string, groupSize = 1): unknown {
  if (!'*~%'.includes(reply[0])) return reply;
  const [header, ...lines] = reply.split('\r\n');
  const groups: string[] = [];
  for (let i = 0; i < lines.length; i += 2 * groupSize) groups.push(lines.slice(i, i + 2 * groupSize).join(' '));
  return [header, ...groups.toSorted()];
}

/** Redis 7.0 prints doubles with 17 digits, and later versions print the shortest text. This rewrites both alike. */
export function shortestDoubles(reply: string): string {
  return reply.replace(
    /(\$\d+\r\n|,)(-?\d+(?:\.\d+)?(?:e[+-]\d+)?)\r\n/g,
    (_, header: string, text: string) => `${header[0]}${Number(text)}\r\n`,
  );
}

/** Compares with Redis 7.0. */
export function compareWithRedis(title: string, comparison: Comparison): void {
  describeBesideRedis(`${title} compared with Redis 7.0`, () => compare(() => RealRedis.start(), comparison));
}

/** Compares with Redis 8, for commands and replies that are newer than 7.0. Use it in a slow spec. */
export function compareWithRedis8(title: string, comparison: Comparison): void {
  describeBesideRedis8(`${title} compared with Redis 8`, (program) =>
    compare(() => RealRedis.start(program), comparison),
  );
}

/** Compares with Valkey, for commands and options that Redis lacks. Use it in a slow spec. */
export function compareWithValkey(title: string, comparison: Comparison): void {
  describeBesideValkey(`${title} compared with Valkey`, (program) =>
    compare(() => RealRedis.start(program), comparison),
  );
}

function compare(start: () => Promise<RealRedis>, comparison: Comparison): void {
  const { command, setUp = fc.constant([]), readBack = [], comparable = (_, reply) => reply, runs = 60 } = comparison;
  let redis: RealRedis;
  beforeAll(async () => {
    redis = await start();
  });
  afterAll(() => redis.stop());

  it.each([2, 3] as const)(
    'gives the same replies in RESP%i',
    async (version) => {
      await redis.run([['HELLO', String(version)]]);
      const bench = new StorageBench(STORE_LIMIT_BYTES);
      bench.protocol = version;
      const sequence = fc.array(command, { minLength: 1, maxLength: MAX_COMMANDS, size: 'max' });
      const property = fc.asyncProperty(setUp, sequence, async (first, commands) => {
        const sent = [['FLUSHALL'], ...first, ...commands, ...readBack];
        const replies = await redis.run(sent);
        bench.nowMs = Math.max(bench.nowMs, Date.now());
        for (const [index, each] of sent.entries()) {
          const ours = JSON.stringify(comparable(each, bench.runWords(each)));
          const theirs = JSON.stringify(comparable(each, replies[index]));
          if (ours !== theirs) throw new Error(mismatch(each, ours, theirs));
        }
        bench.events.length = 0;
      });
      await fc.assert(property, { numRuns: explorationSize({ short: runs, long: 20 * runs }), endOnFailure: true });
    },
    600_000,
  );
}

function mismatch(command: Words, ours: string, theirs: string): string {
  const cut = (text: string): string => text.slice(0, 400);
  return `${cut(JSON.stringify(command))}\nHyperCache: ${cut(ours)}\nRedis:      ${cut(theirs)}`;
}
