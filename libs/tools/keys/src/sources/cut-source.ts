/** HyperCache at one moment as a source: a cut that the storage nodes keep while it is read. See docs/internals/backup.md. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type CutKey, CutReader } from '#libs/commands';
import { bulkOf, isTransient, listOf, textOf, type Words } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Connection, ToolError } from '#libs/tools/client';
import type { Job } from '../job/job.js';
import { listStores, placementOf, type StoreFields } from '../job/store-definitions.js';
import { logPositionsOf, maySplitFlush } from './log-position.js';
import { hyperCacheSource } from './server-source.js';
import { type Batch, MAX_BATCH_KEYS, type Source } from './source.js';

/** Well below the lease that the storage nodes grant. */
const RENEW_MS = 5_000;
/** The wait after a round in which no partition had a chunk ready. */
const POLL_MS = 2;
/** How often a cut is repeated because of a flush. A client that flushes all the time must not prevent backups. */
export const MAX_FLUSH_REPEATS = 2;
const FLUSH_WAIT_MS = 250;

export interface StoreSelection {
  readonly stores: readonly StoreFields[];
  /** In these stores, the expiries of keys ignore the idle timeout. */
  readonly idleStores: readonly string[];
  /** Reads without a cut. */
  readonly isKeyByKey: boolean;
}

export interface StoresSource extends Source {
  /** The longest time for which the cut may have paused a client. Undefined if the source is not one moment. */
  readonly pauseMs: number | undefined;
}

/** A partition has failed over or moved while a cut was read, or too much has changed meanwhile. */
export class CutLost extends ToolError {}

export interface Cut {
  readonly id: string;
  readonly partitionCount: number;
  readonly pauseMs: number;
}

/** Reads stores once: at one moment, unless the selection says otherwise. The caller closes the source and the connection. */
export async function openStores(job: Job, connection: Connection, selection: StoreSelection): Promise<StoresSource> {
  const { idleStores, isKeyByKey } = selection;
  const stores = selection.stores.map(({ name }) => name);
  const live = await hyperCacheSource(connection, selection.stores, idleStores);
  if (isKeyByKey) return { ...live, pauseMs: undefined };
  // Renewals have their own connection, because reading stops while the output is slow.
  const control = await Connection.open(job.server, { retryMs: 0, interruption: job.interruption });
  const cut = await beginCutBetweenFlushes(job, connection, stores).catch((error: unknown) => {
    control.close();
    throw error;
  });
  if (job.consistency === 'one') {
    job.reporter.warn(
      'With --consistency one, a failover can go unnoticed and leave a part of a transaction in the file.',
    );
  }
  return {
    ...live,
    pauseMs: cut.pauseMs,
    async *batches() {
      for (const store of stores) yield* readStore(connection, cut, store, idleStores.includes(store));
    },
    close: keepLease(control, cut.id),
  };
}

/** A sentence about the source's moment, with a leading space. Empty if it has none. */
export function pauseText({ pauseMs }: StoresSource): string {
  return pauseMs === undefined ? '' : ` Clients were paused for at most ${pauseMs.toFixed(1)} ms.`;
}

/** Returns the reason if the user may not take a cut. */
export async function beginCut(connection: Connection, stores: readonly string[]): Promise<Cut | string> {
  const denied = 'one moment needs the rights +hc.backup and +hc.cutread';
  const reply = await connection.reply(['HC.BACKUP', 'BEGIN', ...stores]);
  if (reply instanceof RespError) {
    if (reply.code === 'NOPERM') return denied;
    throw connection.failure(`HC.BACKUP BEGIN: ${reply.message}`);
  }
  const [id, partitionCount, pauseMicros] = listOf(reply);
  // No cut has an empty id, so this read only shows whether the user may read.
  const probe = await connection.reply(['HC.CUTREAD', '0', '', '0'], { store: stores[0], database: 0 });
  if (!(probe instanceof RespError) || probe.code !== 'NOPERM') {
    return { id: textOf(id), partitionCount: Number(partitionCount), pauseMs: Number(pauseMicros) / 1_000 };
  }
  await connection.reply(['HC.BACKUP', 'END', textOf(id)]);
  return denied;
}

