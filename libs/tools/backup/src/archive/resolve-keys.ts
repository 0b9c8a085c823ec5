/**
 * Finds the keys that a store had at a point. It reads the chain from the newest point to the oldest, and the first entry of a
 * key wins, so each key is restored once. A partition ends at the point that has read it whole. When keys are placed anew, all
 * partitions are read whole, so no entry of an earlier placement counts.
 */
import { ALL_DATABASES } from '#libs/foundation/kernel';
import { decompress } from '../objects/compression.js';
import type { Archive, Link } from './archive.js';
import { NameSet } from './name-set.js';
import { entriesOf, type Entry } from './piece-entries.js';
import type { Piece, StorePoint } from './point.js';
import { AHEAD, readAhead } from './read-ahead.js';

/** The changed keys that are remembered at a time. A chain with more is read in several passes, each for some partitions. */
const MAX_PASS_KEYS = 2_500_000;

/** Yields the entries that count, piece by piece, without deletions. Use up each sequence before taking the next. */
export async function* resolveKeys(
  archive: Archive,
  chain: readonly Link[],
  { name, wholeAt }: StorePoint,
  maxPassKeys = MAX_PASS_KEYS,
): AsyncGenerator<Iterable<Entry>> {
  const links = chain.flatMap(({ number, stores }) =>
    stores.filter((store) => store.name === name).map((store) => ({ ...store, number })),
  );
  const placeOf = (partition: number, database: number): number => partition * (ALL_DATABASES + 1) + database;
  const flushedAt = new Map(
    links.toReversed().flatMap(({ number, flushes }) => flushes.map((flush) => [placeOf(...flush), number])),
  );
  const firstCounted = ({ partition, database }: Entry): number =>
    Math.max(
      wholeAt[partition],
      flushedAt.get(placeOf(partition, database)) ?? 0,
      flushedAt.get(placeOf(partition, ALL_DATABASES)) ?? 0,
    );
  const passes = Math.max(1, Math.ceil(links.reduce((sum, { changedKeys }) => sum + changedKeys, 0) / maxPassKeys));
  const step = Math.ceil(wholeAt.length / passes);
  for (let from = 0; from < wholeAt.length; from += step) {
    const [to, newer] = [from + step, new NameSet()];
    function* counting(bytes: Uint8Array, number: number): Generator<Entry> {
      for (const entry of entriesOf(bytes)) {
        const first = firstCounted(entry);
        if (entry.partition < from || entry.partition >= to || number < first) continue;
        const isNewest = number === first ? !newer.has(entry.name) : newer.add(entry.name);
        if (isNewest && entry.decode !== undefined) yield entry;
      }
    }
    const isNeeded = ({ partitions: [lowest, highest] }: Piece, number: number): boolean =>
      wholeAt.slice(Math.max(from, lowest), Math.min(to, highest + 1)).some((first) => first <= number);
    const needed = links.flatMap(({ number, pieces }) =>
      pieces.filter((piece) => isNeeded(piece, number)).map((piece) => ({ number, piece })),
    );
    const downloads = readAhead(needed, AHEAD.pieces, async ({ number, piece }) => ({
      number,
      bytes: await archive.piece(piece),
    }));
    for await (const { number, bytes } of downloads) yield counting(await decompress(bytes), number);
  }
}
