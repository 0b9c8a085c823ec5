/** Reads the resource usage of processes from Linux's /proc. On other systems, it is unknown. */
import { readFileSync } from 'node:fs';

/** Milliseconds in a tick of /proc: USER_HZ is 100 on every architecture that Node runs on. */
const TICK_MS = 10;
/**
 * Indexes of the fields after the command name in /proc/<pid>/stat. In proc(5), the first of them is field 3 and utime
 * is field 14.
 */
const UTIME = 11;
const STIME = 12;
const CUTIME = 13;
const CSTIME = 14;

export interface CpuTimes {
  /** The user and system time of all threads of the process. */
  readonly ownMs: number;
  /** The time of its children that have exited and been waited for. */
  readonly childrenMs: number;
}

/** Parses /proc/<pid>/stat. The command name may contain spaces and parentheses. */
export function parseStat(text: string): CpuTimes {
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const ticks = (...positions: number[]): number => positions.reduce((sum, at) => sum + Number(fields[at]), 0);
  const times = { ownMs: TICK_MS * ticks(UTIME, STIME), childrenMs: TICK_MS * ticks(CUTIME, CSTIME) };
  if (!Number.isFinite(times.ownMs + times.childrenMs)) throw new Error('not the text of a stat file');
  return times;
}

/** Returns the resident bytes from the text of /proc/<pid>/status. */
export function parseResidentBytes(text: string): number {
  const line = /^VmRSS:\s*(\d+) kB$/m.exec(text);
  if (line === null) throw new Error('no resident size');
  return Number(line[1]) * 1024;
}

/**
 * Returns the bytes submitted for writing to disks, including those of exited children, from the text of
 * /proc/<pid>/io.
 */
export function parseWrittenBytes(text: string): number {
  const line = /^write_bytes: (\d+)$/m.exec(text);
  if (line === null) throw new Error('no written bytes');
  return Number(line[1]);
}

function readOptional<T>(path: string, parse: (text: string) => T): T | undefined {
  try {
    return parse(readFileSync(path, 'utf8'));
  } catch {
    return undefined;
  }
}

/** Undefined for a process that does not exist, and off Linux. */
export const cpuTimes = (pid: number | 'self'): CpuTimes | undefined => readOptional(`/proc/${pid}/stat`, parseStat);

export const residentBytes = (pid: number): number | undefined =>
  readOptional(`/proc/${pid}/status`, parseResidentBytes);

/** Counts the processes that the main thread has started, too. Pages that they share count in each. */
export function residentBytesWithChildren(pid: number): number {
  const children = readOptional(`/proc/${pid}/task/${pid}/children`, (text) => text.match(/\d+/g)) ?? [];
  return [pid, ...children.map(Number)].reduce((sum, each) => sum + (residentBytes(each) ?? 0), 0);
}

export const peakResidentBytes = (pid: number): number | undefined =>
  readOptional(`/proc/${pid}/status`, (text) => Number(/^VmHWM:\s*(\d+) kB$/m.exec(text)?.[1] ?? 0) * 1024);

/** Also undefined if /proc is not readable. Writes to an in-memory file system are not counted. */
export const writtenBytes = (pid: number): number | undefined => readOptional(`/proc/${pid}/io`, parseWrittenBytes);
