/** Gathering ends the history of the keys that move. This check limits an automatic change to keys that have next to none. */
import { inParallel, type Procedure } from '#libs/commands';
import { isUsed } from '#libs/control/cluster';
import { CURSOR_PREFIX_SPAN, latin1Text, type Task } from '#libs/foundation/kernel';
import type { RespValue } from '#libs/protocol/resp';
import type { QueryParts } from '../diagnostics/gateway-queries.js';
import { patternOfKey, RestoreSteps } from '../history/restore-steps.js';

const NEW_KEY_MS = 60_000;
const PARALLEL = 16;
const PAGE_VERSIONS = 16;
/** A hash tag can be anywhere in a key, so the search for one reads the whole history, about 5,000 versions a page. */
const MAX_FURTHER_PAGES = 1_000;

/**
 * Returns whether no database had a key or hash tag with this prefix until a minute ago, or when the history began. BullMQ's
 * key `meta` does not count: it has only options, and a producer writes it when it connects, long before its first job.
 */
export function* hasOnlyNewKeys({ ports, routing }: QueryParts, procedure: Procedure, prefix: string): Task<boolean> {
  const table = routing()?.table;
  if (table === undefined || !isUsed('queuesInAnyStore', table.featureLevel)) return false;
  const steps = new RestoreSteps(procedure, routing);
  const atMs = ports.clock.wallMs();
  const options = ['FROM', String(atMs), 'UNTIL', String(atMs), 'DETAILS'];
  const databases: (readonly number[])[] = [];
  yield* inParallel(table.partitions.length, PARALLEL, (partition) =>
    steps.run({ mode: 'check', partition, database: 0, atMs, pattern: undefined, options }, ({ facts }) => {
      databases[partition] = facts?.databases ?? [];
    }),
  );
  const shards = databases.flatMap((list, partition) => list.map((database) => ({ partition, database })));
  let [isNew, furtherPages] = [true, 0];
  function* search({ partition, database }: (typeof shards)[number], pattern: string): Task {
    for (let from = '-'; isNew;) {
      const words = [
        'HC.CHANGES',
        partition * CURSOR_PREFIX_SPAN,
        from,
        PAGE_VERSIONS,
        pattern,
        'UNTIL',
        `-${NEW_KEY_MS}ms`,
        'FOUND',
      ];
      const [next, ...rows] = (yield* procedure.run(words.map(String), { repeats: 'always', database })) as RespValue[];
      if (rows.some((row) => textOf((row as RespValue[])[1]) !== `${prefix}meta`)) isNew = false;
      if (next === null) return;
      if (++furtherPages > MAX_FURTHER_PAGES) isNew = false;
      from = textOf(next);
    }
  }
  for (const pattern of [`${patternOfKey(prefix)}*`, `*{${patternOfKey(prefix)}*`])
    yield* inParallel(shards.length, PARALLEL, (i) => search(shards[i], pattern));
  return isNew;
}

function textOf(value: RespValue): string {
  const bytes = value as Uint8Array;
  return latin1Text(bytes, 0, bytes.length);
}
