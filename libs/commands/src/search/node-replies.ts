/** The values that storage nodes send to the gateway for a search. They travel as RESP3, which keeps numbers exact. */
import { type Hits, SEARCH_BOUNDS, SearchError, type Value } from '#libs/data/search';
import { latin1Text, formatDouble } from '#libs/foundation/kernel';
import type { ReplyWriter, RespValue } from '#libs/protocol/resp';
import type { Request } from '../arguments/request.js';

export type Task = 'search' | 'aggregate' | 'hybrid' | 'tags' | 'keys' | 'info' | 'use' | 'idle';

/** A node that cannot answer yet sends no result, and the prepared transactions that it waits for, if any. */
export type NodeReply = readonly [result: Value, awaited: readonly string[]];

/** In place of the list of awaited transactions: all that are prepared now. */
export const ALL_PREPARED = '*';

export type NodeFigures = readonly [
  nodeId: string,
  documents: number,
  partitions: number,
  unscanned: number,
  failures: number,
  failure: readonly [key: string, reason: string] | null,
  isFull: number,
  /** These cover the whole node, including its replicas. */
  usage: readonly [terms: number, heapBytes: number, vectorBytes: number, graphBacklog: number],
];

type HitValue = readonly [
  key: string,
  score: number,
  distance: number,
  sortValue: Value,
  names: string[],
  values: Value[],
];

const WORD_BYTES = 8;

export function fromHits({ total, hits, bestScore = 0 }: Hits): Value {
  return [
    total,
    hits.map(({ key, score, distance, sortValue, row }): HitValue => [
      key,
      score,
      distance,
      sortValue,
      [...row.keys()],
      [...row.values()],
    ]),
    bestScore,
  ];
}

export function toHits(value: Value): Hits {
  const [total, hits, bestScore] = value as [number, HitValue[], number];
  return {
    total,
    bestScore,
    hits: hits.map(([key, score, distance, sortValue, names, values]) => {
      return { key, score, distance, sortValue, row: new Map(names.map((name, i) => [name, values[i]])) };
    }),
  };
}

export function writeExact(reply: ReplyWriter, value: Value): void {
  if (value === null) reply.nullBulk();
  else if (typeof value === 'string') reply.bulkText(value);
  else if (typeof value === 'number') reply.double(Number.isFinite(value) ? String(value) : formatDouble(value));
  else {
    reply.arrayHeader(value.length);
    for (const each of value) writeExact(reply, each);
  }
}

export function readExact(value: RespValue): Value {
  if (value instanceof Uint8Array) return latin1Text(value, 0, value.length);
  if (Array.isArray(value)) return value.map(readExact);
  return typeof value === 'number' ? value : null;
}

/** Returns the arguments after the command's name. */
export function wordsOf(
  { buffer, offsets, lengths, count }: Request,
  maxBytes: number = SEARCH_BOUNDS.maxRequestBytes,
): string[] {
  const words: string[] = [];
  for (let i = 1, bytes = 0; i < count; i++) {
    bytes += WORD_BYTES + lengths[i];
    if (bytes > maxBytes) throw new SearchError(`ERR a search command has at most ${maxBytes} bytes`);
    words.push(latin1Text(buffer, offsets[i], lengths[i]));
  }
  return words;
}
