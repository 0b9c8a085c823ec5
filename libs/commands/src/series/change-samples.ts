/** Adds and removes the samples of the open series, for the commands and for compactions. The functions throw SeriesError. */
import { ByteWriter } from '#libs/foundation/kernel';
import type { Mutation } from '../context/collections.js';
import { writeEdit } from '../json/document/edit-log.js';
import type { Keyspace, StorageContext } from '../context/storage-context.js';
import { type Change, includeSkipped, keptTime } from './compaction.js';
import type { Labels, Policy, Settings } from './definition.js';
import { SampleCursor } from './sample-cursor.js';
import { openSeries, valueText } from './series-command.js';
import { SERIES_TYPE, tsdbError } from './series-type.js';
import { series } from './series.js';

const BLOCKED =
  'Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either current or new value ' +
  'is NaN and DUPLICATE_POLICY is MAX/MIN/SUM';

const cursor = new SampleCursor();
const edits = new ByteWriter();

/** Starts a mutation. In a store with a feed of values, it also collects the commands that reproduce it. */
export function beginChange(keyspace: Keyspace, keyIndex: number): Mutation {
  const mutation = keyspace.mutation(keyIndex, SERIES_TYPE);
  if (keyspace.hasCompleteFeed()) (mutation.edits = edits).reset();
  return mutation;
}

/** The options that a feed shows. IGNORE and the rules are left out, because the feed has their results. */
export function optionWords({ retentionMs, chunkSize, policy }: Settings, labels: Labels): string[] {
  const options = ['RETENTION', String(retentionMs), 'CHUNK_SIZE', String(chunkSize), 'DUPLICATE_POLICY', policy];
  return [...options, 'LABELS', ...[...labels].flat()];
}

/** Whether IGNORE drops the sample. */
export function isIgnored(time: number, value: number, policy: Policy): boolean {
  const { settings, count, lastTime, lastValue } = series;
  if (policy !== 'last' || settings.policy !== 'last' || settings.source !== undefined || count === 0) return false;
  return (
    time >= lastTime && time - lastTime <= settings.ignoredMs && Math.abs(value - lastValue) <= settings.ignoredChange
  );
}

export function addSample(mutation: Mutation, time: number, given: number, policy: Policy): void {
  const { count, lastTime, settings } = series;
  if (time < series.retainedTime) throw tsdbError('Timestamp is older than retention');
  const isNewest = count === 0 || time > lastTime;
  const next = isNewest ? undefined : cursor.open(series).sampleFrom(time, 1);
  const value = next?.time === time ? resolve(policy, next.value, given) : given;
  if (isNewest && count > 0 && settings.retentionMs > 0) series.trim(mutation, keptTime());
  if (isNewest || time === lastTime) series.append(mutation, time, value);
  else series.replace(mutation, time, time, value);
  mutation.keepLabels();
  if (!isNewest) includeSkipped(mutation, time, time);
  if (mutation.edits !== undefined)
    writeEdit(mutation.edits, 'TS.ADD', [String(time), valueText(value), 'ON_DUPLICATE', 'LAST']);
}

/** Describes a change of the open series before it is made. */
export function changeOf(from: number, to: number, isRemoval: boolean): Change {
  return {
    from,
    to,
    isRemoval,
    lastTime: series.count === 0 ? -1 : series.lastTime,
    retainedTime: series.retainedTime,
  };
}

/** Returns the removal of the stored samples in a period, or undefined if there are none. */
export function removalOf(from: number, to: number): Change | undefined {
  const first = cursor.open(series).sampleFrom(from, 1);
  return first === undefined || first.time > to
    ? undefined
    : changeOf(first.time, cursor.sampleFrom(to, -1)!.time, true);
}

/** Returns how many of the samples were within the retention. */
export function removeSamples(mutation: Mutation, { from, to, retainedTime }: Change): number {
  const hidden = from < retainedTime ? series.countBelow(Math.min(to + 1, retainedTime)) - series.countBelow(from) : 0;
  const { count } = series;
  series.replace(mutation, from, to);
  includeSkipped(mutation, from, to);
  if (mutation.edits !== undefined) writeEdit(mutation.edits, 'TS.DEL', [String(from), String(to)]);
  return count - series.count - hidden;
}

/**
 * Keeps the expired samples of key 1 from reappearing when its retention grows or its newest sample is removed. Rules still
 * need them, so a source only hides them. Returns false if the keyspace has refused the change.
 */
export function discardExpired(context: StorageContext): boolean {
  const { retainedTime, settings } = series;
  const expired = removalOf(0, retainedTime - 1);
  if (expired === undefined && settings.expiredUntil === 0) return true;
  const mutation = beginChange(context.keyspace, 1);
  settings.expiredUntil = settings.rules.length > 0 ? retainedTime : 0;
  if (expired !== undefined && settings.rules.length === 0) removeSamples(mutation, expired);
  series.putSettings(mutation);
  mutation.silence();
  mutation.assumeNoGrowth();
  if (!context.keyspace.mutate(mutation)) return false;
  openSeries(context, 'write');
  return true;
}

function resolve(policy: Policy, stored: number, given: number): number {
  if (policy === 'first') return Number.isNaN(stored) ? given : stored;
  if (policy === 'last') return Number.isNaN(given) ? stored : given;
  if (policy === 'block' || Number.isNaN(stored) !== Number.isNaN(given)) throw tsdbError(BLOCKED);
  return policy === 'sum' ? stored + given : Math[policy](stored, given);
}
