/** The start and the end of a replay, which `--follow` and append-only files share. */
import { randomUUID } from 'node:crypto';
import { loadDigests } from '#libs/adapters/digests-wasm';
import { latin1Text } from '#libs/foundation/kernel';
import type { Digests } from '#libs/foundation/ports';
import { IMPORT_LEASE } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { Connection, isExpected, ToolError, withSentence } from '#libs/tools/client';
import { checkPolicy, ExpiryHold, type Job } from '#libs/tools/keys';
import { MARKER_PREFIX, TakenOver } from './batch-writer.js';
import { FIRST_MARKER, importClientName } from './import-traces.js';
import { Lease } from './lease.js';
import { Scope, type ScopeOptions } from './scope.js';
import { countKeys, releaseExpiries, removeKeys } from './target-keys.js';

export interface ReplayOptions extends ScopeOptions {
  readonly overwrite?: boolean;
  readonly skipUnsupported?: boolean;
  readonly skipFunctions?: boolean;
  readonly allowEviction?: boolean;
  /** Whether the target's keys are those of an earlier run that this one continues. */
  readonly continues?: boolean;
}

export function isMarker(key: Uint8Array): boolean {
  return key.length > MARKER_PREFIX.length && latin1Text(key, 0, MARKER_PREFIX.length) === MARKER_PREFIX;
}

/** What the replayers of one import share. There is one replayer for each primary of the source. */
export class ReplayTarget {
  readonly hold = new ExpiryHold();
  /** The markers that replayers have written. */
  readonly markers = new Set<string>();
  readonly lease: Lease;
  readonly libraryNames = new Set<string>();
  /** The start of the temporary names of the keys that are set aside. */
  readonly asidePrefix = `${MARKER_PREFIX}${randomUUID()}`;
  /** Restores the held expiries in place of a scan. A replay sets it once it has succeeded. */
  release: (() => Promise<void>) | undefined;

  private constructor(
    job: Job,
    readonly options: ReplayOptions,
    readonly digests: Digests,
    readonly scope: Scope,
    /** Whether a replayer must remove keys before its first snapshot. */
    public mayHaveKeys: boolean,
  ) {
    this.lease = new Lease(job, scope, this.markers);
  }

  /** Checks the target, calls `replay`, and releases the expiries afterwards, also after a failure. */
  static async run<Result>(
    job: Job,
    options: ReplayOptions,
    replay: (target: ReplayTarget) => Promise<Result>,
  ): Promise<Result> {
    let target: ReplayTarget | undefined;
    let result: Result;
    try {
      target = await ReplayTarget.open(job, options);
      result = await replay(target);
    } catch (error) {
      await target?.lease.stop();
      if (error instanceof TakenOver) throw error;
      if (target === undefined || target.markers.size === 0) throw withSentence(error, 'No keys were imported.');
      // Keys of an earlier import may be left, whose lease this one has replaced.
      target.hold.hasFields ||= target.mayHaveKeys;
      const unfinished = await target.finish(job).catch((failure: unknown) => failure);
      if (isExpected(unfinished)) job.reporter.warn(unfinished.message);
      throw withSentence(error, 'The copy is incomplete; repeat the command with --overwrite to start again.');
    }
    await target.finish(job);
    return result;
  }

  private static async open(job: Job, options: ReplayOptions): Promise<ReplayTarget> {
    return Connection.use(job.server, job, async (connection) => {
      const scope = await Scope.open(connection, options);
      const store = scope.definition;
      if (store.default_ttl_ms + store.idle_ttl_ms + store.max_ttl_ms + store.ttl_prefixes.length > 0) {
        const advice = 'set its TTL, TTLPREFIX, IDLE and MAXTTL only after the import';
        throw new ToolError(`the store ${store.name} would expire keys that later commands need; ${advice}`);
      }
      const keys = await countKeys(connection, scope.places);
      if (keys > 0 && options.overwrite !== true && options.continues !== true) {
        const problem = `${scope.describeKeys(keys)}, and commands need an empty target`;
        throw connection.failure(`${problem}; --overwrite deletes the keys`);
      }
      const target = new ReplayTarget(job, options, await loadDigests(), scope, keys > 0);
      if (keys > 0) await target.lease.checkFree(connection);
      return target;
    });
  }

  /** Throws if the store may evict keys that a source with this policy keeps. */
  checkPolicy(sourcePolicy: string | undefined): void {
    if (this.options.allowEviction !== true) checkPolicy(this.scope.definition, sourcePolicy);
  }

  /** Whether the import itself needs the key, so that no flush of a share may remove it. */
  uses(key: Uint8Array): boolean {
    return (
      this.isAside(key) ||
      (isMarker(key) && [FIRST_MARKER, IMPORT_LEASE, ...this.markers].includes(latin1Text(key, 0, key.length)))
    );
  }

  isAside(key: Uint8Array): boolean {
    return latin1Text(key, 0, Math.min(key.length, this.asidePrefix.length)) === this.asidePrefix;
  }

  /** Prepares for replayers with other shares. No batch of the previous ones can commit afterwards. */
  async reset(job: Job): Promise<void> {
    if (this.markers.size === 0) return;
    this.mayHaveKeys = true;
    await Connection.use(job.server, job, (connection) => this.fence(connection));
  }

  /** Changes the markers, so that a batch that is still on its way cannot commit, and no later run resumes. */
  private async fence(connection: Connection): Promise<void> {
    await clearFirstMarker(connection, this.scope);
    const others = [...this.markers].filter((marker) => marker !== FIRST_MARKER);
    if (others.length > 0) await connection.call(['DEL', ...others], this.scope.markerPlace);
  }

  /** An interruption does not end this step, because the copy must be ready when the command ends. */
  private async finish(job: Job): Promise<void> {
    const { hold, scope } = this;
    try {
      const lasting = { ...job, signal: new AbortController().signal, clientName: importClientName(scope.markerPlace) };
      await Connection.use(job.server, lasting, async (connection) => {
        await this.fence(connection);
        if (this.release !== undefined) await this.release();
        else if (hold.hasKeys || hold.hasFields)
          await releaseExpiries(connection, scope.places, hold.hasFields, job.reporter);
        await this.lease.stop();
        await connection.call(['DEL', FIRST_MARKER, IMPORT_LEASE], scope.markerPlace);
      });
    } catch (error) {
      await this.lease.stop();
      throw withSentence(
        error,
        'The target restores the held expiries after a minute; --restore-expiries does so at once.',
      );
    }
  }
}

/** `hypercache import --restore-expiries`: does the last step of a killed replay without waiting for its lease. */
export async function runRestoreExpiries(job: Job, options: ReplayOptions): Promise<void> {
  await Connection.use(job.server, job, async (connection) => {
    const scope = await Scope.open(connection, options);
    // Without a position, no later run resumes a copy whose keys have begun to expire.
    await clearFirstMarker(connection, scope);
    await releaseExpiries(connection, scope.places, true, job.reporter);
    await removeKeys(connection, [scope.markerPlace], isMarker);
  });
  job.reporter.result('Restored the expiries.');
}

/** The marker stays as a sign of held expiries, unless the store is too full to accept the write. */
async function clearFirstMarker(connection: Connection, { markerPlace }: Scope): Promise<void> {
  const reply = await connection.reply(['SET', FIRST_MARKER, '', 'XX'], markerPlace);
  if (reply instanceof RespError) await connection.call(['DEL', FIRST_MARKER], markerPlace);
}
