/** Unix times in seconds as UTC dates, and their text in the formats of strftime. */
import { quoted, unsupported } from '../bounds.js';

export const DAY_SECONDS = 86_400;
/** The start of the year 10000. */
export const MAX_SECONDS = 253_402_300_800;
const MONTH_STARTS = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334];
const DIGITS = { Y: 4, m: 2, d: 2, H: 2, M: 2, S: 2 } as const;

/** The parts of a date by their letters in a format. Months and days start at 1. */
type DateParts = Record<keyof typeof DIGITS, number>;

function leapDaysThrough(year: number): number {
  return Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400);
}

export function startOfMonth(year: number, month: number): number {
  const leapDays = leapDaysThrough(month > 2 ? year : year - 1) - leapDaysThrough(1969);
  return (365 * (year - 1970) + leapDays + MONTH_STARTS[month - 1]) * DAY_SECONDS;
}

export function dateOf(seconds: number): DateParts {
  let year = 1971 + Math.floor(seconds / DAY_SECONDS / 365.2425);
  while (startOfMonth(year, 1) > seconds) year--;
  let month = 12;
  while (startOfMonth(year, month) > seconds) month--;
  const units = (length: number): number => Math.floor((seconds - startOfMonth(year, month)) / length);
  return { Y: year, m: month, d: units(DAY_SECONDS) + 1, H: units(3600) % 24, M: units(60) % 60, S: units(1) % 60 };
}

/** Splits a format into literal text and the letters of date parts. */
function piecesOf(format: string): (string | { readonly letter: keyof DateParts })[] {
  return (format.match(/%[^]?|[^%]+/g) ?? []).flatMap((piece) => {
    if (piece[0] !== '%') return piece;
    if (piece === '%%') return '%';
    if (piece === '%F' || piece === '%T') return piecesOf(piece === '%F' ? '%Y-%m-%d' : '%H:%M:%S');
    if (piece[1] in DIGITS) return { letter: piece[1] as keyof DateParts };
    throw unsupported(`the time format ${quoted(piece)}`);
  });
}

export function formatTime(seconds: number, format: string): string {
  const date = dateOf(seconds);
  return piecesOf(format)
    .map((piece) =>
      typeof piece === 'string' ? piece : String(date[piece.letter]).padStart(DIGITS[piece.letter], '0'),
    )
    .join('');
}

export function parseTime(text: string, format: string): number | null {
  // Omitted parts are those of a zeroed `struct tm`, as in Redis.
  const date: DateParts = { Y: 1900, m: 1, d: 0, H: 0, M: 0, S: 0 };
  let at = 0;
  for (const piece of piecesOf(format)) {
    const expected = typeof piece === 'string' ? piece : /^\d+/.exec(text.slice(at, at + DIGITS[piece.letter]))?.[0];
    if (expected === undefined || !text.startsWith(expected, at)) return null;
    if (typeof piece !== 'string') date[piece.letter] = Number(expected);
    at += expected.length;
  }
  if (date.m < 1 || date.m > 12 || date.d > 31 || date.H > 23 || date.M > 59 || date.S > 61) return null;
  return startOfMonth(date.Y, date.m) + (date.d - 1) * DAY_SECONDS + date.H * 3600 + date.M * 60 + date.S;
}
