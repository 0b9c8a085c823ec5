/** Reads from the log of a process why it is not ready. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

/** The prefix of the lines with which a service explains a failed start (see run-service.ts). */
const ERROR_PREFIX = 'hypercache: ';
const STACK_LINE = /^\s+at /;
const WARNING_LEVELS = ['WARN', 'ERROR'];
const MAX_LINES_SHOWN = 5;
const MAX_LINE_CHARS = 300;
/** Longer than other lines, because a service's error ends with advice. */
const MAX_ERROR_CHARS = 1_000;
const MAX_WARNING_CHARS = 600;
const MAX_TAIL_BYTES = 64 * 1024;

function readTail(file: string, offset: number): string {
  const handle = openSync(file, 'r');
  try {
    const { size } = fstatSync(handle);
    const start = Math.max(offset, size - MAX_TAIL_BYTES);
    const bytes = Buffer.alloc(Math.max(0, size - start));
    return bytes.toString('utf8', 0, readSync(handle, bytes, 0, bytes.length, start));
  } finally {
    closeSync(handle);
  }
}

interface LogLine {
  readonly level: string;
  readonly component: string;
  readonly message: unknown;
  readonly details?: { readonly doneBytes?: number };
}

function lastLine(logFile: string, offset: number, matches: (line: LogLine) => boolean): LogLine | undefined {
  for (const text of readTail(logFile, offset).split('\n').reverse()) {
    try {
      const line = JSON.parse(text) as LogLine;
      if (matches(line)) return line;
    } catch {
      // The line is truncated, or nats-server wrote it.
    }
  }
  return undefined;
}

/** The message of the last warning or error that was logged after `offset` bytes. */
export function lastWarning(logFile: string, offset = 0): string | undefined {
  const line = lastLine(logFile, offset, ({ level }) => WARNING_LEVELS.includes(level));
  return line && String(line.message).slice(0, MAX_WARNING_CHARS);
}

/** How many bytes of its event log a storage node has last reported as read (see log-opening.ts). */
export function lastRecoveredBytes(logFile: string, offset: number): number | undefined {
  const isReport = ({ component, details }: LogLine): boolean =>
    component === 'PERSISTENCE' && details?.doneBytes !== undefined;
  return lastLine(logFile, offset, isReport)?.details?.doneBytes;
}

/** Services name their own settings. Returns lines that name the matching flags of the cluster command, if there is one. */
export function flagHint(text: string, clusterCommand: string | undefined): string {
  if (clusterCommand === undefined) return '';
  const hints = [
    ['cluster.name', `cluster.name is --name of ${clusterCommand}`],
    ['CLUSTER FORGET <coordinator>', `--coordinators of ${clusterCommand} says how many are started`],
  ];
  return hints.map(([trigger, hint]) => (text.includes(trigger) ? `\n  (${hint})` : '')).join('');
}

/** Continues a sentence such as "storage-1 ended before it was ready" with the reason. `log` is the output since the last start. */
export function failureText(logFile: string, log: string, clusterCommand?: string): string {
  const lines = log.split('\n').filter((line) => line.trim() !== '' && !STACK_LINE.test(line));
  if (lines.length === 0) return `; ${logFile} has nothing of it: it had not begun to log, as on a busy machine`;
  const errors = lines.filter((line) => line.startsWith(ERROR_PREFIX)).map((line) => line.slice(ERROR_PREFIX.length));
  if (errors.length > 0) {
    const text = errors.join('\n  ').slice(0, MAX_ERROR_CHARS);
    return `: ${text}${flagHint(text, clusterCommand)}\n  (log: ${logFile})`;
  }
  const tail = lines
    .slice(-MAX_LINES_SHOWN)
    .map((line) => `  ${line.slice(0, MAX_LINE_CHARS)}`)
    .join('\n');
  return `; ${logFile} ends with\n${tail}${flagHint(tail, clusterCommand)}`;
}
