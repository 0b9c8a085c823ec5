/** Samples each process from /proc, its probe, its metrics and its data folder. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { pageOf, valuesIn } from '../lib/metrics.js';
import { LOOPBACK } from '../lib/ports.js';
import { residentBytes } from '../lib/process-usage.js';
import type { Subject } from './deployment.js';
import type { GaugeName } from './gauges.js';
import type { ProbeReading } from './probe.js';

/** A gauge is undefined if the process has no such quantity. */
export type Sample = Partial<Record<GaugeName, number | undefined>>;

const PROBE_LIMIT_MS = 10_000;
const SCRAPE_ATTEMPTS = 5;
/** The 15 minutes that a node can replay, and some time for the checkpoint that precedes them. */
const REPLAY_WINDOW_MS = 17 * 60_000;
const EVENT_FILE = /\bevents\/(?:log|checkpoint)\/\w+\.(?:log|ckp)$/;

/** All scrapes come before the first probe, because a probe pauses its process, which the others would report as replication lag. */
export async function samplesOf(subjects: readonly Subject[]): Promise<Sample[]> {
  const samples: Sample[] = [];
  for (const subject of subjects) samples.push(await observe(subject));
  for (const [i, { service }] of subjects.entries()) {
    if (service === undefined) continue;
    const socket = connect({ path: service.probePath, signal: AbortSignal.timeout(PROBE_LIMIT_MS) });
    Object.assign(samples[i], (await json(socket)) as ProbeReading);
  }
  return samples;
}

async function observe({ process, service }: Subject): Promise<Sample> {
  if (!process.isRunning) throw new Error(`${process.name} has exited`);
  const { pid, name } = process;
  const system = { resident: residentBytes(pid), descriptors: readdirSync(`/proc/${pid}/fd`).length };
  if (service === undefined) return system;
  const page = await scrape(name, service.adminPort);
  const lagsSeconds = valuesIn(page, 'hypercache_replication_lag_seconds');
  return {
    ...system,
    accounted: sumIn(page, 'hypercache_node_memory_usage_bytes'),
    connections: sumIn(page, 'hypercache_connections'),
    transactions: sumIn(page, 'hypercache_transactions_open'),
    watchedKeys: sumIn(page, 'hypercache_watched_keys'),
    dataFolder: existsSync(service.dataFolder) ? folderBytes(service.dataFolder) : undefined,
    replicationLag: lagsSeconds.length === 0 ? undefined : 1_000 * Math.max(...lagsSeconds),
  };
}

/** Returns the completed checkpoints of each process that has an event log. */
export async function checkpointsOf(subjects: readonly Subject[]): Promise<number[]> {
  const counts: number[] = [];
  for (const { process, service } of subjects) {
    if (service === undefined) continue;
    const page = await scrape(process.name, service.adminPort);
    const line = /^hypercache_checkpoints_total\{[^}]*outcome="complete"[^}]*\} (\d+)$/m.exec(page);
    if (line !== null) counts.push(Number(line[1]));
  }
  return counts;
}

async function scrape(name: string, adminPort: number): Promise<string> {
  for (let attempt = 0; attempt < SCRAPE_ATTEMPTS; attempt++) {
    const page = await pageOf(LOOPBACK, adminPort);
    if (page !== '') return page;
  }
  throw new Error(`${name} does not serve its metrics`);
}

function sumIn(page: string, name: string): number | undefined {
  const values = valuesIn(page, name);
  return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value);
}

/** Leaves out the files before the newest checkpoint while the node may keep them to replay a past moment. */
function folderBytes(folder: string): number {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((path) => {
    // A file may be deleted between the listing and its `stat`.
    const stats = statSync(join(folder, path), { throwIfNoEntry: false });
    return stats?.isFile() === true ? [{ path, bytes: stats.size, writtenMs: stats.mtimeMs }] : [];
  });
  const savedMs = Math.max(...files.filter(({ path }) => path.endsWith('.ckp')).map(({ writtenMs }) => writtenMs));
  const keptFromMs = Date.now() - REPLAY_WINDOW_MS;
  return files
    .filter(({ path, writtenMs }) => !(EVENT_FILE.test(path) && writtenMs >= keptFromMs && writtenMs < savedMs))
    .reduce((sum, { bytes }) => sum + bytes, 0);
}
