/**
 * The replies of the commands that select series. Each node replies with an array: the protocol version and the request, and then
 * the key, labels and rows of each series. The arrays are concatenated. The client's reply is built from them where its
 * rights are known, because a group does not show which keys it was computed from.
 */
import { textOf } from '#libs/protocol/rdb';
import { decodeReply, ReplyWriter, type RespVersion } from '#libs/protocol/resp';
import { type Request, requestOfWords } from '../arguments/request.js';
import { Bucket } from './aggregators.js';
import { Samples } from './chunk-codec.js';
import { decodeLabels, type Labels } from './definition.js';
import { Query, type Reducer } from './parse-query.js';
import { fillGaps, type Rows, rowWidth } from './read-range.js';
import { messageOf, writeLabels, writeRows } from './series-command.js';

const HIDDEN_KEYS =
  "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter";

export interface SeriesPart {
  readonly key: string;
  readonly labels: Uint8Array;
  readonly rows: Rows;
}

interface Result {
  readonly name: string;
  readonly labels: Labels;
  readonly rows: ArrayLike<number>;
  /** The keys of a group. */
  readonly sources?: readonly string[];
}

type Header = readonly [version: RespVersion, ...words: Uint8Array[]];
type Part = readonly [key: Uint8Array, labels: Uint8Array, rows: Uint8Array];

/** `count` parts must follow. */
export function beginParts(
  reply: ReplyWriter,
  { buffer, offsets, lengths, count: words }: Request,
  count: number,
): void {
  reply.arrayHeader(1 + count);
  reply.arrayHeader(1 + words);
  reply.integer(reply.version);
  for (let i = 0; i < words; i++) reply.bulk(buffer, offsets[i], lengths[i]);
}

export function writePart(reply: ReplyWriter, { key, labels, rows }: SeriesPart): void {
  reply.arrayHeader(3);
  reply.bulkText(key);
  reply.bulk(labels);
  reply.bulk(new Uint8Array(Float64Array.from(rows).buffer));
}

/** Builds the reply of TS.QUERYINDEX. Each of its arrays has the version, and then only keys. */
export function finishKeys(parts: Uint8Array, isShown: (key: Uint8Array) => boolean): Uint8Array {
  const items = decodeReply(parts) as readonly (RespVersion | Uint8Array)[];
  const keys = items.filter((item) => typeof item !== 'number').filter(isShown);
  const reply = new ReplyWriter();
  reply.version = items[0] as RespVersion;
  reply.setHeader(keys.length);
  for (const key of keys.map(textOf).sort()) reply.bulkText(key);
  return reply.written();
}

export function finishSeries(parts: Uint8Array, isShown: (key: Uint8Array) => boolean): Uint8Array {
  const items = decodeReply(parts) as readonly (Header | Part)[];
  const [version, ...words] = items[0] as Header;
  const found = items.filter((item): item is Part => typeof item[0] !== 'number');
  const reply = new ReplyWriter();
  reply.version = version;
  if (!found.every(([key]) => isShown(key))) return (reply.error(HIDDEN_KEYS), reply.written());
  const query = new Query(requestOfWords(words));
  let filled: readonly ArrayLike<number>[] = found.map(([, , rows]) => new Float64Array(new Uint8Array(rows).buffer));
  try {
    filled = fillGaps(filled, query);
  } catch (error) {
    return (reply.error(messageOf(error)), reply.written());
  }
  const each = found.map(([key, labels], nth) => ({
    name: textOf(key),
    labels: decodeLabels(labels),
    rows: filled[nth],
  }));
  const results = query.group === undefined ? sorted(each) : sorted(grouped(sorted(each), query, query.group));
  if (version === 3) reply.mapHeader(results.length);
  else reply.arrayHeader(results.length);
  for (const result of results) writeResult(reply, query, result);
  return reply.written();
}

function grouped(results: readonly Result[], query: Query, { label, reducer }: NonNullable<Query['group']>): Result[] {
  const groups = new Map<string, Result[]>();
  for (const result of results) {
    const value = result.labels.get(label);
    if (value !== undefined) addTo(groups, value, result);
  }
  return Array.from(groups, ([value, members]) => ({
    name: `${label}=${value}`,
    labels: new Map([[label, value]]),
    rows: reduced(members, query, reducer),
    sources: members.map(({ name }) => name),
  }));
}

function reduced(members: readonly Result[], { direction, count }: Query, reducer: Reducer): Rows {
  const values = new Map<number, number[]>();
  for (const { rows } of members) for (let at = 0; at < rows.length; at += 2) addTo(values, rows[at], rows[at + 1]);
  const times = [...values.keys()].sort((a, b) => direction * (a - b)).slice(0, count);
  const [bucket, samples] = [new Bucket([reducer]), new Samples()];
  return times.flatMap((time) => {
    samples.count = 0;
    for (const value of values.get(time)!) samples.add(samples.count, value);
    bucket.clear();
    bucket.add(samples, 0, samples.count);
    return [time, reducer === 'sum' && bucket.count === 0 ? Number.NaN : bucket.valueOf(reducer)];
  });
}

function writeResult(reply: ReplyWriter, query: Query, { name, labels, rows, sources }: Result): void {
  const { shownLabels = [], group, aggregation, isGet } = query;
  const shown = new Map(shownLabels === 'all' ? labels : shownLabels.map((label) => [label, labels.get(label)]));
  const lists =
    group === undefined ? { aggregators: aggregation?.aggregators ?? [] } : { reducers: [group.reducer], sources };
  const metadata = reply.version === 2 || isGet ? [] : Object.entries<readonly string[] | undefined>(lists);
  if (reply.version === 2) {
    reply.arrayHeader(3);
    if (group !== undefined && shown.size > 0)
      shown.set('__reducer__', group.reducer).set('__source__', sources?.join());
  }
  reply.bulkText(name);
  if (reply.version === 3) reply.arrayHeader(2 + metadata.length);
  writeLabels(reply, shown);
  for (const [title, texts = []] of metadata) {
    reply.mapHeader(1);
    reply.bulkText(title);
    reply.arrayHeader(texts.length);
    for (const text of texts) reply.bulkText(text);
  }
  writeRows(reply, rows, rowWidth(query), isGet);
}

function addTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  (lists.get(key) ?? lists.set(key, []).get(key)!).push(item);
}

function sorted(results: readonly Result[]): Result[] {
  return results.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
