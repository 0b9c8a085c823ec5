/**
 * Moves every sample from a real server to HyperCache and back. If RECORD_PAYLOADS is set, for example to `redis-8.8`,
 * the server's payloads are saved as the fixture file of that name.
 */
import { writeFileSync } from 'node:fs';
import { RealRedis } from '../../../../test/support/real-redis.js';
import { decoded } from '../testing/decoded.js';
import { StorageBench } from '../testing/storage-bench.support.spec.js';
import { contentsOf, FIXTURES, KEY, type Run, SAMPLES } from './samples.support.spec.js';

/** Removes what Redis 7.0's format cannot hold. */
function asInRedis70(contents: unknown): unknown {
  return JSON.parse(
    JSON.stringify(contents, (name, value) => {
      // That format gives released entries to a consumer with an empty name.
      if (name === 'consumers') return value.filter((consumer) => consumer.name !== '');
      return name === 'active-time' ? undefined : value;
    }),
  );
}

export function exchangesPayloads(program?: string): void {
  let redis: RealRedis;
  const bench = new StorageBench(64 * 1024 * 1024);
  const theirs: Run = (commands) => redis.run(commands);
  const ours: Run = async (commands) => commands.map((command) => bench.runWords(command));
  const dump = async (run: Run): Promise<string> => decoded((await run([['DUMP', KEY]]))[0]) as string;
  const recorded: string[] = [];
  let info = '';

  async function expectReadByServer(contents): Promise<void> {
    const [reply] = await theirs([['RESTORE', KEY, '0', await dump(ours), 'REPLACE']]);
    // Valkey reports the version 7.2.
    const lacksForm = contents.expiries?.some((timeMs) => timeMs > 0) && /redis_version:7\.[0-2]\./.test(info);
    if (lacksForm || info.includes('redis_version:6.')) return expect(reply).toMatch(/version or checksum/);
    expect(reply).toBe('+OK\r\n');
    const found = await contentsOf(theirs);
    // A server without field expiry reports none.
    expect(asInRedis70({ expiries: contents.expiries, ...found })).toEqual(asInRedis70(contents));
  }

  beforeAll(async () => {
    redis = await RealRedis.start(program);
    [info] = await redis.run([
      ['INFO', 'server'],
      ['CONFIG', 'SET', 'sanitize-dump-payload', 'yes'],
    ]);
  });
  afterAll(async () => {
    await redis.stop();
    const name = process.env['RECORD_PAYLOADS'];
    if (name !== undefined) writeFileSync(new URL(`${name}.jsonl`, FIXTURES), recorded.join(''));
  });

  it.each(Object.entries(SAMPLES))('restores the %s in both directions', async (sample, commands) => {
    const replies = await theirs([['FLUSHALL'], ...commands]);
    if (replies.some((reply) => reply.startsWith('-'))) {
      return expect(sample).toMatch(/field expiry|released|idempotent/);
    }
    const [payload, contents] = [await dump(theirs), await contentsOf(theirs)];
    recorded.push(`${JSON.stringify([sample, btoa(payload), contents])}\n`);
    expect(await ours([['RESTORE', KEY, '0', payload, 'REPLACE']])).toEqual(['+OK\r\n']);
    expect(await contentsOf(ours)).toMatchObject(contents);
    // These servers cannot read a listpack item of 16,383 bytes in Redis 7.0's format.
    if (sample === 'stream with long values' && /redis_version:8|valkey_version/.test(info)) {
      for (const run of [theirs, ours]) expect(await run([['XDEL', KEY, '1-8']])).toEqual([':1\r\n']);
    }
    await expectReadByServer(await contentsOf(theirs));
  });

  it.each([
    ['a hash with field expiry', ['HSETEX k EXAT 4102444800 FIELDS 1 a 1', 'HSET k b 2']],
    ['a stream with an inactive consumer', ['XGROUP CREATE k g $ MKSTREAM', 'XGROUP CREATECONSUMER k g c']],
  ])('writes %s so that the server reads it whole or refuses it', async (_, lines) => {
    await ours([['FLUSHALL'], ...lines.map((line) => line.split(' '))]);
    await expectReadByServer(await contentsOf(ours));
  });
}
