/** The arguments of FT.SEARCH, and those that FT.AGGREGATE shares with it. The gateway and the storage nodes both parse them. */
import { quoted, SEARCH_BOUNDS, SearchError, unsupported } from '../bounds.js';
import { type Scorer, SCORERS } from '../execution/scorers.js';
import { fieldNamed, rangeOf, readCircle, readSlop } from './clauses.js';
import { parseQuery, type QueryOptions } from './parse-query.js';
import type { Proximity, Query, QueryNode } from './query.js';
import type { Field, Schema } from './schema.js';
import { type Language, LANGUAGES } from './stems.js';
import { unknownArgument, WordReader } from './word-reader.js';

const DEFAULT_COUNT = 10;
const SCORER_NAMES = Object.keys(SCORERS) as (keyof typeof SCORERS)[];
const LEFT_OUT = new Set('SUMMARIZE EXPANDER EXPLAINSCORE PAYLOAD WITHPAYLOADS FORMAT'.split(' '));

export interface Column {
  /** A field of the schema, a distance, a hash field or a JSON path. */
  readonly source: string;
  readonly name: string;
}

export interface SortKey {
  readonly name: string;
  readonly isDescending: boolean;
}

/** One of `count` disjoint parts of the documents. The key determines the part, on every node alike. */
export interface Batch {
  readonly index: number;
  readonly count: number;
}

export interface Highlight {
  /** TEXT fields. */
  readonly fields: readonly Field[];
  readonly open: string;
  readonly close: string;
}

/** What each storage node contributes to a request. */
export interface Selection {
  readonly query: Query;
  readonly scorer: Scorer;
  /** Otherwise the query `*` is not scored, and lists the documents in the stable order of their keys. */
  readonly showsScores?: boolean;
  readonly runMs: number;
  readonly sortBy: SortKey | undefined;
  /** The number of leading hits that the gateway needs. */
  readonly wanted: number;
  readonly columns: readonly Column[];
  /** Whether the whole document follows the columns. */
  readonly loadsAll: boolean;
  readonly highlight?: Highlight | undefined;
  /** Set for an aggregation. */
  readonly batch?: Batch;
  /** An aggregation of more documents than this is read in batches. */
  readonly batchRows?: number;
}

export interface SearchRequest extends Selection {
  readonly offset: number;
  readonly hasContent: boolean;
  readonly withScores: boolean;
  readonly withSortKeys: boolean;
}

export class CommonOptions implements QueryOptions {
  dialect = 1;
  language: Language | undefined = undefined;
  isVerbatim = false;
  keepsStopWords = false;
  scorer: Scorer = SCORERS.BM25STD;
  runMs: number = SEARCH_BOUNDS.defaultRunMs;
  textFields: QueryOptions['textFields'];
  readonly proximity: Proximity = { slop: Infinity, isOrdered: false };
  readonly parameters = new Map<string, string>();

  constructor({ fields }: Schema) {
    this.textFields = [...fields.values()].filter(({ type, flags }) => type === 'TEXT' && !flags.has('NOINDEX'));
  }

  read(option: string, reader: WordReader): void {
    if (option === 'DIALECT') this.dialect = Number(reader.choice(option, ['1', '2']));
    else if (option === 'VERBATIM') this.isVerbatim = true;
    else if (option === 'NOSTOPWORDS') this.keepsStopWords = true;
    else if (option === 'SLOP') this.proximity.slop = readSlop(reader);
    else if (option === 'INORDER') this.proximity.isOrdered = true;
    else if (option === 'TIMEOUT') this.runMs = Math.min(reader.integer(option) || Infinity, SEARCH_BOUNDS.maxRunMs);
    else if (option === 'LANGUAGE') this.language = reader.choice(option, LANGUAGES);
    else if (option === 'SCORER') this.scorer = SCORERS[reader.choice(option, SCORER_NAMES)];
    else if (option === 'PARAMS') {
      const pairs = new WordReader(reader.list(option));
      while (!pairs.isDone) this.parameters.set(pairs.word(option), pairs.word(option));
    } else if (option !== 'WITHCOUNT' && option !== 'WITHOUTCOUNT')
      throw LEFT_OUT.has(option) ? unsupported(option) : unknownArgument(option);
  }
}

