/** FT.AGGREGATE. The storage nodes load the properties that the steps use, and the gateway runs the steps on all rows. */
import { type Budget, checkRowCount, SEARCH_BOUNDS, SearchError } from '../bounds.js';
import type { Hit } from '../execution/hits.js';
import { parseQuery } from '../language/parse-query.js';
import {
  type Column,
  CommonOptions,
  propertyName,
  readColumns,
  readSortKey,
  type Selection,
  type SortKey,
  unknownProperty,
} from '../language/requests.js';
import type { Schema } from '../language/schema.js';
import { WordReader } from '../language/word-reader.js';
import { compareValues, identityOf, parseNumber, type Row, sizeOf, type Value } from '../values.js';
import { isTrue, parseExpression } from './expression.js';
import { parseReducer, type Reducer } from './reducers.js';

/** As in Redis, SORTBY keeps this many rows unless MAX or LIMIT is given. */
const DEFAULT_SORTED_ROWS = 10;
const SCORE = '__score';

type Step = (rows: Row[], budget: Budget) => Row[];

/** An adjacent SORTBY and LIMIT form one step, in whichever order they are given. */
interface Arrangement {
  readonly position: number;
  readonly keys: SortKey[];
  offset: number;
  count: number | undefined;
}

export class Aggregation implements Selection {
  readonly query: Selection['query'];
  readonly runMs: number;
  readonly sortBy = undefined;
  readonly wanted = Infinity;
  readonly columns: Column[] = [];
  loadsAll = false;
  private addsScores = false;
  private readonly steps: Step[] = [];
  /** The properties that rows have after the steps so far, and those that steps have used without LOAD. */
  private known = new Set<string>();
  private readonly implied = new Set<string>();
  private isGrouped = false;
  private arrangement: Arrangement | undefined;

  /** `words` begins with the query. */
  constructor(
    words: readonly string[],
    private readonly schema: Schema,
  ) {
    const reader = new WordReader(words);
    const text = reader.word('the query');
    const common = new CommonOptions(schema);
    while (!reader.isDone) {
      const option = reader.keyword('FT.AGGREGATE');
      if (option === 'LOAD') this.readLoad(reader);
      else if (option === 'ADDSCORES') this.addsScores = true;
      else if (option === 'APPLY') this.readApply(reader);
      else if (option === 'FILTER') this.readFilter(reader);
      else if (option === 'GROUPBY') this.readGrouping(reader);
      else if (option === 'SORTBY') this.readSort(reader);
      else if (option === 'LIMIT') this.readLimit(reader);
      else common.read(option, reader);
      checkCount(this.steps.length, 'steps');
    }
    this.runMs = common.runMs;
    this.query = parseQuery(text, schema, common);
    const { distances } = this.query;
    if (this.addsScores) this.implied.delete(SCORE);
    for (const name of new Set([...distances.keys(), ...this.implied])) {
      if (!this.loadsAll && !schema.fields.has(name) && !distances.has(name)) throw unknownProperty(name);
      this.columns.push({ source: name, name });
    }
  }

  run(hits: readonly Hit[], budget: Budget): Row[] {
    const numeric = this.columns.filter(({ source }) => this.schema.fields.get(source)?.type === 'NUMERIC');
    const rows = hits.map(({ row, score }) => {
      budget.spend(numeric.length);
      for (const { name } of numeric) {
        const value = row.get(name);
        if (typeof value === 'string') row.set(name, parseNumber(value) ?? value);
      }
      return this.addsScores ? row.set(SCORE, score) : row;
    });
    return this.steps.reduce((input, step) => step(input, budget), rows);
  }

  private readonly use = (name: string): void => {
    if (this.known.has(name)) return;
    if (this.isGrouped) throw unknownProperty(name);
    this.implied.add(name);
  };

  private readLoad(reader: WordReader): void {
    if (this.isGrouped) throw new SearchError('ERR LOAD cannot follow GROUPBY');
    if (reader.accept('*')) this.loadsAll = true;
    else {
      for (const column of readColumns(reader.list('LOAD').map(propertyName))) {
        this.columns.push(column);
        this.known.add(column.name);
      }
    }
  }

  private readApply(reader: WordReader): void {
    const text = reader.word('APPLY');
    const expression = parseExpression(text, this.use);
    const name = reader.accept('AS') ? reader.word('AS') : text;
    this.known.add(name);
    this.steps.push((rows, budget) => rows.map((row) => put(row, name, expression(row, budget), budget)));
  }

