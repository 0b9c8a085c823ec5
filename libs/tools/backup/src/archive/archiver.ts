/** Adds points to an archive. Its state is only a cache of the archive's last point, which it reads again when in doubt. */
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { fieldsOf, textOf } from '#libs/protocol/rdb';
import { Connection, counted, ToolError } from '#libs/tools/client';
import type { Job } from '#libs/tools/keys';
import { awaitRebalance } from '../file/await-rebalance.js';
import type { ObjectStore } from '../objects/object-store.js';
import { Archive, asDamage, Damage } from './archive.js';
import { cleanUp, requireChain } from './clean-up.js';
import { FeedTail } from './feed-tail.js';
import { PieceWriter } from './piece-writer.js';
import { baseOf, bytesOf, type FullBackup, type Point, timeText } from './point.js';
import { isFullDue, isRenewing, RENEWAL_SHARE, type Schedule } from './schedule.js';
import { SplitFlush, type TakenPoint, takePoint } from './take-point.js';

/** How often one point is repeated because of a flush. A client that flushes all the time must not stop the archive. */
const MAX_FLUSH_REPEATS = 2;

/** The end of one cluster's archive. */
interface Head {
  readonly archive: Archive;
  /** The number and the time of the last point, or 0. */
  readonly number: number;
  readonly atMs: number;
  /** Undefined if there is no point, or if its chain is incomplete. */
  readonly point: Point | undefined;
}

export class Archiver {
  /** The cluster's time up to which the archive has all writes. It is 0 until this process has confirmed that. */
  restorableMs = 0;
  /** Whether the last point was lost to a new epoch. The report then asks a rebalance to wait for the next. */
  asksForPause = false;
  private head: Head | undefined;
  /** What the last failed cleanup has found. A listing of the objects may not show it. */
  private damage: Damage | undefined;
  private tails: readonly FeedTail[] = [];
  private hasTestedConditions = false;
  private flushRepeats = 0;

  constructor(
    private readonly job: Job,
    private readonly objects: ObjectStore,
    private readonly schedule: Schedule,
  ) {}

  /** Takes a cut, and returns its point unless nothing has changed. */
  async addPoint(): Promise<Point | undefined> {
    const connection = await Connection.open(this.job.server, this.job);
    try {
      const clusterId =
        (await clusterIdOf(connection)) ?? (await this.report(connection).then(() => clusterIdOf(connection)));
      if (clusterId === undefined) throw connection.failure('the first report has not arrived yet');
      if (this.head?.archive.clusterId !== clusterId) {
        this.restorableMs = 0;
        this.head = await this.readHead(new Archive(this.objects, clusterId));
      }
      return await this.addAfter(this.head, connection);
    } finally {
      connection.close();
    }
  }

  /** Reads a page of each store's changes for the next point. Returns false if there is nothing to continue from. */
  async readAhead(connection: Connection): Promise<boolean> {
    let hasRead = false;
    for (const tail of this.tailsAfter(this.head?.point)) hasRead = (await tail.readPage(connection)) || hasRead;
    return hasRead;
  }

  /** Gives the cluster the values for its metrics. */
  async report(connection: Connection): Promise<void> {
    const isOwn = (await clusterIdOf(connection)) === this.head?.archive.clusterId;
    await connection.call([
      'HC.BACKUP',
      'ARCHIVE',
      String(isOwn ? this.restorableMs : 0),
      String(this.schedule.everyMs),
      ...(this.asksForPause ? ['PAUSE'] : []),
    ]);
  }

  /** Applies the retention. It may run beside {@link addPoint}. After damage, the next point is a full backup. */
  async cleanUp(): Promise<void> {
    const { head } = this;
    if (head?.point === undefined) return;
    // Both clocks must agree that a point is old.
    const cutoffMs = Math.min(this.restorableMs, Date.now()) - this.schedule.keepMs;
    const damage = await cleanUp(head.archive, head.point, cutoffMs).catch(asDamage);
    if (damage instanceof Damage) [this.head, this.damage] = [undefined, damage];
  }

  private tailsAfter(point: Point | undefined): readonly FeedTail[] {
    const memory = { bytes: 0 };
    if (this.tails.at(0)?.point !== point?.stores[0])
      this.tails = point?.stores.map((store) => new FeedTail(store, memory)) ?? [];
    return this.tails;
  }

  private async readHead(archive: Archive): Promise<Head> {
    const numbers = await archive.numbers();
    const number = numbers.at(-1) ?? 0;
    if (number === 0) return { archive, number, atMs: 0, point: undefined };
    try {
      const point = await archive.point(number);
      if (this.damage !== undefined && this.damage.number >= baseOf(point)) throw this.damage;
      await requireChain(archive, point, await archive.list('pieces'));
      return { archive, number, atMs: point.atMs, point };
    } catch (error) {
      this.job.reporter.warn(`${asDamage(error).message}, so a full backup follows.`);
      return { archive, number, atMs: (await archive.latestUpTo(numbers, Infinity))?.atMs ?? 0, point: undefined };
    }
  }

