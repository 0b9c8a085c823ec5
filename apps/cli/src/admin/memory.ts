/** `hypercache memory`: a store's memory by key prefix. */
import { fieldsOf, listOf, type Reply } from '#libs/tools/client';
import type { AdminContext } from './admin-context.js';
import { EXIT_CODES } from './failures.js';
import { type Column, percentText, plural, sizeText, tableLines } from './format.js';
import { firstStore } from './gateway-session.js';

export interface MemoryOptions {
  /** Undefined for the store in which the user's connections start. */
  readonly store: string | undefined;
  readonly prefix: string;
  readonly separator: string;
  /** Undefined for all databases. */
  readonly database: number | undefined;
  readonly count: number;
}

interface Sizes {
  readonly bytes: number;
  readonly disk_bytes: number;
}

interface Figures extends Sizes {
  readonly keys: number;
  readonly sampled_keys: number;
  readonly estimated_collections: number;
  readonly no_expiry_keys: number;
  readonly no_expiry_share: number;
  readonly types: Readonly<Record<string, number>>;
}

type Placed = Sizes & { readonly database: number };
type Prefix = Figures & Placed & { readonly prefix: string };
type LargeKey = Placed & { readonly key: string; readonly type: string };

/** The reply of MEMORY PREFIXES. */
interface Report extends Figures {
  readonly prefixes: readonly Prefix[];
  readonly large_key_count: number;
  readonly large_keys: readonly LargeKey[];
}

export async function showMemory({ gateway, output }: AdminContext, options: MemoryOptions): Promise<number> {
  const first = await firstStore(gateway);
  const { store = first, prefix, separator, database, count } = options;
  // A user may lack the right to SELECT.
  if (store !== first) await gateway.run('SELECT', store);
  const words = ['PREFIX', prefix, 'SEPARATOR', separator, 'COUNT', String(count)];
  if (database !== undefined) words.push('DB', String(database));
  const report = dataOf(await gateway.run('MEMORY', 'PREFIXES', ...words)) as Report;
  output.result({ store, ...report }, reportLines(report, { ...options, store }));
  return EXIT_CODES.ok;
}

function dataOf(reply: Reply): object {
  const fields = Object.entries(fieldsOf(reply)).map(([name, value]) => {
    if (Array.isArray(value)) return [name, name === 'types' ? fieldsOf(value) : listOf(value).map(dataOf)];
    return [name, name === 'no_expiry_share' ? Number(value) : value];
  });
  return Object.fromEntries(fields);
}

function basisText({ keys, sampled_keys: sampled, estimated_collections: estimated }: Figures): string {
  if (sampled < keys) return `estimated from ${sampled} (${percentText(sampled / keys)})`;
  return estimated > 0 ? `${plural(estimated, 'large collection')} estimated` : 'all measured';
}

function reportLines(report: Report, { store, prefix }: MemoryOptions): string[] {
  const { bytes, keys, prefixes, large_key_count: largeCount, large_keys: largeKeys } = report;
  const scope = prefix === '' ? `Store ${store}` : `Store ${store}, prefix "${prefix}"`;
  if (keys === 0) return [`${scope}: no keys`];
  const sizes: Column<Placed>[] = [['MEMORY', (row) => sizeText(row.bytes)]];
  if (report.disk_bytes > 0) sizes.push(['DISK', (row) => sizeText(row.disk_bytes)]);
  const hasDatabases = [...prefixes, ...largeKeys].some(({ database }) => database !== 0);
  const databases: Column<Placed>[] = hasDatabases ? [['DB', ({ database }) => database]] : [];
  const columns: Column<Prefix>[] = [
    ['PREFIX', (row) => (row.prefix === prefix ? '(no further prefix)' : row.prefix)],
    ...databases,
    ...sizes,
    ['SHARE', (row) => percentText(row.bytes / bytes)],
    ['KEYS', (row) => (row.sampled_keys < row.keys ? `~${row.keys}` : row.keys)],
    ['NO EXPIRY', (row) => percentText(row.no_expiry_share)],
    ['TYPES', (row) => Object.keys(row.types).join(', ')],
  ];
  const keyColumns: Column<LargeKey>[] = [
    ['KEY', ({ key }) => key],
    ...databases,
    ...sizes,
    ['TYPE', ({ type }) => type],
  ];
  const restBytes = prefixes.reduce((rest, row) => rest - row.bytes, bytes);
  return [
    `${scope}: ${sizeText(bytes)} in ${plural(keys, 'key')} without replicas, ${basisText(report)}`,
    '',
    ...(prefixes.length === 0
      ? ['No prefix is large enough to stand out in the sample.']
      : tableLines(columns, prefixes)),
    // Each row is rounded by itself.
    ...(restBytes > prefixes.length
      ? [`Other prefixes take ${sizeText(restBytes)} (${percentText(restBytes / bytes)}).`]
      : []),
    ...(largeCount === 0
      ? []
      : ['', `${plural(largeCount, 'key')} of at least 1 MiB:`, ...tableLines(keyColumns, largeKeys)]),
  ];
}
