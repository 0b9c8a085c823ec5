/** Removes from one cluster's archive what no restore within the retention needs. */
import { type Archive, numberOf, pointName } from './archive.js';
import { baseOf, type Piece, piecesOf, type Point } from './point.js';

/** Returns the pieces that a restore of the point reads. Throws `Damage` if an object is missing. */
export async function requireChain(archive: Archive, point: Point, pieces: readonly string[]): Promise<Piece[]> {
  const needed = (await archive.chain(point)).flatMap(piecesOf);
  const present = new Set(pieces);
  const missing = needed.find(({ name }) => !present.has(name));
  if (missing !== undefined) throw archive.damage('pieces', missing.name, 'is missing');
  return needed;
}

/**
 * Keeps the chain of the point that was the latest at `cutoffMs`, and all later points. Throws `Damage`, and removes nothing,
 * unless the chain of `head` is complete. Writers may add points meanwhile.
 */
export async function cleanUp(archive: Archive, head: Point, cutoffMs: number): Promise<void> {
  const pieces = await archive.list('pieces');
  const chain = await requireChain(archive, head, pieces);
  const needed = new Set(chain.map(({ name }) => name));
  const numbers = (await archive.numbers()).filter((number) => number <= head.number);
  const oldest = await archive.latestUpTo(numbers, cutoffMs);
  const [firstKept, headBase] = [oldest === undefined ? 0 : baseOf(oldest), baseOf(head)];
  // This reads the chain about once per full backup, so that no good chain is removed in favour of a damaged one.
  if (numbers[0] < firstKept) for (const piece of chain) await archive.piece(piece);
  // The oldest points go first, and their pieces last, so that an interrupted run leaves no gap.
  await archive.remove('points', numbers.filter((number) => number < firstKept).map(pointName));
  const isOrphan = (name: string): boolean =>
    numberOf(name) >= headBase && numberOf(name) <= head.number && !needed.has(name);
  await archive.remove(
    'pieces',
    pieces.filter((name) => numberOf(name) < firstKept || isOrphan(name)),
  );
  await archive.abortUnfinished(head.number);
}
