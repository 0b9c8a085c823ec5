/**
 * `hypercache export --follow`: runs sessions until the user stops it. A failure of the target is handled like a restart of the
 * command, so there is one way to recover. See docs/internals/way-back.md.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { RespError } from '#libs/protocol/resp';
import { Backoff, Connection, counted, isExpected, selectOf, withSentence } from '#libs/tools/client';
import { evictsMore, type Job, listStores, placesOf, sizesOf, type StoreFields } from '#libs/tools/keys';
import { checkOnlyDefaultStore } from '../omissions.js';
import { ExportSession, type SessionOptions } from './export-session.js';
import { discoverTarget, type ExportTarget, releaseExpiries, type TargetOptions } from './export-target.js';
import { CopyNeeded, Refusal } from './failures.js';
import { Ledger } from './ledger.js';
import { mayHoldExpiries } from './markers.js';
import { findStart, type StartOptions } from './start-point.js';
import { StoreReader } from './store-reader.js';

/** The most copies in a row after which the export does not get to follow. */
const MAX_COPIES = 5;
const SETTLE_POLL_MS = 1_000;
const ADVICE = {
  untouched: 'No keys were exported.',
  claimed: 'Repeat the command to continue. To use the target as it is, add --restore-expiries.',
  finishing: "Repeat the command with --restore-expiries to remove the export's position from the target.",
} as const;

export type ExportFollowOptions = TargetOptions &
  StartOptions &
  SessionOptions & {
    /** True if the user has not chosen a store, so that no other one may have keys. */
    readonly needsOnlyStore?: boolean;
    readonly allowEviction?: boolean;
  };

/** The job's signal asks for the cutover. It succeeds if the target then has all changes up to that moment. */
export function runExportFollow(job: Job, options: ExportFollowOptions): Promise<void> {
  return new ExportRun(job, options).run();
}

/** `hypercache export --follow --restore-expiries`: hands the target over as it is, without the source. */
export async function runReleaseTarget(job: Job, options: TargetOptions): Promise<void> {
  const { reporter } = job;
  const target = await discoverTarget(job, options);
  const ledger = new Ledger(target, newRunName());
  try {
    await ledger.open();
    const states = ledger.found.flat().map(({ state }) => state);
    if (states.some(({ phase }) => phase === 'copying')) reporter.warn('The copy is incomplete, so keys are missing.');
    const isReal = states.length > 0 && states.every((state) => state.phase === 'following' && !mayHoldExpiries(state));
    await ledger.end(isReal ? undefined : () => releaseExpiries(target, job));
  } finally {
    ledger.close();
  }
  reporter.result(`${target.name} is ready for its clients.`);
}

/** Throws if the target has no place for a database that has keys. */
async function checkDatabases(source: StoreReader, store: StoreFields, target: ExportTarget): Promise<void> {
  const database = (await source.use((connection) => sizesOf(connection, placesOf(store)))).at(-1)?.place.database ?? 0;
  if (database === 0) return;
  const { places, primaries, options } = target;
  const isAccepted = async (connection: Connection): Promise<boolean> =>
    !((await connection.reply(selectOf(places[database]))) instanceof RespError);
  const server = primaries.primaryOf(primaries.shares[0]);
  if (database < places.length && (await Connection.use(server, options, isAccepted))) return;
  throw new Refusal(`cannot copy database ${database} of the store ${store.name}: ${target.placesLimit}`);
}

function newRunName(): string {
  return randomBytes(6).toString('hex');
}

class ExportRun {
  private readonly name = newRunName();
  /** This run, and those whose markers it found at its start. */
  private knownRuns: ReadonlySet<string> | undefined;
  private target: ExportTarget | undefined;
  private stage: keyof typeof ADVICE = 'untouched';
  private backoff: Backoff | undefined;
  private copies = 0;
  private changes = 0;

  constructor(
    private readonly job: Job,
    private options: ExportFollowOptions,
  ) {}

