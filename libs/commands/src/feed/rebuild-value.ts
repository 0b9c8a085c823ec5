/** Turns a whole collection into the ordinary commands that replace a key with it. */
import { assertNever, latin1Bytes } from '#libs/foundation/kernel';
import type { RdbStream, RdbValue } from '#libs/protocol/rdb';
import { formatDouble } from '#libs/protocol/resp';
import type { KeyCommands } from '../backup/key-commands.js';
import { SERIES_MODULE } from '../series/index.js';
import { rebuildSeries } from '../series/serialize.js';
import { compareIds, idText } from '../stream/stream-id.js';

export function rebuildValue(out: KeyCommands, value: RdbValue): void {
  out.add('DEL');
  switch (value.type) {
    case 'string':
      return out.add('SET', value.bytes);
    case 'module':
      if (value.format === SERIES_MODULE.format) return rebuildSeries(out, value.strings);
      return out.add('JSON.SET', '$', value.strings.at(0));
    case 'stream':
      return rebuildStream(out, value);
    case 'hash':
      return value.expiries.forEach((expiry, i) => out.putField(value.fields.at(i), value.values.at(i), expiry));
    case 'zset':
      return value.scores.forEach((score, i) => out.extend('ZADD', formatDouble(score), value.members.at(i)));
    case 'list':
    case 'set':
      for (let i = 0; i < value.elements.count; i++)
        out.extend(value.type === 'list' ? 'RPUSH' : 'SADD', value.elements.at(i));
      return;
    default:
      return assertNever(value);
  }
}

/** Only an entry that exists can be claimed, so one that is pending but deleted exists for a while. */
function rebuildStream(out: KeyCommands, stream: RdbStream): void {
  const { key, commands } = out;
  const { entries, strings, groups, lastId, maxDeletedId, entriesAdded } = stream;
  const existing = new Set(entries.map(({ id }) => idText(id)));
  const pendingIds = new Map(groups.flatMap(({ pending }) => pending.map(({ id }) => [idText(id), id] as const)));
  const deleted = [...pendingIds].filter(([text]) => !existing.has(text)).map(([, id]) => ({ id, start: 0, end: 0 }));
  const all = [...entries, ...deleted].sort((a, b) => compareIds(a.id, b.id));
  if (all.length === 0) out.add('XADD', 'MAXLEN', '0', '0-1', '', '');
  for (const { id, start, end } of all) {
    const fields = Array.from({ length: end - start }, (_, i) => strings.at(start + i));
    commands.push(['XADD', key, idText(id), ...(end > start ? fields : ['', ''])]);
  }
  const header = [idText(lastId), 'MAXDELETEDID', idText(maxDeletedId), 'ENTRIESADDED', String(entriesAdded)];
  const endsWithEntry = entries.length > 0 && compareIds(entries[entries.length - 1].id, lastId) === 0;
  if (!endsWithEntry || entriesAdded !== entries.length) out.add('XSETID', ...header);
  for (const { name, lastId: deliveredId, entriesRead = -1, consumers, pending } of groups) {
    const group = latin1Bytes(name);
    commands.push(['XGROUP', 'CREATE', key, group, idText(deliveredId), 'ENTRIESREAD', String(entriesRead)]);
    for (const each of consumers) commands.push(['XGROUP', 'CREATECONSUMER', key, group, latin1Bytes(each.name)]);
    for (const { id, consumer, deliveredAtMs, deliveries } of pending) {
      const options = ['TIME', String(deliveredAtMs), 'RETRYCOUNT', String(deliveries), 'FORCE', 'JUSTID'];
      out.add('XCLAIM', group, latin1Bytes(consumer), '0', idText(id), ...options);
    }
  }
  if (deleted.length === 0) return;
  for (const { id } of deleted) out.extend('XDEL', idText(id));
  out.add('XSETID', ...header);
}