async function beginCutBetweenFlushes(job: Job, connection: Connection, stores: readonly string[]): Promise<Cut> {
  for (let repeats = 0; ; repeats++) {
    const cut = await beginCut(connection, stores);
    if (typeof cut === 'string')
      throw connection.failure(`${cut}; --key-by-key needs neither, but can read a part of a transaction`);
    const store = await storeWithSplitFlush(connection, cut, stores);
    if (store === undefined) return cut;
    if (repeats === MAX_FLUSH_REPEATS) {
      job.reporter.warn(
        `The store ${store} was flushed during each of ${repeats + 1} cuts, so the file can hold a part of a flush.`,
      );
      return cut;
    }
    await connection.reply(['HC.BACKUP', 'END', cut.id]);
    await sleep(FLUSH_WAIT_MS * (repeats + 1));
  }
}

async function storeWithSplitFlush(
  connection: Connection,
  cut: Cut,
  stores: readonly string[],
): Promise<string | undefined> {
  for (const store of stores) {
    const reply = await connection.reply(['HC.BACKUP', 'LOGS', store, cut.id]);
    // The reads report a lost cut.
    if (!(reply instanceof RespError) && maySplitFlush(logPositionsOf(reply))) return store;
  }
  return undefined;
}

/** Returns the function that ends the cut. Failures are ignored: a read reports a lost cut, and the lease ends a forgotten one. */
export function keepLease(control: Connection, id: string): () => Promise<void> {
  let pending: Promise<unknown> | undefined;
  const send = (step: string): Promise<unknown> => control.reply(['HC.BACKUP', step, id]).catch(() => undefined);
  const timer = setInterval(() => (pending ??= send('RENEW').finally(() => (pending = undefined))), RENEW_MS);
  return async () => {
    clearInterval(timer);
    await pending;
    await send('END');
    control.close();
  };
}

async function* readStore(
  connection: Connection,
  cut: Cut,
  store: string,
  ignoresIdle: boolean,
): AsyncGenerator<Batch> {
  const reader = new CutReader(cut.id, cut.partitionCount);
  const place = { store, database: 0 };
  for (let requests = reader.requests(); requests.length > 0; requests = reader.requests()) {
    const chunks = await readChunks(connection, store, requests);
    for (const keys of reader.accept(chunks)) yield* batchesOf(store, keys, ignoresIdle);
    // The caller can stop here, even while no keys arrive.
    yield { place, keys: [] };
  }
}

/** Sends the requests of a `CutReader`. */
export async function readChunks(
  connection: Connection,
  store: string,
  requests: readonly Words[],
): Promise<(Uint8Array | null)[]> {
  const chunks = (await connection.replies(requests, { store, database: 0 })).map((reply) => {
    if (!(reply instanceof RespError)) return reply === null ? null : bulkOf(reply);
    const failure = connection.failure(`cannot read the store ${store}: ${reply.message}`);
    throw isTransient(reply) || reply.message.includes('the cut is lost') ? new CutLost(failure.message) : failure;
  });
  if (chunks.every((chunk) => chunk?.length === 0)) await sleep(POLL_MS);
  return chunks;
}

/** Throws if the keys of a store have been placed anew since `before` was listed. A cut can then lack a key, or have it twice. */
export async function checkPlacements(connection: Connection, before: readonly StoreFields[]): Promise<void> {
  for (const store of await listStores(connection)) {
    const earlier = before.find(({ name }) => name === store.name);
    if (earlier === undefined || placementOf(earlier) === placementOf(store)) continue;
    throw new CutLost(`the cut is lost: the prefixes of the store ${store.name} have changed`);
  }
}

export function* batchesOf(
  store: string,
  found: readonly CutKey[],
  ignoresIdle: boolean,
): Generator<Pick<Batch, 'place'> & { readonly keys: readonly CutKey[] }> {
  const byDatabase = new Map<number, CutKey[]>();
  for (const key of found) {
    if (!byDatabase.has(key.database)) byDatabase.set(key.database, []);
    byDatabase.get(key.database)?.push(ignoresIdle ? key : { ...key, expiresAtMs: key.effectiveExpiryMs });
  }
  for (const [database, keys] of byDatabase) {
    for (let at = 0; at < keys.length; at += MAX_BATCH_KEYS) {
      yield { place: { store, database }, keys: keys.slice(at, at + MAX_BATCH_KEYS) };
    }
  }
}