  async run(): Promise<void> {
    try {
      const { job, options } = this;
      const databases = (await Connection.use(job.server, job, listStores)).at(0)?.databases;
      this.options = { ...options, databases: placesOf({ name: options.store, databases }).length };
      for (let isDone = false; !isDone;)
        isDone = await this.attempt().then(
          () => true,
          (error: unknown) => this.recover(error),
        );
    } catch (error) {
      throw withSentence(error, ADVICE[this.stage]);
    }
    this.job.reporter.result(
      `Stopped after ${counted(this.changes, 'change')}. All writes up to the signal were applied.`,
    );
  }

  /** Throws the error, unless another session can get past it. */
  private async recover(error: unknown): Promise<false> {
    const { job } = this;
    const isFinal = error instanceof Refusal || job.signal.aborted || this.knownRuns === undefined;
    if (isFinal || !isExpected(error)) throw error;
    if (error instanceof CopyNeeded) {
      if (this.copies >= MAX_COPIES) throw error;
      job.reporter.warn(`Copying again, because ${error.message}.`);
      this.options = { ...this.options, needsCopy: true };
      return false;
    }
    if (this.backoff === undefined) job.reporter.warn(`${error.message}. Retrying; no change will be applied twice.`);
    this.backoff ??= new Backoff(job);
    if (this.copies >= MAX_COPIES || !(await this.backoff.wait())) throw error;
    return false;
  }

  private async attempt(): Promise<void> {
    const { job, options } = this;
    const ledger = new Ledger(await this.settledTarget(), this.name);
    const ending = new AbortController();
    const interrupt = (): void => ending.abort(job.signal.reason);
    job.signal.addEventListener('abort', interrupt);
    let session: ExportSession | undefined;
    try {
      job.signal.throwIfAborted();
      const source = await StoreReader.open({ ...job, signal: ending.signal }, options.store);
      if (options.needsCopy === true) await source.awaitSlowClocks();
      const definition = (await source.use(listStores)).find(({ name }) => name === options.store)!;
      if (this.stage === 'untouched') {
        await this.checkLosses(source, definition, ledger.target);
        await checkDatabases(source, definition, ledger.target);
      }
      await ledger.open();
      this.checkOwner(ledger);
      const start = await findStart(job, source, ledger, options);
      session = new ExportSession({ job, ending, source, definition, ledger, start }, options);
      await session.mirror.claim();
      // From now on, keys without markers belong to the target's clients.
      this.options = { ...options, overwrite: false, fromCutover: false, needsCopy: false };
      this.stage = 'claimed';
      if (start.kind === 'copy') [this.copies, this.backoff] = [this.copies + 1, undefined];
      const greeting = await session.prepare();
      job.signal.removeEventListener('abort', interrupt);
      await session.follow(greeting);
      this.stage = 'finishing';
      await ledger.end();
    } finally {
      job.signal.removeEventListener('abort', interrupt);
      ending.abort();
      ledger.close();
      this.changes += session?.mirror.changes ?? 0;
      if (session?.mirror.settled !== undefined) [this.copies, this.backoff] = [0, undefined];
    }
  }

  private async settledTarget(): Promise<ExportTarget> {
    for (const { job } = this; ; await sleep(SETTLE_POLL_MS)) {
      job.signal.throwIfAborted();
      this.target = await discoverTarget(job, this.options, this.target);
      if ((await this.target.topology?.isSettled()) !== false) return this.target;
      job.reporter.status('Waiting until the target has finished moving slots', 'waiting');
      this.backoff?.noteProgress();
    }
  }

  private async checkLosses(source: StoreReader, store: StoreFields, { name, policy }: ExportTarget): Promise<void> {
    if (this.options.needsOnlyStore === true) await source.use(checkOnlyDefaultStore);
    const own = String(store['maxmemory_policy']);
    if (this.options.allowEviction === true || !evictsMore(policy, own)) return;
    const advice = `set its maxmemory-policy to ${own}, or pass --allow-eviction`;
    throw new Refusal(`${name}: the target evicts keys (${policy}) that the store ${store.name} keeps; ${advice}`);
  }

  private checkOwner({ found, target }: Ledger): void {
    const runs = found.flat().map(({ token }) => token.run);
    const known = (this.knownRuns ??= new Set([this.name, ...runs]));
    if (runs.some((run) => !known.has(run))) throw new Refusal(`${target.name}: another export has taken over`);
  }
}
