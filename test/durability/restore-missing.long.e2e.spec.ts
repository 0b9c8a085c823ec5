// `restore --missing` on a cluster whose clients write the same keys meanwhile.
import { migrationServers, timed } from '../support/migration-servers.js';

const { start, succeed, clientOf, cluster } = migrationServers();

const KEYS = 3_000;
const MANY = Array.from({ length: 20_000 }, (_, i) => `element:${i}`);
/** Each returns the arguments after the key. */
const SMALL = [
  ['SET', 'old'],
  ['HSET', 'field', 'old'],
  ['RPUSH', 'old'],
  ['SADD', 'old'],
  ['ZADD', '1', 'old'],
  ['XADD', '1-1', 'field', 'old'],
  ['JSON.SET', '$', '{"old":1}'],
  ['BF.ADD', 'old'],
];
const LARGE = [
  ['RPUSH', ...MANY],
  ['SADD', ...MANY],
  ['BF.RESERVE', '0.001', '1000000'],
];

timed('brings back exactly the keys that no client has written again', async () => {
  const port = (await cluster(3)).gateways[0].ports.respPort;
  const client = clientOf(port);
  const keys = Array.from({ length: KEYS }, (_, i) => `user:${i}`);
  await Promise.all(
    keys.map((key, i) => {
      const [command, ...words] = i % 100 === 0 ? LARGE[(i / 100) % LARGE.length] : SMALL[i % SMALL.length];
      return client.call(command, key, words);
    }),
  );
  const stateOf = (key: string) => Promise.all([client.dumpBuffer(key), client.pexpiretime(key)]);
  await Promise.all(keys.filter((_, i) => i % 3 === 0).map((key) => client.expire(key, 100_000)));
  const before = await Promise.all(keys.map(stateOf));
  await succeed(port, 'backup', 'chosen.backup');
  await client.flushall();

  const restore = start(port, 'restore', 'chosen.backup', '--match', 'user:*', '--missing');
  const written = new Set<string>();
  for (let i = 0; restore.child.exitCode === null && restore.child.signalCode === null; i += 7) {
    if (!restore.printed().includes('Restoring')) await client.ping();
    else if ((await client.set(keys[i % KEYS], 'new', 'NX')) === 'OK') written.add(keys[i % KEYS]);
  }
  const restored = (KEYS - written.size).toLocaleString('en-US');
  expect(await restore.result).toEqual({ code: 0, output: expect.stringContaining(`Restored ${restored} keys`) });
  expect(written.size).toBeGreaterThan(0);
  for (const key of written) expect([await client.get(key), await client.ttl(key)]).toEqual(['new', -1]);
  const after = await Promise.all(keys.map(stateOf));
  const isSame = (i: number) => after[i][0]?.length === before[i][0].length && after[i][1] === before[i][1];
  expect(keys.filter((key, i) => !written.has(key) && !isSame(i))).toEqual([]);
  expect(await client.dbsize()).toBe(KEYS);
});
