/** `hypercache backup --follow`: adds points, applies the retention and reports to the cluster, until it is interrupted. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ARCHIVE_REPORT_MS, MAX_CLEAN_UP_FAILURES } from '#libs/control/cluster';
import { backoffMs } from '#libs/foundation/kernel';
import { Connection, counted, isExpected } from '#libs/tools/client';
import { checkSeesAllKeys, type Job } from '#libs/tools/keys';
import { readManifest } from '../file/run-backup.js';
import type { ObjectStore } from '../objects/object-store.js';
import { WriteFailure } from './archive.js';
import { Archiver } from './archiver.js';
import { baseOf, timeText } from './point.js';
import { restMs, type Schedule } from './schedule.js';

/** After a move, a rebalance may be waiting for the next try. */
const RETRY_MS = { first: 500, max: 30_000, maxAfterMove: 4_000 } as const;
const FEED_POLL_MS = 250;
const CLEAN_UP_MS = 3_600_000;
/** The first failures of a cleanup are repeated sooner, so that one that keeps failing is reported soon. */
const CLEAN_UP_RETRY_MS = 60_000;
const NOTHING_DUE =
  'Nothing is due for removal. The archive keeps its newest chain, the period of --keep before its newest point, and what it holds after a loss.';

/** `name` identifies the destination in the cluster's metrics. */
export async function runArchiver(job: Job, objects: ObjectStore, schedule: Schedule, name?: string): Promise<void> {
  const archiver = new Archiver(job, objects, schedule, name);
  const cleanUp = new Chore(job, 'The cleanup', () => archiver.cleanUp());
  const report = new Chore(job, 'The report for the metrics', async () => {
    const { holds = 0 } = archiver;
    await Connection.use(job.server, job, (connection) => archiver.report(connection));
    // A full disk may be waiting for the space of a released chain.
    if ((archiver.holds ?? 0) < holds) cleanUp.refresh();
  });
  const isCleanUpRepeated = (): boolean =>
    archiver.cleanUpFailures > 0 && archiver.cleanUpFailures <= MAX_CLEAN_UP_FAILURES;
  // A wrong address or a missing right ends the command here. It reports first, so that an archiver that never works is noticed.
  await Connection.use(job.server, job, checkSource);
  await report.run();
  await objects.list('');
  const timers = [
    setInterval(() => void report.run(), ARCHIVE_REPORT_MS),
    setInterval(() => void cleanUp.run(), Math.min(CLEAN_UP_MS, schedule.keepMs)),
    setInterval(() => isCleanUpRepeated() && void cleanUp.run(), CLEAN_UP_RETRY_MS),
  ];
  try {
    await addPoints(job, archiver, schedule, { report, cleanUp });
  } finally {
    timers.forEach(clearInterval);
    await report.running;
    await cleanUp.running;
  }
  const { restorableMs } = archiver;
  job.reporter.result(
    restorableMs === 0 ? 'Stopped.' : `Stopped. The archive has all writes up to ${timeText(restorableMs)}.`,
  );
}

