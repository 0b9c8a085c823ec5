/** Parses the arguments of the commands that read samples or select series. As in Redis, unknown words are skipped. */
import { argumentIs, type Request } from '../arguments/request.js';
import { type Aggregator, aggregatorNamed } from './aggregators.js';
import { isChoice, type Matcher, parseMatcher } from './label-filter.js';
import { type Aggregation, type RangeQuery, rowWidth } from './read-range.js';
import { MAX_TIME, refuseTsdb } from './series-type.js';
import { WordReader } from './word-reader.js';

const MAX_AGGREGATORS = 16;
const KEYWORDS = /^(latest|filter_by_ts|filter_by_value|count|align|aggregation|withlabels|filter|groupby)$/i;
/** The part of a bucket after which its timestamp lies. */
const BUCKET_SHARES = new Map(
  Object.entries({ '-': 0, start: 0, low: 0, '~': 0.5, mid: 0.5, '+': 1, end: 1, high: 1 }),
);

export type Reducer = Exclude<Aggregator, 'first' | 'last' | 'twa'>;

export class Query implements RangeQuery {
  from = 0;
  to: number = MAX_TIME;
  direction: RangeQuery['direction'] = 1;
  count = Infinity;
  times: Set<number> | undefined = undefined;
  values: RangeQuery['values'] = undefined;
  aggregation: { -readonly [Name in keyof Aggregation]: Aggregation[Name] } | undefined = undefined;
  isLatest = false;
  /** True for TS.GET and TS.MGET, which reply with one sample instead of a list. */
  readonly isGet: boolean;
  /** True for TS.QUERYINDEX. */
  readonly listsKeys: boolean;
  /** False for the commands that select series by their labels. */
  readonly hasKey: boolean;
  readonly matchers: Matcher[] = [];
  shownLabels: 'all' | string[] | undefined = undefined;
  group: { readonly label: string; readonly reducer: Reducer } | undefined = undefined;
  private alignment: number | undefined = undefined;
  private readonly words: WordReader;
  /** Whether each end of the period is a number. */
  private readonly isExplicit = { from: false, to: false };

  /** The request is a TS.QUERYINDEX, TS.GET, TS.RANGE or TS.REVRANGE, or one of their forms for several series. */
  constructor(request: Request) {
    const words = (this.words = new WordReader(request, 0));
    const name = words.keyword();
    this.listsKeys = name === 'ts.queryindex';
    this.hasKey = !this.listsKeys && !name.startsWith('ts.m');
    if (this.hasKey) words.index++;
    this.isGet = name.endsWith('get');
    if (this.isGet) this.count = 1;
    else if (!this.listsKeys) [this.from, this.to] = parsePeriod(words, this.isExplicit);
    if (this.isGet || name.endsWith('revrange')) this.direction = -1;
    while (words.hasMore) {
      if (this.listsKeys) this.matchers.push(parseMatcher(words.text()));
      else this.parseOption(words.keyword());
    }
    const { aggregation, alignment, group } = this;
    if (aggregation !== undefined) aggregation.alignment = alignment ?? 0;
    else if (alignment !== undefined) refuseTsdb('ALIGN parameter can only be used with AGGREGATION');
    if (group !== undefined && rowWidth(this) > 2)
      refuseTsdb('GROUPBY is not allowed when multiple aggregators are specified');
    if (!this.hasKey && !this.matchers.some(isChoice)) refuseTsdb('please provide at least one matcher');
  }

  private parseOption(keyword: string): void {
    if (keyword === 'latest') this.isLatest = true;
    else if (keyword === 'filter') for (const text of this.parseList()) this.matchers.push(parseMatcher(text));
    else if (keyword === 'withlabels' || keyword === 'selected_labels') {
      if (this.shownLabels !== undefined) refuseTsdb('cannot accept WITHLABELS and SELECT_LABELS together');
      this.shownLabels = keyword === 'withlabels' ? 'all' : this.parseList();
      if (this.shownLabels.length === 0) refuseTsdb('SELECT_LABELS should have at least 1 parameter');
    } else if (!this.isGet) this.parseRangeOption(keyword);
  }

