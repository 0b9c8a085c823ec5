/** Describes the data that a change of a store's settings would remove, and the writes that it would stop. */
import type { StoreStatistics } from '../api/replies.js';
import { formatBytes, formatMs } from './format.js';

/** Nodes fill unevenly, so the fullest one can be at its limit when the mean is at this share of it. */
const NEARLY_FULL_RATIO = 0.9;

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

/** `usage` is undefined if it could not be read. */
export function refusalWarnings(
  before: Settings,
  changes: Settings,
  usage: Pick<StoreStatistics, 'keys' | 'nodes' | 'used_bytes' | 'limit_bytes'> | undefined,
): string[] {
  const after = { ...before, ...changes };
  const ownLimit = (settings: Settings): number => Number(settings.memory_limit_bytes) || Infinity;
  // From 0 for a store that can evict any entry, to 2 for one that evicts none.
  const strictness = ({ policy, eviction_scope: scope }: Settings): number =>
    policy === 'noeviction' ? 2 : Number(policy === 'ttl-only' || scope === 'volatile');
  const isLowered = ownLimit(after) < ownLimit(before);
  if (strictness(after) === 0 || !(isLowered || strictness(after) > strictness(before))) return [];
  const effect = `writes that need memory are refused${strictness(after) === 1 ? ' once no entry with a TTL is left' : ''}.`;
  if (usage === undefined) return [`The store’s usage is unknown. If it exceeds the limit, ${effect}`];
  const usedBytes = usage.used_bytes / usage.nodes;
  const limitBytes = 'memory_limit_bytes' in changes ? ownLimit(after) : usage.limit_bytes / usage.nodes || Infinity;
  return usage.keys > 0 && usedBytes >= NEARLY_FULL_RATIO * limitBytes
    ? [`The store uses about ${formatBytes(usedBytes)} per node. At its limit of ${formatBytes(limitBytes)}, ${effect}`]
    : [];
}