/** Runs the chores when the archive is first known to be up to date. */
async function addPoints(
  job: Job,
  archiver: Archiver,
  schedule: Schedule,
  { report, cleanUp }: { readonly report: Chore<void>; readonly cleanUp: Chore<number | undefined> },
): Promise<void> {
  const { signal, reporter } = job;
  let hasMadeRoom = false;
  for (let failures = 0, wasCurrent = false; !signal.aborted;) {
    const { holds } = archiver;
    const startMs = performance.now();
    let waitMs: number;
    let hasMoved = false;
    try {
      const point = await archiver.addPoint();
      const tookMs = performance.now() - startMs;
      // The first full backup says nothing about the cost of later points.
      const isFirstFull = !wasCurrent && point !== undefined && baseOf(point) === point.number;
      waitMs = isFirstFull ? Math.max(0, schedule.everyMs - tookMs) : restMs(tookMs, schedule);
      if (!isFirstFull && waitMs > schedule.everyMs - tookMs) {
        reporter.warn(
          `The point took ${secondsText(tookMs)}, so this interval is lengthened to ${secondsText(tookMs + waitMs)}.`,
        );
      }
      if (!wasCurrent && archiver.restorableMs > 0) [report, cleanUp].forEach((chore) => void chore.run());
      [failures, wasCurrent, hasMadeRoom] = [0, archiver.restorableMs > 0, false];
    } catch (error) {
      warnOf(job, 'The point', error);
      if (error instanceof WriteFailure && !hasMadeRoom && archiver.cleanUpFailures === 0)
        hasMadeRoom = await makeRoom(job, cleanUp);
      hasMoved = error instanceof Error && error.message.includes('has moved or failed over');
      const maxMs = Math.min(hasMoved ? RETRY_MS.maxAfterMove : RETRY_MS.max, schedule.everyMs);
      waitMs = backoffMs(failures++, RETRY_MS.first, maxMs);
    }
    if (hasMoved || archiver.asksForPause || (archiver.holds ?? 0) !== (holds ?? 0)) {
      archiver.asksForPause = hasMoved;
      report.refresh();
    }
    await restUntil(job, archiver, performance.now() + waitMs);
  }
}

/** Runs the cleanup after a failed write, because the disk or the quota may be full. Returns false if it should be repeated. */
async function makeRoom({ reporter }: Job, cleanUp: Chore<number | undefined>): Promise<boolean> {
  const removed = await cleanUp.run();
  if (removed === 0) reporter.warn(NOTHING_DUE);
  else if (removed !== undefined) reporter.warn(`Removed ${counted(removed, 'object')} that --keep no longer needs.`);
  return removed !== undefined;
}

/** Follows the feeds meanwhile. That only saves the next point work, so it leaves a failure for that point to report. */
async function restUntil(job: Job, archiver: Archiver, endMs: number): Promise<void> {
  const { signal } = job;
  const pause = (maxMs: number): Promise<void> =>
    sleep(Math.max(0, Math.min(maxMs, endMs - performance.now())), undefined, { signal }).catch(() => undefined);
  await Connection.use(job.server, { ...job, retryMs: 0 }, async (connection) => {
    while (!signal.aborted && performance.now() < endMs) {
      const [hasRead] = await Promise.all([archiver.readAhead(connection), pause(FEED_POLL_MS)]);
      if (!hasRead) return;
    }
  }).catch((error: unknown) => {
    if (!isExpected(error)) throw error;
  });
  await pause(Infinity);
}

async function checkSource(connection: Connection): Promise<void> {
  await connection.call(['HC.BACKUP', 'ARCHIVE']);
  const { stores } = await readManifest(connection, []);
  await checkSeesAllKeys(connection, stores);
}

/** A task beside the points. Its runs do not overlap, and an expected failure is only a warning. */
class Chore<Result> {
  running: Promise<Result | undefined> | undefined;
  private isOutdated = false;

  constructor(
    private readonly job: Job,
    private readonly subject: string,
    private readonly task: () => Promise<Result>,
  ) {}

  /** Returns undefined after a failure. */
  run(): Promise<Result | undefined> {
    return (this.running ??= this.runUntilCurrent().finally(() => (this.running = undefined)));
  }

  /** Runs the task, or repeats it after the run that is in progress. */
  refresh(): void {
    this.isOutdated = true;
    void this.run();
  }

  private async runUntilCurrent(): Promise<Result | undefined> {
    let result: Result | undefined;
    do {
      this.isOutdated = false;
      result = await this.task().catch((error: unknown) => void warnOf(this.job, this.subject, error));
    } while (this.isOutdated);
    return result;
  }
}

function warnOf({ signal, reporter }: Job, subject: string, error: unknown): void {
  if (signal.aborted) return;
  if (!isExpected(error)) throw error;
  reporter.warn(`${subject} failed, and will be repeated: ${error.message}`);
}

const secondsText = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
