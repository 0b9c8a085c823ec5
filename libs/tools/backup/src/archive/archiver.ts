/** Adds points to an archive. Its state is only a cache of the archive's last point, which it reads again when in doubt. */
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { Connection, counted, ToolError } from '#libs/tools/client';
import { type Job, MAX_FLUSH_REPEATS } from '#libs/tools/keys';
import { awaitRebalance } from '../file/await-rebalance.js';
import type { ObjectStore } from '../objects/object-store.js';
import { Archive, asDamage, Damage, WriteFailure } from './archive.js';
import { cleanUp, lastCompleteBefore, requireChain } from './clean-up.js';
import { FeedTail } from './feed-tail.js';
import { findLoss } from './loss.js';
import { PieceWriter } from './piece-writer.js';
import { baseOf, bytesOf, type FullBackup, lossText, type Point, timeText } from './point.js';
import { Reports } from './reports.js';
import { isFullDue, isRenewing, RENEWAL_SHARE, type Schedule } from './schedule.js';
import { SplitFlush, type TakenPoint, takePoint } from './take-point.js';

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
  /** How many cleanups in a row have failed. */
  cleanUpFailures = 0;
  /** The number of losses that have not been released. Undefined until the archive has been read. */
  holds: number | undefined;
  private head: Head | undefined;
  private readonly reports: Reports;
  /** What the last failed cleanup has found. A listing of the objects may not show it. */
  private damage: Damage | undefined;
  private tails: readonly FeedTail[] = [];
  private hasTestedConditions = false;
  private flushRepeats = 0;

  constructor(
    private readonly job: Job,
    private readonly objects: ObjectStore,
    private readonly schedule: Schedule,
    name = objects.address,
  ) {
    this.reports = new Reports(name);
  }

  /** Takes a cut, and returns its point unless nothing has changed. */
  addPoint(): Promise<Point | undefined> {
    return Connection.use(this.job.server, this.job, async (connection) => {
      const clusterId =
        (await this.reports.clusterId(connection)) ??
        (await this.report(connection).then(() => this.reports.clusterId(connection)));
      if (clusterId === undefined) throw connection.failure('the first report has not arrived yet');
      if (this.head?.archive.clusterId !== clusterId) {
        this.restorableMs = 0;
        const archive = new Archive(this.objects, clusterId);
        this.holds = (await archive.holds()).length;
        this.head = await this.readHead(archive);
      }
      return this.addAfter(this.head, connection);
    });
  }

  /** Reads a page of each store's changes for the next point. Returns false if there is nothing to continue from. */
  async readAhead(connection: Connection): Promise<boolean> {
    let hasRead = false;
    for (const tail of this.tailsAfter(this.head?.point)) hasRead = (await tail.readPage(connection)) || hasRead;
    return hasRead;
  }

  /** Gives the cluster the values for its metrics. */
  async report(connection: Connection): Promise<void> {
    const { head, asksForPause, cleanUpFailures } = this;
    // An operator may have released a loss. If the archive cannot be listed, the points report that.
    if (head !== undefined && this.holds !== 0)
      this.holds = (await head.archive.holds().catch(() => undefined))?.length ?? this.holds;
    const isOwn = (await this.reports.clusterId(connection)) === this.head?.archive.clusterId;
    await this.reports.send(connection, {
      restorableMs: isOwn ? this.restorableMs : 0,
      intervalMs: this.schedule.everyMs,
      asksForPause,
      cleanUpFailures,
      heldLosses: this.holds,
    });
  }

  /**
   * Applies the retention, and returns the number of removed objects unless it has found damage. It needs no successful write, and may run beside
   * {@link addPoint}. After damage, the next point is a full backup.
   */
  async cleanUp(): Promise<number | undefined> {
    const { head } = this;
    if (head === undefined) return undefined;
    try {
      const removed = await this.removeDue(head);
      this.cleanUpFailures = 0;
      return removed;
    } catch (error) {
      this.cleanUpFailures++;
      throw error;
    }
  }

  private async removeDue(head: Head): Promise<number | undefined> {
    const newest = head.point ?? (await lastCompleteBefore(head.archive, this.damage?.number ?? Infinity));
    // Both clocks must agree that a point is old.
    const cutoffMs = Math.min(Math.max(this.restorableMs, head.atMs), Date.now()) - this.schedule.keepMs;
    const removed = newest === undefined ? 0 : await cleanUp(head.archive, newest, cutoffMs).catch(asDamage);
    if (!(removed instanceof Damage)) return removed;
    [this.head, this.damage] = [undefined, removed];
    return undefined;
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
    const { coveredMs, brokenLogs, ...taken } = await takePoint(task).catch(async (error: unknown) => {
      if (error instanceof SplitFlush) this.flushRepeats++;
      await writer.discard();
      throw error;
    });
    this.flushRepeats = 0;
    if ((await this.reports.clusterId(connection)) !== archive.clusterId) {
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
      keepMs: schedule.keepMs,
      full,
    };
    await this.recordLoss(head, point, brokenLogs).catch(async (error: unknown) => {
      await writer.discard();
      throw error;
    });
    await this.commit(head, point, writer);
    this.advance(head, point, coveredMs);
    job.reporter.result(pointText(point, writer));
    return point;
  }

  /** The record precedes the point, so that no restore takes that point unawares. */
  private async recordLoss(
    { archive, point: previous }: Head,
    point: Point,
    brokenLogs: TakenPoint['brokenLogs'],
  ): Promise<void> {
    if (previous === undefined) return;
    const loss = await findLoss(archive, previous, point, brokenLogs).catch((error: unknown) => {
      [this.head, this.damage] = [undefined, asDamage(error)];
      throw error;
    });
    if (loss === undefined) return;
    await archive.addLoss(loss);
    this.holds = (await archive.holds()).length;
    this.job.reporter.warn(
      `Data was lost: ${lossText(loss)}. It is held until "hypercache backup ${this.objects.name} --release".`,
    );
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
    const add = (): Promise<boolean> =>
      archive.addPoint(point).catch(async (error: unknown) => {
        // Otherwise each attempt would leave its pieces on a disk that is already full.
        if (error instanceof WriteFailure && error.isFinal && !(await isStored(point))) await writer.discard();
        throw error;
      });
    if (!follows || !((await add()) || (await isStored(point)))) {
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

type Contents = Omit<TakenPoint, 'coveredMs' | 'brokenLogs'>;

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
