/** Removes from one cluster's archive what no restore within the retention needs. */
import { type Archive, asDamage, Damage, lossName, numberOf, pointName } from './archive.js';
import { baseOf, type Piece, piecesOf, type Point } from './point.js';

/** Returns the pieces that a restore of the point reads. Throws `Damage` if an object is missing. */
export async function requireChain(archive: Archive, point: Point, pieces: readonly string[]): Promise<Piece[]> {
  const needed = (await archive.chain(point)).flatMap(piecesOf);
  const present = new Set(pieces);
  const missing = needed.find(({ name }) => !present.has(name));
  if (missing !== undefined) throw archive.damage('pieces', missing.name, 'is missing');
  return needed;
}

/** Returns the newest point before `number` whose chain has all its objects. */
export async function lastCompleteBefore(archive: Archive, number: number): Promise<Point | undefined> {
  const pieces = await archive.list('pieces');
  for (const candidate of (await archive.numbers()).toReversed()) {
    if (candidate >= number) continue;
    try {
      const point = await archive.point(candidate);
      await requireChain(archive, point, pieces);
      return point;
    } catch (error) {
      ({ number } = asDamage(error));
    }
  }
  return undefined;
}

/**
 * Keeps the chain of the point that was the latest at `cutoffMs`, all later points, and the held chains. Returns the number of
 * removed objects. Throws `Damage`, and removes nothing, unless the chain of `head` is complete. Writers may add points meanwhile.
 */
export async function cleanUp(archive: Archive, head: Point, cutoffMs: number): Promise<number> {
  const pieces = await archive.list('pieces');
  const chain = await requireChain(archive, head, pieces);
  const needed = new Set(chain.map(({ name }) => name));
  const numbers = (await archive.numbers()).filter((number) => number <= head.number);
  const oldest = await archive.latestUpTo(numbers, cutoffMs);
  const [firstKept, headBase] = [oldest === undefined ? 0 : baseOf(oldest), baseOf(head)];
  const held = await heldChains(archive);
  const isDue = (number: number): boolean =>
    number < firstKept && !held.some(([first, last]) => number >= first && number <= last);
  const duePoints = numbers.filter(isDue);
  // This reads the chain about once per full backup, so that no good chain is removed in favour of a damaged one.
  if (duePoints.length > 0) for (const piece of chain) await archive.piece(piece);
  const isOrphan = (number: number, name: string): boolean =>
    number >= headBase && number <= head.number && !needed.has(name);
  const duePieces = pieces.filter((name) => isDue(numberOf(name)) || isOrphan(numberOf(name), name));
  // The oldest points go first, and their pieces last, so that an interrupted run leaves a gap only after a loss.
  await archive.remove('points', duePoints.map(pointName));
  await archive.remove('pieces', duePieces);
  await archive.remove('losses', (await archive.losses()).filter(isDue).map(lossName));
  await archive.abortUnfinished(head.number);
  return duePoints.length + duePieces.length;
}

/** A hold whose record is damaged keeps all earlier points. */
async function heldChains(archive: Archive): Promise<[first: number, last: number][]> {
  const chains: [number, number][] = [];
  for (const number of await archive.holds()) {
    const loss = await archive.loss(number).catch(asDamage);
    chains.push([loss instanceof Damage ? 0 : loss.base, number]);
  }
  return chains;
}
