/** Describes the data that a change of a store's settings would remove. */
import { formatBytes, formatMs } from './format.js';

type Settings = Readonly<Record<string, unknown>>;

export function removalWarnings(before: Settings, changes: Settings): string[] {
  const after = { ...before, ...changes };
  const [was, is] = [before, after].map((settings) => (field: string) => Number(settings[field] ?? 0));
  // For a limit, 0 means none.
  const isTightened = (field: string): boolean => (is(field) || Infinity) < (was(field) || Infinity);
  const time = (field: string): string => formatMs(is(field));
  const size = (field: string): string => formatBytes(is(field));
  const evicts = after.policy !== 'noeviction';
  const evictsMore =
    before.policy === 'noeviction' ||
    (before.eviction_scope === 'volatile' && after.eviction_scope === 'all') ||
    (before.policy === 'ttl-only' && after.policy !== 'ttl-only');
  return [
    isTightened('max_ttl_ms') &&
      `Every entry expires ${time('max_ttl_ms')} after its creation, also those that exist now.`,
    isTightened('idle_ttl_ms') && `Every entry that is not used for ${time('idle_ttl_ms')} expires.`,
    isTightened('default_ttl_ms') &&
      `Entries that are written without a TTL from now on expire after ${time('default_ttl_ms')}.`,
    evicts && evictsMore && 'More entries can be evicted when the store is full, also those that exist now.',
    evicts &&
      isTightened('memory_limit_bytes') &&
      `Entries are evicted from memory until the store fits into ${size('memory_limit_bytes')} per node.`,
    is('history_ms') < was('history_ms') &&
      (is('history_ms') === 0
        ? 'The whole history is discarded.'
        : `Versions older than ${time('history_ms')} are discarded.`),
    is('history_ms') > 0 &&
      isTightened('max_history_bytes') &&
      `Versions beyond ${size('max_history_bytes')} per node are discarded.`,
    before.changes !== 'off' &&
      after.changes === 'off' &&
      'The change feed is discarded, with the changes that its readers have not seen.',
  ].filter((text) => text !== false);
}
