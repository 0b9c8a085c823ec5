/** The internal commands with which the TS commands reach the series at the other end of a rule. */
import { ByteWriter } from '#libs/foundation/kernel';
import { argumentBytes, argumentText, tailRequest } from '../arguments/request.js';
import type { Mutation } from '../context/collections.js';
import { fail } from '../context/replies.js';
import type { StorageContext } from '../context/storage-context.js';
import { beginFollowUps } from '../cross-partition/follow-ups.js';
import { KEY } from '../table/argument-docs.js';
import type { Outcome } from '../table/command.js';
import { bucketStart } from './aggregators.js';
import { addSample, beginChange, discardExpired, removalOf, removeSamples } from './change-samples.js';
import { readFloat, writeFloat } from './chunk-codec.js';
import { bucketValue } from './compaction.js';
import { checkedSettings } from './definition.js';
import { writeInfo } from './info-command.js';
import { Query } from './parse-query.js';
import { writePart } from './query-parts.js';
import { rowsOf, writeRange } from './range-commands.js';
import { valueAt } from './sample-commands.js';
import { defineSeriesCommand, openSeries, OPTIONS, READS_KEY, WRITES_KEY } from './series-command.js';
import { MAX_TIME, SERIES_TYPE } from './series-type.js';
import { labelBytesOf, series } from './series.js';
import { textAt, WordReader } from './word-reader.js';

const ARGUMENTS = [KEY, { name: 'task', type: 'string' }, OPTIONS] as const;
const RULE_EVENT = /^ts\.(create|delete)rule:(src|dest)$/;

export const hcTsread = defineSeriesCommand({
  ...READS_KEY,
  id: 2117,
  name: 'hc.tsread',
  flags: ['readonly', 'admin', 'noscript'],
  summary: 'Reads one end of a compaction rule. The TS commands use this command.',
  complexity: 'As for the TS command.',
  arguments: ARGUMENTS,
  execute(context) {
    const { reply, request } = context;
    const elements = openSeries(context, 'read');
    const task = argumentText(request, 2);
    if (task === 'settings') {
      reply.arrayHeader(2);
      reply.integer(series.count === 0 ? -1 : series.lastTime);
      reply.bulk(series.settings.toBytes());
    } else if (task === 'bucket' && request.count === 4) writeOpenBucket(context, textAt(request, 3));
    else if (task === 'info' && request.count > 4) {
      const settings = checkedSettings(argumentBytes(request, 3)) ?? series.settings;
      writeInfo(context, elements, settings, tailRequest(request, 4));
    } else if (task === 'query' && request.count > 4) {
      const bucket = argumentBytes(request, 3);
      const latest = bucket.length === 16 ? { time: readFloat(bucket, 0), value: readFloat(bucket, 8) } : undefined;
      const query = new Query(tailRequest(request, 4));
      if (query.hasKey) writeRange(reply, query, latest);
      else writePart(reply, { key: textAt(request, 1), labels: labelBytesOf(elements), rows: rowsOf(query, latest) });
    } else return fail(context, 'SYNTAX');
  },
});

function writeOpenBucket({ reply }: StorageContext, destination: string): void {
  const rule = series.settings.rules.find((each) => each.destination === destination);
  if (rule === undefined) return reply.nullBulk();
  const start = bucketStart(rule, series.lastTime);
  const value = bucketValue(rule, start);
  if (value === undefined) return reply.nullBulk();
  const out = new ByteWriter();
  writeFloat(out, Math.max(0, start));
  writeFloat(out, value);
  reply.bulk(out.written());
}

/** It lacks `denyoom`, because the command that it belongs to has been admitted. */
export const hcTswrite = defineSeriesCommand({
  ...WRITES_KEY,
  id: 2118,
  name: 'hc.tswrite',
  arity: -4,
  flags: ['write', 'admin', 'noscript'],
  followsUp: true,
  // A client that calls it directly could link to any key.
  uses: () => [{ kind: 'keys', pattern: '*', mode: 'RW' }],
  summary: 'Changes one end of a compaction rule. The TS commands and RENAME use this command.',
  complexity: 'As for the TS command.',
  arguments: ARGUMENTS,
  notifications: { stored: 'ts.add:dest' },
  execute(context) {
    const { keyspace, reply, request } = context;
    if (!context.isInTransaction) return 'needs-transaction';
    const task = argumentText(request, 2);
    const elements = keyspace.writeCollection(1, SERIES_TYPE);
    const settings = elements === undefined || elements.count === 0 ? undefined : series.open(elements).settings;
    if (task === 'settings' && settings !== undefined && request.count === 5) return replaceSettings(context);
    if (task !== 'compact' && task !== 'relink') return fail(context, 'SYNTAX');
    const partner = textAt(request, 3);
    if (task === 'relink' && settings !== undefined) return relink(context, partner);
    if (task === 'compact' && settings?.source === partner) return compact(context);
    // The destination has been removed or replaced. Its source forgets the rule, unless UNDO can bring it back.
    if (task === 'compact' && !keyspace.hasHistory())
      beginFollowUps(reply, [['HC.TSWRITE', argumentBytes(request, 3), 'relink', argumentBytes(request, 1)]]);
    reply.ok();
  },
});

function replaceSettings(context: StorageContext): Outcome | void {
  const { keyspace, request } = context;
  const [settings, event] = [checkedSettings(argumentBytes(request, 3)), argumentText(request, 4)];
  if (settings === undefined || !RULE_EVENT.test(event)) return fail(context, 'SYNTAX');
  Object.assign(series.settings, settings);
  const mutation = beginChange(keyspace, 1);
  mutation.notify(event);
  return storeSettings(context, mutation);
}

/**
 * Gives a partner its new name, or removes the link if there is none. A link to that name belongs to an earlier key. It is
 * removed even if the renamed series is no partner, because that series would otherwise complete it.
 */
function relink(context: StorageContext, partner: string): void {
  const { keyspace, reply, request } = context;
  const { settings } = series;
  const name = request.count > 4 ? textAt(request, 4) : undefined;
  if (!settings.partners.some((key) => key === partner || key === name)) return reply.ok();
  settings.unlink((key) => key === (name ?? partner));
  if (name !== undefined) {
    if (settings.source === partner) settings.source = name;
    settings.rules = settings.rules.map((rule) =>
      rule.destination === partner ? { ...rule, destination: name } : rule,
    );
  }
  const mutation = beginChange(keyspace, 1);
  mutation.silence();
  return storeSettings(context, mutation);
}

function storeSettings({ keyspace, reply }: StorageContext, mutation: Mutation): void {
  series.putSettings(mutation);
  if (keyspace.mutate(mutation)) reply.ok();
}

/** Applies the edits of compaction.ts. */
function compact(context: StorageContext): void {
  const { keyspace, reply, request } = context;
  for (let index = 4; index + 2 < request.count; index += 3) {
    const words = new WordReader(request, index);
    const [from, to] = [words.integer('invalid timestamp'), words.integer('invalid timestamp')];
    const hasValue = request.lengths[index + 2] > 0;
    openSeries(context, 'write');
    const removal = hasValue ? undefined : removalOf(from, to);
    if (hasValue ? from < series.retainedTime || from >= MAX_TIME : removal === undefined) continue;
    if (!hasValue && to >= series.lastTime && !discardExpired(context)) return;
    const mutation = beginChange(keyspace, 1);
    if (removal === undefined) addSample(mutation, from, valueAt(request, index + 2), 'last');
    else removeSamples(mutation, removal);
    if (!keyspace.mutate(mutation)) return;
  }
  reply.ok();
}
