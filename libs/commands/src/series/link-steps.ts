/** The steps with which a form reads the series at both ends of a rule. HC.TSREAD answers them. */
import { latin1Bytes, NO_BYTES } from '#libs/foundation/kernel';
import { textOf } from '#libs/protocol/rdb';
import { decodeReply, RespError } from '#libs/protocol/resp';
import type { SpanningRequest, Step, Steps } from '../cross-partition/cross-partition-form.js';
import { refuse } from '../module-types/refusing-command.js';
import { Settings } from './definition.js';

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

/** Returns those of the series that are the source, or else the destination, of a rule with this key. */
export function endsTo(key: string, areSources: boolean, found: readonly (LinkedSeries | RespError)[]): LinkedSeries[] {
  return found
    .filter((end): end is LinkedSeries => !(end instanceof RespError))
    .filter(({ settings }) => (settings.source === undefined) === areSources && settings.partners.includes(key));
}

/** Reads a key argument, without the links that the other end no longer has. Refuses one that is no series. */
export function* readLinked(request: SpanningRequest, keyIndex: number): Steps<LinkedSeries> {
  const [own] = yield* readSeries(request, [textOf(request.words[keyIndex])]);
  if (own instanceof RespError) refuse(own.message);
  const { key, settings } = own;
  const linked = endsTo(key, settings.source !== undefined, yield* readSeries(request, settings.partners));
  settings.mapLinks((partner) => linked.find((other) => other.key === partner)?.key);
  return own;
}

/** Returns, for each key, the open bucket of its source as HC.TSREAD takes it. */
export function* readOpenBuckets(request: SpanningRequest, keys: readonly string[]): Steps<Uint8Array[]> {
  const steps = new Map<string, Step>();
  for (const each of yield* readSeries(request, keys)) {
    if (each instanceof RespError || each.settings.source === undefined) continue;
    steps.set(each.key, readStep(request, each.settings.source, 'bucket', latin1Bytes(each.key)));
  }
  const replies = steps.size === 0 ? [] : yield [...steps.values()];
  const buckets = new Map(Array.from(steps.keys(), (key, nth) => [key, decodeReply(replies[nth])]));
  return keys.map((key) => buckets.get(key)).map((bucket) => (bucket instanceof Uint8Array ? bucket : NO_BYTES));
}
