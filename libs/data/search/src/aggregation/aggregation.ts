/** One FT.AGGREGATE. If many documents match, the nodes first only count them, and then send them in batches. */
import { type Budget, RESULT_TOO_LARGE, ResultMemory, SEARCH_BOUNDS } from '../bounds.js';
import { type Hits, mergeHits, needsBatches } from '../execution/hits.js';
import { SCORERS } from '../execution/scorers.js';
import { parseQuery } from '../language/parse-query.js';
import { type Batch, CommonOptions, type Selection } from '../language/requests.js';
import type { Schema } from '../language/schema.js';
import { WordReader } from '../language/word-reader.js';
import type { Row } from '../values.js';
import { Batches } from './batches.js';
import { Pipeline, SCORE } from './pipeline.js';
import { rowBytes } from './steps.js';

/** Each batch enumerates all candidates, so a cursor's small batches grow when there would be more than this many. */
const MAX_SMALL_BATCHES = 100;

export interface CursorOptions {
  count: number;
  idleMs: number;
}

export class Aggregation implements Selection {
  readonly query: Selection['query'];
  readonly scorer: Selection['scorer'];
  readonly showsScores: boolean = false;
  readonly runMs: number;
  readonly sortBy = undefined;
  readonly wanted = Infinity;
  readonly columns: Selection['columns'];
  readonly loadsAll: boolean;
  /** The batch to read next. */
  batch: Batch = { index: 0, count: 1 };
  readonly batchRows: number;
  readonly pipeline: Pipeline;
  /** Set by WITHCURSOR. */
  readonly cursor: CursorOptions | undefined;
  /** True once the pipeline has all its rows. */
  isComplete = false;
  private batches = new Batches(1);
  /** The documents that were counted, less those of the batches so far. Undefined if a node refused the first request. */
  private unread: number | undefined;

  /** `words` begins with the query. */
  constructor(
    words: readonly string[],
    schema: Schema,
    readonly memory = new ResultMemory(),
  ) {
    const reader = new WordReader(words);
    const text = reader.word('the query');
    const common = new CommonOptions(schema);
    const pipeline = (this.pipeline = new Pipeline(schema, memory));
    while (!reader.isDone) {
      const option = reader.keyword('FT.AGGREGATE');
      if (option === 'ADDSCORES') this.showsScores = true;
      else if (option === 'WITHCURSOR') this.cursor = readCursorOptions(reader);
      else if (!pipeline.read(option, reader)) common.read(option, reader);
    }
    // redis-py names a costly scorer in every aggregation, even if no row shows a score.
    this.scorer = this.showsScores ? common.scorer : SCORERS.BM25STD;
    this.runMs = common.runMs;
    this.query = parseQuery(text, schema, common);
    pipeline.resolve([...this.query.distances.keys()], this.showsScores ? [SCORE] : []);
    this.columns = pipeline.columns;
    this.loadsAll = pipeline.loadsAll;
    const { batchRows, defaultCursorRows } = SEARCH_BOUNDS;
    this.batchRows = Math.min(Math.max(this.cursor?.count ?? batchRows, defaultCursorRows), batchRows);
  }

  /** Whether a cursor can return its next page without another batch. */
  hasPage(count: number): boolean {
    const { rowCount, finishedBytes } = this.pipeline;
    const { batchRows, cursorPageBytes } = SEARCH_BOUNDS;
    return this.isComplete || rowCount >= Math.min(count, batchRows) || finishedBytes >= cursorPageBytes;
  }

  /** Takes the nodes' parts of {@link batch}. */
  take(parts: readonly Hits[], budget: Budget): void {
    const { pipeline, batches } = this;
    const total = parts.reduce((sum, part) => sum + part.total, 0);
    if (this.batch.count === 1) this.unread = total;
    if (needsBatches(this, total)) return this.planBatches(total);
    const rows = mergeHits(parts, this).hits.map(({ row, score }) => (this.showsScores ? row.set(SCORE, score) : row));
    if (this.isTooLarge(rows) && this.split()) return;
    if (this.unread !== undefined) this.unread = Math.max(0, this.unread - rows.length);
    pipeline.add(rows, budget);
    batches.advance();
    this.isComplete = batches.isDone || (pipeline.isSatisfied && this.unread !== undefined);
    if (this.isComplete) pipeline.end(budget, batches.isDone ? 0 : this.unread);
    else this.batch = batches.current;
  }

  /** Takes a node's error reply for {@link batch}. Returns true if the aggregation continues with a smaller batch. */
  recover(error: string): boolean {
    return error === RESULT_TOO_LARGE && this.split();
  }

  private planBatches(total: number): void {
    const { batchRows, maxBatches } = SEARCH_BOUNDS;
    const smallBatches = Math.min(Math.ceil(total / this.batchRows), MAX_SMALL_BATCHES);
    this.batches = new Batches(Math.min(Math.max(smallBatches, Math.ceil(total / batchRows)), maxBatches));
    this.batch = this.batches.current;
  }

  /** The parts of several nodes can be too large together, although each node accepted its own. */
  private isTooLarge(rows: readonly Row[]): boolean {
    const maxBytes = this.cursor === undefined ? SEARCH_BOUNDS.maxResultBytes : SEARCH_BOUNDS.cursorBatchBytes;
    return rows.length > 1 && rows.reduce((sum, row) => sum + rowBytes(row), 0) > maxBytes;
  }

  private split(): boolean {
    // The nodes return all nearest neighbors, whatever the batch.
    if (this.query.nearest !== undefined || !this.batches.split()) return false;
    this.batch = this.batches.current;
    return true;
  }
}

function readCursorOptions(reader: WordReader): CursorOptions {
  const { defaultCursorRows, maxCursorIdleMs } = SEARCH_BOUNDS;
  const options: CursorOptions = { count: defaultCursorRows, idleMs: maxCursorIdleMs };
  for (;;) {
    if (reader.accept('COUNT')) options.count = reader.integer('COUNT', 1);
    else if (reader.accept('MAXIDLE')) options.idleMs = Math.min(reader.integer('MAXIDLE', 1), maxCursorIdleMs);
    else return options;
  }
}
