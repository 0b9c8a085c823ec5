/**
 * Parses the query language. In dialect 2, an intersection binds tighter than a union. In dialect 1 it is the reverse, except
 * that consecutive words form one operand, also of a negation or a field. A part that has only stop words is undefined.
 */
import { quoted, SEARCH_BOUNDS, SearchError, unsupported } from '../bounds.js';
import {
  comparisonOf,
  fieldNamed,
  ofType,
  rangeOf,
  readCircle,
  readSlop,
  readVectorOption,
  vectorClauseOf,
} from './clauses.js';
import { Cursor } from './cursor.js';
import type { Proximity, Query, QueryNode, TermNode, VectorClause } from './query.js';
import type { Field, Schema } from './schema.js';
import type { Language } from './stems.js';
import { changeCase, termsOf, unescaped, unescapedPunctuation } from './text.js';
import { WordReader } from './word-reader.js';

export interface QueryOptions {
  dialect: number;
  /** Undefined for the language of the index. */
  language: Language | undefined;
  isVerbatim: boolean;
  keepsStopWords: boolean;
  /** The fields that a term without a field searches. */
  textFields: readonly Field[];
  /** Applies to each intersection that has no attributes of its own. */
  readonly proximity: Proximity;
  readonly parameters: Map<string, string>;
}

type Part = QueryNode | undefined;

