// Runs npm run sanity as a process, and starts a small cluster for it.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { startCluster, type HyperCacheCluster } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';

interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export function sanity(...args: string[]): Promise<Outcome> {
  const child = spawn(process.execPath, [join(ROOT, 'scripts/sanity.mjs'), ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, stdout, stderr })));
}

/** Gives the current `describe` three gateways and two storage nodes. `onCluster` checks them. */
export function useSanityCluster() {
  let cluster: HyperCacheCluster;

  beforeAll(async () => {
    cluster = await startCluster({ gateways: 3, storageNodes: 2, environment: { HC_PASSWORD: 'secret' } });
  }, 120_000);
  afterAll(() => cluster?.stop());

  const onCluster = (...extra: string[]): Promise<Outcome> => {
    const gateways = cluster.gateways.map(({ ports }) => `127.0.0.1:${ports.respPort}`).join(',');
    return sanity('--gateways', gateways, '--password', 'secret', '--clients', '10', '--increments', '50', ...extra);
  };

  return { cluster: () => cluster, onCluster };
}
