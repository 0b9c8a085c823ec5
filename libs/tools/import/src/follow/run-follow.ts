/** `hypercache import --follow`: follows every primary of the source, shows the lag, and ends when the user stops it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection, counted, type Server, ToolError, withSentence } from '#libs/tools/client';
import { type Job, policyOf, warnOfIndexes } from '#libs/tools/keys';
import { Cutover } from '../cutover/cutover.js';
import { ExpiryMissed } from '../cutover/expiry-keeper.js';
import { oneServer } from '../cutover/key-space.js';
import { isMarker, type ReplayOptions, ReplayTarget } from '../replay/replay-target.js';
import { Replayer } from '../replay/replayer.js';
import { type FollowContext, Follower } from './follower.js';
import { type Lag, LagMeter } from './lag-meter.js';
import { recordCutover } from './record-cutover.js';
import type { Position } from './replica-link.js';
import { inherit, planResumption, type Resumption } from './saved-position.js';
import { ignoreFailure, type ServerAt, SlotsMoved, Topology } from './topology.js';

const SAMPLE_INTERVAL_MS = 1_000;
const CATCH_UP_POLL_MS = 10;
/** After a stop signal, the commands that the source has executed until then get this long to reach the target. */
const MAX_CATCH_UP_MS = 10_000;

export interface FollowOptions extends ReplayOptions {
  readonly source: Server;
  readonly serverAt: ServerAt;
  readonly verify?: boolean;
  /** Resumes also with `overwrite`, or while the earlier import seems connected. */
  readonly resume?: boolean;
}

interface SessionOptions {
  readonly topology: Topology;
  readonly verifies: boolean;
  readonly resumptions?: readonly Resumption[] | undefined;
  readonly leadMs?: number | undefined;
}

/**
 * The job's signal asks for an orderly stop. It succeeds if the target then has all writes up to that moment. Returns a
 * server of the source, because the one in the options may have left its cluster.
 */
export async function runFollow(job: Job, options: FollowOptions): Promise<Server> {
  let next = await firstSession(job, options).catch((error: unknown) => {
    throw withSentence(error, 'No keys were imported.');
  });
  const continues = next.resumptions !== undefined;
  const { commands, cutover } = await ReplayTarget.run(job, { ...options, continues }, async (target) => {
    const ofSource = { retryMs: job.retryMs, signal: job.signal };
    target.checkPolicy(await Connection.use(options.source, ofSource, policyOf));
    await Connection.use(options.source, ofSource, (source) =>
      warnOfIndexes(source, (text) => job.reporter.warn(text)),
    );
    inherit(target, next.resumptions ?? []);
    for (;;) {
      const session = new Session(job, target, next);
      try {
        const applied = await session.run().finally(() => session.close());
        target.release = () => session.cutover.release();
        return { commands: applied, cutover: session.cutover };
      } catch (error) {
        next = await sessionAfter(job, { ...next, resumptions: undefined }, error);
      }
      await target.reset(job);
    }
  });
  job.reporter.result(`Stopped after ${counted(commands, 'command')}. All writes up to the signal were applied.`);
  cutover.report();
  await recordCutover(job, options, next.topology);
  return next.topology.primaryOf({ index: 0 });
}

async function firstSession(job: Job, options: FollowOptions): Promise<SessionOptions> {
  let topology = await Topology.discover(options.source, options.serverAt);
  if (!(await topology.isSettled())) topology = await topology.afterMoves(job);
  return { topology, verifies: options.verify === true, resumptions: await planResumption(job, options, topology) };
}

/** Throws the error, unless new snapshots get past it. */
async function sessionAfter(job: Job, previous: SessionOptions, error: unknown): Promise<SessionOptions> {
  if (error instanceof ExpiryMissed && !job.signal.aborted) {
    job.reporter.warn(`Starting again from new snapshots, because ${error.message}.`);
    return { ...previous, leadMs: error.nextLeadMs };
  }
  if (!(error instanceof SlotsMoved)) throw error;
  if (job.signal.aborted) throw interrupted(job, `while ${error.message}`);
  job.reporter.warn('The source has moved slots. Starting again from new snapshots once it has finished.');
  return { ...previous, topology: await previous.topology.afterMoves(job) };
}

