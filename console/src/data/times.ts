import { parseTime } from './shared.js';

const DATE = /^\d{4}-\d\d-\d\d$/;
const TIME_WITHOUT_ZONE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?$/i;

/**
 * Converts a typed time for the gateway. The console shows local times, but the gateway reads a time without a zone as UTC,
 * so such a time becomes Unix milliseconds. A date stands for the start of its day, or with `isEnd` for its end so far.
 */
export function timeArgument(typed: string, isEnd = false): string {
  const text = typed.trim();
  const isDate = DATE.test(text);
  const local = isDate ? `${text}T${isEnd ? '23:59:59.999' : '00:00'}` : text;
  // Date.parse would read 30 February as a day in March.
  if (!TIME_WITHOUT_ZONE.test(local) || parseTime(local, 0) === undefined) return text;
  const ms = Date.parse(local.replace(/[t ]/, 'T').replace(',', '.'));
  return isDate && isEnd && ms > Date.now() ? 'now' : String(Math.max(0, ms));
}
