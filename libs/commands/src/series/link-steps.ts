/** The steps with which a form reads the series at both ends of a rule. HC.TSREAD answers them. */
import { latin1Bytes, NO_BYTES } from '#libs/foundation/kernel';
import { textOf } from '#libs/protocol/rdb';
import { decodeReply, RespError } from '#libs/protocol/resp';
import type { SpanningRequest, Step, Steps } from '../cross-partition/cross-partition-form.js';
import { Settings } from './definition.js';
import { SeriesError } from './series-type.js';

export interface LinkedSeries {
  readonly key: string;
  readonly settings: Settings;
  /** -1 if the series is empty. */
  readonly lastTime: number;
}

export function readStep(request: SpanningRequest, key: string, ...words: (string | Uint8Array)[]): Step {
  return request.otherStep(latin1Bytes(key), ['HC.TSREAD', latin1Bytes(key), ...words]);
}

export function* readSeries(request: SpanningRequest, keys: readonly string[]): Steps<(LinkedSeries | RespError)[]> {
  const replies = keys.length === 0 ? [] : yield keys.map((key) => readStep(request, key, 'settings'));
  return replies.map((reply, nth) => {
    const answer = decodeReply(reply);
    if (answer instanceof RespError) return answer;
    const [lastTime, bytes] = answer as [number, Uint8Array];
    return { key: keys[nth], lastTime, settings: new Settings().read(bytes, 0, bytes.length) };
  });
}

/** Reads a key argument, without the links that the other end no longer has. Throws SeriesError if it is no series. */
export function* readLinked(request: SpanningRequest, keyIndex: number): Steps<LinkedSeries> {
  const [own] = yield* readSeries(request, [textOf(request.words[keyIndex])]);
  if (own instanceof RespError) throw new SeriesError(own.message);
  const { key, settings } = own;
  const linked = new Set<string>();
  for (const other of yield* readSeries(request, settings.partners)) {
    if (other instanceof RespError || (settings.source === undefined) === (other.settings.source === undefined))
      continue;
    if (other.settings.partners.includes(key)) linked.add(other.key);
  }
  settings.unlink((partner) => !linked.has(partner));
  return own;
}

/** Returns, for each key, the open bucket of its source as HC.TSREAD takes it. */
export function* readOpenBuckets(request: SpanningRequest, keys: readonly string[]): Steps<Uint8Array[]> {
  const sources = (yield* readSeries(request, keys)).map((each) =>
    each instanceof RespError ? undefined : each.settings.source,
  );
  const steps = sources.flatMap((source, nth) =>
    source === undefined ? [] : [readStep(request, source, 'bucket', latin1Bytes(keys[nth]))],
  );
  const replies = steps.length === 0 ? [] : yield steps;
  let next = 0;
  return sources.map((source) => {
    const bucket = source === undefined ? null : decodeReply(replies[next++]);
    return bucket instanceof Uint8Array ? bucket : NO_BYTES;
  });
}
