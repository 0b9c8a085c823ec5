/**
 * The sanity check that data survives a restart. One run writes marker keys and describes them in a file. The operator
 * restarts what should be tested, and a second run verifies the markers.
 */
import { randomBytes } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import type { RespClient } from '#libs/tools/client';
import { readPlacement } from '../admin/cluster-state.js';
import type { Check } from './check.js';
import type { SanityOptions } from './sanity-options.js';

interface MarkerFile {
  /** A random part of the markers' keys and values. */
  readonly run: string;
  /** The process of each storage node. Empty if the gateway's release does not report them. */
  readonly incarnations: Readonly<Record<string, string>>;
}

/** Enough keys to reach every partition, with high probability. */
const MARKER_COUNT = 2_000;
/** Markers that are never verified expire. */
const MARKER_TTL_SECONDS = 7 * 86_400;

export function markerChecks({ verifyMarkers: verifyPath, writeMarkers: writePath }: SanityOptions): Check[] {
  const checks: Check[] = [];
  if (verifyPath !== undefined) {
    checks.push({ name: 'data survives a restart', run: ({ gateways }) => verifyMarkers(gateways[0], verifyPath) });
  }
  if (writePath !== undefined) {
    checks.push({ name: 'restart markers', run: ({ gateways }) => writeMarkers(gateways[0], writePath) });
  }
  return checks;
}

async function writeMarkers(gateway: RespClient, path: string): Promise<string> {
  const file: MarkerFile = { run: randomBytes(8).toString('hex'), incarnations: await incarnationsAt(gateway) };
  await writeFile(path, `${JSON.stringify(file)}\n`, { flag: 'wx' }).catch(({ code }: NodeJS.ErrnoException) => {
    throw new Error(code === 'EEXIST' ? `${path} already exists` : `${path} cannot be created (${code})`);
  });
  try {
    await Promise.all(
      keysOf(file).map((key) => gateway.run('SET', key, valueOf(key), 'EX', String(MARKER_TTL_SECONDS))),
    );
  } catch (error) {
    // A later run would report the markers that were never written as lost.
    await rm(path);
    throw error;
  }
  return `${MARKER_COUNT} written; restart storage nodes, then run sanity --verify-markers ${path}`;
}

/** The markers and the file are removed only if the check passes, so that a failed check can be repeated. */
async function verifyMarkers(gateway: RespClient, path: string): Promise<string> {
  const file = await readMarkerFile(path);
  const keys = keysOf(file);
  const values = await Promise.all(keys.map((key) => gateway.run('GET', key)));
  const lost = keys.filter((key, index) => values[index] !== valueOf(key));
  if (lost.length > 0)
    throw new Error(`${lost.length} of ${keys.length} markers are missing or changed, such as ${lost[0]}`);
  const current = await incarnationsAt(gateway);
  const nodes = Object.keys(file.incarnations);
  const restarted = nodes.filter((id) => current[id] !== file.incarnations[id]);
  if (Object.keys(current).length === 0 || restarted.length === 0)
    throw new Error('no storage node has restarted since the markers were written');
  await Promise.all(keys.map((key) => gateway.run('DEL', key)));
  await rm(path);
  return `all ${keys.length} markers are intact; restarted or replaced: ${restarted.join(', ')}`;
}

async function readMarkerFile(path: string): Promise<MarkerFile> {
  const text = await readFile(path, 'utf8').catch(({ code }: NodeJS.ErrnoException) => {
    throw new Error(`${path} cannot be read (${code})`);
  });
  try {
    const { run, incarnations } = JSON.parse(text);
    if (/^[0-9a-f]{16}$/.test(run) && typeof incarnations === 'object' && incarnations !== null)
      return { run, incarnations };
  } catch {
    // Reported below, like any other content.
  }
  throw new Error(`${path} was not written by --write-markers`);
}

async function incarnationsAt(gateway: RespClient): Promise<Record<string, string>> {
  const storageNodes = (await readPlacement(gateway)).members.filter(({ role }) => role === 'storage-node');
  return Object.fromEntries(
    storageNodes.flatMap(({ id, incarnation }) => (incarnation === null ? [] : [[id, incarnation]])),
  );
}

function keysOf({ run }: MarkerFile): string[] {
  return Array.from({ length: MARKER_COUNT }, (_, index) => `sanity:${run}:marker:${index}`);
}

function valueOf(key: string): string {
  return `value of ${key}`;
}
