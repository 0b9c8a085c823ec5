/** Takes a cut of all stores, and writes what has changed since the previous point as pieces. See docs/internals/backup.md. */
import { isDeepStrictEqual } from 'node:util';
import { CutReader } from '#libs/commands';
import { Connection, ToolError } from '#libs/tools/client';
import {
  beginCut,
  checkPlacements,
  CutLost,
  type Job,
  keepLease,
  listStores,
  type LogPosition,
  maySplitFlush,
  placementOf,
  positionOf,
  readChunks,
  type StoreFields,
  type StorePosition,
} from '#libs/tools/keys';
import { readManifest } from '../file/run-backup.js';
import type { ChangedKeys } from './changed-keys.js';
import type { FeedTail } from './feed-tail.js';
import { findChanges, readPositions, type StoreAtCut } from './find-changes.js';
import type { PieceWriter } from './piece-writer.js';
import type { Point, StorePoint } from './point.js';

/** The partitions that are read at a time. Clients wait behind these reads, so they are few. */
const OPEN_PARTITIONS = 4;

/** The cut may hold a flush of only some partitions. */
export class SplitFlush extends CutLost {}

export interface PointTask {
  readonly job: Job;
  readonly connection: Connection;
  readonly writer: PieceWriter;
  readonly number: number;
  /** One for each store of the previous point. They are used up. */
  readonly tails: readonly FeedTail[];
  /** Partitions that were last read whole before this point are read whole again, for about `forMs`. */
  readonly renewal: { readonly since: number; readonly forMs: number };
  readonly allowsSplitFlush: boolean;
}

export interface TakenPoint extends Pick<Point, 'atMs' | 'definitions' | 'stores'> {
  /** The cluster's time just before the cut. */
  readonly coveredMs: number;
  /** By store, the partitions whose logs lack records of the previous point. */
  readonly brokenLogs: ReadonlyMap<string, readonly number[]>;
}

export async function takePoint(task: PointTask): Promise<TakenPoint> {
  const { connection } = task;
  const before = await listStores(connection);
  const starts: StorePosition[] = [];
  for (const { name } of before) starts.push(await positionOf(connection, name));
  const cut = await openCut(task, before);
  try {
    const { startedAt: _, ...definitions } = await readManifest(connection, []);
    const { stores } = definitions;
    // A flush just after the cut would otherwise take the search indexes from a point that still has their keys.
    if (!isDeepStrictEqual(stores, before)) throw new CutLost('the definition of a store changed during the cut');
    const end = await positionOf(connection, 'default');
    const renewal = { leftMs: task.renewal.forMs };
    const points: StorePoint[] = [];
    const brokenLogs = new Map<string, number[]>();
    const atCut: StoreTask[] = [];
    // All positions come first, because a flush long after the cut is harmless.
    for (const [i, fields] of stores.entries()) {
      const at = { ...task, cutId: cut.id, store: fields.name, fields, start: starts[i] };
      atCut.push({ ...at, positions: await readPositions(at) });
    }
    for (const store of atCut) {
      brokenLogs.set(store.store, brokenLogsOf(store));
      points.push(await readStore(store, renewal));
    }
    await checkPlacements(connection, stores);
    return {
      coveredMs: starts[0].closed.ms,
      brokenLogs,
      atMs: end.latest.ms + 1,
      definitions,
      stores: points,
    };
  } finally {
    await cut.close();
  }
}

async function openCut(
  { job, connection }: PointTask,
  stores: readonly StoreFields[],
): Promise<{ id: string; close(): Promise<void> }> {
  const control = await Connection.open(job.server, { retryMs: 0, interruption: job.interruption });
  try {
    const cut = await beginCut(
      connection,
      stores.map(({ name }) => name),
    );
    if (typeof cut === 'string') throw new ToolError(cut);
    return { id: cut.id, close: keepLease(control, cut.id) };
  } catch (error) {
    control.close();
    throw error;
  }
}

interface StoreTask extends PointTask, StoreAtCut {
  readonly fields: StoreFields;
  readonly start: StorePosition;
  readonly positions: readonly LogPosition[];
}

