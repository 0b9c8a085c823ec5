/** Parses the arguments of the commands that read samples or select series. As in Redis, unknown words are skipped. */
import { argumentIs, type Request } from '../arguments/request.js';
import { type Aggregator, aggregatorNamed } from './aggregators.js';
import { type Matcher, parseMatcher } from './label-filter.js';
import type { Aggregation, RangeQuery } from './read-range.js';
import { MAX_TIME, tsdbError } from './series-type.js';
import { WordReader } from './word-reader.js';

const MAX_AGGREGATORS = 16;
const KEYWORDS = new Set(
  'latest filter_by_ts filter_by_value count align aggregation withlabels filter groupby'.split(' '),
);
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
  aggregation: Aggregation | undefined = undefined;
  isLatest = false;
  /** True for TS.GET and TS.MGET, which reply with one sample instead of a list. */
  readonly isGet: boolean;
  /** False for the commands that select series by their labels. */
  readonly hasKey: boolean;
  readonly matchers: Matcher[] = [];
  shownLabels: 'all' | string[] | undefined = undefined;
  group: { readonly label: string; readonly reducer: Reducer } | undefined = undefined;
  private alignment: number | undefined = undefined;
  private offsetShare = 0;
  private reportsEmpty = false;
  private readonly words: WordReader;
  /** Whether each end of the period is a number. */
  private readonly isExplicit = { from: false, to: false };

  /** The request is a TS.GET, TS.RANGE or TS.REVRANGE, or one of their forms for several series. Throws SeriesError. */
  constructor(request: Request) {
    const words = (this.words = new WordReader(request, 0));
    const name = words.keyword();
    const hasKey = (this.hasKey = !name.startsWith('ts.m'));
    if (hasKey) words.index++;
    this.isGet = name.endsWith('get');
    if (this.isGet) this.count = 1;
    else [this.from, this.to] = parsePeriod(words, this.isExplicit);
    if (this.isGet || name.endsWith('revrange')) this.direction = -1;
    while (words.hasMore) this.parseOption(words.keyword());
    this.finishAggregation();
    if (!hasKey) checkMatchers(this.matchers);
  }

  private parseOption(keyword: string): void {
    const { words } = this;
    if (keyword === 'latest') this.isLatest = true;
    else if (keyword === 'withlabels' || keyword === 'selected_labels') this.parseShownLabels(keyword);
    else if (keyword === 'filter') {
      while (words.hasMore && !KEYWORDS.has(words.peek().toLowerCase())) this.matchers.push(parseMatcher(words.text()));
    } else if (!this.isGet) this.parseRangeOption(keyword);
  }

  private parseRangeOption(keyword: string): void {
    const { words } = this;
    switch (keyword) {
      case 'filter_by_ts':
        this.times = new Set();
        for (let time; (time = words.optionalInteger()) !== undefined;) this.times.add(time);
        if (this.times.size === 0) throw tsdbError('FILTER_BY_TS one or more arguments are missing');
        return;
      case 'filter_by_value':
        return void (this.values = {
          min: words.double("Couldn't parse MIN"),
          max: words.double("Couldn't parse MAX"),
        });
      case 'count':
        this.count = words.integer("Couldn't parse COUNT");
        if (this.count < 1) throw tsdbError('Invalid COUNT value');
        return;
      case 'align':
        return void (this.alignment = this.parseAlignment());
      case 'aggregation':
        return void (this.aggregation = { ...parseBuckets(words), alignment: 0, offsetMs: 0, reportsEmpty: false });
      case 'buckettimestamp':
        this.offsetShare = BUCKET_SHARES.get(words.keyword()) ?? -1;
        if (this.offsetShare < 0) throw tsdbError('unknown BUCKETTIMESTAMP parameter');
        if (this.aggregation !== undefined) return;
        throw tsdbError('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag');
      case 'empty':
        if (this.aggregation !== undefined) return void (this.reportsEmpty = true);
        throw tsdbError('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag');
      case 'groupby':
        return this.parseGroup();
      default:
    }
  }

  private parseAlignment(): number {
    const time = this.words.optionalInteger();
    if (time !== undefined && time >= 0) return time;
    const word = this.words.keyword();
    const [side, end] = word === 'start' || word === '-' ? (['start', 'from'] as const) : (['end', 'to'] as const);
    if (time !== undefined || !['start', '-', 'end', '+'].includes(word)) throw tsdbError('unknown ALIGN parameter');
    if (!this.isExplicit[end]) throw tsdbError(`${side} alignment can only be used with explicit ${side} timestamp`);
    return this[end];
  }

  private parseShownLabels(keyword: string): void {
    const { words } = this;
    if (this.shownLabels !== undefined) throw tsdbError('cannot accept WITHLABELS and SELECT_LABELS together');
    if (keyword === 'withlabels') return void (this.shownLabels = 'all');
    this.shownLabels = [];
    while (words.hasMore && !KEYWORDS.has(words.peek().toLowerCase())) this.shownLabels.push(words.text());
    if (this.shownLabels.length === 0) throw tsdbError('SELECT_LABELS should have at least 1 parameter');
  }

  private parseGroup(): void {
    const { words } = this;
    const label = words.text();
    const reducer = words.keyword() === 'reduce' ? aggregatorNamed(words.keyword()) : undefined;
    if (reducer === undefined || reducer === 'first' || reducer === 'last' || reducer === 'twa')
      throw tsdbError('Invalid reducer type');
    this.group = { label, reducer };
  }

  private finishAggregation(): void {
    const { aggregation, alignment, reportsEmpty } = this;
    if (aggregation === undefined) {
      if (alignment !== undefined) throw tsdbError('ALIGN parameter can only be used with AGGREGATION');
      return;
    }
    if (this.group !== undefined && aggregation.aggregators.length > 1)
      throw tsdbError('GROUPBY is not allowed when multiple aggregators are specified');
    const offsetMs = Math.floor(this.offsetShare * aggregation.bucketMs);
    this.aggregation = { ...aggregation, alignment: alignment ?? 0, offsetMs, reportsEmpty };
  }
}

export function parsePeriod(words: WordReader, isExplicit = { from: false, to: false }): [from: number, to: number] {
  const parseEnd = (end: 'from' | 'to', sign: string, open: number): number => {
    const time = words.optionalInteger();
    isExplicit[end] = time !== undefined;
    if (time === undefined ? words.keyword() !== sign : time < 0) throw tsdbError(`wrong ${end}Timestamp`);
    return time ?? open;
  };
  return [parseEnd('from', '-', 0), parseEnd('to', '+', MAX_TIME)];
}

/** Parses the two words after AGGREGATION. */
export function parseBuckets(words: WordReader): Pick<Aggregation, 'aggregators' | 'bucketMs'> {
  const aggregators = words.keyword().split(',').map(aggregatorNamed);
  const bucketMs = words.integer("Couldn't parse AGGREGATION");
  if (!aggregators.every((aggregator) => aggregator !== undefined)) throw tsdbError('Unknown aggregation type');
  if (aggregators.length > MAX_AGGREGATORS) throw tsdbError('Too many aggregation types');
  if (bucketMs <= 0) throw tsdbError('bucketDuration must be greater than zero');
  return { aggregators, bucketMs };
}

export function checkMatchers(matchers: readonly Matcher[]): void {
  if (!matchers.some(({ isNegated, values }) => !isNegated && values.size > 0))
    throw tsdbError('please provide at least one matcher');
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
