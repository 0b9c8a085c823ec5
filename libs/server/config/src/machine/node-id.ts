/**
 * Keeps a node's id stable across restarts. The id is the configured one, else the one in the data folder, else one
 * built from role and host name and then saved there. The file takes precedence over the host name because a container
 * gets a new host name each time it is created, while its volume stays.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join } from 'node:path';
import { isSubjectToken } from '#libs/protocol/wire';
import { ConfigError, notAllowed } from '../schema/config-error.js';
import type { HyperCacheConfig, Role } from '../sections/hypercache-config.js';
import { errorCode, reasonOf } from '../sources/system-error.js';

const FILE_NAME = 'node-id';
export const MAX_NODE_ID_LENGTH = 64;

/** Returns the node id. Throws ConfigError if the file holds an invalid id or cannot be written. */
export function resolveNodeId(config: HyperCacheConfig, role: Role, host: string = hostname()): string {
  if (config.cluster.nodeId !== '') return config.cluster.nodeId;
  const byHost = `${role}-${host.replace(/[^A-Za-z0-9_-]/g, '-')}`;
  if (role === 'gateway' && config.network.reusePort) {
    // Gateways on one port have the same host name and often the same folder, but never the same admin port.
    const suffix = `-${config.network.adminPort || `p${process.pid}`}`;
    return byHost.slice(0, MAX_NODE_ID_LENGTH - suffix.length) + suffix;
  }
  if (config.origin.isDiskless) return byHost.slice(0, MAX_NODE_ID_LENGTH);
  const file = join(config.persistence.dataDir, FILE_NAME);
  const kept = readIfPresent(file);
  if (kept !== undefined) {
    if (isSubjectToken(kept)) return kept;
    throw new ConfigError([notAllowed(file, kept, '1 to 64 letters, digits, "-" and "_", or remove the file')]);
  }
  const made = byHost.slice(0, MAX_NODE_ID_LENGTH);
  write(config.persistence.dataDir, file, made);
  return made;
}

function readIfPresent(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined;
    throw unusable(file, error);
  }
}

function write(folder: string, file: string, nodeId: string): void {
  try {
    makeFolder(folder);
    writeFileSync(file, `${nodeId}\n`, { flush: true });
  } catch (error) {
    throw unusable(file, error);
  }
}

/**
 * Like `mkdirSync` with `recursive`, which hangs in Node 24 if a parent cannot hold folders but reports "not found", as
 * below /proc.
 */
function makeFolder(folder: string): void {
  if (existsSync(folder)) return;
  const parent = dirname(folder);
  if (parent !== folder) makeFolder(parent);
  try {
    mkdirSync(folder);
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw error;
  }
}

function unusable(file: string, error: unknown): ConfigError {
  return new ConfigError([
    `persistence.data_dir: ${file} cannot be used: ${reasonOf(error)}; use a folder that this process may write (HC_DATA_DIR) or set HC_NODE_ID`,
  ]);
}
