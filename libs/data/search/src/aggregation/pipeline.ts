/** The steps of an aggregation. The storage nodes load the properties that the steps use, and the gateway runs the steps. */
import { type Budget, checkRowCount, type ResultMemory, SEARCH_BOUNDS, SearchError } from '../bounds.js';
import { type Column, propertyName, readColumns, readSortKey, unknownProperty } from '../language/requests.js';
import { isNormalized, type Schema } from '../language/schema.js';
import { changeCase } from '../language/text.js';
import { WordReader } from '../language/word-reader.js';
import { detached, parseNumber, type Row, type Value } from '../values.js';
import { isTrue, parseExpression } from './expression.js';
import { parseReducer, type Reducer } from './reducers.js';
import { Arrangement, Grouping, keepRow, put, releaseRow, rowBytes, type Step } from './steps.js';

export const SCORE = '__score';

export interface Rows {
  /** The number of rows, including those that a limit has left out after the last GROUPBY. */
  readonly total: number;
  readonly rows: readonly Row[];
}

export class Pipeline {
  /** The properties that the nodes load. */
  readonly columns: Column[] = [];
  loadsAll = false;
  /** The size of the finished rows that have not been removed. */
  finishedBytes = 0;
  private readonly rows: Row[] = [];
  private readonly steps: Step[] = [];
  /** By name, how a loaded string becomes the value of a property. */
  private readonly conversions = new Map<string, (text: string) => Value>();
  /** The properties that rows have after the steps so far, and those that steps have used without LOAD. */
  private known = new Set<string>();
  private readonly implied = new Set<string>();
  private isGrouped = false;
  /** The rows of the result that are not in `rows`: those that were removed, and those that were never read. */
  private otherRows = 0;
  private arrangement: Arrangement | undefined;

  constructor(
    private readonly schema: Schema,
    private readonly memory: ResultMemory,
  ) {}

  /** Whether further rows can change the result only by adding one each to its total. */
  get isSatisfied(): boolean {
    const { steps } = this;
    const at = steps.findIndex(({ isSatisfied, needsAllRows }) => isSatisfied || needsAllRows);
    if (at < 0 || steps[at].needsAllRows) return false;
    return this.isGrouped || !steps.slice(0, at).some(({ isFilter }) => isFilter);
  }

  /** The number of finished rows that have not been removed. */
  get rowCount(): number {
    return this.rows.length;
  }

  /** Returns false if the option is not a step. */
  read(option: string, reader: WordReader): boolean {
    if (option === 'LOAD') this.readLoad(reader);
    else if (option === 'APPLY') this.readApply(reader);
    else if (option === 'FILTER') this.readFilter(reader);
    else if (option === 'GROUPBY') this.readGrouping(reader);
    else if (option === 'SORTBY') this.readSort(reader);
    else if (option === 'LIMIT') this.readLimit(reader);
    else return false;
    checkCount(this.steps.length, 'steps');
    return true;
  }

  /** Keeps only the leading rows, unless a SORTBY or LIMIT follows the last GROUPBY. */
  limitByDefault(count: number): void {
    if (this.arrangement === undefined) this.arrange(() => false).count = count;
  }

  /** Whether a step uses a property that no LOAD or earlier step provides. */
  uses(name: string): boolean {
    return this.implied.has(name);
  }

  /** Completes the columns after the last step. Rows always have the `distances`, and the caller adds the `computed` ones. */
  resolve(distances: readonly string[], computed: readonly string[]): void {
    const { schema, columns, conversions } = this;
    const loaded = new Set(columns.map(({ name }) => name));
    for (const name of new Set([...distances, ...this.implied])) {
      if (computed.includes(name)) continue;
      const field = schema.fields.get(name);
      if (!this.loadsAll && field === undefined && !distances.includes(name)) throw unknownProperty(name);
      columns.push({ source: name, name });
      // As in Redis, LOAD gives the original value.
      if (field !== undefined && isNormalized(schema, field) && !this.loadsAll && !loaded.has(name))
        conversions.set(name, changeCase);
    }
    for (const { source, name } of columns)
      if (schema.fields.get(source)?.type === 'NUMERIC') conversions.set(name, (text) => parseNumber(text) ?? text);
  }

  /** Takes rows as the nodes have loaded them. */
  add(rows: Row[], budget: Budget): void {
    for (const row of rows) {
      budget.spend(this.conversions.size);
      for (const [name, convert] of this.conversions) {
        const value = row.get(name);
        if (typeof value === 'string') row.set(name, convert(value));
      }
    }
    this.pass(rows, this.steps, budget);
  }

  /** `unread` is the number of rows that were not added because the pipeline was satisfied. */
  end(budget: Budget, unread = 0): void {
    const { steps } = this;
    steps.forEach((step, i) => this.pass(step.end?.(budget) ?? [], steps.slice(i + 1), budget));
    if (!this.isGrouped) this.otherRows += unread;
  }

  /** Removes the leading finished rows. Before the end, the total covers only the rows that were added so far. */
  remove(count = Infinity): Rows {
    const { steps } = this;
    const ungrouped = steps.slice(steps.findLastIndex((step) => step instanceof Grouping) + 1);
    const total = ungrouped.reduce((sum, step) => sum + (step.leftOut ?? 0), this.otherRows + this.rows.length);
    const rows = this.rows.splice(0, count);
    for (const row of rows) {
      releaseRow(this.memory, row);
      this.finishedBytes -= rowBytes(row);
    }
    this.otherRows += rows.length;
    return { total, rows };
  }

  private pass(rows: Row[], steps: readonly Step[], budget: Budget): void {
    for (const row of steps.reduce((input, step) => step.add(input, budget), rows)) {
      keepRow(this.memory, row);
      this.finishedBytes += rowBytes(row);
      checkRowCount(this.rows.push(row));
    }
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
    this.steps.push({
      add: (rows, budget) => rows.map((row) => put(row, name, detached(expression(row, budget)), budget)),
    });
  }

  private readFilter(reader: WordReader): void {
    const expression = parseExpression(reader.word('FILTER'), this.use);
    this.steps.push({ isFilter: true, add: (rows, budget) => rows.filter((row) => isTrue(expression(row, budget))) });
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
    this.steps.push(new Grouping(names, reducers, this.memory));
  }

  private readSort(reader: WordReader): void {
    // Only the last SORTBY has the default limit, because a later one must see all rows.
    if (this.arrangement !== undefined) this.arrangement.count ??= Infinity;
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
    if (last !== undefined && last === steps.at(-1) && mayExtend(last)) return last;
    const added = new Arrangement(this.memory);
    steps.push(added);
    return (this.arrangement = added);
  }
}

function checkCount(count: number, what: string): void {
  if (count > SEARCH_BOUNDS.maxSteps)
    throw new SearchError(`ERR an aggregation has at most ${SEARCH_BOUNDS.maxSteps} ${what}`);
}
