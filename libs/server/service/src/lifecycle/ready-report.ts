/** Reports that a service is ready: one log line, and a file for the process that started it. */
import { renameSync, writeFileSync } from 'node:fs';
import type { ServiceContext } from '../service-context.js';

/** A service serves on a full disk, and writes its ready file once there is space. */
const FULL_DISK_RETRY_MS = 250;

export interface ReadyReport {
  readonly role: string;
  readonly nodeId: string;
  readonly pid: number;
  /** The listening ports. A port is 0 if the service does not listen on it. */
  readonly respPort: number;
  readonly httpPort: number;
  readonly adminPort: number;
}

export function readyReport({ role, nodeId, endpoints }: ServiceContext, pid: number): ReadyReport {
  const { respPort, httpPort, adminPort } = endpoints;
  return { role, nodeId, pid, respPort, httpPort, adminPort };
}

/** Writes the file atomically, because another process polls for it. */
export function writeReadyFile(file: string, report: ReadyReport): void {
  const temporary = `${file}.${report.pid}.tmp`;
  try {
    writeFileSync(temporary, `${JSON.stringify(report)}\n`);
    renameSync(temporary, file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOSPC' && code !== 'EDQUOT') throw error;
    setTimeout(() => writeReadyFile(file, report), FULL_DISK_RETRY_MS).unref();
  }
}
