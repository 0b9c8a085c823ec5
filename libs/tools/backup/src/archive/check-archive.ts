/** `hypercache restore <archive> --check`: verifies every point and piece, and lists the times that can be restored. */
import { counted, ToolError } from '#libs/tools/client';
import { type Job, MAX_LISTED_KEYS } from '#libs/tools/keys';
import type { ObjectStore } from '../objects/object-store.js';
import { type Archive, asDamage, Damage, pointName } from './archive.js';
import { type ClusterPoints, clustersIn, lastGoodText, type PointChoice } from './open-point.js';
import { baseOf, piecesOf, type Point, timeText } from './point.js';
import { AHEAD, readAhead } from './read-ahead.js';

/** Consecutive points that can be restored. */
interface Span {
  readonly first: Point;
  last: Point;
}

export async function checkArchives(job: Job, objects: ObjectStore, choice: PointChoice): Promise<void> {
  const { reporter } = job;
  const failures: string[] = [];
  for (const cluster of await clustersIn(objects, choice)) {
    const { clusterId } = cluster.archive;
    const { spans, problems } = await checkCluster(job, cluster);
    for (const { first, last } of spans) {
      const count = counted(last.number - first.number + 1, 'point');
      reporter.result(`The cluster ${clusterId} has ${count} from ${timeText(first.atMs)} to ${timeText(last.atMs)}.`);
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
  let previous: Point | Damage | undefined;
  for await (const point of readAhead(numbers, AHEAD.pieces, (number) =>
    checkPoint(job, archive, number).catch(asDamage),
  )) {
    const before = point.number - 1;
    if (previous !== undefined && previous.number !== before) noteDamage(before, 'is missing');
    if (point instanceof Damage) problems.push(point);
    else {
      const base = baseOf(point);
      if (base <= before && previous?.number === before && 'id' in previous && previous.id !== point.parentId)
        noteDamage(before, 'has been replaced');
      // The retention keeps some points only as parts of later chains, but it never shortens the newest chain.
      if (base < numbers[0] && point.number === numbers.at(-1)) noteDamage(numbers[0] - 1, 'is missing');
      if (base >= numbers[0] && base > (problems.at(-1)?.number ?? 0)) extend(spans, point);
    }
    previous = point;
  }
  // A running archiver may have removed the oldest points meanwhile.
  const [first = 0] = await archive.numbers();
  return { spans, problems: problems.filter(({ number }) => number >= first || number < numbers[0]) };
}

function extend(spans: Span[], point: Point): void {
  const span = spans.at(-1);
  if (span?.last.number === point.number - 1) span.last = point;
  else spans.push({ first: point, last: point });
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
