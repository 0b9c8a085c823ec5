/**
 * A loss: partitions whose logs do not continue, and which have lost most of their keys. The archive records it beside the
 * points, and holds the chain of the last point before it until an operator releases it.
 */
import { hash } from 'node:crypto';
import type { Job } from '#libs/tools/keys';
import type { Archive, Link } from './archive.js';
import type { ObjectStore } from '../objects/object-store.js';
import { clustersIn } from './open-point.js';
import type { Entry } from './piece-entries.js';
import { baseOf, type Loss, type Point, type StorePoint } from './point.js';
import { resolveKeys } from './resolve-keys.js';

/** A partition is judged by a random sample of this many keys. */
const SAMPLE_KEYS = 256;

interface Sample {
  /** The number of keys from which the names were drawn. */
  keys: number;
  readonly names: string[];
}

/** Compares the partitions whose logs are broken. `point` has read them whole, and its pieces are stored. */
export async function findLoss(
  archive: Archive,
  previous: Point,
  point: Point,
  brokenLogs: ReadonlyMap<string, readonly number[]>,
): Promise<Loss | undefined> {
  const stores: Loss['stores'][number][] = [];
  let chain: Link[] | undefined;
  for (const store of point.stores) {
    const partitions = new Set(brokenLogs.get(store.name));
    const before = previous.stores.find(({ name }) => name === store.name);
    if (partitions.size === 0 || before === undefined) continue;
    chain ??= await archive.chain(previous);
    const samples = await samplesOf(resolveKeys(archive, chain, only(partitions, before)), point.atMs);
    const missing = new Set([...samples.values()].flatMap(({ names }) => names));
    // With another identity, the point has the whole store, and its keys may have moved to other partitions.
    const searched = store.identity === before.identity ? only(partitions, store) : store;
    for await (const entries of resolveKeys(archive, [point], searched)) {
      for (const entry of entries) missing.delete(nameOf(entry));
    }
    const lost = [...samples].filter(
      ([, { names }]) => names.filter((name) => missing.has(name)).length > names.length / 2,
    );
    const keys = lost.reduce((sum, [, sample]) => sum + sample.keys, 0);
    if (lost.length > 0) stores.push({ name: store.name, partitions: lost.length, keys });
  }
  return stores.length === 0
    ? undefined
    : { number: previous.number, atMs: previous.atMs, base: baseOf(previous), foundAtMs: point.atMs, stores };
}

/** Makes `resolveKeys` skip the other partitions. */
function only(partitions: ReadonlySet<number>, store: StorePoint): StorePoint {
  return {
    ...store,
    wholeAt: store.wholeAt.map((number, partition) => (partitions.has(partition) ? number : Infinity)),
  };
}

/** Leaves out the keys that would have expired anyway. */
async function samplesOf(pieces: AsyncIterable<Iterable<Entry>>, nowMs: number): Promise<Map<number, Sample>> {
  const samples = new Map<number, Sample>();
  for await (const entries of pieces) {
    for (const entry of entries) {
      if (entry.expiresAtMs !== 0 && entry.expiresAtMs <= nowMs) continue;
      const sample = samples.get(entry.partition) ?? { keys: 0, names: [] };
      samples.set(entry.partition, sample);
      const index = sample.keys < SAMPLE_KEYS ? sample.keys : Math.floor(Math.random() * (sample.keys + 1));
      if (index < SAMPLE_KEYS) sample.names[index] = nameOf(entry);
      sample.keys++;
    }
  }
  return samples;
}

const nameOf = ({ name }: Entry): string => hash('sha256', name, 'base64');

/** `hypercache backup <archive> --release`. It only deletes objects, so it works on a full disk. */
export async function releaseLosses({ reporter }: Job, objects: ObjectStore): Promise<void> {
  let count = 0;
  for (const { archive } of await clustersIn(objects, {})) {
    for (const number of await archive.holds()) {
      await archive.release(number);
      reporter.result(`Released point ${number} of the cluster ${archive.clusterId}. --keep now applies to it.`);
      count++;
    }
  }
  if (count === 0) reporter.result(`${objects.name} holds no point from before a loss.`);
}
