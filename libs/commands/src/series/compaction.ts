/**
 * Compaction rules. A bucket has no state of its own: its value is computed from the source's samples whenever it closes or
 * changes, and a follow-up command stores it in the destination. See docs/internals/series.md.
 */
import { latin1Bytes } from '#libs/foundation/kernel';
import { argumentBytes } from '../arguments/request.js';
import type { Words } from '../blocking/blocking-form.js';
import type { Mutation } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { bucketStart } from './aggregators.js';
import type { Rule } from './definition.js';
import { readRange, type Rows } from './read-range.js';
import { cursor } from './sample-cursor.js';
import { openExisting, valueText } from './series-command.js';
import { series } from './series.js';

/** A period in which samples were added, replaced or removed. */
export interface Change {
  readonly from: number;
  readonly to: number;
  readonly isRemoval: boolean;
  /** The series' newest timestamp before the change, or -1, and the earliest one within its retention. */
  readonly lastTime: number;
  readonly retainedTime: number;
}

/** Whether a sample at this time may close or change a bucket of the open series' destinations. */
export function reachesDestination(time: number): boolean {
  const { settings, count, lastTime, lastValue } = series;
  for (const rule of settings.rules) {
    if (count === 0 || bucketStart(rule, time) !== bucketStart(rule, lastTime)) return true;
    // The first number of a bucket is also a part of the previous bucket's average.
    if (rule.aggregator === 'twa' && (time <= lastTime || Number.isNaN(lastValue))) return true;
  }
  return false;
}

/** The open series must keep its samples from this time on, so that every bucket that can still change is complete. */
export function keptTime(): number {
  const { retainedTime, settings } = series;
  let time = retainedTime;
  for (const rule of settings.rules) time = Math.min(time, bucketStart(rule, retainedTime));
  return time;
}

/** As in Redis, a late sample or a removal in the bucket in which a rule began makes all samples of that bucket count. */
export function includeSkipped(mutation: Mutation, from: number, to: number): void {
  const { settings } = series;
  const isChanged = (rule: Rule): boolean =>
    rule.skippedTime >= Math.max(0, bucketStart(rule, from)) && to >= bucketStart(rule, rule.skippedTime);
  if (!settings.rules.some(isChanged)) return;
  settings.rules = settings.rules.map((rule) => (isChanged(rule) ? { ...rule, skippedTime: -1 } : rule));
  series.putSettings(mutation);
}

/** Returns the follow-ups that bring the destinations of a key up to date after its change. */
export function compactionsAfter({ keyspace, request }: StorageContext, keyIndex: number, change: Change): Words[] {
  openExisting(keyspace, keyIndex);
  return series.settings.rules.flatMap((rule) => {
    const edits = editsOf(rule, change);
    const words = ['HC.TSWRITE', latin1Bytes(rule.destination), 'compact', argumentBytes(request, keyIndex), ...edits];
    return edits.length === 0 ? [] : [words];
  });
}

/** Each edit is a period, and the value that takes the place of its samples, or an empty word. */
function editsOf(rule: Rule, { from, to, isRemoval, lastTime, retainedTime }: Change): string[] {
  const open = bucketStart(rule, series.count === 0 ? from : series.lastTime);
  const edits: string[] = [];
  const edit = (first: number, last: number, value?: number): void =>
    void edits.push(String(Math.max(0, first)), String(Math.max(0, last)), value === undefined ? '' : valueText(value));
  if (isRemoval) edit(Math.min(bucketStart(rule, from), open), bucketStart(rule, to));
  const times = lastTime >= 0 && lastTime < from ? [lastTime, from] : [from, to];
  if (rule.aggregator === 'twa') {
    cursor.open();
    for (const sample of [cursor.sampleFrom(from - 1, -1, true), cursor.sampleFrom(to + 1, 1, true)])
      if (sample !== undefined && sample.time >= bucketStart(rule, retainedTime)) times.push(sample.time);
  }
  for (const start of new Set(times.map((time) => bucketStart(rule, time))))
    if (start < open) edit(start, start, bucketRow(rule, start).at(1));
  return edits;
}

/** Returns no row if the open series has no sample that counts for the bucket. */
export function bucketRow(rule: Rule, start: number): Rows {
  const { aggregator, bucketMs, alignment, skippedTime } = rule;
  const to = start + bucketMs;
  const from = skippedTime >= start && skippedTime < to ? skippedTime + 1 : Math.max(0, start);
  const aggregation = { aggregators: [aggregator], bucketMs, alignment, offsetMs: 0, reportsEmpty: false };
  const row = readRange({ from, to, direction: 1, count: 1, aggregation }, 0);
  return row[0] === Math.max(0, start) ? row : [];
}
