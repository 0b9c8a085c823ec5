// The runbook "The site is lost": a cluster under load is archived to an S3 server through faults, is deleted, and is restored.
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { elementCount } from '#libs/tools/keys';
import { Archive } from './archive.js';
import { resolveKeys } from './resolve-keys.js';
import { openObjects } from '../objects/open-objects.js';
import { resolveServices } from '../../../../../test/deployment/compose-files.js';
import { type HyperCacheCluster, startCluster } from '../../../../../test/support/hypercache.js';
import { downAfter, LONG_DEADLINES, NO_SLOW_NODES } from '../../../../../test/support/patience.js';
import { fileNeeds } from '../../../../../test/support/prerequisites.js';
import { type Program, runProgram, startProgram } from '../../../../../test/support/programs.js';
import { BUCKET, type SeaweedFs, startSeaweedFs } from '../../../../../test/support/seaweedfs.js';
import { ROOT } from '../../../../../test/support/source-tree.js';
import { eventually, until } from '../../../../../test/support/until.js';

fileNeeds('nats-server', 'weed');

const WAIT_MS = 120_000;
const PACE_MS = 50;
const ARCHIVE = `s3://${BUCKET}/site`;
const SETTINGS = {
  ...NO_SLOW_NODES,
  ...downAfter(),
  HC_REQUEST_TIMEOUT_MS: LONG_DEADLINES.HC_REQUEST_TIMEOUT_MS,
  HC_REPLICATION_FACTOR: '3',
  HC_DURABLE: 'true',
};
const ACCOUNTS = Array.from({ length: 100 }, (_, i) => `account:${i}`);
const PREFIXES = ['account:1', 'doc', 'fil', 'mai'];
const BALANCE = 1_000;
const TRANSFER = "redis.call('DECRBY', KEYS[1], ARGV[1]) return redis.call('INCRBY', KEYS[2], ARGV[1])";
/** For each type: a write, in which # is a counter, and a read of the whole value. */
const TYPES = [
  ['APPEND string #', 'GET string'],
  ['SETBIT bitmap # 1', 'GET bitmap'],
  ['PFADD visitors #', 'PFCOUNT visitors'],
  ['RPUSH list #', 'LRANGE list 0 -1'],
  ['SADD set #', 'SORT set'],
  ['ZADD zset # m#', 'ZRANGE zset 0 -1 WITHSCORES'],
  ['GEOADD places 13.# 52.# p#', 'ZRANGE places 0 -1 WITHSCORES'],
  ['HSET product:1 colour red stock #', 'HMGET product:1 colour stock'],
  ['XADD stream * n #', 'XRANGE stream - +'],
  ['XREADGROUP GROUP readers one STREAMS stream >', 'XPENDING stream readers'],
  ['JSON.ARRAPPEND document $.log #', 'JSON.GET document'],
  ['BF.ADD filter #', 'DUMP filter'],
];

let s3: SeaweedFs;
let cluster: HyperCacheCluster;
let client: Redis;
const archivers: Program[] = [];
const clients: Redis[] = [];

const call = (line: string, through = client) => through.call(...(line.split(' ') as [string]));
const gateways = (): string => cluster.gateways.map(({ ports }) => `127.0.0.1:${ports.respPort}`).join();
const archiverLog = (): string => archivers.map((each) => each.output()).join('');

function connect(gateway = 0, db = 0): Redis {
  const port = cluster.gateways[gateway].ports.respPort;
  clients.push(
    new Redis({ host: '127.0.0.1', port, db, protocol: 2, maxRetriesPerRequest: null }).on('error', () => undefined),
  );
  return clients.at(-1)!;
}

async function startSite(partitions: number, gatewayCount: number): Promise<void> {
  cluster = await startCluster({
    gateways: gatewayCount,
    environment: { ...SETTINGS, HC_PARTITIONS: String(partitions) },
  });
  await cluster.whenReady();
  client = connect();
}

/** Runs the command of Compose's service. */
function startArchiver(): void {
  const variables = { ...s3.variables, HC_ARCHIVE: ARCHIVE, HC_ARCHIVE_FLAGS: '--every 1s --sse AES256' };
  const { entrypoint, environment } = resolveServices(['docker-compose.yml'], variables).archiver;
  const command = entrypoint!.map((word) =>
    word.replaceAll('$$', '$').replace('gateway:6379,gateway-2:6379', gateways()),
  );
  archivers.push(
    startProgram(command, ROOT, {
      ...s3.variables,
      ...environment,
      PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
    }),
  );
}

