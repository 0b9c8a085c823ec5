/**
 * The replies of the commands that select series. Each node replies with an array: the protocol version and the request, and then
 * the key, labels and rows of each series, or only its key. The arrays are concatenated. The client's reply is built from them where its
 * rights are known, because a group does not show which keys it was computed from.
 */
import { textOf } from '#libs/protocol/rdb';
import { decodeReply, ReplyWriter, type RespVersion } from '#libs/protocol/resp';
import { type Request, requestOfWords } from '../arguments/request.js';
import { wordsOf } from '../blocking/blocking-form.js';
import { type ReplyData, textSet, writeData } from '../context/reply-data.js';
import { errorReply } from '../cross-partition/cross-partition-form.js';
import { messageOf, refuse } from '../module-types/refusing-command.js';
import { Bucket } from './aggregators.js';
import { decodeLabels, type Labels } from './definition.js';
import { Query, type Reducer } from './parse-query.js';
import { fillGaps, type Rows, rowsOfBytes, rowWidth } from './read-range.js';
import { namedData, rowsData } from './series-command.js';

const HIDDEN_KEYS =
  "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter";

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
export function beginParts(reply: ReplyWriter, request: Request, count: number): void {
  reply.arrayHeader(1 + count);
  writeData(reply, [reply.version, ...wordsOf(request)]);
}

export function finishSeries(parts: Uint8Array, isShown: (key: Uint8Array) => boolean): Uint8Array {
  const items = decodeReply(parts) as readonly (Header | Part)[];
  const [version, ...words] = items[0] as Header;
  const found = items.filter((item): item is Part => typeof item[0] !== 'number');
  const reply = new ReplyWriter();
  reply.version = version;
  try {
    const query = new Query(requestOfWords(words));
    const shown = found.filter(([key]) => isShown(key));
    if (!query.listsKeys && shown.length < found.length) refuse(HIDDEN_KEYS);
    if (query.listsKeys) writeData(reply, textSet(shown.map(([key]) => textOf(key)).sort()));
    else writeData(reply, namedData(resultsOf(query, shown).map((result) => entryOf(query, result, version))));
    return reply.written();
  } catch (error) {
    return errorReply(messageOf(error));
  }
}

function resultsOf(query: Query, parts: readonly Part[]): Result[] {
  const withGaps = parts.map(([, , rows]) => rowsOfBytes(rows));
  const rows = fillGaps(withGaps, query);
  const each = parts.map(([key, labels], i) => ({ name: textOf(key), labels: decodeLabels(labels), rows: rows[i] }));
  return sorted(query.group === undefined ? each : grouped(sorted(each), query, query.group));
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
  return times.flatMap((time) => {
    const bucket = new Bucket([reducer]);
    values.get(time)!.forEach((value, nth) => bucket.addSample(nth, value));
    return [time, reducer === 'sum' && bucket.count === 0 ? Number.NaN : bucket.valueOf(reducer)];
  });
}

function entryOf(query: Query, result: Result, version: RespVersion): [string, ...ReplyData[]] {
  const { shownLabels = [], group, aggregation, isGet } = query;
  const { name, labels, sources = [] } = result;
  const names = shownLabels === 'all' ? labels.keys() : new Set(shownLabels);
  const shown = Array.from(names, (label): [string, string | null] => [label, labels.get(label) ?? null]);
  const rows = rowsData(result.rows, rowWidth(query), isGet);
  if (version === 3 && group) return [name, namedData(shown), { reducers: [group.reducer] }, { sources }, rows];
  if (version === 3 && !isGet) return [name, namedData(shown), { aggregators: aggregation?.aggregators ?? [] }, rows];
  if (group && shown.length > 0) shown.push(['__reducer__', group.reducer], ['__source__', sources.join()]);
  return [name, namedData(shown), rows];
}

function addTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  (lists.get(key) ?? lists.set(key, []).get(key)!).push(item);
}

function sorted(results: readonly Result[]): Result[] {
  return results.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
