/** The internal commands with which the TS commands reach the series at the other end of a rule. */
import { argumentBytes, argumentText, tailRequest } from '../arguments/request.js';
import { fail } from '../context/replies.js';
import { writeData } from '../context/reply-data.js';
import type { StorageContext } from '../context/storage-context.js';
import { beginFollowUps } from '../cross-partition/follow-ups.js';
import type { RefusingRow } from '../module-types/refusing-command.js';
import { KEY } from '../table/argument-docs.js';
import { bucketStart } from './aggregators.js';
import { addSample, beginChange, removalOf, removePeriod, storeSettings } from './change-samples.js';
import { bucketRow } from './compaction.js';
import { checkedSettings } from './definition.js';
import { writeInfo } from './info-command.js';
import { Query } from './parse-query.js';
import { resultOf } from './query-commands.js';
import { bytesOfRows, readRange, rowsOfBytes } from './read-range.js';
import { valueAt } from './sample-commands.js';
import { openExisting, openSeries, OPTIONS, READS_KEY, WRITES_KEY } from './series-command.js';
import { MAX_TIME } from './series-type.js';
import { series } from './series.js';
import { textAt, WordReader } from './word-reader.js';

const ARGUMENTS = [KEY, { name: 'task', type: 'string' }, OPTIONS] as const;
const RULE_EVENT = /^ts\.(create|delete)rule:(src|dest)$/;

export const STEP_ROWS: readonly RefusingRow[] = [
  {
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
      if (task === 'settings') writeData(reply, [series.count === 0 ? -1 : series.lastTime, series.settings.toBytes()]);
      else if (task === 'bucket' && request.count === 4) {
        const name = textAt(request, 3);
        const rule = series.settings.rules.find(({ destination }) => destination === name);
        reply.bulk(bytesOfRows(rule === undefined ? [] : bucketRow(rule, bucketStart(rule, series.lastTime))));
      } else if (task === 'info' && request.count > 4) {
        const settings = checkedSettings(argumentBytes(request, 3)) ?? series.settings;
        writeInfo(context, elements, settings, tailRequest(request, 4));
      } else if (task === 'query' && request.count > 4) {
        const query = new Query(tailRequest(request, 4));
        const rows = readRange(query, series.retainedTime, rowsOfBytes(argumentBytes(request, 3)));
        writeData(reply, resultOf(query, textAt(request, 1), elements, rows));
      } else return fail(context, 'SYNTAX');
    },
  },
  // It lacks `denyoom`, because the command that it belongs to has been admitted.
  {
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
      const settings = openExisting(keyspace, 1) ? series.settings : undefined;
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
  },
];

function replaceSettings({ keyspace, reply, request }: StorageContext): void {
  const [settings, event] = [checkedSettings(argumentBytes(request, 3)), argumentText(request, 4)];
  if (settings === undefined || !RULE_EVENT.test(event)) return void fail({ reply }, 'SYNTAX');
  Object.assign(series.settings, settings);
  if (storeSettings(keyspace, beginChange(keyspace, 1), event)) reply.ok();
}

/**
 * Gives a partner its new name, or removes the link if there is none. A link to that name belongs to an earlier key. It is
 * removed even if the renamed series is no partner, because that series would otherwise complete it.
 */
function relink({ keyspace, reply, request }: StorageContext, partner: string): void {
  const { settings } = series;
  const name = request.count > 4 ? textAt(request, 4) : undefined;
  if (!settings.partners.some((key) => key === partner || key === name)) return reply.ok();
  settings.mapLinks((key) => (key === partner ? name : key === name ? undefined : key));
  if (storeSettings(keyspace, beginChange(keyspace, 1))) reply.ok();
}

/** Applies the edits of compaction.ts. */
function compact({ keyspace, reply, request }: StorageContext): void {
  for (let index = 4; index + 2 < request.count; index += 3) {
    const words = new WordReader(request, index);
    const [from, to] = [words.integer('invalid timestamp'), words.integer('invalid timestamp')];
    openExisting(keyspace, 1);
    if (request.lengths[index + 2] === 0) {
      const removal = removalOf(from, to);
      if (removal !== undefined && removePeriod(keyspace, removal) === undefined) return;
    } else if (from >= series.retainedTime && from < MAX_TIME) {
      const mutation = beginChange(keyspace, 1);
      addSample(mutation, from, valueAt(request, index + 2), 'last');
      if (!keyspace.mutate(mutation)) return;
    }
  }
  reply.ok();
}
