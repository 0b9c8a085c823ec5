// Why a process did not become ready, from what it has written: services end with a line for each fault, which says what to do.
import { flagHint } from './cluster-waiting.mjs';

/** What services begin those lines with (libs/server/service/src/run-service.ts). */
const FAULT = 'hypercache: ';
const STACK_LINE = /^\s+at /;
const LINES_SHOWN = 5;
/** Faults are whole sentences with advice at their end; other lines may be anything. */
const LINE_CHARS = 300;
const FAULT_CHARS = 1_000;

/**
 * To follow on what has happened.
 * @param {string} logFile
 * @param {string} log what it holds since the process started
 */
export function failureText(logFile, log) {
  const lines = log.split('\n').filter((line) => line.trim() !== '' && !STACK_LINE.test(line));
  if (lines.length === 0) return `; ${logFile} has nothing of it: it had not begun to log, as on a busy machine`;
  const faults = lines.filter((line) => line.startsWith(FAULT)).map((line) => line.slice(FAULT.length));
  if (faults.length > 0) {
    const text = faults.join('\n  ').slice(0, FAULT_CHARS);
    return `: ${text}${flagHint(text)}\n  (log: ${logFile})`;
  }
  const shown = lines.slice(-LINES_SHOWN).map((line) => `  ${line.slice(0, LINE_CHARS)}`);
  const text = shown.join('\n');
  return `; ${logFile} ends with\n${text}${flagHint(text)}`;
}