  private async addAfter(head: Head, connection: Connection): Promise<Point | undefined> {
    const { job, schedule } = this;
    const { archive, point: previous } = head;
    if (previous === undefined && !this.asksForPause) await awaitRebalance(job, connection);
    const [number, id] = [head.number + 1, randomBytes(8).toString('hex')];
    const since = previous === undefined || isFullDue(previous, schedule) ? number : previous.full.number;
    const renewal = { since, forMs: RENEWAL_SHARE * schedule.everyMs };
    const writer = new PieceWriter(archive, { number, id });
    const tails = this.tailsAfter(previous);
    this.tails = [];
    const allowsSplitFlush = this.flushRepeats >= MAX_FLUSH_REPEATS;
    const task = { job, connection, writer, number, tails, renewal, allowsSplitFlush };
    const { coveredMs, ...taken } = await takePoint(task).catch(async (error: unknown) => {
      if (error instanceof SplitFlush) this.flushRepeats++;
      await writer.discard();
      throw error;
    });
    this.flushRepeats = 0;
    if ((await clusterIdOf(connection)) !== archive.clusterId) {
      await writer.discard();
      throw connection.failure('the cluster has been replaced');
    }
    if (previous !== undefined && isUnchanged(previous, taken)) {
      this.advance(head, { ...previous, stores: taken.stores }, coveredMs);
      return undefined;
    }
    if (head.number === 0 && writer.entries === 0 && (await Archive.allIn(this.objects)).length > 0) {
      this.head = undefined;
      job.reporter.warn(
        'This cluster is empty, and the archive holds another one. Nothing is written until it has keys.',
      );
      return undefined;
    }
    const full = fullBackupAt(number, taken, since === number ? undefined : previous);
    const point = {
      ...taken,
      number,
      id,
      parentId: previous?.id ?? '',
      atMs: Math.max(taken.atMs, head.atMs + 1),
      full,
    };
    await this.commit(head, point, writer);
    this.advance(head, point, coveredMs);
    job.reporter.result(pointText(point, writer));
    return point;
  }

  /** A head that the cleanup has dropped meanwhile stays dropped. */
  private advance(from: Head, point: Point, coveredMs: number): void {
    if (this.head !== from) return;
    this.head = { archive: from.archive, number: point.number, atMs: point.atMs, point };
    this.damage = undefined;
    this.restorableMs = coveredMs;
  }

  /** After an unknown outcome, the pieces stay. If the point exists, the next commit finds its number taken. */
  private async commit({ archive, point: previous }: Head, point: Point, writer: PieceWriter): Promise<void> {
    const isStored = async ({ number, id }: Point): Promise<boolean> => {
      const stored = await archive.point(number).catch(asDamage);
      return !(stored instanceof Damage) && stored.id === id;
    };
    // The number is free again if another writer's retention has passed it. The previous point is then gone too.
    const follows = previous === undefined || (await isStored(previous));
    if (!follows || !((await archive.addPoint(point)) || (await isStored(point)))) {
      this.head = undefined;
      await writer.discard();
      throw new ToolError('the last point of the archive has changed; another archiver may be running');
    }
    if (!this.hasTestedConditions && (await archive.addPoint(point))) {
      this.job.reporter.warn('This service ignores conditional writes. Never run two archivers for one cluster.');
    }
    this.hasTestedConditions = true;
  }
}

/** Undefined before the cluster's first report. */
async function clusterIdOf(connection: Connection): Promise<string | undefined> {
  const report = await connection.call(['HC.BACKUP', 'ARCHIVE']);
  return report === null ? undefined : textOf(fieldsOf(report).get('id'));
}

type Contents = Omit<TakenPoint, 'coveredMs'>;

function isUnchanged(previous: Point, { definitions, stores }: Contents): boolean {
  const addsNothing = stores.every(
    ({ pieces, flushes, wholeAt }) => pieces.length + flushes.length === 0 && Math.max(...wholeAt) <= previous.number,
  );
  return addsNothing && isDeepStrictEqual(definitions, previous.definitions);
}

/** `previous` is undefined if a full backup begins with this point. */
function fullBackupAt(number: number, taken: Contents, previous: Point | undefined): FullBackup {
  const bytes = bytesOf(taken);
  if (previous === undefined || baseOf(taken) === number) return { number, atMs: taken.atMs, bytes, laterBytes: 0 };
  const { full } = previous;
  // A point without pieces lengthens the chain too.
  return isRenewing(previous)
    ? { ...full, bytes: full.bytes + bytes }
    : { ...full, laterBytes: full.laterBytes + Math.max(1, bytes) };
}

function pointText(point: Point, { entries, largest }: PieceWriter): string {
  const kind =
    point.full.laterBytes > 0
      ? ''
      : baseOf(point) === point.number
        ? ', a full backup'
        : ', with a part of a full backup';
  const keys = largest.map(({ name, bytes }) => `${name} (${counted(bytes, 'byte')})`).join(', ');
  const size = `${counted(entries, 'key')}, ${counted(bytesOf(point), 'byte')}`;
  return `Point ${point.number} at ${timeText(point.atMs)}${kind}: ${size}.${keys && ` Largest before compression: ${keys}.`}`;
}