const LETTER = String.raw`(?:[\w\x80-\xff]|\\[^])`;
const NAME = String.raw`(?:${LETTER}|\.)+`;
/** A hyphen directly before digits is a sign, and not a negation. */
const NEGATIVE = String.raw`-\d+(?:\.\d+)?(?:[eE][-+]?\d+)?`;
const SIGN = /-(?!\d)|~/y;
const TERM = new RegExp(String.raw`(\*?)(${NEGATIVE}|\$?${LETTER}+)(\*?)`, 'y');
const PLAIN_TERM = new RegExp(String.raw`(?:${NEGATIVE}|${LETTER}+)(?![\w\x80-\xff\\*])`, 'y');
const FUZZY = new RegExp(String.raw`(%{1,3})(\$?${LETTER}+)\1`, 'y');
const FIELD_NAME = new RegExp(NAME, 'y');
const IN_QUOTES = String.raw`"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'`;
const QUOTED = new RegExp(IN_QUOTES, 'y');
const QUOTED_AFFIX = new RegExp(String.raw`(\*?)(${IN_QUOTES})(\*?)`, 'y');
const TAG = /(\*?)((?:[^|{}*\\ ]|\\[^]| +(?=[^ |}]))+)(\*?)/y;
/** Punctuation without a meaning separates terms. */
const PUNCTUATION = /(?:[!#&+,./<>?^`]|=(?!>))+/y;
const END_OF_OPERANDS = /[)|]|=>|$/y;
const MIN_AFFIX_CHARS = 2;
const NOTHING: QueryNode = { kind: 'or', children: [] };
const NO_WORDS: ReadonlySet<string> = new Set();

export function parseQuery(text: string, schema: Schema, options: QueryOptions): Query {
  const { maxQueryBytes } = SEARCH_BOUNDS;
  if (text.length > maxQueryBytes) throw new SearchError(`ERR a query has at most ${maxQueryBytes} bytes`);
  return new QueryParser(new Cursor(text, SEARCH_BOUNDS.maxQueryDepth), schema, options).query();
}

class QueryParser {
  private readonly clauses: VectorClause[] = [];
  private readonly stopWords: ReadonlySet<string>;
  /** The latest run of plain words in dialect 1. */
  private wordRun: Part = undefined;
  private substitutedBytes = 0;

  constructor(
    private readonly cursor: Cursor,
    private readonly schema: Schema,
    private readonly options: QueryOptions,
  ) {
    this.stopWords = options.keepsStopWords ? NO_WORDS : schema.stopWords;
  }

  query(): Query {
    const { cursor } = this;
    this.skipPunctuation();
    const filter = (cursor.peek(/$/y) ? undefined : this.expression(this.options.textFields)) ?? NOTHING;
    const nearest = cursor.take(/=>\s*\[/y) && this.nearest();
    cursor.expect(/$/y);
    const distances = new Map<string, VectorClause>();
    for (const clause of this.clauses) {
      if (clause.alias === undefined) continue;
      if (distances.has(clause.alias) || this.schema.fields.has(clause.alias))
        throw new SearchError(`Property ${quoted(clause.alias)} already exists in schema`);
      distances.set(clause.alias, clause);
    }
    return { filter, nearest, distances };
  }

  private expression(fields: readonly Field[]): Part {
    const operand = (): Part => this.operand(fields);
    return this.options.dialect === 1
      ? this.intersection(() => this.union(operand))
      : this.union(() => this.intersection(operand));
  }

  private union(read: () => Part): Part {
    const parts = [read()];
    while (this.cursor.take(/\|/y)) parts.push(read());
    return this.joined('or', parts);
  }

  private intersection(read: () => Part): Part {
    const startsWithWord = this.cursor.peek(PLAIN_TERM) !== undefined;
    const first = read();
    // For SLOP, the operands that follow a run of words continue it.
    const parts: Part[] =
      startsWithWord && first === this.wordRun && first?.kind === 'and' ? [...first.children] : [first];
    while (!this.cursor.peek(END_OF_OPERANDS)) parts.push(read());
    return this.joined('and', parts);
  }

  private joined(kind: 'and' | 'or', parts: readonly Part[]): Part {
    const children = parts.filter((part) => part !== undefined);
    if (children.length < 2) return children[0];
    if (kind === 'and') return { kind, children, proximity: this.options.proximity };
    // Programs nest one union for each value, and each level would test all those below it again.
    return { kind, children: children.flatMap((child) => (child.kind === 'or' ? child.children : child)) };
  }

  private operand(fields: readonly Field[]): Part {
    this.skipPunctuation();
    let part = this.cursor.nested(() => this.atom(fields));
    let weight = 1;
    for (const [name, value] of this.attributes()) {
      if (name === 'WEIGHT') weight = value.number(name);
      else if (name === 'SLOP') part = withProximity(part, { slop: readSlop(value) });
      else if (name === 'INORDER')
        part = withProximity(part, {
          isOrdered: ['TRUE', '1'].includes(value.choice(name, ['TRUE', 'FALSE', '1', '0'])),
        });
      else if (part?.kind === 'vector-range') readVectorOption(part.clause, name, value);
      else throw unsupported(`the attribute ${quoted(name)}`);
    }
    if (weight !== 1) part &&= { kind: 'weighted', child: part, weight };
    this.skipPunctuation();
    return part;
  }

  private skipPunctuation(): void {
    const { cursor, options } = this;
    for (;;) {
      const isPhrase = options.dialect > 1 && cursor.peek(QUOTED);
      if (isPhrase || !(cursor.take(PUNCTUATION) ?? cursor.take(/'/y))) return;
    }
  }

  private atom(fields: readonly Field[]): Part {
    const { cursor } = this;
    const sign = cursor.take(SIGN)?.[0];
    if (sign !== undefined) {
      const child = this.operand(fields);
      return child && { kind: sign === '-' ? 'not' : 'optional', child };
    }
    if (cursor.take(/\(/y)) return this.closed(this.expression(fields), /\)/y);
    if (cursor.take(/@/y)) return this.withFields();
    if (cursor.take(/ismissing\s*\(\s*@/iy)) return this.closed(this.missing(), /\)/y);
    const hasOneField = fields.length === 1 && fields !== this.options.textFields;
    if (hasOneField && cursor.take(/\{/y))
      return this.closed(
        this.union(() => this.tag(fields[0])),
        /\}/y,
      );
    if (hasOneField && cursor.take(/\[/y)) return this.bracketed(fields[0]);
    if (!cursor.peek(TERM) && !this.isAtQuotedAffix() && cursor.take(/\*/y)) return { kind: 'all' };
    for (const field of fields) ofType(field, 'TEXT');
    return this.text(fields);
  }

  private closed(part: Part, end: RegExp): Part {
    this.cursor.expect(end);
    return part;
  }

  private field(): Field {
    return fieldNamed(this.schema, unescaped(this.cursor.expect(FIELD_NAME)[0]));
  }

  private withFields(): Part {
    const { cursor } = this;
    const first = this.field();
    const comparison = cursor.take(/([=!<>]=|[<>])\s*([-+$\w.]+)/y);
    if (comparison) return comparisonOf(first, comparison[1], this.substituted(comparison[2]));
    const fields = new Set([first]);
    while (cursor.take(/\|/y)) fields.add(this.field());
    cursor.expect(/:/y);
    return this.operand([...fields].filter((each) => each.type !== 'TEXT' || this.options.textFields.includes(each)));
  }

  private missing(): QueryNode {
    const field = this.field();
    if (field.flags.has('NOINDEX')) return NOTHING;
    if (field.flags.has('INDEXMISSING')) return { kind: 'missing', field };
    throw new SearchError(`ERR ismissing needs INDEXMISSING on the field ${quoted(field.name)}`);
  }

  private text(fields: readonly Field[]): Part {
    const { cursor } = this;
    if (this.isAtQuotedAffix()) {
      const [, before, word, after] = cursor.expect(QUOTED_AFFIX);
      return affixed({ fields, text: changeCase(unescaped(word.slice(1, -1))) }, before, after);
    }
    this.refuseWildcard();
    const phrase = cursor.take(QUOTED)?.[0].slice(1, -1);
    if (phrase === '') return this.empty(fields);
    if (phrase !== undefined) {
      const terms = termsOf(phrase, this.stopWords);
      return terms.length === 0 ? undefined : { kind: 'phrase', fields, terms };
    }
    const fuzzy = cursor.take(FUZZY);
    if (fuzzy) {
      const text = changeCase(this.literal(fuzzy[2]));
      if (text.length > SEARCH_BOUNDS.maxWordChars) throw cursor.error('the fuzzy term is too long');
      return { kind: 'term', fields, text, match: fuzzy[1].length };
    }
    const isList = this.options.dialect === 1 && cursor.peek(PLAIN_TERM);
    const parts = [this.term(fields)];
    while (isList && cursor.peek(PLAIN_TERM)) parts.push(this.term(fields));
    return (this.wordRun = this.joined('and', parts));
  }

  private isAtQuotedAffix(): boolean {
    const match = this.options.dialect > 1 ? this.cursor.peek(QUOTED_AFFIX) : undefined;
    return match !== undefined && match[1] + match[3] !== '';
  }

  private refuseWildcard(): void {
    if (this.cursor.peek(/w'[^']*'/y)) throw unsupported("wildcard matching with w'...'");
  }

  private empty(fields: readonly Field[]): QueryNode {
    if (fields.some(({ flags }) => flags.has('INDEXEMPTY'))) return { kind: 'term', fields, text: '', match: 'exact' };
    throw this.cursor.error('an empty value needs INDEXEMPTY on the field');
  }

  private term(fields: readonly Field[]): Part {
    const [, before, word, after] = this.cursor.expect(TERM);
    this.skipPunctuation();
    const text = changeCase(this.literal(word));
    if (before !== '' || after !== '') return affixed({ fields, text }, before, after);
    if (this.stopWords.has(text)) return undefined;
    const { isVerbatim, language } = this.options;
    return { kind: 'term', fields, text, match: isVerbatim ? 'exact' : 'stem', language };
  }

  private tag(field: Field): QueryNode {
    const fields = [ofType(field, 'TAG')];
    this.refuseWildcard();
    const inQuotes = this.cursor.take(QUOTED_AFFIX);
    const [, before, word, after] = inQuotes ?? this.cursor.expect(TAG);
    const given = inQuotes === undefined ? this.literal(word) : unescapedPunctuation(word.slice(1, -1));
    const text = field.flags.has('CASESENSITIVE') ? given : changeCase(given);
    if (before !== '' || after !== '') return affixed({ fields, text }, before, after);
    const isParameter = word[0] === '$';
    if (text === '' && isParameter && !field.flags.has('INDEXEMPTY')) return NOTHING;
    return text === '' ? this.empty(fields) : { kind: 'term', fields, text, match: 'exact' };
  }

  private bracketed(field: Field): QueryNode {
    const reader = this.wordsInBrackets();
    let node: QueryNode;
    if (field.type === 'GEO') node = readCircle(field, reader);
    else if (field.type === 'VECTOR' && reader.accept('VECTOR_RANGE')) {
      const radius = reader.number('VECTOR_RANGE', 0, Infinity);
      node = { kind: 'vector-range', clause: Object.assign(this.vectorClause(field, reader), { radius }) };
    } else {
      const from = reader.word('a range');
      node = rangeOf(field, from, reader.isDone ? from : reader.word('a range'));
    }
    if (!reader.isDone) throw this.cursor.error('too many values in brackets');
    return node;
  }

  private nearest(): Query['nearest'] {
    const reader = this.wordsInBrackets();
    if (!reader.accept('KNN')) throw this.cursor.error('expected KNN');
    const count = reader.integer('KNN');
    const field = fieldNamed(this.schema, unescaped(reader.word('KNN').replace(/^@/, '')), 'VECTOR');
    const clause = this.vectorClause(field, reader);
    clause.alias = `__${field.name}_score`;
    while (!reader.isDone) readVectorOption(clause, reader.keyword('KNN'), reader);
    for (const [name, value] of this.attributes()) readVectorOption(clause, name, value);
    return { clause, count };
  }

  private vectorClause(field: Field, reader: WordReader): VectorClause {
    const clause = vectorClauseOf(field, reader.word('the vector'));
    this.clauses.push(clause);
    return clause;
  }

  private wordsInBrackets(): WordReader {
    const words = this.cursor.expect(/([^\]]*)\]/y)[1].match(/[^ \t\r\n,]+/g) ?? [];
    return new WordReader(words.map((word) => this.substituted(word)));
  }

  /** Reads `=>{$name: value; ...}`, if that follows. */
  private attributes(): [name: string, value: WordReader][] {
    const { cursor } = this;
    const attributes: [string, WordReader][] = [];
    if (!cursor.take(/=>\s*\{/y)) return attributes;
    while (!cursor.take(/\}/y)) {
      const [, name, value] = cursor.expect(/\$(\w+)\s*:\s*([^ \t\r\n;}]+)\s*;?/y);
      attributes.push([name.toUpperCase(), new WordReader([this.substituted(value)])]);
    }
    return attributes;
  }

  private literal(word: string): string {
    return word[0] === '$' ? unescapedPunctuation(this.substituted(word)) : unescaped(word);
  }

  /** Replaces a parameter, which may follow the signs of a bound. */
  private substituted(word: string): string {
    const [, parenthesis, sign, name] = /^(\(?)([-+]?)\$(.*)$/.exec(word) ?? [];
    if (name === undefined) return word;
    if (this.options.dialect === 1) throw this.cursor.error('parameters and vectors need DIALECT 2');
    const value = this.options.parameters.get(name);
    if (value === undefined) throw new SearchError(`No such parameter ${quoted(name)}`);
    this.substitutedBytes += value.length;
    if (this.substitutedBytes > SEARCH_BOUNDS.maxRequestBytes) throw this.cursor.error('the parameters are too long');
    return parenthesis + withSign(sign, value);
  }
}

/** Merges a sign before a parameter with that of its value. */
function withSign(sign: string, value: string): string {
  if (sign === '' || !/^[-+]/.test(value)) return sign + value;
  return (sign === value[0] ? '+' : '-') + value.slice(1);
}

/** As in Redis, the attributes have an effect only on an intersection. */
function withProximity(part: Part, change: Partial<Proximity>): Part {
  if (part?.kind === 'weighted') return { ...part, child: withProximity(part.child, change)! };
  return part?.kind === 'and' ? { ...part, proximity: { ...part.proximity!, ...change } } : part;
}

/** As in Redis, an affix of one character matches nothing. */
function affixed(term: Pick<TermNode, 'fields' | 'text'>, before: string, after: string): QueryNode {
  if (term.text.length < MIN_AFFIX_CHARS) return NOTHING;
  if (before === '') return { kind: 'term', ...term, match: 'prefix' };
  return { kind: 'term', ...term, match: after === '' ? 'suffix' : 'infix' };
}
