/** `hypercache stores`: the definition and the statistics of each store. */
import { fieldsOf, listOf, type Reply } from '#libs/tools/client';
import type { AdminContext } from './admin-context.js';
import { EXIT_CODES, unlessRefused } from './failures.js';
import { percentText, sizeText, tableLines, type Column } from './format.js';
import { firstStore, type Gateway } from './gateway-session.js';

/** The fields of STORE INFO. The statistics are missing if a storage node did not reply. */
export type Store = Readonly<Record<string, unknown>>;

/** STORE INFO sends these numbers as text. */
const DECIMAL_FIELD = /_(ratio|rate|progress|us)$/;

const figure = (value: unknown): number | null => (typeof value === 'number' ? value : null);
const field = (title: string, name: string): Column<Store> => [title, (store) => store[name] as string | undefined];
const COLUMNS: readonly Column<Store>[] = [
  field('STORE', 'name'),
  field('TYPE', 'type'),
  field('ENGINE', 'engine'),
  field('POLICY', 'policy'),
  field('REPLICAS', 'replicas'),
  field('CONSISTENCY', 'consistency'),
  field('KEYS', 'keys'),
  ['TOTAL MEMORY', (store) => sizeText(figure(store['used_bytes']))],
  ['TOTAL LIMIT', (store) => sizeText(figure(store['limit_bytes']))],
  // A store without a limit of its own has 0.
  ['LIMIT PER NODE', (store) => sizeText(figure(store['memory_limit_bytes']) || null)],
  ['HITS', (store) => percentText(store['hits'] || store['misses'] ? figure(store['hit_ratio']) : null)],
  field('EVICTED', 'evicted'),
  field('HEALTH', 'health'),
];

export async function showStores({ gateway, output }: AdminContext): Promise<number> {
  const [definitions, keys] = await Promise.all([readStores(gateway), readKeyCounts(gateway)]);
  const stores = definitions.map((store): Store => ({
    ...store,
    keys: keys && (keys.get(String(store['name'])) ?? 0),
  }));
  output.result({ stores }, tableLines(COLUMNS, stores));
  for (const { name, replicas, replicas_in_effect: before, raise_status: status } of stores) {
    if (status === undefined) continue;
    output.note(
      `The replication factor of ${String(name)} is rising from ${String(before)} to ${String(replicas)}: ${String(status)}.`,
    );
  }
  const errors = new Set(stores.flatMap((store) => store['statistics_error'] ?? []));
  for (const error of errors) output.note(`The statistics are missing: ${String(error)}`);
  if (errors.size > 0 && keys !== null) output.note('The key counts may be partial.');
  return errors.size === 0 ? EXIT_CODES.ok : EXIT_CODES.problem;
}

export async function readStores(gateway: Gateway): Promise<Store[]> {
  const names = listOf(await gateway.run('STORE', 'LIST')).map((store) => String(fieldsOf(store)['name']));
  // A store may be dropped between the two commands.
  const replies = await Promise.all(
    names.map((name) => unlessRefused(gateway.run('STORE', 'INFO', name), /^ERR unknown store/)),
  );
  return replies.filter((reply) => reply !== undefined).map(storeOf);
}

/** The `items` of STORE INFO include replicas, whereas INFO counts each key once. Null if INFO is refused. */
export async function readKeyCounts(gateway: Gateway): Promise<Map<string, number> | null> {
  const reply = await unlessRefused(
    gateway.run('INFO', 'keyspace', 'stores'),
    /^(NOPERM|CLUSTERDOWN|TIMEOUT|TRYAGAIN)\b/,
  );
  if (reply === undefined) return null;
  const counts = new Map<string, number>();
  const first = await firstStore(gateway);
  for (const [, name = first, keys] of String(reply).matchAll(/^(?:db\d+|store_(.+)):keys=(\d+)/gm)) {
    counts.set(name, (counts.get(name) ?? 0) + Number(keys));
  }
  return counts;
}

function storeOf(reply: Reply): Store {
  const entries = Object.entries(fieldsOf(reply)).map(([name, value]) => {
    if (name === 'ttl_prefixes') return [name, fieldsOf(value)];
    return [name, DECIMAL_FIELD.test(name) ? Number(value) : value];
  });
  return Object.fromEntries(entries);
}
