/** Finds the programs of the selected subjects. */
import { resolve } from 'node:path';
import { UsageError } from '../lib/flags.js';
import { isExecutable, searchProgram, versionOf } from '../lib/programs.js';
import { peerOf, type Peer, type SubjectName, type Versions } from './subject-names.js';

export type PeerPaths = Readonly<Partial<Record<Peer, string>>>;

export interface FoundPeers {
  /** The selected subjects whose programs exist. */
  readonly subjects: readonly SubjectName[];
  readonly paths: PeerPaths;
  readonly versions: Versions;
  /** One line for each missing program. */
  readonly skipped: readonly string[];
}

const SOURCES: Readonly<Record<Peer, { readonly program: string; readonly variable: string }>> = {
  valkey: { program: 'valkey-server', variable: 'VALKEY_SERVER' },
  redis: { program: 'redis-server', variable: 'REDIS_8_SERVER' },
  memcached: { program: 'memcached', variable: 'MEMCACHED_SERVER' },
};

/** A flag takes precedence over the environment variable, and that over the PATH. A path that is given must exist. */
function pathOf(peer: Peer, flag: string | undefined): string | undefined {
  const { program, variable } = SOURCES[peer];
  const given = flag ?? (process.env[variable] || undefined);
  if (given === undefined) return searchProgram(program);
  if (isExecutable(given)) return resolve(given);
  throw new UsageError(`${flag === undefined ? `${variable}=` : `--${peer} `}${given}: no such program`);
}

export async function findPeers(selected: readonly SubjectName[], flags: PeerPaths): Promise<FoundPeers> {
  const paths: Partial<Record<Peer, string>> = {};
  const versions: Record<string, string> = {};
  const skipped: string[] = [];
  for (const peer of new Set(selected.flatMap((subject) => peerOf(subject) ?? []))) {
    const { program, variable } = SOURCES[peer];
    const path = pathOf(peer, flags[peer]);
    if (path === undefined) {
      skipped.push(`Skipping ${peer}: ${program} is not on the PATH. Give its path with --${peer} or ${variable}.`);
      continue;
    }
    paths[peer] = path;
    versions[peer] = await versionOf(program, path);
  }
  const subjects = selected.filter((subject) => {
    const peer = peerOf(subject);
    return peer === undefined || peer in paths;
  });
  return { subjects, paths, versions, skipped };
}
