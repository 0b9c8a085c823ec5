/** Compares a restored archive with the cluster that it was taken from. */
import { inspect, isDeepStrictEqual } from 'node:util';
import { groupBy } from '../../bench/lib/group-by.js';
import type { Contents, Entry } from './contents.js';

const KEYS_SHOWN = 5;

export interface Comparison {
  /** The first three describe the cluster. */
  readonly keys: number;
  readonly keysByType: Readonly<Record<string, number>>;
  readonly keysWithExpiry: number;
  readonly missing: number;
  readonly extra: number;
  readonly different: number;
}

const shown = (entry: Entry | undefined): string =>
  entry === undefined ? 'nothing' : inspect(entry, { maxStringLength: 60, maxArrayLength: 4, breakLength: Infinity });

export function compareContents(live: Contents, restored: Contents): { comparison: Comparison; findings: string[] } {
  const missing = [...live.keys()].filter((key) => !restored.has(key));
  const extra = [...restored.keys()].filter((key) => !live.has(key));
  const different = [...live.keys()].filter(
    (key) => restored.has(key) && !isDeepStrictEqual(live.get(key), restored.get(key)),
  );
  const lineOf = (key: string): string =>
    `\n  ${key}: the cluster has ${shown(live.get(key))}, the restore ${shown(restored.get(key))}`;
  const findings = Object.entries({ missing, extra, different })
    .filter(([, keys]) => keys.length > 0)
    .map(
      ([how, keys]) =>
        `${how} keys in the restored archive: ${keys.length}${keys.slice(0, KEYS_SHOWN).map(lineOf).join('')}`,
    );
  if (live.size === 0) findings.push('the cluster has no keys to compare with the archive');
  const entries = [...live.values()];
  const comparison = {
    keys: live.size,
    keysByType: Object.fromEntries(groupBy(entries, ({ type }) => type).map(([type, ofType]) => [type, ofType.length])),
    keysWithExpiry: entries.filter(({ expiresAtMs }) => expiresAtMs > 0).length,
    missing: missing.length,
    extra: extra.length,
    different: different.length,
  };
  return { comparison, findings };
}
