/** The functions of APPLY and FILTER. */
import { SEARCH_BOUNDS, SearchError } from '../bounds.js';
import { metersBetween, parsePoint } from '../language/points.js';
import { changeCase, SPACES, stripped } from '../language/text.js';
import { numberText, toNumber, type Value } from '../values.js';
import { dateOf, DAY_SECONDS, formatTime, MAX_SECONDS, parseTime, startOfMonth } from './calendar.js';

type Definition = readonly [leastArguments: number, mostArguments: number, run: (...values: Value[]) => Value];

const MAX_FORMAT_ARGUMENTS = 32;
const MAX_SPLIT_PARTS = 1024;
/** The weekday of 1 January 1970. */
const THURSDAY = 4;

export const FUNCTIONS: ReadonlyMap<string, Definition> = new Map(
  Object.entries<Definition>({
    abs: ofNumber(Math.abs),
    ceil: ofNumber(Math.ceil),
    floor: ofNumber(Math.floor),
    exp: ofNumber(Math.exp),
    log: ofNumber(Math.log),
    log2: ofNumber(Math.log2),
    sqrt: ofNumber(Math.sqrt),
    exists: [1, 1, (value) => Number(value !== null)],
    to_number: [1, 1, asNumber],
    to_str: [1, 1, shown],
    lower: [1, 1, (value) => (typeof value === 'string' ? changeCase(value) : null)],
    upper: [1, 1, (value) => (typeof value === 'string' ? changeCase(value, 'toUpperCase') : null)],
    strlen: [1, 1, (value) => asText(value).length],
    startswith: [2, 2, (value, start) => Number(asText(value).startsWith(asText(start)))],
    contains: [2, 2, (value, part) => occurrences(asText(value), asText(part))],
    substr: [3, 3, (value, offset, count) => substring(asText(value), asNumber(offset), asNumber(count))],
    format: [1, MAX_FORMAT_ARGUMENTS, format],
    split: [
      1,
      3,
      (value, separators = ',', padding = SPACES) => split(asText(value), asText(separators), asText(padding)),
    ],
    geodistance: [2, 4, geodistance],
    minute: ofTime((seconds) => seconds - (seconds % 60)),
    hour: ofTime((seconds) => seconds - (seconds % 3600)),
    day: ofTime((seconds) => seconds - (seconds % DAY_SECONDS)),
    month: ofTime((seconds) => startOfMonth(dateOf(seconds).Y, dateOf(seconds).m)),
    year: ofTime((seconds) => dateOf(seconds).Y),
    monthofyear: ofTime((seconds) => dateOf(seconds).m - 1),
    dayofmonth: ofTime((seconds) => dateOf(seconds).d),
    dayofweek: ofTime((seconds) => (Math.floor(seconds / DAY_SECONDS) + THURSDAY) % 7),
    dayofyear: ofTime((seconds) => Math.floor((seconds - startOfMonth(dateOf(seconds).Y, 1)) / DAY_SECONDS)),
    timefmt: [1, 2, timefmt],
    parsetime: [2, 2, (value, pattern) => parseTime(asText(value), asText(pattern))],
  }),
);

export function asNumber(value: Value): number {
  const number = toNumber(value);
  if (number === undefined) throw new SearchError('ERR Could not convert value to a number');
  return number;
}

function asText(value: Value): string {
  if (typeof value !== 'string') throw new SearchError('ERR Invalid type for an argument: expected a string');
  if (value.length <= SEARCH_BOUNDS.maxFieldBytes) return value;
  throw new SearchError(`ERR a string in an expression has at most ${SEARCH_BOUNDS.maxFieldBytes} bytes`);
}

function shown(value: Value): string {
  return typeof value === 'number' ? numberText(value) : asText(value ?? '(null)');
}

function ofNumber(compute: (value: number) => number): Definition {
  return [1, 1, (value) => compute(toNumber(value) ?? NaN)];
}

function ofTime(compute: (seconds: number) => number): Definition {
  const run = (value: Value): Value => {
    const seconds = toNumber(value) ?? NaN;
    return seconds >= 0 && seconds < MAX_SECONDS ? compute(Math.floor(seconds)) : null;
  };
  return [1, 1, run];
}

function timefmt(value: Value, pattern: Value = '%FT%TZ'): Value {
  const text = asText(pattern);
  const seconds = Math.trunc(toNumber(value) ?? NaN);
  return Math.abs(seconds) < MAX_SECONDS && text !== '' ? formatTime(seconds, text) : null;
}

function occurrences(text: string, part: string): number {
  return part === '' ? text.length + 1 : text.split(part).length - 1;
}

/** A negative offset counts from the end, and a negative count leaves out that many bytes at the end. */
function substring(text: string, offset: number, count: number): string {
  return offset < -text.length ? '' : text.slice(offset).slice(0, count);
}

function format(pattern: Value, ...values: Value[]): string {
  return asText(pattern).replaceAll(/%[^]?/g, (specifier) => {
    if (specifier === '%%') return '%';
    if (specifier === '%s' && values.length > 0) return shown(values.shift()!);
    throw new SearchError('ERR format takes only %s, with one argument for each');
  });
}

function split(text: string, separators: string, padding: string): Value {
  const [first, ...others] = new Set(separators);
  const parts = others
    .reduce((joined, other) => joined.replaceAll(other, () => first), text)
    .split(first, MAX_SPLIT_PARTS + 1);
  if (parts.length > MAX_SPLIT_PARTS) throw new SearchError(`ERR split returns at most ${MAX_SPLIT_PARTS} parts`);
  const characters = [...new Set(padding)].join('');
  return parts.map((part) => stripped(part, characters)).filter((part) => part !== '');
}

/** Each point is one string or two numbers. The result is in meters, to the centimeter. */
function geodistance(...values: Value[]): number {
  const numbers = values.map(shown).join().split(/[ ,]+/, 5);
  const [from, to] = [parsePoint(numbers.slice(0, 2).join()), parsePoint(numbers.slice(2).join())];
  return from && to ? Math.round(metersBetween(from, to) * 100) / 100 : NaN;
}
