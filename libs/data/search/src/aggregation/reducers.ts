/** The reducers of GROUPBY. All are exact, because the gateway has every row of a group. */
import { quoted, unsupported } from '../bounds.js';
import { propertyName, readSortKey } from '../language/requests.js';
import { unknownArgument, WordReader } from '../language/word-reader.js';
import { compareValues, identityOf, type Row, toNumber, type Value } from '../values.js';

export type Reducer = (rows: readonly Row[]) => Value;

const OF_VALUES = new Map<string, (values: Value[]) => Value>([
  ['SUM', (values) => sum(numbersOf(values))],
  ['MIN', (values) => numbersOf(values).reduce((a, b) => Math.min(a, b), Infinity)],
  ['MAX', (values) => numbersOf(values).reduce((a, b) => Math.max(a, b), -Infinity)],
  ['AVG', (values) => mean(numbersOf(values))],
  ['STDDEV', (values) => deviation(numbersOf(values))],
  ['COUNT_DISTINCT', (values) => distinct(values).length],
  ['COUNT_DISTINCTISH', (values) => distinct(values).length],
  ['TOLIST', (values) => distinct(values.flatMap((value) => value))],
]);

/** Calls `use` with each property that the reducer reads. */
export function parseReducer(name: string, words: readonly string[], use: (name: string) => void): Reducer {
  const reader = new WordReader(words);
  const reducer = readReducer(name, reader, use);
  if (!reader.isDone) throw unknownArgument(reader.word(name));
  return reducer;
}

function readReducer(name: string, reader: WordReader, use: (name: string) => void): Reducer {
  if (name === 'COUNT') return (rows) => rows.length;
  const reduce = OF_VALUES.get(name);
  if (reduce === undefined && name !== 'QUANTILE' && name !== 'FIRST_VALUE')
    throw unsupported(`the reducer ${quoted(name)}`);
  const property = propertyName(reader.word(name));
  use(property);
  const valueOf = (row: Row): Value => row.get(property) ?? null;
  if (reduce !== undefined) return (rows) => reduce(rows.map(valueOf));
  if (name === 'QUANTILE') {
    const share = reader.number(name, 0, 1);
    return (rows) => quantile(numbersOf(rows.map(valueOf)), share);
  }
  if (!reader.accept('BY')) return (rows) => valueOf(rows[0]);
  const by = readSortKey(reader);
  use(by.name);
  const earlier = (a: Row, b: Row): Row =>
    compareValues(b.get(by.name) ?? null, a.get(by.name) ?? null, by.isDescending) < 0 ? b : a;
  return (rows) => valueOf(rows.reduce(earlier));
}

function numbersOf(values: readonly Value[]): number[] {
  return values.map(toNumber).filter((value) => value !== undefined);
}

function distinct(values: readonly Value[]): Value[] {
  return [...new Map(values.map((value) => [identityOf(value), value])).values()].filter((value) => value !== null);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}

function mean(numbers: readonly number[]): number {
  return sum(numbers) / numbers.length;
}

/** The standard deviation of a sample. */
function deviation(numbers: readonly number[]): number {
  const center = mean(numbers);
  return numbers.length < 2 ? 0 : Math.sqrt(sum(numbers.map((each) => (each - center) ** 2)) / (numbers.length - 1));
}

function quantile(numbers: readonly number[], share: number): number {
  return Float64Array.from(numbers).sort()[Math.max(0, Math.ceil(share * numbers.length) - 1)] ?? NaN;
}
