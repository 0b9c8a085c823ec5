/** Finds the leading hits of one node, and merges those of all nodes. Both use the same total order, so pages never overlap. */
import { type Budget, checkRowCount, SEARCH_BOUNDS } from '../bounds.js';
import { type Document, type DocumentSource, numbersIn, propertyText } from '../contents/document.js';
import type { Selection } from '../language/requests.js';
import { isNormalized } from '../language/schema.js';
import { changeCase } from '../language/text.js';
import { compareValues, parseNumber, type Row, sizeOf, type Value } from '../values.js';
import { Highlighter } from './highlight.js';
import { type Matcher, Matchers } from './matchers.js';
import { type IndexView, visibleDocuments } from './view.js';

/** Unsorted hits are collected up to this many, or twice the wanted number. */
const MIN_BATCH = 64;
/** Strings are sorted by this many leading bytes. */
const MAX_SORTED_BYTES = 1024;
/** The cost of reading a key, in the steps of a budget. */
const OPEN_STEPS = 64;

interface Rank {
  readonly key: string;
  readonly score: number;
  /** The distance of KNN, or 0. */
  readonly distance: number;
  readonly sortValue: Value;
}

export interface Hit extends Rank {
  readonly row: Row;
}

export interface Hits {
  readonly total: number;
  readonly hits: readonly Hit[];
  /** For a relative scorer without KNN, the highest score of all the node's matches. */
  readonly bestScore?: number;
}

type Ranked = Rank & { readonly document: Document };

export function findHits(view: IndexView, selection: Selection, budget: Budget): Hits {
  return new HitFinder(view, selection, budget).find();
}

export function mergeHits(parts: readonly Hits[], selection: Selection): Hits {
  const { nearest } = selection.query;
  let hits = parts.flatMap((part) => part.hits);
  if (nearest !== undefined) hits = hits.sort(byRelevance).slice(0, nearest.count);
  const total = nearest === undefined ? parts.reduce((sum, part) => sum + part.total, 0) : hits.length;
  checkRowCount(Math.min(total, selection.wanted));
  if (selection.scorer.isRelative) hits = withRelativeScores(hits, parts);
  return { total, hits: hits.sort(orderOf(selection)).slice(0, selection.wanted) };
}

function withRelativeScores(hits: Hit[], parts: readonly Hits[]): Hit[] {
  const ofNodes = Math.max(0, ...parts.map(({ bestScore = 0 }) => bestScore));
  const best = hits.reduce((most, { score }) => Math.max(most, score), ofNodes);
  return best === 0 ? hits : hits.map((hit) => ({ ...hit, score: hit.score / best }));
}

/** Whether too many documents match to be aggregated at once. A node then returns only their number. */
export function needsBatches({ batch, batchRows = Infinity, query }: Selection, total: number): boolean {
  return batch?.count === 1 && query.nearest === undefined && total > batchRows;
}

function byRelevance(a: Rank, b: Rank): number {
  return a.distance - b.distance || b.score - a.score || (a.key < b.key ? -1 : 1);
}

function orderOf({ sortBy }: Selection): (a: Rank, b: Rank) => number {
  if (sortBy === undefined) return byRelevance;
  return (a, b) => compareValues(a.sortValue, b.sortValue, sortBy.isDescending) || (a.key < b.key ? -1 : 1);
}

class HitFinder {
  private readonly matchers: Matchers;
  private readonly matcher: Matcher;
  private readonly highlighter: Highlighter | undefined;

  constructor(
    private readonly view: IndexView,
    private readonly selection: Selection,
    private readonly budget: Budget,
  ) {
    this.matchers = new Matchers(view.index, visibleDocuments(view, budget), selection.scorer, budget);
    const { filter, nearest } = selection.query;
    const scoresAll = filter.kind === 'all' && nearest === undefined && selection.showsScores === true;
    this.matcher = scoresAll ? this.matchers.scoredAll() : this.matchers.root(filter);
    this.highlighter =
      selection.highlight && new Highlighter(selection.highlight, selection, view.index.schema, budget);
  }