  /** Reads the words before the next option. */
  private parseList(): string[] {
    const list: string[] = [];
    while (this.words.hasMore && !KEYWORDS.test(this.words.peek())) list.push(this.words.text());
    return list;
  }

  private parseRangeOption(keyword: string): void {
    const { words, aggregation } = this;
    switch (keyword) {
      case 'filter_by_ts':
        this.times = new Set();
        for (let time; (time = words.optionalInteger()) !== undefined;) this.times.add(time);
        if (this.times.size === 0) refuseTsdb('FILTER_BY_TS one or more arguments are missing');
        return;
      case 'filter_by_value':
        return void (this.values = [words.double("Couldn't parse MIN"), words.double("Couldn't parse MAX")]);
      case 'count':
        this.count = words.integer("Couldn't parse COUNT");
        if (this.count < 1) refuseTsdb('Invalid COUNT value');
        return;
      case 'align':
        return void (this.alignment = this.parseAlignment());
      case 'aggregation':
        return void (this.aggregation = { ...parseBuckets(words), alignment: 0, offsetMs: 0, reportsEmpty: false });
      case 'buckettimestamp': {
        const share = BUCKET_SHARES.get(words.keyword()) ?? refuseTsdb('unknown BUCKETTIMESTAMP parameter');
        if (!aggregation) refuseTsdb('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag');
        return void (aggregation.offsetMs = Math.floor(share * aggregation.bucketMs));
      }
      case 'empty':
        if (!aggregation) refuseTsdb('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag');
        return void (aggregation.reportsEmpty = true);
      case 'groupby':
        return void (this.group = { label: words.text(), reducer: parseReducer(words) });
      default:
    }
  }

  private parseAlignment(): number {
    const time = this.words.optionalInteger();
    if (time !== undefined && time >= 0) return time;
    const word = this.words.keyword();
    const [side, end] = word === 'start' || word === '-' ? (['start', 'from'] as const) : (['end', 'to'] as const);
    if (time !== undefined || !['start', '-', 'end', '+'].includes(word)) refuseTsdb('unknown ALIGN parameter');
    if (!this.isExplicit[end]) refuseTsdb(`${side} alignment can only be used with explicit ${side} timestamp`);
    return this[end];
  }
}

export function parsePeriod(words: WordReader, isExplicit = { from: false, to: false }): [from: number, to: number] {
  const parseEnd = (end: 'from' | 'to', sign: string, open: number): number => {
    const time = words.optionalInteger();
    isExplicit[end] = time !== undefined;
    if (time === undefined ? words.keyword() !== sign : time < 0) refuseTsdb(`wrong ${end}Timestamp`);
    return time ?? open;
  };
  return [parseEnd('from', '-', 0), parseEnd('to', '+', MAX_TIME)];
}

/** Parses the two words after AGGREGATION. */
export function parseBuckets(words: WordReader): Pick<Aggregation, 'aggregators' | 'bucketMs'> {
  const aggregators = words.keyword().split(',').map(aggregatorNamed);
  const bucketMs = words.integer("Couldn't parse AGGREGATION");
  if (!aggregators.every((aggregator) => aggregator !== undefined)) refuseTsdb('Unknown aggregation type');
  if (aggregators.length > MAX_AGGREGATORS) refuseTsdb('Too many aggregation types');
  if (bucketMs <= 0) refuseTsdb('bucketDuration must be greater than zero');
  return { aggregators, bucketMs };
}

function parseReducer(words: WordReader): Reducer {
  const name = words.keyword() === 'reduce' ? aggregatorNamed(words.keyword()) : undefined;
  return !name || name === 'first' || name === 'last' || name === 'twa' ? refuseTsdb('Invalid reducer type') : name;
}

/** Whether a valid request has the option LATEST. */
export function asksLatest(request: Request): boolean {
  let index = 1;
  while (index < request.count && !argumentIs(request, index, 'latest')) index++;
  try {
    return index < request.count && new Query(request).isLatest;
  } catch {
    return false;
  }
}
