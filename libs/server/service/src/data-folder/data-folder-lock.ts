/**
 * Prevents two processes from writing to one data folder, with a lock file that names its holder. A killed process
 * leaves the file behind, so the lock counts only while that exact process is alive: the same boot, process id and
 * start time. Processes in other containers are indistinguishable from dead ones.
 */
import { mkdirSync, readFileSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FolderVolume } from '#libs/adapters/disk-files';
import { StartError } from '../listeners/ports.js';

const FILE_NAME = 'process.lock';
/** Other processes may take or release the lock concurrently, so locking is tried this many times. */
const ATTEMPTS = 4;
/** The ballast that is released for the lock file on a full disk. */
const LOCK_BYTES = 64 * 1024;
/**
 * The index of the start time, field 22 of /proc/<pid>/stat, among the fields after the command name, which may contain
 * spaces.
 */
const START_FIELD = 22 - 3;

/** Locks the folder and returns a function that unlocks it. Throws StartError if another process holds the lock. */
export function lockDataFolder(folder: string): () => void {
  const path = join(folder, FILE_NAME);
  const own = identityOf(process.pid);
  mkdirSync(folder, { recursive: true });
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    try {
      writeFileSync(path, own, { flag: 'wx' });
      return () => release(path, own);
    } catch (error) {
      if (codeOf(error) === 'ENOSPC' && attempt < ATTEMPTS - 1) releaseSpace(folder);
      else if (codeOf(error) !== 'EEXIST') throw error;
    }
    const holder = read(path);
    const pid = Number.parseInt(holder, 10);
    if (Number.isInteger(pid) && pid > 0 && isAlive(pid) && identityOf(pid) === holder) {
      throw new StartError(
        `persistence.data_dir: ${folder} is in use by the process ${pid}: stop that one, or give this one a folder of its own (HC_DATA_DIR)`,
      );
    }
    release(path, holder);
  }
  throw new StartError(`persistence.data_dir: ${path} cannot be taken, since other processes take it at the same time`);
}

function releaseSpace(folder: string): void {
  const volume = new FolderVolume(folder);
  volume.resizeBallast(Math.max(0, volume.ballastBytes - LOCK_BYTES));
}

function release(path: string, holder: string): void {
  if (read(path) !== holder) return;
  try {
    unlinkSync(path);
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
}

/** Returns an empty string if the file does not exist. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (!isMissing(error)) throw error;
    return '';
  }
}

/** Returns the process id, its start time and the boot id. Without /proc, it returns only the process id. */
function identityOf(pid: number): string {
  const stat = read(`/proc/${pid}/stat`);
  const began = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[START_FIELD] ?? '';
  return `${pid} ${began} ${read('/proc/sys/kernel/random/boot_id').trim()}\n`;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}

function isMissing(error: unknown): boolean {
  const code = codeOf(error);
  return code === 'ENOENT' || code === 'ESRCH';
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}
