/** The definition of an index: the arguments of FT.CREATE after the name. The cluster table stores them as they were given. */
import { type Expression, parseExpression } from '../aggregation/expression.js';
import { quoted, SEARCH_BOUNDS, SearchError, unsupported } from '../bounds.js';
import { type Language, LANGUAGES } from './stems.js';
import { changeCase, DEFAULT_STOP_WORDS } from './text.js';
import { badArguments, unknownArgument, WordReader } from './word-reader.js';

const COMMON_FLAGS = ['SORTABLE', 'UNF', 'NOINDEX', 'INDEXMISSING'] as const;
const FLAGS = {
  TEXT: [...COMMON_FLAGS, 'NOSTEM', 'WITHSUFFIXTRIE', 'INDEXEMPTY'],
  TAG: [...COMMON_FLAGS, 'CASESENSITIVE', 'WITHSUFFIXTRIE', 'INDEXEMPTY'],
  NUMERIC: COMMON_FLAGS,
  GEO: COMMON_FLAGS,
  VECTOR: ['INDEXMISSING'],
} as const;
export type FieldType = keyof typeof FLAGS;
type FieldFlag = (typeof FLAGS)[FieldType][number];

const VECTOR_TYPES = ['FLOAT32', 'FLOAT64', 'FLOAT16', 'BFLOAT16'] as const;

const LEFT_OUT = new Set(
  'LANGUAGE_FIELD SCORE_FIELD PAYLOAD_FIELD NOOFFSETS NOFIELDS NOFREQS SKIPINITIALSCAN INDEXALL'.split(' '),
);

export interface VectorOptions {
  readonly algorithm: 'FLAT' | 'HNSW';
  readonly type: (typeof VECTOR_TYPES)[number];
  readonly dimensions: number;
  readonly metric: 'L2' | 'IP' | 'COSINE';
  /** M, EF_CONSTRUCTION and EF_RUNTIME. */
  readonly links: number;
  readonly buildWidth: number;
  readonly searchWidth: number;
}

export interface Field {
  /** The position in the schema. */
  readonly position: number;
  /** The hash field or JSON path. */
  readonly identifier: string;
  readonly name: string;
  readonly type: FieldType;
  readonly flags: ReadonlySet<FieldFlag>;
  readonly weight: number;
  /** Empty if a value is one tag. */
  readonly separator: string;
  readonly vector: VectorOptions | undefined;
}

export interface Schema {
  readonly keyType: 'HASH' | 'JSON';
  readonly prefixes: readonly string[];
  readonly filter: { readonly text: string; readonly expression: Expression } | undefined;
  readonly language: Language;
  readonly score: number;
  readonly stopWords: ReadonlySet<string>;
  /** For a temporary index: the time without a query or a stored document after which it expires. */
  readonly maxIdleMs: number | undefined;
  /** By name, in the order of their positions. */
  readonly fields: ReadonlyMap<string, Field>;
}

export function parseSchema(words: readonly string[]): Schema {
  const reader = new WordReader(words);
  let keyType: Schema['keyType'] = 'HASH';
  let prefixes: string[] = [];
  let filter: string | undefined;
  let language: Language = 'ENGLISH';
  let score = 1;
  let stopWords = DEFAULT_STOP_WORDS;
  let maxIdleMs: number | undefined;
  while (!reader.accept('SCHEMA')) {
    const option = reader.keyword('SCHEMA');
    if (option === 'ON') keyType = reader.choice(option, ['HASH', 'JSON']);
    else if (option === 'PREFIX') prefixes = reader.list(option);
    else if (option === 'FILTER') filter = reader.word(option);
    else if (option === 'SCORE') score = reader.number(option, 0, 1);
    else if (option === 'LANGUAGE') language = reader.choice(option, LANGUAGES);
    else if (option === 'STOPWORDS') stopWords = new Set(reader.list(option).map((word) => changeCase(word)));
    else if (option === 'TEMPORARY') maxIdleMs = 1000 * reader.integer(option, 1);
    else if (LEFT_OUT.has(option)) throw unsupported(option);
    else if (option !== 'NOHL' && option !== 'MAXTEXTFIELDS') throw unknownArgument(option);
  }
  return {
    keyType,
    prefixes: prefixes.length > 0 ? prefixes : [''],
    filter: filter === undefined ? undefined : { text: filter, expression: parseExpression(filter, () => undefined) },
    language,
    score,
    stopWords,
    maxIdleMs,
    fields: readFields(reader, keyType),
  };
}