function interrupted({ signal }: Job, problem: string): ToolError {
  return new ToolError(`${(signal.reason as Error).message} ${problem}`);
}

/** Follows the source for as long as its slots stay with their shards. */
class Session {
  readonly cutover: Cutover;
  private readonly ending = new AbortController();
  private readonly context: FollowContext;
  private readonly followers: Follower[] = [];
  private readonly meters: LagMeter[];
  private lastTurn: Promise<unknown> = Promise.resolve();
  private shown = { commands: 0, atMs: performance.now() };

  constructor(
    private readonly job: Job,
    target: ReplayTarget,
    private readonly options: SessionOptions,
  ) {
    const { topology, verifies, leadMs, resumptions = [] } = options;
    const { scope, hold } = target;
    this.cutover = new Cutover({
      source: {
        primaries: topology,
        options: { retryMs: job.retryMs, interruption: job.interruption },
        isHyperCache: false,
        placeOf: ({ database }) => ({ store: 'default', database: scope.database ?? database }),
      },
      target: { primaries: oneServer(job.server), options: job, isHyperCache: true },
      places: scope.places,
      hold,
      verifies,
      leadMs,
      safeUntilMs: Math.min(...resumptions.map(({ safeUntilMs }) => safeUntilMs ?? Infinity)),
      reporter: job.reporter,
      signal: this.ending.signal,
      caughtUp: () => this.caughtUp(),
      isMarker,
      // The lease counts too.
      markerCount: () => this.followers.length + 1,
    });
    const inTurn = <Result>(task: () => Promise<Result>): Promise<Result> => {
      const turn = this.lastTurn.then(task);
      this.lastTurn = turn.catch(() => undefined);
      return turn;
    };
    this.context = { job: { ...job, signal: this.ending.signal }, target, topology, cutover: this.cutover, inTurn };
    this.meters = topology.shares.map(() => new LagMeter());
  }

  /** Returns the number of commands that were applied. */
  async run(): Promise<number> {
    const { context, followers, ending, cutover } = this;
    for (const share of context.topology.shares) {
      followers.push(new Follower(context, share, await Replayer.open(context.job, context.target, share, cutover)));
    }
    // The user sees this reason only if it ends the retries of the final check.
    const stopped = new ToolError('interrupted while the target was unavailable');
    const end = (reason: unknown): void => ending.abort(reason);
    await Promise.all([
      ...followers.map((follower, i) => follower.run(this.options.resumptions?.[i]).catch(end)),
      cutover.run(end),
      this.showLag()
        .then(() => this.catchUp())
        .then(() => cutover.verify())
        .then(() => end(stopped), end),
    ]);
    if (ending.signal.reason !== stopped) throw ending.signal.reason;
    if (!(await context.topology.isSettled())) throw new SlotsMoved();
    for (const { replayer } of followers) await replayer.confirm();
    return this.commands;
  }

  close(): void {
    for (const { replayer } of this.followers) replayer.close();
    for (const meter of this.meters) meter.close();
  }

  private get commands(): number {
    return this.followers.reduce((sum, { replayer }) => sum + replayer.commands, 0);
  }

