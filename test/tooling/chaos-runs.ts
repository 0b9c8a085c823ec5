// Runs `npm run chaos` as a process, chooses seeds for short runs, and checks a run with kills and pauses.
import { spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Cast, episodesOf } from '../../chaos/nemesis/draw-episode.js';
import { Episode, FaultKind } from '../../chaos/nemesis/fault.js';
import { ensureBuilt, FEW_PARTITIONS, temporaryFolder } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';

export const LIMIT_MS = 240_000;
/** The total of calm periods, faults and their delays, excluding the time that restarts take. */
const EARLY_MS = 6_000;

interface Run {
  readonly code: number | null;
  readonly output: string;
}

export function chaos(args: readonly string[], environment: Readonly<Record<string, string>> = {}): Promise<Run> {
  ensureBuilt();
  const child = spawn(process.execPath, [join(ROOT, 'scripts/chaos.mjs'), ...args], {
    env: { ...process.env, ...FEW_PARTITIONS, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, output })));
}

/** Returns a function that creates a folder for the results of a run. The folders are removed after the calling file. */
export function resultsFolders(): () => string {
  const folders: string[] = [];
  afterAll(() => folders.forEach((folder) => rmSync(folder, { recursive: true, force: true })));
  return () => {
    const folder = temporaryFolder();
    folders.push(folder);
    return folder;
  };
}

/**
 * Returns the first seed that soon hits the storage node with each of these kinds, and never several processes at once.
 * No restart precedes a hit, because a busy machine can need a whole short run for it.
 */
export function seedThat(kinds: readonly FaultKind[], cast: Cast): number {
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

const linesOf = (folder: string, file: string): string[] =>
  readFileSync(join(folder, file), 'utf8').trimEnd().split('\n'); // oxfmt-ignore

/** Kills and pauses processes for 24 s. With `--once`, the run ends before a gateway is killed for the transfers. */
export async function expectCleanRun(results: string, ...flags: string[]): Promise<void> {
  const cast = { storage: ['storage-1', 'storage-2'], coordinators: ['coordinator-1'], gateways: ['gateway-1'], newcomer: 'storage-3' }; // oxfmt-ignore
  const size = ['--storage', '2', '--coordinators', '1', '--gateways', '1', '--clients', '8'];
  const seed = seedThat(['kill', 'pause'], cast);
  const run = await chaos(['--minutes', '0.4', ...flags, '--seed', `${seed}`, '--faults', 'kill,pause', ...size, '--results', results]); // oxfmt-ignore
  expect(run.output).toMatch(/PASS: 68 keys are linearizable/);
  expect(run.output).toMatch(/its store is quorum, safe and noeviction/);
  expect(run.output).toMatch(/^transfers: [1-9]/m);
  expect(run.code).toBe(0);
  const history = linesOf(results, 'history.jsonl');
  expect(history.filter((line) => line.includes('"outcome":"ok"')).length).toBeGreaterThan(500);
  expect(linesOf(results, 'faults.jsonl').join()).toMatch(/storage-1/);
}