/** Whether a field is sorted and grouped by its value in lower case. As in Redis, that is never so on JSON. */
export function isNormalized({ keyType }: Schema, { type, flags }: Field): boolean {
  const hasText = keyType === 'HASH' && (type === 'TEXT' || type === 'TAG');
  return hasText && flags.has('SORTABLE') && !flags.has('UNF') && !flags.has('CASESENSITIVE');
}

function readFields(reader: WordReader, keyType: Schema['keyType']): Schema['fields'] {
  const { maxFields, maxVectorFields } = SEARCH_BOUNDS;
  const fields = new Map<string, Field>();
  let vectors = 0;
  do {
    const field = readField(reader, fields.size, keyType === 'HASH' ? ',' : '');
    if (fields.has(field.name)) throw new SearchError(`Duplicate field in schema - ${field.name}`);
    fields.set(field.name, field);
    if (fields.size > maxFields || (field.type === 'VECTOR' && ++vectors > maxVectorFields))
      throw new SearchError(`ERR an index has at most ${maxFields} fields, and ${maxVectorFields} vector fields`);
  } while (!reader.isDone);
  return fields;
}

function readField(reader: WordReader, position: number, separator: string): Field {
  const identifier = reader.word('SCHEMA');
  const name = reader.accept('AS') ? reader.word('AS') : identifier;
  const type = reader.choice('the field type', Object.keys(FLAGS) as FieldType[]);
  const vector = type === 'VECTOR' ? readVectorOptions(reader) : undefined;
  const field = { position, identifier, name, type, flags: new Set<FieldFlag>(), weight: 1, separator, vector };
  for (;;) {
    const flag = FLAGS[type].find((each) => reader.accept(each));
    if (flag !== undefined) field.flags.add(flag);
    else if (type === 'TEXT' && reader.accept('WEIGHT')) field.weight = reader.number('WEIGHT');
    else if (type === 'TEXT' && reader.accept('PHONETIC')) throw unsupported('PHONETIC');
    else if (type === 'TAG' && reader.accept('SEPARATOR')) field.separator = reader.word('SEPARATOR');
    else if (field.separator.length > 1)
      throw badArguments('SEPARATOR', `${quoted(field.separator)} is not one character`);
    else return field;
  }
}

function readVectorOptions(outer: WordReader): VectorOptions {
  const { maxDimensions, maxLinks, maxBeamWidth } = SEARCH_BOUNDS;
  const algorithm = outer.choice('the vector algorithm', ['FLAT', 'HNSW']);
  const reader = new WordReader(outer.list('VECTOR'));
  const graph = { links: 16, buildWidth: 200, searchWidth: 10 };
  let type: VectorOptions['type'] | undefined;
  let metric: VectorOptions['metric'] | undefined;
  let dimensions = 0;
  while (!reader.isDone) {
    const option = reader.keyword('VECTOR');
    if (option === 'TYPE') type = reader.choice(option, VECTOR_TYPES);
    else if (option === 'DIM') dimensions = reader.integer(option, 1, maxDimensions);
    else if (option === 'DISTANCE_METRIC') metric = reader.choice(option, ['L2', 'IP', 'COSINE']);
    else if (option === 'M') graph.links = reader.integer(option, 2, maxLinks);
    else if (option === 'EF_CONSTRUCTION') graph.buildWidth = reader.integer(option, 1, maxBeamWidth);
    else if (option === 'EF_RUNTIME') graph.searchWidth = reader.integer(option, 1, maxBeamWidth);
    // Memory grows on demand, and range queries are exact.
    else if (['INITIAL_CAP', 'BLOCK_SIZE', 'EPSILON'].includes(option)) reader.number(option);
    else throw unknownArgument(option);
  }
  if (type === undefined || metric === undefined || dimensions === 0)
    throw badArguments('VECTOR', 'TYPE, DIM and DISTANCE_METRIC are required');
  return { algorithm, type, dimensions, metric, ...graph };
}