  find(): Hits {
    const { query, wanted, batch, scorer } = this.selection;
    const { matcher } = this;
    const scoreOf = (document: Document): number =>
      scorer.total(matcher.score?.(document) ?? 0, document, this.view.index, this.budget);
    const rank = (document: Document): Ranked => this.rank(document, scoreOf(document));
    if (query.nearest !== undefined) {
      const { clause, count } = query.nearest;
      const vectors = count === 0 ? undefined : this.view.index.vectors.get(clause.field);
      const found = vectors?.nearest(clause, Math.min(count, SEARCH_BOUNDS.maxRows + 1), matcher, this.budget) ?? [];
      checkRowCount(found.length);
      return { total: found.length, hits: found.map((document) => this.load(rank(document))) };
    }
    const order = orderOf(this.selection);
    const leading: Ranked[] = [];
    let last: Ranked | undefined;
    let total = 0;
    let bestScore = 0;
    matcher.each((document) => {
      if (scorer.isRelative && matcher.test(document)) bestScore = Math.max(bestScore, scoreOf(document));
      if (batch !== undefined && document.keyHash % batch.count !== batch.index) return;
      if (!matcher.test(document) || needsBatches(this.selection, ++total)) return;
      checkRowCount(Math.min(total, wanted));
      if (wanted === 0) return;
      const ranked = rank(document);
      if ((last !== undefined && order(ranked, last) > 0) || leading.push(ranked) < Math.max(MIN_BATCH, 2 * wanted))
        return;
      leading.sort(order).length = wanted;
      last = leading[wanted - 1];
    });
    if (needsBatches(this.selection, total)) return { total, hits: [] };
    return {
      total,
      bestScore,
      hits: leading
        .sort(order)
        .slice(0, wanted)
        .map((ranked) => this.load(ranked)),
    };
  }

  private rank(document: Document, score: number): Ranked {
    const { query, sortBy } = this.selection;
    return {
      document,
      key: document.key,
      score,
      distance: query.nearest === undefined ? 0 : this.matchers.distance(query.nearest.clause, document)!,
      sortValue: (sortBy && this.sortValue(document, sortBy.name)) ?? null,
    };
  }

  private sortValue(document: Document, name: string): Value | undefined {
    const clause = this.selection.query.distances.get(name);
    if (clause !== undefined) return this.matchers.distance(clause, document);
    const { schema } = this.view.index;
    const field = schema.fields.get(name)!;
    const { type, flags, identifier } = field;
    if (type === 'NUMERIC' && !flags.has('NOINDEX')) return numbersIn(document, field)[0] as number | undefined;
    const [value] = this.view.open(document).values(identifier).flat();
    this.budget.spend(OPEN_STEPS);
    if (value === undefined || typeof value === 'object') return undefined;
    const text = String(value);
    this.budget.spend(text.length);
    if (type === 'NUMERIC') return parseNumber(text);
    // A substring would keep the whole value in memory.
    const start = text.length > MAX_SORTED_BYTES ? [...text.slice(0, MAX_SORTED_BYTES)].join('') : text;
    return isNormalized(schema, field) ? changeCase(start) : start;
  }

  private load({ document, key, score, distance, sortValue }: Ranked): Hit {
    const { view, selection, budget } = this;
    const row: Row = new Map();
    const set = (name: string, value: Value | undefined): void => {
      if (value === undefined || row.has(name)) return budget.spend(OPEN_STEPS);
      budget.keep(name.length + sizeOf(value));
      row.set(name, value);
    };
    let opened: DocumentSource | undefined;
    budget.keep(key.length + sizeOf(sortValue));
    for (const { source, name } of selection.columns) {
      const clause = selection.query.distances.get(source);
      if (clause !== undefined) set(name, this.matchers.distance(clause, document));
      else if (source === '__key') set(name, key);
      else set(name, this.property((opened ??= view.open(document)), source));
    }
    if (selection.loadsAll) (opened ?? view.open(document)).forEach(set);
    this.highlighter?.mark(row, this.matcher.words?.(document) ?? []);
    return { key, score, distance, sortValue, row };
  }

  /** A NUMERIC field becomes a number, except as a part of the whole document. */
  private property(source: DocumentSource, name: string): Value | undefined {
    const { schema } = this.view.index;
    const text = propertyText(schema, source, name);
    if (text === undefined || this.selection.loadsAll || schema.fields.get(name)?.type !== 'NUMERIC') return text;
    return parseNumber(text) ?? text;
  }
}
