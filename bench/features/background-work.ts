/** Measures the background work of otherwise idle storage nodes. */
import { ok, strictEqual } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Reply } from '../lib/command-client.js';
import { startHyperCache } from '../lib/migration-side.js';
import { cpuTimes } from '../lib/process-usage.js';
import type { Resources } from '../lib/resources.js';
import { connectTo, numberIn, secondsOf, sendAll, VALUE, waitFor } from './clients.js';
import type { Figures } from './round.js';

const KEYS = 500_000;
/** The keys must all be written within this time. */
const EXPIRY_DELAY_MS = 10_000;
/** Frequent requests for the progress would add to the measured CPU time. */
const REPAIR_POLL_MS = 250;

export async function measureExpiry(resources: Resources): Promise<Figures> {
  const { port } = await startHyperCache(false, resources.temporaryFolder('expiry'), resources);
  const client = await connectTo(port, resources);
  const expiresAtMs = Date.now() + EXPIRY_DELAY_MS;
  await sendAll(client, KEYS, (i) => ['SET', `key:${i}`, VALUE, 'PXAT', expiresAtMs]);
  strictEqual(await client.call('DBSIZE'), KEYS, 'keys expired before all were written');
  await sleep(expiresAtMs - Date.now());
  const seconds = await secondsOf(() => waitFor('the expiry', async () => (await client.call('DBSIZE')) === 0));
  return { 'expired entries per second': KEYS / seconds };
}

export async function measureRepair(resources: Resources): Promise<Figures> {
  const { port, processes } = await startHyperCache(true, resources.temporaryFolder('repair'), resources);
  const nodes = processes.filter(({ name }) => name.startsWith('storage'));
  const client = await connectTo(port, resources);
  await sendAll(client, KEYS, (i) => ['SET', `key:${i}`, VALUE]);
  const cpuMs = (): number => nodes.reduce((sum, { pid }) => sum + cpuTimes(pid)!.ownMs, 0) / nodes.length;
  const total = async (field: string): Promise<number> => {
    const reports = (await client.call('CLUSTER', 'REPAIRS')) as readonly Reply[];
    return reports.reduce<number>((sum, report) => sum + numberIn(report, field), 0);
  };
  const passes = (await total('passes')) + nodes.length;
  const beforeMs = cpuMs();
  const seconds = await secondsOf(async () => {
    await client.call('CLUSTER', 'REPAIR');
    await waitFor('the repair', async () => {
      await sleep(REPAIR_POLL_MS);
      return (await total('passes')) >= passes && (await total('shards_done')) === (await total('shards'));
    });
  });
  ok((await total('compared')) >= KEYS, 'the repair did not compare every key');
  return { 'repair: s': seconds, 'repair: cores per storage node': (cpuMs() - beforeMs) / (1_000 * seconds) };
}
