/** Adds and removes the samples of the open series, for the commands and for compactions. */
import { ByteWriter } from '#libs/foundation/kernel';
import type { Mutation } from '../context/collections.js';
import { writeEdit } from '../json/document/edit-log.js';
import type { Keyspace } from '../context/storage-context.js';
import { type Change, includeSkipped, keptTime } from './compaction.js';
import type { Labels, Policy, Settings } from './definition.js';
import { cursor } from './sample-cursor.js';
import { openExisting, valueText } from './series-command.js';
import { refuseTsdb, SERIES_TYPE } from './series-type.js';
import { series } from './series.js';

const BLOCKED =
  'Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either current or new value ' +
  'is NaN and DUPLICATE_POLICY is MAX/MIN/SUM';

const edits = new ByteWriter();

/** Starts a mutation. In a store with a feed of values, it also collects the commands that reproduce it. */
export function beginChange(keyspace: Keyspace, keyIndex: number): Mutation {
  const mutation = keyspace.mutation(keyIndex, SERIES_TYPE);
  if (keyspace.hasCompleteFeed()) (mutation.edits = edits).reset();
  return mutation;
}

/** Stores the settings of the open series, with this notification or none. Returns false if the keyspace has refused that. */
export function storeSettings(keyspace: Keyspace, mutation: Mutation, event?: string): boolean {
  series.putSettings(mutation);
  if (event === undefined) mutation.silence();
  else mutation.notify(event);
  return keyspace.mutate(mutation);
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
  if (time < series.retainedTime) refuseTsdb('Timestamp is older than retention');
  const isNewest = count === 0 || time > lastTime;
  const next = isNewest ? undefined : cursor.open().sampleFrom(time, 1);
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
  const { count, lastTime, retainedTime } = series;
  return { from, to, isRemoval, lastTime: count === 0 ? -1 : lastTime, retainedTime };
}

/** Returns the removal of the stored samples in a period, or undefined if there are none. */
export function removalOf(from: number, to: number): Change | undefined {
  const first = cursor.open().sampleFrom(from, 1);
  if (first === undefined || first.time > to) return undefined;
  return changeOf(first.time, cursor.sampleFrom(to, -1)!.time, true);
}

/** Removes samples of key 1. Returns how many were within the retention, or undefined if the keyspace has refused the change. */
export function removePeriod(keyspace: Keyspace, removal: Change): number | undefined {
  if (removal.to >= series.lastTime && !discardExpired(keyspace)) return undefined;
  const { from, to, retainedTime } = removal;
  const hidden = from < retainedTime ? series.countBelow(Math.min(to + 1, retainedTime)) - series.countBelow(from) : 0;
  const [mutation, { count }] = [beginChange(keyspace, 1), series];
  removeSamples(mutation, removal);
  mutation.assumeNoGrowth();
  return keyspace.mutate(mutation) ? count - series.count - hidden : undefined;
}

function removeSamples(mutation: Mutation, { from, to }: Change): void {
  series.replace(mutation, from, to);
  includeSkipped(mutation, from, to);
  if (mutation.edits !== undefined) writeEdit(mutation.edits, 'TS.DEL', [String(from), String(to)]);
}

/**
 * Keeps the expired samples of key 1 from reappearing when its retention grows or its newest sample is removed. Rules still
 * need them, so a source only hides them. Returns false if the keyspace has refused the change.
 */
export function discardExpired(keyspace: Keyspace): boolean {
  const { retainedTime, settings } = series;
  const expired = removalOf(0, retainedTime - 1);
  if (expired === undefined && settings.expiredUntil === 0) return true;
  const mutation = beginChange(keyspace, 1);
  settings.expiredUntil = settings.rules.length > 0 ? retainedTime : 0;
  if (expired !== undefined && settings.rules.length === 0) removeSamples(mutation, expired);
  mutation.assumeNoGrowth();
  return storeSettings(keyspace, mutation) && openExisting(keyspace, 1);
}

function resolve(policy: Policy, stored: number, given: number): number {
  if (policy === 'first') return Number.isNaN(stored) ? given : stored;
  if (policy === 'last') return Number.isNaN(given) ? stored : given;
  if (policy === 'block' || Number.isNaN(stored) !== Number.isNaN(given)) refuseTsdb(BLOCKED);
  return policy === 'sum' ? stored + given : Math[policy](stored, given);
}
