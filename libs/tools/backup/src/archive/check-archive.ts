/** `hypercache restore <archive> --check`: verifies every point and piece, and lists the times that can be restored, with their key counts. */
import { counted, ToolError } from '#libs/tools/client';
import { type Job, MAX_LISTED_KEYS } from '#libs/tools/keys';
import type { ObjectStore } from '../objects/object-store.js';
import { type Archive, asDamage, Damage, pointName } from './archive.js';
import { type ClusterPoints, clustersIn, firstKeptUpTo, gapsIn, lastGoodText, type PointChoice } from './open-point.js';
import { baseOf, lossText, piecesOf, type Point, timeText } from './point.js';
import { AHEAD, readAhead } from './read-ahead.js';

/** Consecutive points that can be restored. */
interface Span {
  readonly first: Point;
  last: Point;
  /** The flushes and the large drops in the number of keys, as sentences. */
  readonly drops: string[];
}

export async function checkArchives(job: Job, objects: ObjectStore, choice: PointChoice): Promise<void> {
  const { reporter } = job;
  const failures: string[] = [];
  for (const cluster of await clustersIn(objects, choice)) {
    const { clusterId } = cluster.archive;
    const { spans, problems } = await checkCluster(job, cluster);
    for (const { first, last, drops } of spans) {
      const count = counted(last.number - first.number + 1, 'point');
      reporter.result(`The cluster ${clusterId} has ${count} from ${timeText(first.atMs)} to ${timeText(last.atMs)}.`);
      for (const line of [...countText(first), ...drops, ...(last === first ? [] : countText(last))])
        reporter.result(`  ${line}`);
    }
    for (const number of await cluster.archive.holds()) {
      const loss = await cluster.archive.loss(number).catch(asDamage);
      if (loss instanceof Damage) failures.push(loss.message);
      else reporter.warn(`The cluster ${clusterId} has had a loss: ${lossText(loss)}.`);
    }
    for (const { message } of problems.slice(1, MAX_LISTED_KEYS)) reporter.warn(`${message}.`);
    if (problems.length > 0) failures.push(`${problems[0].message}. ${lastGoodText(spans.at(-1)?.last)}`);
  }
  if (failures.length > 0) throw new ToolError(failures.join('. '));
  reporter.result(`${objects.name} is intact.`);
}

async function checkCluster(
  job: Job,
  { archive, numbers }: ClusterPoints,
): Promise<{ spans: Span[]; problems: Damage[] }> {
  const spans: Span[] = [];
  const problems: Damage[] = [];
  const noteDamage = (number: number, problem: string): void =>
    void problems.push(archive.damage('points', pointName(number), problem));
  const gaps = await gapsIn({ archive, numbers });
  let previous: Point | Damage | undefined;
  for await (const point of readAhead(numbers, AHEAD.pieces, (number) =>
    checkPoint(job, archive, number).catch(asDamage),
  )) {
    const before = point.number - 1;
    if (previous !== undefined && previous.number !== before && !gaps.has(previous.number))
      noteDamage(before, 'is missing');
    if (point instanceof Damage) problems.push(point);
    else {
      const [base, firstKept] = [baseOf(point), firstKeptUpTo(point.number, numbers, gaps)];
      if (base <= before && previous?.number === before && 'id' in previous && previous.id !== point.parentId)
        noteDamage(before, 'has been replaced');
      // The retention keeps some points only as parts of later chains, but it never shortens the newest chain.
      if (base < firstKept && point.number === numbers.at(-1)) noteDamage(firstKept - 1, 'is missing');
      if (base >= firstKept && base > (problems.at(-1)?.number ?? 0)) extend(spans, point);
    }
    previous = point;
  }
  // A running archiver may have removed the oldest points meanwhile.
  const now = await archive.numbers();
  const gapsNow = await gapsIn({ archive, numbers: now });
  const isRemoved = (number: number): boolean =>
    numbers.includes(number) &&
    (number < (now[0] ?? 0) || [...gapsNow].some(([before, after]) => number > before && number < after));
  return { spans, problems: problems.filter(({ number }) => !isRemoved(number)) };
}

function extend(spans: Span[], point: Point): void {
  const span = spans.at(-1);
  if (span?.last.number !== point.number - 1) return void spans.push({ first: point, last: point, drops: [] });
  span.drops.push(...dropsBetween(span.last, point));
  span.last = point;
}

function countText({ number, atMs, stores }: Point): string[] {
  if (stores.some(({ keys }) => keys === undefined)) return [];
  const total = stores.reduce((sum, { keys = 0 }) => sum + keys, 0);
  return [`Point ${number} at ${timeText(atMs)} has ${counted(total, 'key')}.`];
}

function* dropsBetween(before: Point, after: Point): Generator<string> {
  for (const { name, keys: had } of before.stores) {
    const store = after.stores.find((each) => each.name === name);
    const isHalved = had !== undefined && store?.keys !== undefined && store.keys < had / 2;
    const event = store === undefined ? 'was dropped' : store.flushes.length > 0 ? 'was flushed' : isHalved && 'shrank';
    if (event === false) continue;
    const counts = had === undefined ? '' : `, from ${counted(had, 'key')} to ${counted(store?.keys ?? 0, 'key')}`;
    yield `After point ${before.number} at ${timeText(before.atMs)}, the store ${name} ${event}${counts}.`;
  }
}

async function checkPoint({ signal, reporter }: Job, archive: Archive, number: number): Promise<Point> {
  signal.throwIfAborted();
  const point = await archive.point(number);
  for (const piece of piecesOf(point)) {
    signal.throwIfAborted();
    reporter.status(`Checking point ${number}`, 'checking');
    await archive.piece(piece);
  }
  return point;
}
