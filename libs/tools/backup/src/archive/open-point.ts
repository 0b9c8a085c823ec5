/** Chooses a point of an archive, verifies all that it needs, and presents it as a backup. */
import { secondsHint } from '#libs/data/history';
import type { RdbKey } from '#libs/protocol/rdb';
import { ToolError } from '#libs/tools/client';
import { type Batch, type Job, MAX_BATCH_BYTES, MAX_BATCH_KEYS } from '#libs/tools/keys';
import type { Backup } from '../file/backup-source.js';
import type { ObjectStore } from '../objects/object-store.js';
import { Archive, asDamage, Damage, numberOf } from './archive.js';
import type { Entry } from './piece-entries.js';
import { baseOf, lossText, type Point, timeText } from './point.js';
import { resolveKeys } from './resolve-keys.js';

export interface PointChoice {
  readonly toMs?: number | undefined;
  readonly clusterId?: string | undefined;
}

export interface ClusterPoints {
  readonly archive: Archive;
  readonly numbers: readonly number[];
}

type Includes = (store: string) => boolean;

/** Returns at least one cluster. */
export async function clustersIn(objects: ObjectStore, { clusterId }: PointChoice): Promise<ClusterPoints[]> {
  const all = await Archive.allIn(objects);
  if (all.length === 0) throw new ToolError(`${objects.name} holds no backup and no archive`);
  const chosen = all.filter(({ archive }) => archive.clusterId.startsWith(clusterId ?? ''));
  if (chosen.length === 0)
    throw new ToolError(`${objects.name} has no cluster ${clusterId}; --check lists its clusters`);
  return chosen;
}

export function lastGoodText(point: Pick<Point, 'number' | 'atMs'> | undefined): string {
  return point === undefined
    ? 'No earlier point is intact'
    : `The last good point is ${point.number}; restore it with --to ${timeText(point.atMs)}`;
}

export async function openPoint(
  job: Job,
  objects: ObjectStore,
  choice: PointChoice,
  includes: Includes,
): Promise<Backup> {
  const { toMs = Infinity } = choice;
  const cluster = await chooseCluster(objects, choice);
  const { archive, numbers } = cluster;
  try {
    const point = await archive.latestUpTo(numbers, toMs);
    const isLast = point?.number === numbers.at(-1);
    const isCovered = isLast || (await covers(cluster, point, toMs));
    if (point === undefined || !isCovered) {
      throw new ToolError(
        `${objects.name} has no point up to ${timeText(toMs)}${secondsHint(toMs)}; --check lists the times that it covers`,
      );
    }
    await checkLosses(job, archive, point, { isLatest: toMs === Infinity, includes });
    const backup = await verified(job, archive, point, includes);
    job.reporter.warn(`Using point ${point.number} of the cluster ${archive.clusterId}, from ${timeText(point.atMs)}.`);
    if (isLast && (await archive.list('pieces')).some((name) => numberOf(name) > point.number)) {
      job.reporter.warn('The archive has pieces of a later point, which was not completed or has been deleted.');
    }
    return backup;
  } catch (error) {
    const damage = asDamage(error);
    throw new ToolError(`${damage.message}. ${lastGoodText(await lastGoodBefore(job, cluster, damage, includes))}`);
  }
}

/** Whether the retention has kept the time, given its latest readable point, which is not the last one. Throws `Damage`. */
async function covers({ archive, numbers }: ClusterPoints, point: Point | undefined, toMs: number): Promise<boolean> {
  const gaps = await gapsIn({ archive, numbers });
  if (point !== undefined && point.atMs !== toMs && toMs !== Infinity && gaps.has(point.number))
    return toMs < (await archive.loss(point.number)).foundAtMs;
  // The search skips unreadable points. If the next one is among them, it may be the one that was asked for.
  if (point?.atMs !== toMs)
    await archive.point(point === undefined ? numbers[0] : (gaps.get(point.number) ?? point.number + 1));
  return point !== undefined && baseOf(point) >= firstKeptUpTo(point.number, numbers, gaps);
}

/** Returns the gaps that the retention has left after held points: by the point before each gap, the one after it. */
export async function gapsIn({ archive, numbers }: ClusterPoints): Promise<Map<number, number>> {
  const gaps = new Map<number, number>();
  for (const number of await archive.losses()) {
    const next = numbers.find((each) => each > number);
    if (next !== undefined && next > number + 1) gaps.set(number, next);
  }
  return gaps;
}

/** Returns the point from which the retention has kept all up to `number`. */
export function firstKeptUpTo(number: number, numbers: readonly number[], gaps: ReadonlyMap<number, number>): number {
  return Math.max(numbers[0], ...[...gaps.values()].filter((next) => next <= number));
}