/** Waits for a point that has all writes so far. */
async function nextPoint(): Promise<void> {
  // The next one in the log may have had its cut already, so this waits for two.
  const count = (): number => archiverLog().match(/^Point \d+ at/gm)?.length ?? 0;
  const wanted = count() + 2;
  await eventually(
    'two more points are written',
    async () => {
      await Promise.all([client.incr('tick'), sleep(4 * PACE_MS)]);
      if (count() < wanted) throw new Error(archiverLog());
    },
    WAIT_MS,
  );
}

/** Extends an expiry after a point has stored it. Returns the first expiry. */
async function extendExpiry(ttlMs = 20_000): Promise<number> {
  const expiryMs = Date.now() + ttlMs;
  await client.set('extended', 1, 'PXAT', expiryMs);
  await nextPoint();
  return (await client.expire('extended', 86_400)) === 1 ? expiryMs : extendExpiry(3 * ttlMs);
}

async function restore(...flags: string[]): Promise<string> {
  const command = [
    process.execPath,
    join(ROOT, 'dist/apps/cli/src/main.js'),
    'restore',
    ARCHIVE,
    '--gateways',
    gateways(),
    ...flags,
  ];
  const result = await runProgram(command, ROOT, s3.variables);
  if (result.code !== 0) throw new Error(result.output);
  return result.output;
}

async function fill(): Promise<void> {
  await client.mset(ACCOUNTS.flatMap((name) => [name, BALANCE]));
  const items = Array.from({ length: 6_000 }, (_, id) => ({ id, text: `item ${id} `.repeat(15) }));
  await client.call('JSON.SET', 'document', '$', JSON.stringify({ items, log: [] }));
  await call('BF.RESERVE filter 0.001 1000000');
  await client.call('BF.MADD', 'filter', ...items.slice(0, 300).map(({ text }) => text));
  await call('XGROUP CREATE stream readers 0 MKSTREAM');
  for (const [write] of TYPES) await call(write.replaceAll('#', '0'));
  await call('SET shortened 1 EX 86400');
  await connect(0, 1).mset('flushed:1', 1, 'flushed:2', 2);
  await call('STORE CREATE tiered ENGINE tiered REPLICAS 3');
}

function startLoad(): () => Promise<void> {
  let isOn = true;
  const repeat = async (step: (count: number) => Promise<unknown>): Promise<void> => {
    for (let count = 0; isOn; count++) {
      const startMs = performance.now();
      await step(count).catch(() => undefined);
      // The load yields on a busy machine.
      await sleep(Math.min(1_000, PACE_MS + 2 * (performance.now() - startMs)));
    }
  };
  const pick = (): string => ACCOUNTS[Math.floor(Math.random() * ACCOUNTS.length)];
  const [first, second, third] = [connect(0), connect(1), connect(1)];
  const queue = new Queue('{mail}', { connection: connect(0) }).on('error', () => undefined);
  const worker = new Worker('{mail}', async () => 'sent', { connection: connect(1) }).on('error', () => undefined);
  const loops = [
    repeat((count) => first.multi().decrby(pick(), count).incrby(pick(), count).exec()),
    repeat((count) => second.eval(TRANSFER, 2, pick(), pick(), count)),
    repeat((count) => call(TYPES[count % TYPES.length][0].replaceAll('#', String(count)), third)),
    repeat((count) => queue.add('send', { count }).then(() => sleep(4 * PACE_MS))),
  ];
  return async () => {
    isOn = false;
    await Promise.all(loops);
    await worker.close();
    await queue.add('waiting', {}, { jobId: 'last' });
  };
}

/** Each of these happens under load, and is followed by points. */
const EVENTS: (() => Promise<unknown>)[] = [
  // This moves the queue, the large values and only some accounts, so transfers still cross partitions.
  () =>
    eventually('the prefixes change', () => call(`STORE ALTER default TOGETHER ${PREFIXES.join(' ')} FORCE`), WAIT_MS),
  () => cluster.storageNodes[1].kill(),
  async () => {
    await archivers[0].stop('SIGKILL');
    const other = connect(0, 1);
    await other.flushdb();
    await other.set('kept', 1);
    await call('SELECT tiered', other);
    await other.set('cold', 1);
    await call('FT.CREATE products PREFIX 1 product: SCHEMA colour TAG');
    await call('ACL SETUSER reader on >password ~* +get');
    await client.call('FUNCTION', 'LOAD', "#!lua name=one\nredis.register_function('one', function() return 1 end)");
    startArchiver();
  },
];

async function contents(): Promise<unknown[]> {
  const reads = [
    ...TYPES.map(([, read]) => read),
    `MGET ${ACCOUNTS.join(' ')}`,
    'PEXPIRETIME extended',
    'FCALL one 0',
    'ACL GETUSER reader',
  ];
  const jobs = await new Queue('{mail}', { connection: connect() }).on('error', () => undefined).getJobCounts();
  return [jobs, ...(await Promise.all(reads.map((line) => call(line))))];
}

