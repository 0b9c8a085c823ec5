/**
 * Reports the commands of a script to the gateway, for MONITOR and HOTKEYS. A report travels among the commands that the
 * gateway runs after the commit, as the RESP array `CALLED database numkeys key... word...`.
 */
import {
  argumentBytes,
  argumentIs,
  argumentText,
  type Command,
  KeyIndexes,
  MONITOR_LIMITS,
  type Request,
  shownWords,
  SLOW_LOG_WORDS,
} from '#libs/commands';
import { latin1Bytes } from '#libs/foundation/kernel';
import { encodeCommand, type ReplyWriter } from '#libs/protocol/resp';

const FIRST_REPORTED_KEY = 3;

export interface CallReport {
  readonly database: number;
  readonly keys: readonly Uint8Array[];
  /** The request as MONITOR shows it. */
  readonly words: readonly string[];
}

const KEYS = new KeyIndexes();

/** The result is valid until the writer is used again. */
export function writeCallReport(out: ReplyWriter, database: number, command: Command, request: Request): Uint8Array {
  const keyCount = command.route === 'gateway' ? 0 : KEYS.find(command, request);
  const words = shownWords(request, MONITOR_LIMITS);
  writeHead(out, database, keyCount, words.length);
  for (let i = 0; i < keyCount; i++) out.bulk(request.buffer, request.offsets[KEYS.at(i)], request.lengths[KEYS.at(i)]);
  for (const word of words) out.bulkText(word);
  return out.written();
}

/** As {@link writeCallReport}, for the commands that had no space for a report. */
export function writeDroppedReport(out: ReplyWriter, database: number, count: number): Uint8Array {
  writeHead(out, database, 0, 2);
  out.bulkText('(dropped)');
  out.bulkText(String(count));
  return out.written();
}

function writeHead(out: ReplyWriter, database: number, keyCount: number, wordCount: number): void {
  out.reset();
  out.arrayHeader(FIRST_REPORTED_KEY + keyCount + wordCount);
  out.bulkText('CALLED');
  out.bulkText(String(database));
  out.bulkText(String(keyCount));
}

/** Reports a destructive command that has succeeded, as `AUDITED database text`. */
export function encodeAuditReport(database: number, text: string): Uint8Array {
  return encodeCommand(['AUDITED', String(database), text].map(latin1Bytes));
}

export function readAuditReport(report: Request): { readonly database: number; readonly command: string } | undefined {
  if (report.count !== 3 || !argumentIs(report, 0, 'audited')) return undefined;
  return { database: Number(argumentText(report, 1)), command: argumentText(report, 2) };
}

/** Reports a costly command for the slow log, as `TIMED microseconds word...`. */
export function encodeTimeReport(ms: number, request: Request): Uint8Array {
  return encodeCommand(
    ['TIMED', String(Math.round(ms * 1000)), ...shownWords(request, SLOW_LOG_WORDS)].map(latin1Bytes),
  );
}

export function readTimeReport(report: Request): { readonly ms: number; readonly words: string[] } | undefined {
  if (report.count < 3 || !argumentIs(report, 0, 'timed')) return undefined;
  const words = Array.from({ length: report.count - 2 }, (_, i) => argumentText(report, i + 2));
  return { ms: Number(argumentText(report, 1)) / 1000, words };
}

/** Returns undefined if the command is not a report. Only a monitor needs the words after the command's name. */
export function readCallReport(command: Request, withWords: boolean): CallReport | undefined {
  if (command.count <= FIRST_REPORTED_KEY || !argumentIs(command, 0, 'called')) return undefined;
  const firstWord = Math.min(FIRST_REPORTED_KEY + Number(argumentText(command, 2)), command.count);
  const keys: Uint8Array[] = [];
  const words: string[] = [];
  for (let i = FIRST_REPORTED_KEY; i < firstWord; i++) keys.push(argumentBytes(command, i));
  const end = withWords ? command.count : Math.min(firstWord + 1, command.count);
  for (let i = firstWord; i < end; i++) words.push(argumentText(command, i));
  return { database: Number(argumentText(command, 1)), keys, words };
}
