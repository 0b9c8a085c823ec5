/** One FT.HYBRID. Each node answers a text search and a vector search. The gateway fuses their ranks, and runs the steps. */
import { type Budget, quoted, ResultMemory, SearchError } from '../bounds.js';
import { type Hit, type Hits, mergeHits } from '../execution/hits.js';
import { SCORERS } from '../execution/scorers.js';
import {
  filterOf,
  type Fusion,
  readFusion,
  readTextSearch,
  readVectorSearch,
  vectorQueryOf,
} from '../language/hybrid-request.js';
import { type Column, CommonOptions, type Selection } from '../language/requests.js';
import type { Schema } from '../language/schema.js';
import { unknownArgument, WordReader } from '../language/word-reader.js';
import type { Row } from '../values.js';
import { Pipeline, type Rows, SCORE } from './pipeline.js';

const KEY = '__key';
const DEFAULT_ROWS = 10;

type Part = 'text' | 'vector' | 'fused';

interface Fused {
  readonly key: string;
  readonly row: Row;
  /** A search that did not find the document gives it no score. */
  readonly scores: { text?: number; vector?: number; fused: number };
}

export class HybridSearch {
  readonly selections: readonly [text: Selection, vector: Selection];
  readonly runMs: number;
  private readonly fusion: Fusion;
  private readonly pipeline: Pipeline;
  /** The properties that the gateway adds to each row, and the score that each name stands for. */
  private readonly added: readonly Column[];
  private readonly parts = new Map<string, Part>([[SCORE, 'fused']]);

  /** `words` begins with SEARCH. */
  constructor(words: readonly string[], schema: Schema, memory = new ResultMemory()) {
    const reader = new WordReader(words);
    const common = new CommonOptions(schema);
    common.dialect = 2;
    const text = readTextSearch(reader, common);
    const vector = readVectorSearch(reader);
    const fusion = (this.fusion = readFusion(reader));
    const pipeline = (this.pipeline = new Pipeline(schema, memory));
    while (!reader.isDone) {
      const option = reader.keyword('FT.HYBRID');
      if (option === 'PARAMS' || option === 'TIMEOUT') common.read(option, reader);
      else if (option !== 'NOSORT' && !pipeline.read(option, reader)) throw unknownArgument(option);
    }
    pipeline.limitByDefault(DEFAULT_ROWS);
    const [vectorQuery, vectorAlias] = vectorQueryOf(vector, fusion.window, schema, common);
    this.name('text', text.alias, schema);
    this.name('vector', vectorAlias, schema);
    this.name('fused', fusion.alias, schema);
    this.added = this.resolve();
    this.runMs = common.runMs;
    const columns = pipeline.columns.filter((column) => !this.added.includes(column));
    const both = { runMs: this.runMs, sortBy: undefined, wanted: fusion.window, columns, loadsAll: pipeline.loadsAll };
    const textQuery = { filter: filterOf(text.text, schema, common), nearest: undefined, distances: new Map() };
    this.selections = [
      { ...both, query: textQuery, scorer: common.scorer, showsScores: true },
      { ...both, query: vectorQuery, scorer: SCORERS.BM25STD },
    ];
  }

  /** Takes each node's hits for the two {@link selections}. */
  finish(nodes: readonly (readonly Hits[])[], budget: Budget): Rows {
    const fused = new Map<string, Fused>();
    for (const [i, part] of (['text', 'vector'] as const).entries()) {
      const { hits } = mergeHits(
        nodes.map((node) => node[i]),
        this.selections[i],
      );
      for (const [rank, hit] of hits.entries()) {
        if (!fused.has(hit.key)) fused.set(hit.key, { key: hit.key, row: hit.row, scores: { fused: 0 } });
        const { scores } = fused.get(hit.key)!;
        const score = (scores[part] = part === 'text' ? hit.score : this.similarity(hit));
        const { method, constant, alpha, beta } = this.fusion;
        scores.fused += method === 'RRF' ? 1 / (constant + rank + 1) : score * (part === 'text' ? alpha : beta);
      }
    }
    const ranked = [...fused.values()].sort((a, b) => b.scores.fused - a.scores.fused || (a.key < b.key ? -1 : 1));
    this.pipeline.add(
      ranked.map((each) => this.rowOf(each, budget)),
      budget,
    );
    this.pipeline.end(budget);
    return this.pipeline.remove();
  }

  private name(part: Part, alias: string | undefined, { fields }: Schema): void {
    if (alias === undefined || this.parts.get(alias) === part) return;
    if (this.parts.has(alias) || fields.has(alias) || alias === KEY)
      throw new SearchError(`Property ${quoted(alias)} already exists in schema`);
    this.parts.set(alias, part);
  }

  /** Rows have every named score. They have the key and an unnamed `__score` if there is no LOAD, or if a step uses them. */
  private resolve(): Column[] {
    const { pipeline, parts } = this;
    const hasLoad = pipeline.loadsAll || pipeline.columns.length > 0;
    const computed = [KEY, ...parts.keys()];
    const isRenamed = (this.fusion.alias ?? SCORE) !== SCORE;
    const hidden = hasLoad ? [KEY, SCORE] : isRenamed ? [SCORE] : [];
    const isShown = (name: string): boolean => !hidden.includes(name) || pipeline.uses(name);
    pipeline.resolve([], computed);
    return [
      ...pipeline.columns.filter(({ source }) => computed.includes(source)),
      ...computed.filter(isShown).map((name) => ({ source: name, name })),
    ];
  }

  /** Maps a distance to a score that is 1 for an equal vector of length 1. */
  private similarity({ distance }: Hit): number {
    const { metric } = this.selections[1].query.nearest!.clause.field.vector!;
    return metric === 'L2' ? 1 / (1 + distance) : 1 - distance / 2;
  }

  private rowOf({ key, row, scores }: Fused, budget: Budget): Row {
    for (const { source, name } of this.added) {
      const value = source === KEY ? key : scores[this.parts.get(source)!];
      budget.keep(name.length);
      if (value !== undefined) row.set(name, value);
    }
    return row;
  }
}