/** The latest point may be the empty state after a loss, so it needs `--to` while that loss is within the retention. */
async function checkLosses(
  { reporter }: Job,
  archive: Archive,
  point: Point,
  { isLatest, includes }: { readonly isLatest: boolean; readonly includes: Includes },
): Promise<void> {
  const recent: string[] = [];
  for (const number of (await archive.holds()).filter((each) => each < point.number)) {
    const loss = await archive.loss(number).catch(asDamage);
    const isDamaged = loss instanceof Damage;
    if (!isDamaged && !loss.stores.some(({ name }) => includes(name))) continue;
    const text = isDamaged ? `keys were lost after point ${number}, and ${loss.message}` : lossText(loss);
    const isRecent = isDamaged || point.atMs - loss.foundAtMs <= (point.keepMs ?? Infinity);
    if (isLatest && isRecent) recent.push(text);
    else reporter.warn(`Point ${point.number} follows a loss: ${text}.`);
  }
  if (recent.length > 0)
    throw new ToolError(
      `the latest point follows a loss: ${recent.join('; ')}; --to ${timeText(point.atMs)} restores the latest point`,
    );
}

/** Never guesses between clusters: the newer one may be a replacement with a few keys, or with half a restore. */
async function chooseCluster(objects: ObjectStore, choice: PointChoice): Promise<ClusterPoints> {
  const clusters = await clustersIn(objects, choice);
  if (clusters.length === 1) return clusters[0];
  const candidates: { cluster: ClusterPoints; text: string }[] = [];
  for (const cluster of clusters) {
    const { archive, numbers } = cluster;
    const point = await archive.latestUpTo(numbers, choice.toMs ?? Infinity);
    if (point === undefined && !((await archive.point(numbers[0]).catch(asDamage)) instanceof Damage)) continue;
    candidates.push({
      cluster,
      text: `${archive.clusterId} (${point ? `point ${point.number} at ${timeText(point.atMs)}` : 'damaged'})`,
    });
  }
  if (candidates.length <= 1) return candidates[0]?.cluster ?? clusters[0];
  throw new ToolError(
    `${objects.name} holds several clusters; choose one with --cluster-id: ${candidates.map(({ text }) => text).join(', ')}`,
  );
}

async function lastGoodBefore(
  job: Job,
  { archive, numbers }: ClusterPoints,
  damage: Damage,
  includes: Includes,
): Promise<Point | undefined> {
  for (const number of numbers.toReversed()) {
    if (number >= damage.number) continue;
    try {
      const point = await archive.point(number);
      await verified(job, archive, point, includes);
      return point;
    } catch (error) {
      damage = asDamage(error);
    }
  }
  return undefined;
}

/** Reads every piece that the point needs, and counts its keys. Throws `Damage`. */
async function verified(
  { signal, reporter }: Job,
  archive: Archive,
  point: Point,
  includes: Includes,
): Promise<Backup> {
  const chain = await archive.chain(point);
  const stores = point.stores.filter(({ name }) => includes(name));
  const sizes: Backup['sizes'][number][] = [];
  for (const store of stores) {
    const counts = new Map<number, number>();
    for await (const entries of resolveKeys(archive, chain, store)) {
      signal.throwIfAborted();
      reporter.status(`Checking the pieces of point ${point.number}`, 'checking');
      for (const { database } of entries) counts.set(database, (counts.get(database) ?? 0) + 1);
    }
    for (const [database, keys] of counts) sizes.push({ place: { store: store.name, database }, keys });
  }
  return {
    name: `Point ${point.number}`,
    manifest: { ...point.definitions, startedAt: timeText(point.atMs), isOneMoment: true },
    identity: point.id,
    sizes,
    libraries: point.definitions.libraries.map((code) => Buffer.from(code, 'latin1')),
    expiryPrecisionMs: 0,
    async *batches() {
      for (const store of stores) {
        for await (const entries of resolveKeys(archive, chain, store)) yield* batchesOf(store.name, entries);
      }
    },
    close: () => undefined,
  };
}

function* batchesOf(store: string, entries: Iterable<Entry>): Generator<Batch> {
  const open = new Map<number, Batch & { keys: RdbKey[]; bytes: number }>();
  for (const { database, bytes, decode } of entries) {
    const batch = open.get(database) ?? { place: { store, database }, keys: [] as RdbKey[], bytes: 0 };
    open.set(database, batch);
    batch.keys.push(decode!());
    batch.bytes += bytes;
    if (batch.keys.length < MAX_BATCH_KEYS && batch.bytes < MAX_BATCH_BYTES) continue;
    open.delete(database);
    yield batch;
  }
  yield* open.values();
}