/** Reads each point as a restore does. Returns its accounts, their sum, and the jobs that are in no state or in several. */
async function totalsOfPoints(): Promise<number[][]> {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  Object.assign(process.env, s3.variables);
  const [{ archive, numbers }] = await Archive.allIn(
    await openObjects(ARCHIVE, { retryMs: WAIT_MS, signal: new AbortController().signal }),
  );
  const totals: number[][] = [];
  for (const number of numbers) {
    const point = await archive.point(number);
    let [accounts, sum, strayJobs] = [0, 0, 0];
    for await (const entries of resolveKeys(
      archive,
      await archive.chain(point),
      point.stores.find(({ name }) => name === 'default')!,
    )) {
      for (const { name, decode } of entries) {
        const key = Buffer.from(name).toString();
        if (key.includes('account:'))
          [accounts, sum] = [accounts + 1, sum + Number(Buffer.from(decode!().value.bytes))];
        else if (/}:(\d+|last)$/.test(key)) strayJobs++;
        else if (/}:(wait|active|completed|failed)$/.test(key)) strayJobs -= elementCount(decode!().value);
      }
    }
    totals.push([accounts, sum, strayJobs]);
  }
  return totals;
}

afterAll(async () => {
  for (const each of clients) each.disconnect();
  await Promise.all([...archivers.map((each) => each.stop()), cluster?.stop(), s3?.stop()]);
}, WAIT_MS);

it('loses the site, and keeps the data', async () => {
  await Promise.all([startSeaweedFs().then((started) => (s3 = started)), startSite(16, 2)]);
  await fill();
  startArchiver();
  await nextPoint();
  const firstExpiryMs = await extendExpiry();
  const stopLoad = startLoad();
  try {
    await nextPoint();
    for (const event of EVENTS) await event().then(nextPoint);
  } finally {
    await stopLoad();
  }
  const expected = await contents();
  const shortExpiryMs = Date.now() + 10_000;
  await client.pexpireat('shortened', shortExpiryMs);
  await nextPoint();
  const beforeFlush = new Date().toISOString();
  await client.flushall();
  await client.set('after-flush', 1);
  await nextPoint();
  expect((await cluster.gateways[1].admin('/metrics')).body).toMatch(
    /^hypercache_archive_restorable_timestamp_seconds\S* [1-9]/m,
  );
  expect(archiverLog()).toContain('key "filter" in database 0');
  expect(archiverLog()).not.toMatch(/test-(secret|access)-key|ignores conditional/);

  for (const each of clients) each.disconnect();
  await Promise.all([...archivers.map((each) => each.stop('SIGKILL')), ...cluster.services.map((each) => each.kill())]);
  // This deletes every data folder.
  await cluster.stop();
  const [totals] = await Promise.all([totalsOfPoints(), startSite(8, 1)]);
  const firstFlushed = totals.findIndex(([accounts]) => accounts === 0);
  expect(firstFlushed).toBeGreaterThanOrEqual(10);
  expect(totals).toEqual(
    totals.map((_, i) => (i < firstFlushed ? [ACCOUNTS.length, ACCOUNTS.length * BALANCE, 0] : [0, 0, 0])),
  );

  expect(await restore('--check')).toMatch(new RegExp(`has ${totals.length} points from [^]*is intact`));
  expect(await restore('--verify')).toContain(`Using point ${totals.length} `);
  expect((await client.keys('*')).toSorted()).toEqual(['after-flush', 'tick']);
  expect(((await call('STORE LIST')) as unknown[])[0]).toContainEqual(PREFIXES);

  await until('the short expiries have passed', () => Date.now() > Math.max(firstExpiryMs, shortExpiryMs), WAIT_MS);
  await restore('--to', beforeFlush, '--overwrite', '--verify');
  expect(await contents()).toEqual(expected);
  expect(await client.mget('extended', 'shortened', 'after-flush')).toEqual(['1', null, null]);
  const other = connect(0, 1);
  expect([await other.keys('*'), await call('SELECT tiered', other), await other.get('cold')]).toEqual([
    ['kept'],
    'OK',
    '1',
  ]);
  await eventually('the index is built', async () =>
    expect(await call('FT.SEARCH products @colour:{red} NOCONTENT')).toEqual([1, 'product:1']),
  );
  const done: unknown[] = [];
  const worker = new Worker('{mail}', async ({ id }) => done.push(id), { connection: connect() });
  await until('the waiting job is processed', () => done.includes('last'), WAIT_MS).finally(() => worker.close());
}, 600_000);