/** `words` begins with the query. */
export function parseSearch(words: readonly string[], schema: Schema): SearchRequest {
  const reader = new WordReader(words);
  const text = reader.word('the query');
  const common = new CommonOptions(schema);
  const flags = new Set<string>();
  const filters: QueryNode[] = [];
  let [offset, count] = [0, DEFAULT_COUNT];
  let returned: Column[] | undefined;
  let sortBy: SortKey | undefined;
  let highlight: Highlight | undefined;
  while (!reader.isDone) {
    const option = reader.keyword('FT.SEARCH');
    if (['NOCONTENT', 'WITHSCORES', 'WITHSORTKEYS'].includes(option)) flags.add(option);
    else if (option === 'LIMIT') [offset, count] = [reader.integer(option), reader.integer(option)];
    else if (option === 'RETURN') returned = readColumns(reader.list(option));
    else if (option === 'SORTBY') sortBy = readSortKey(reader);
    else if (option === 'HIGHLIGHT') highlight = readHighlight(reader, schema);
    else if (['FILTER', 'GEOFILTER', 'INKEYS'].includes(option)) filters.push(readFilter(option, reader, schema));
    else if (option === 'INFIELDS') {
      const names = [...new Set(reader.list(option))];
      if (names.length > 0) common.textFields = names.map((name) => fieldNamed(schema, name, 'TEXT'));
    } else common.read(option, reader);
  }
  let query = parseQuery(text, schema, common);
  if (filters.length > 0) query = { ...query, filter: { kind: 'and', children: [query.filter, ...filters] } };
  if (sortBy !== undefined && !schema.fields.has(sortBy.name) && !query.distances.has(sortBy.name))
    throw unknownProperty(sortBy.name);
  const hasContent = !flags.has('NOCONTENT') && returned?.length !== 0;
  const implied = [...query.distances.keys(), ...(sortBy === undefined ? [] : [sortBy.name])];
  return {
    query,
    scorer: common.scorer,
    showsScores: flags.has('WITHSCORES'),
    runMs: common.runMs,
    sortBy,
    offset,
    wanted: count === 0 ? 0 : offset + count,
    columns: hasContent ? (returned ?? implied.map((name) => ({ source: name, name }))) : [],
    loadsAll: hasContent && returned === undefined,
    highlight,
    hasContent,
    withScores: flags.has('WITHSCORES'),
    withSortKeys: flags.has('WITHSORTKEYS'),
  };
}

function readHighlight(reader: WordReader, schema: Schema): Highlight {
  let names: string[] = [];
  let [open, close] = ['<b>', '</b>'];
  for (;;) {
    if (reader.accept('FIELDS')) names = reader.list('FIELDS');
    else if (reader.accept('TAGS')) [open, close] = [reader.word('TAGS'), reader.word('TAGS')];
    else break;
  }
  const fields =
    names.length === 0 ? [...schema.fields.values()] : [...new Set(names)].map((name) => fieldNamed(schema, name));
  return { fields: fields.filter(({ type }) => type === 'TEXT'), open, close };
}

function readFilter(option: string, reader: WordReader, schema: Schema): QueryNode {
  if (option === 'INKEYS') return { kind: 'keys', keys: new Set(reader.list(option)) };
  if (option === 'GEOFILTER') return readCircle(fieldNamed(schema, reader.word(option), 'GEO'), reader);
  return rangeOf(fieldNamed(schema, reader.word(option)), reader.word(option), reader.word(option));
}

export function readColumns(words: readonly string[]): Column[] {
  const reader = new WordReader(words);
  const columns: Column[] = [];
  while (!reader.isDone) {
    const source = reader.word('a field');
    columns.push({ source, name: reader.accept('AS') ? reader.word('AS') : source });
  }
  return columns;
}

export function readSortKey(reader: WordReader): SortKey {
  return { name: propertyName(reader.word('SORTBY')), isDescending: !reader.accept('ASC') && reader.accept('DESC') };
}

export function propertyName(word: string): string {
  return word[0] === '@' ? word.slice(1) : word;
}

export function unknownProperty(name: string): SearchError {
  return new SearchError(`Property ${quoted(name)} not loaded nor in schema`);
}