/** A log outlasts a change of the store's settings and prefixes, so only the store's id must be that of the previous point. */
function brokenLogsOf({ tails, start, positions }: StoreTask): number[] {
  const withoutSwitches = (identity: string): string => identity.replace(/^([^ #]*)#\d+/, '$1');
  const wanted = withoutSwitches(`${start.identity} ${start.partitionCount} `);
  const before = tails.find(({ point }) => withoutSwitches(point.identity).startsWith(wanted))?.before;
  return [...(before?.keys() ?? [])].filter((partition) => positions[partition].hasLostRecordsOf(before![partition]));
}

/** Covers what changes a store's partitions, logs or effective expiries without a change in its feed. */
function identityOf(fields: StoreFields, { identity, partitionCount }: StorePosition): string {
  return [
    identity,
    partitionCount,
    placementOf(fields),
    fields.replicas,
    fields.max_ttl_ms,
    fields.idle_ttl_ms > 0,
  ].join(' ');
}

async function readStore(task: StoreTask, renewal: { leftMs: number }): Promise<StorePoint> {
  const { writer, store: name, start, positions } = task;
  const identity = identityOf(task.fields, start);
  const tail = task.tails.find(({ point }) => point.name === name && point.identity === identity);
  const changes = await findChanges(task, positions, tail);
  if (maySplitFlush(positions) || tail?.maySplitFlush === true) {
    if (!task.allowsSplitFlush) throw new SplitFlush(`the store ${name} was flushed during the cut`);
    task.job.reporter.warn(
      `The store ${name} was flushed during each cut, so point ${task.number} can hold a part of a flush.`,
    );
  }
  const wholeAt = positions.map((_, partition) => tail?.point.wholeAt[partition] ?? task.number);
  const unread = new Set(positions.keys());
  const changedKeys = changes.count;
  writer.beginStore(name);
  const due = [...unread].filter((partition) => wholeAt[partition] < task.renewal.since);
  while (due.length > 0 && renewal.leftMs > 0) {
    const [startMs, some] = [performance.now(), due.splice(0, OPEN_PARTITIONS)];
    for (const partition of some) {
      changes.addWhole(partition);
      unread.delete(partition);
    }
    await readPartitions(task, some, changes);
    renewal.leftMs -= performance.now() - startMs;
  }
  await readPartitions(
    task,
    [...unread].filter((partition) => changes.has(partition)),
    changes,
  );
  for (const partition of changes.whole) wholeAt[partition] = task.number;
  const pieces = await writer.endStore();
  return {
    name,
    identity,
    after: start.closed,
    positions: positions.map(({ text }) => text),
    wholeAt,
    keys: positions.reduce((sum, { keys }) => sum + keys, 0),
    flushes: changes.flushes,
    changedKeys,
    pieces,
  };
}

async function readPartitions(task: StoreTask, wanted: readonly number[], changes: ChangedKeys): Promise<void> {
  const { job, connection, writer, fields } = task;
  const reader = new CutReader(task.cutId, Math.max(-1, ...wanted) + 1, OPEN_PARTITIONS, new Set(wanted));
  const unselected = new Set(wanted.filter((partition) => !changes.whole.has(partition)));
  for (let requests = reader.requests(); requests.length > 0; requests = reader.requests()) {
    job.signal.throwIfAborted();
    const { partitions } = reader;
    const selecting = requests.map((words, i) =>
      unselected.delete(partitions[i]) ? ['HC.CUTKEYS', ...words.slice(1), changes.selection(partitions[i])] : words,
    );
    const chunks = await readChunks(connection, task.store, selecting);
    for (const [i, keys] of reader.accept(chunks).entries()) {
      const partition = partitions[i];
      for (const key of keys) {
        const expiresAtMs = fields.idle_ttl_ms > 0 ? key.expiresAtMs : key.effectiveExpiryMs;
        if (changes.take(partition, key)) writer.add(partition, key, { value: key.value, expiresAtMs });
      }
      if (chunks[i] === null) for (const key of changes.remaining(partition)) writer.add(partition, key);
      await writer.drain();
    }
  }
}