  private async showLag(): Promise<void> {
    const signal = AbortSignal.any([this.job.signal, this.ending.signal]);
    while (!signal.aborted) {
      await this.sample();
      await this.showStatus();
      await sleep(SAMPLE_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  private async catchUp(): Promise<void> {
    const { job } = this;
    this.ending.signal.throwIfAborted();
    if (this.followers.some(({ applied }) => applied === undefined))
      throw interrupted(job, 'before the snapshot was loaded');
    await this.sample();
    const deadlineMs = performance.now() + MAX_CATCH_UP_MS;
    for (let lag; (lag = this.lag())?.bytes !== 0;) {
      this.ending.signal.throwIfAborted();
      if (lag === undefined) throw interrupted(job, 'while the lag was unknown');
      if (performance.now() > deadlineMs) throw interrupted(job, `with a lag of ${counted(lag.bytes, 'byte')}`);
      await sleep(CATCH_UP_POLL_MS);
    }
  }

  /** Waits until the target has the writes that the source has executed so far. Only a stop signal limits the wait. */
  private async caughtUp(): Promise<void> {
    const { job, ending, context } = this;
    let deadlineMs = Infinity;
    for (const [i, follower] of this.followers.entries()) {
      let goal: Position | undefined;
      for (let readAtMs = -Infinity; ; await sleep(CATCH_UP_POLL_MS)) {
        ending.signal.throwIfAborted();
        const needsGoal = follower.applied !== undefined && follower.applied.replicationId !== goal?.replicationId;
        if (needsGoal && performance.now() - readAtMs >= SAMPLE_INTERVAL_MS) {
          goal = await this.meters[i].read(context.topology.primaryOf(follower.share));
          readAtMs = performance.now();
        }
        const { applied } = follower;
        if (goal !== undefined && applied?.replicationId === goal.replicationId && applied.offset >= goal.offset) break;
        if (job.signal.aborted) deadlineMs = Math.min(deadlineMs, performance.now() + MAX_CATCH_UP_MS);
        if (performance.now() > deadlineMs) throw new ToolError(`the target does not catch up with ${follower.name}`);
      }
    }
  }

  private async sample(): Promise<void> {
    const { topology } = this.context;
    await topology.refresh();
    for (const follower of this.followers) follower.leaveFormerPrimary();
    await Promise.all(this.followers.map(({ share }, i) => this.meters[i].sample(topology.primaryOf(share))));
  }

  /** Returns undefined if the lag of any primary is unknown. */
  private lag(): Lag | undefined {
    const lags = this.followers.map(({ applied }, i) => this.meters[i].lagOf(applied));
    if (!lags.every((lag) => lag !== undefined)) return undefined;
    return { bytes: lags.reduce((sum, { bytes }) => sum + bytes, 0), ms: Math.max(...lags.map(({ ms }) => ms)) };
  }

  private async showStatus(): Promise<void> {
    const { followers, shown, commands } = this;
    const { reporter } = this.job;
    this.shown = { commands, atMs: performance.now() };
    const receiving = followers.find(({ transferredBytes }) => transferredBytes !== undefined);
    if (receiving !== undefined) {
      const bytes = counted(receiving.transferredBytes!, 'byte');
      return reporter.status(`Receiving the snapshot of ${receiving.name}: ${bytes}`, 'receiving');
    }
    if (followers.some(({ applied }) => applied === undefined)) return;
    if (this.meters.some(({ isFailingOver }) => isFailingOver)) {
      const advice = 'if this lasts, send it FAILOVER ABORT';
      return reporter.status(`Lag: unknown, because the source is failing over; ${advice}`, 'failover');
    }
    const lag = this.lag();
    if (lag === undefined) return reporter.status('Lag: unknown, because the source is not connected', 'unknown');
    // A lag of zero invites the cutover, but the keys that have left a slot's owner are missing.
    if (lag.bytes === 0 && (await this.context.topology.isSettled().catch(ignoreFailure)) === false) {
      return reporter.status('Lag: unknown, because the source is moving slots', 'moving');
    }
    const rate = Math.round((1000 * (commands - shown.commands)) / (this.shown.atMs - shown.atMs));
    const text = `Lag: ${counted(lag.bytes, 'byte')}, ${Math.floor(lag.ms / 1000)} s; ${counted(rate, 'command')}/s`;
    const { status } = this.cutover;
    const activity = lag.bytes === 0 && commands === shown.commands ? 'idle' : 'busy';
    reporter.status(`${text}; ${status.text}`, `${activity} ${status.kind}`);
  }
}
