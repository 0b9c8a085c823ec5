/** Measures full stores of JSON documents with and without compression, and the hit ratio of a cache beside Valkey's. */
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeCommand, replyLength, RespError } from '#libs/protocol/resp';
import type { CommandClient } from '../lib/command-client.js';
import { serviceReady, spawnService } from '../lib/hypercache.js';
import { startHyperCache } from '../lib/migration-side.js';
import { LOOPBACK } from '../lib/ports.js';
import { residentBytes } from '../lib/process-usage.js';
import { findProgram } from '../lib/programs.js';
import { startRedis } from '../lib/redis-server.js';
import type { Resources } from '../lib/resources.js';
import { inRoot } from '../lib/root.js';
import { percentile } from '../lib/statistics.js';
import { Xorshift } from '../lib/xorshift.js';
import { zipf } from '../lib/zipf.js';
import { connectTo, sendAll } from './clients.js';
import type { Figures } from './round.js';

const LIMIT = '64mb';
const EXPONENT = 0.99;
const WRITE_SHARE = 0.2;
const [CONNECTIONS, PIPELINE] = [10, 16];
const [WARM_UP_MS, LOAD_MS] = [3_000, 4_000];
/** After this much further load, the processes have compiled their code for the new policy and its evictions. */
const SETTLING_MS = 15_000;
/** A shorter load would repeat, and then use fewer keys than the store holds. */
const PIPELINES = 250_000;
const FILL_PIPELINE = 100;
const CACHE = { limit: '16mb', keys: 100_000, requests: 200_000, perSecond: 10_000, pipeline: 100 } as const;

/** The manifests of the installed packages. Each copy gets other digits, so that no two values are equal. */
function documents(): () => string {
  const texts = readdirSync(inRoot('node_modules'))
    .filter((name) => /^[a-z]/.test(name))
    .map((name) => JSON.stringify(JSON.parse(readFileSync(inRoot('node_modules', name, 'package.json'), 'utf8'))));
  const rng = new Xorshift(1);
  return () => texts[rng.below(texts.length)].replace(/\d/g, () => String(rng.below(10)));
}

/** Fills the store until it refuses a write. Returns the number of entries. */
async function fill(client: CommandClient): Promise<number> {
  const document = documents();
  await client.call('CONFIG', 'SET', 'maxmemory', LIMIT, 'maxmemory-policy', 'noeviction');
  for (let from = 0; ; from += FILL_PIPELINE) {
    const commands = Array.from({ length: FILL_PIPELINE }, (_, i) => ['SET', `entry:${from + i}`, document()]);
    if ((await client.pipeline(commands)).some((reply) => reply instanceof RespError))
      return Number(await client.call('DBSIZE'));
  }
}

/** Sends one prepared pipeline after another until `endMs`, and returns their latencies. */
function drive(port: number, next: () => Buffer, endMs: number): Promise<number[]> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: LOOPBACK, port, noDelay: true }).on('error', reject);
    const latenciesMs: number[] = [];
    let [unread, left, sentMs] = [Buffer.alloc(0) as Buffer, 0, 0];
    const send = (): void => {
      [left, sentMs] = [PIPELINE, performance.now()];
      if (sentMs < endMs) socket.write(next());
      else socket.end(() => resolve(latenciesMs));
    };
    socket.on('connect', send).on('data', (chunk: Buffer) => {
      unread = unread.length === 0 ? chunk : Buffer.concat([unread, chunk]);
      for (let length; (length = replyLength(unread, 0, unread.length)) > 0; left--) {
        if (unread[0] === '-'.charCodeAt(0)) socket.destroy(new Error(unread.toString('latin1', 0, length)));
        unread = unread.subarray(length);
      }
      if (left > 0) return;
      latenciesMs.push(performance.now() - sentMs);
      send();
    });
  });
}

/** Only keys that the full store holds are used, so that both stores have about the same share of misses. */
function loadOf(port: number, entries: number): (durationMs: number) => Promise<number[]> {
  const [rng, document] = [new Xorshift(2), documents()];
  const rank = zipf(entries, EXPONENT, rng);
  const values = Array.from({ length: 4_096 }, () => Buffer.from(document()));
  const command = (): Uint8Array => {
    // The factor spreads the popular keys over the order in which the keys were written.
    const key = `entry:${(rank() * 7_919) % entries}`;
    return encodeCommand(rng.next() < WRITE_SHARE ? ['SET', key, values[rng.below(values.length)]] : ['GET', key]);
  };
  const pipelines = Array.from({ length: PIPELINES }, () => Buffer.concat(Array.from({ length: PIPELINE }, command)));
  let sent = 0;
  return async (durationMs) => {
    const [next, endMs] = [(): Buffer => pipelines[sent++ % PIPELINES], performance.now() + durationMs];
    return (await Promise.all(Array.from({ length: CONNECTIONS }, () => drive(port, next, endMs)))).flat();
  };
}