  private readFilter(reader: WordReader): void {
    const expression = parseExpression(reader.word('FILTER'), this.use);
    this.steps.push((rows, budget) => rows.filter((row) => isTrue(expression(row, budget))));
  }

  private readGrouping(reader: WordReader): void {
    const names = reader.list('GROUPBY').map(propertyName);
    names.forEach(this.use);
    const reducers = new Map<string, Reducer>();
    while (reader.accept('REDUCE')) {
      const name = reader.keyword('REDUCE');
      const words = reader.list('REDUCE');
      const generated = `__generated_alias${name}${words.map(propertyName).join()}`.toLowerCase();
      reducers.set(reader.accept('AS') ? reader.word('AS') : generated, parseReducer(name, words, this.use));
    }
    checkCount(names.length + reducers.size, 'properties and reducers in a GROUPBY');
    this.known = new Set([...names, ...reducers.keys()]);
    this.isGrouped = true;
    this.arrangement = undefined;
    this.steps.push((rows, budget) => grouped(rows, names, reducers, budget));
  }

  private readSort(reader: WordReader): void {
    const arrangement = this.arrange(({ keys }) => keys.length === 0);
    const keys = new WordReader(reader.list('SORTBY'));
    while (!keys.isDone) checkCount(arrangement.keys.push(readSortKey(keys)), 'keys in a SORTBY');
    for (const { name } of arrangement.keys) this.use(name);
    if (reader.accept('MAX')) arrangement.count = reader.integer('MAX') || undefined;
  }

  private readLimit(reader: WordReader): void {
    if (this.arrangement !== undefined) this.arrangement.count ??= Infinity;
    const arrangement = this.arrange(() => true);
    arrangement.offset = reader.integer('LIMIT');
    arrangement.count = reader.integer('LIMIT');
  }

  /** Returns the last step if it is an arrangement that may be extended, and otherwise adds one. */
  private arrange(mayExtend: (last: Arrangement) => boolean): Arrangement {
    const { arrangement: last, steps } = this;
    if (last?.position === steps.length - 1 && mayExtend(last)) return last;
    const added: Arrangement = { position: steps.length, keys: [], offset: 0, count: undefined };
    steps.push((rows, budget) => arranged(rows, added, budget));
    return (this.arrangement = added);
  }
}

function checkCount(count: number, what: string): void {
  if (count > SEARCH_BOUNDS.maxSteps)
    throw new SearchError(`ERR an aggregation has at most ${SEARCH_BOUNDS.maxSteps} ${what}`);
}

function put(row: Row, name: string, value: Value, budget: Budget): Row {
  budget.keep(name.length + sizeOf(value));
  return row.set(name, value);
}

function arranged(rows: Row[], { keys, offset, count }: Arrangement, budget: Budget): Row[] {
  rows.sort((a, b) => {
    budget.spend(keys.length);
    for (const { name, isDescending } of keys) {
      const order = compareValues(a.get(name) ?? null, b.get(name) ?? null, isDescending);
      if (order !== 0) return order;
    }
    return 0;
  });
  return rows.slice(offset, offset + (count ?? DEFAULT_SORTED_ROWS));
}

function grouped(rows: Row[], names: readonly string[], reducers: ReadonlyMap<string, Reducer>, budget: Budget): Row[] {
  const groups = new Map<string, { readonly result: Row; readonly members: Row[] }>();
  // A row joins one group for each element of a list.
  const join = (row: Row, values: readonly Value[]): void => {
    if (values.length < names.length) {
      const value = row.get(names[values.length]) ?? null;
      for (const each of Array.isArray(value) ? value : [value]) join(row, [...values, each]);
      return budget.spend(names.length);
    }
    budget.keep(sizeOf(values));
    const identity = identityOf(values);
    if (!groups.has(identity)) {
      const result = names.reduce<Row>((built, name, i) => put(built, name, values[i], budget), new Map());
      checkRowCount(groups.set(identity, { result, members: [] }).size);
    }
    groups.get(identity)!.members.push(row);
  };
  for (const row of rows) join(row, []);
  return Array.from(groups.values(), ({ result, members }) => {
    for (const [name, reduce] of reducers) {
      budget.spend(members.length);
      put(result, name, reduce(members), budget);
    }
    return result;
  });
}
