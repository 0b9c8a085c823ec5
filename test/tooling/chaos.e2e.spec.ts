// `npm run chaos` as a process. A short run with kills and pauses must have no findings. A run without persistence must
// find lost acknowledged writes.
import { spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Cast, episodesOf } from '../../chaos/nemesis/draw-episode.js';
import type { Episode, FaultKind } from '../../chaos/nemesis/fault.js';
import { ensureBuilt, FEW_PARTITIONS, temporaryFolder } from '../support/hypercache.js';
import { takeTurns } from '../support/rotation.js';
import { ROOT } from '../support/source-tree.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const inTurn = takeTurns('further chaos runs', ['pressure', 'ONE', 'rest']);

const LIMIT_MS = 240_000;
/** The total of calm periods, faults and their delays, excluding the time that restarts take. */
const EARLY_MS = 6_000;

interface Run {
  readonly code: number | null;
  readonly output: string;
}

const folders: string[] = [];
afterAll(() => folders.forEach((folder) => rmSync(folder, { recursive: true, force: true })));

function chaos(args: readonly string[], environment: Readonly<Record<string, string>> = {}): Promise<Run> {
  ensureBuilt();
  const child = spawn(process.execPath, [join(ROOT, 'scripts/chaos.mjs'), ...args], {
    env: { ...process.env, ...FEW_PARTITIONS, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, output })));
}

function resultsFolder(): string {
  const folder = temporaryFolder();
  folders.push(folder);
  return folder;
}

const linesOf = (folder: string, file: string): string[] =>
  readFileSync(join(folder, file), 'utf8').trimEnd().split('\n'); // oxfmt-ignore

/**
 * Returns the first seed that soon hits the storage node with each of these kinds, and never several processes at once.
 * No restart precedes a hit, because a busy machine can need a whole short run for it.
 */
function seedThat(kinds: readonly FaultKind[], cast: Cast): number {
  for (let seed = 1; ; seed++) {
    const hits = new Set<FaultKind>();
    let ms = 0;
    for (const episode of episodesOf(seed, cast, kinds)) {
      ms += lengthOf(episode);
      if (ms > EARLY_MS || episode.faults.some(({ targets }) => targets.length > 1)) break;
      for (const { kind, targets } of episode.faults) if (targets.join() === cast.storage[0]) hits.add(kind);
      if (episode.faults.some(({ kind }) => kind === 'kill')) break;
    }
    if (kinds.every((kind) => hits.has(kind))) return seed;
  }
}

const lengthOf = ({ calmMs, faults }: Episode): number =>
  calmMs + Math.max(...faults.map(({ delayMs, lastsMs }) => delayMs + lastsMs)); // oxfmt-ignore

describe('npm run chaos', () => {
  it('has no findings when storage nodes are killed and paused', async () => {
    const cast = { storage: ['storage-1', 'storage-2'], coordinators: ['coordinator-1'], gateways: ['gateway-1'], newcomer: 'storage-3' }; // oxfmt-ignore
    const size = ['--storage', '2', '--coordinators', '1', '--gateways', '1', '--clients', '8'];
    const seed = seedThat(['kill', 'pause'], cast);
    const results = resultsFolder();
    const run = await chaos(['--minutes', '0.4', '--seed', `${seed}`, '--faults', 'kill,pause', ...size, '--results', results]); // oxfmt-ignore
    expect(run.output).toMatch(/PASS: 64 keys are linearizable/);
    expect(run.output).toMatch(/its store is quorum, safe and noeviction/);
    expect(run.output).toMatch(/^transfers: [1-9]/m);
    expect(run.code).toBe(0);
    const history = linesOf(results, 'history.jsonl');
    expect(history.filter((line) => line.includes('"outcome":"ok"')).length).toBeGreaterThan(500);
    expect(linesOf(results, 'faults.jsonl').join()).toMatch(/storage-1/);
  }, LIMIT_MS); // oxfmt-ignore

  inTurn('pressure', it)('has no findings under overload and memory pressure, and counts their effects', async () => {
    const size = ['--storage', '2', '--coordinators', '1', '--gateways', '1', '--clients', '8'];
    const run = await chaos(['--minutes', '2', '--once', '--seed', '1', '--faults', 'overload,memory', ...size, '--results', resultsFolder()]); // oxfmt-ignore
    expect(run.output).toMatch(/^overload, done .*clients paused at the output limit [1-9]/m);
    expect(run.output).toMatch(/^memory, done .*evictions [1-9].*writes refused with OOM [1-9]/m);
    expect(run.output).toMatch(/PASS: 64 keys are linearizable/);
    expect(run.code).toBe(0);
  }, LIMIT_MS); // oxfmt-ignore

  inTurn('ONE', it)('has no findings when the storage nodes of a store at ONE are killed and paused', async () => {
    const cast = { storage: ['storage-1', 'storage-2'], coordinators: ['coordinator-1'], gateways: ['gateway-1'], newcomer: 'storage-3' }; // oxfmt-ignore
    const size = ['--storage', '2', '--coordinators', '1', '--gateways', '1', '--clients', '8', '--store', 'one'];
    const seed = seedThat(['kill', 'pause'], cast);
    const run = await chaos(['--minutes', '0.4', '--once', '--seed', `${seed}`, '--faults', 'kill,pause', ...size, '--results', resultsFolder()]); // oxfmt-ignore
    expect(run.output).toMatch(/its store is one, available and/);
    expect(run.output).toMatch(/PASS: 64 keys are linearizable/);
    expect(run.code).toBe(0);
  }, LIMIT_MS); // oxfmt-ignore

  it('detects the acknowledged writes that a kill loses without persistence', async () => {
    const cast = { storage: ['storage-1'], coordinators: ['coordinator-1'], gateways: ['gateway-1'], newcomer: 'storage-2' }; // oxfmt-ignore
    const size = ['--storage', '1', '--coordinators', '1', '--gateways', '1', '--clients', '8'];
    const seed = seedThat(['kill'], cast);
    const args = ['--minutes', '0.1', '--seed', `${seed}`, '--faults', 'kill', ...size, '--results', resultsFolder()];
    const run = await chaos(args, { HC_PERSISTENCE: 'false' });
    expect(run.output).toMatch(/is not linearizable/);
    expect(run.output).toMatch(/acknowledged writes are lost|has lost \d+ acknowledged/);
    expect(run.output).toMatch(/Faults at that time:\n +[\d.]+ s to [\d.]+ s: kill storage-1/);
    expect(run.output).toMatch(new RegExp(`To repeat: npm run chaos -- --seed ${seed} --minutes 0.1 --faults kill --storage 1`));
    expect(run.code).toBe(1);
  }, LIMIT_MS); // oxfmt-ignore

  it('refuses to run if a requested fault is unavailable, and names the missing requirement', async () => {
    const run = await chaos(['--faults', 'kill'], { NATS_SERVER: '/nowhere/nats-server' });
    expect(run.output).toMatch(/^chaos: NATS_SERVER: \/nowhere\/nats-server is no program that can be run$/m);
    expect(run.code).toBe(2);
    expect((await chaos(['--faults', 'kill,meteor'])).code).toBe(2);
  }, LIMIT_MS); // oxfmt-ignore
});