async function measureStore(isCluster: boolean, flags: string[], resources: Resources): Promise<Figures> {
  const { port, processes } = await startHyperCache(
    isCluster,
    resources.temporaryFolder('compression'),
    resources,
    flags,
  );
  const client = await connectTo(port, resources);
  const entries = await fill(client);
  const figures: Figures = { entries };
  const run = loadOf(port, entries);
  await client.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
  for (const [when, leadMs] of Object.entries({ 'at first': WARM_UP_MS, later: SETTLING_MS })) {
    await run(leadMs);
    const latenciesMs = await run(LOAD_MS);
    figures[`commands per second, ${when}`] = (latenciesMs.length * PIPELINE * 1_000) / LOAD_MS;
    figures[`p99 ${when}, ms`] = percentile(latenciesMs, 99);
    figures[`resident MiB of a node, ${when}`] = (residentBytes(processes[processes.length - 1].pid) ?? NaN) / 2 ** 20;
    figures[`entries ${when}`] = Number(await client.call('DBSIZE'));
  }
  return figures;
}

async function measureRestart(flags: string[], resources: Resources): Promise<Figures> {
  const folder = resources.temporaryFolder('compression');
  const restart = (): ReturnType<typeof serviceReady> =>
    serviceReady(spawnService('standalone', 'one', folder, flags, resources), folder);
  const empty = await restart();
  const client = await connectTo(empty.respPort, resources);
  const entries = await fill(client);
  await client.call('SAVE');
  await empty.process.stop();
  const full = await restart();
  if (Number(await (await connectTo(full.respPort, resources)).call('DBSIZE')) !== entries)
    throw new Error('entries are missing');
  return { 'restart, µs per entry': (1_000 * (full.startMs - empty.startMs)) / entries };
}

/** Runs a measurement with the setting on and off. */
async function compare(
  name: string,
  resources: Resources,
  measure: (flags: string[]) => Promise<Figures>,
): Promise<Figures> {
  const figures: Figures = {};
  for (const isOn of [true, false]) {
    for (const [measured, value] of Object.entries(await measure(['--memory-compression', String(isOn)])))
      figures[`${name}, ${isOn ? 'compressed' : 'plain'}: ${measured}`] = value;
    await resources.releaseAll();
  }
  return figures;
}

export const compareFullStores = (isCluster: boolean, resources: Resources): Promise<Figures> =>
  compare(isCluster ? 'three replicas' : 'standalone', resources, (flags) => measureStore(isCluster, flags, resources));

export const compareRestarts = (resources: Resources): Promise<Figures> =>
  compare('standalone', resources, (flags) => measureRestart(flags, resources));

/** The client stores the value after each miss. The first half of the requests fills the cache. */
async function hitRatio(client: CommandClient): Promise<number> {
  const [rank, document] = [zipf(CACHE.keys, EXPONENT, new Xorshift(3)), documents()];
  await client.call('CONFIG', 'SET', 'maxmemory', CACHE.limit, 'maxmemory-policy', 'allkeys-lru');
  const startMs = performance.now();
  let misses = 0;
  for (let sent = 0; sent < CACHE.requests; sent += CACHE.pipeline) {
    await sleep(startMs + (1_000 * sent) / CACHE.perSecond - performance.now());
    const keys = Array.from({ length: CACHE.pipeline }, () => `entry:${rank()}`);
    const replies = await client.pipeline(keys.map((key) => ['GET', key]));
    const missed = keys.filter((_, i) => replies[i] === null);
    await sendAll(client, missed.length, (i) => ['SET', missed[i], document()]);
    if (sent >= CACHE.requests / 2) misses += missed.length;
  }
  return 1 - misses / (CACHE.requests / 2);
}

export async function compareHitRatios(resources: Resources): Promise<Figures> {
  const { port } = await startHyperCache(false, resources.temporaryFolder('compression'), resources);
  const valkey = await startRedis(resources, [], process.env.VALKEY_SERVER || findProgram('valkey-server'));
  const [ours, theirs] = await Promise.all(
    [port, valkey.port].map(async (each) => hitRatio(await connectTo(each, resources))),
  );
  return { 'hits of a cache, %': 100 * ours, 'hits of Valkey, %': 100 * theirs };
}
