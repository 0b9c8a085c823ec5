/** Reads a series from Redis with TS.INFO and TS.RANGE, because its stored form is not supported. */
import { latin1Bytes } from '#libs/foundation/kernel';
import { ByteStrings, type Fetch, FetchError, fieldsOf, listOf, textOf } from '#libs/protocol/rdb';
import { parseDouble, RespError, type RespValue } from '#libs/protocol/resp';
import { aggregatorNamed } from './aggregators.js';
import { checkedSettings, POLICIES, type Rule, Settings } from './definition.js';
import { definitionString, MAX_STRING_SAMPLES, samplesString } from './serialize.js';
import { MAX_TIME, NO_KEY } from './series-type.js';

/** Returns undefined if the key is gone, and a text if the series cannot be stored here. */
export function* fetchSeries(key: Uint8Array): Fetch<ByteStrings | string | undefined> {
  const [reply] = yield [['TS.INFO', key]];
  if (isMissing(reply)) return undefined;
  const info = fieldsOf(reply);
  const settings = checkedSettings(settingsOf(info).toBytes());
  if (settings === undefined) return 'the time series has an option or a rule that is not supported';
  // Samples that arrive meanwhile must not prolong the read.
  const lastTime = Number(info.get('lastTimestamp'));
  if (lastTime >= MAX_TIME) return 'the time series has a timestamp above 2^53 - 2';
  const labels = listOf(info.get('labels') ?? []).map((pair) => listOf(pair).map(textOf) as [string, string]);
  const strings = new ByteStrings();
  strings.add(definitionString(settings, new Map(labels)));
  for (let from = 0; from <= lastTime;) {
    const [page] = yield [['TS.RANGE', key, String(from), String(lastTime), 'COUNT', String(MAX_STRING_SAMPLES)]];
    if (isMissing(page)) return undefined;
    const rows = listOf(page).flatMap((sample) => listOf(sample).map(numberOf));
    if (rows.length === 0) break;
    strings.add(samplesString(rows));
    from = rows.at(-2)! + 1;
  }
  return strings;
}

/** Older releases lack some fields. */
function settingsOf(info: ReadonlyMap<string, RespValue>): Settings {
  const [policy, source] = ['duplicatePolicy', 'sourceKey'].map((name) => info.get(name) ?? undefined);
  return Object.assign(new Settings(), {
    retentionMs: Math.min(Number(info.get('retentionTime')), MAX_TIME),
    ignoredMs: Math.min(Number(info.get('ignoreMaxTimeDiff') ?? 0), MAX_TIME),
    ignoredChange: numberOf(info.get('ignoreMaxValDiff') ?? 0),
    policy: POLICIES.find((name) => name === textOf(policy ?? 'block')),
    chunkSize: Number(info.get('chunkSize') ?? new Settings().chunkSize),
    isUncompressed: textOf(info.get('chunkType') ?? '') === 'uncompressed',
    source: source === undefined ? undefined : textOf(source),
    rules: listOf(info.get('rules') ?? []).map(ruleOf),
  });
}

/** In RESP3, a rule's destination is paired with a list of the rest. */
function ruleOf(reply: RespValue): Partial<Record<keyof Rule, unknown>> {
  const [destination, bucketMs, aggregator, alignment = '0'] = listOf(reply).flat().map(textOf);
  const times = { bucketMs: Number(bucketMs), alignment: Number(alignment), skippedTime: -1 };
  return { destination, aggregator: aggregatorNamed(aggregator), ...times };
}

function numberOf(reply: RespValue): number {
  if (typeof reply === 'number') return reply;
  const text = textOf(reply);
  const number = /^-?nan$/i.test(text) ? Number.NaN : parseDouble(latin1Bytes(text));
  if (number === undefined) throw new FetchError('a sample has an invalid value');
  return number;
}

function isMissing(reply: RespValue): boolean {
  return reply instanceof RespError && reply.message === NO_KEY;
}
