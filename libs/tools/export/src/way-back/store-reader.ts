/** Reads a store of HyperCache for a follower: its position, its replay feed, and keys with their positions in the log. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CutKey, CutPositions, CutReader, type WantedKey, wantedKeyText } from '#libs/commands';
import {
  type ChangeId,
  changesAfter,
  compareIds,
  earlierId,
  idBeforeTurnOf,
  idText,
  laterId,
  parseId,
} from '#libs/data/change-feed';
import { bulkOf, isTransient, listOf, textOf, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { Backoff, Connection, ToolError } from '#libs/tools/client';
import { CutLost, type Job, positionOf, type StorePosition } from '#libs/tools/keys';
import { CopyNeeded, Refusal } from './failures.js';

/** The least time between two reads of the feed, each of which involves all storage nodes. */
const READ_INTERVAL_MS = 20;
const CHUNK_POLL_MS = 2;
const CLOCK_POLL_MS = 1_000;
const RENEW_MS = 5_000;
/** The changes of a longer turn are passed on in parts. */
const MAX_TURN_BYTES = 64 * 1024 * 1024;
const OPEN_PARTITIONS = { all: 8, wanted: 64 } as const;
const CLOCKS_DIFFER =
  'The clocks of the storage nodes differ. That delays changes, and some can be missed if partitions move: use --verify.';

/** All changes after the previous page, up to an id. */
export interface FeedPage {
  readonly upTo: ChangeId;
  readonly changes: Uint8Array;
}

/** The changes that keys from a cut contain. None of them is later than `until`. */
export interface Coverage {
  readonly positions: CutPositions;
  readonly until: ChangeId;
}

export const PREFIXES_CHANGED = 'the TOGETHER prefixes of the store have changed';

/** Whether two identities differ at most in their number of changes of prefixes. */
export function isSameStore(a: string, b: string): boolean {
  return a.replace(/#\d+$/, '') === b.replace(/#\d+$/, '');
}

export class StoreReader {
  private lastUse: Promise<unknown> = Promise.resolve();
  /** The source's time, less the monotonic time of this process. */
  private clockOffsetMs: number;
  private hasWarnedOfClocks = false;

  private constructor(
    private readonly job: Job,
    readonly store: string,
    readonly start: StorePosition,
    private readonly control: Connection,
    private readonly feed: Connection,
  ) {
    this.clockOffsetMs = start.latest.ms - performance.now();
    job.signal.addEventListener('abort', () => this.closeIfEnded(), { once: true });
    this.closeIfEnded();
  }

  /** The connections stay open until the job's signal is aborted. */
  static async open(job: Job, store: string): Promise<StoreReader> {
    // A cut must hold only committed changes, as the feed does.
    const options = { ...job, consistency: 'quorum' };
    const control = await Connection.open(job.server, options);
    try {
      const start = await positionOf(control, store);
      return new StoreReader(job, store, start, control, await Connection.open(job.server, options));
    } catch (error) {
      control.close();
      throw error;
    }
  }

  /** The source's time, as of the last call of {@link position}, carried forward. */
  get nowMs(): number {
    return this.clockOffsetMs + performance.now();
  }

  /** Runs a task on the shared connection, after the earlier ones. */
  use<Result>(task: (connection: Connection) => Promise<Result>): Promise<Result> {
    const result = this.lastUse.then(() => {
      this.job.signal.throwIfAborted();
      return task(this.control)
        .catch(asRefusal)
        .finally(() => this.closeIfEnded());
    });
    this.lastUse = result.catch(() => undefined);
    return result;
  }

  async position(): Promise<StorePosition> {
    const position = await this.use((connection) => positionOf(connection, this.store));
    this.checkIdentity(position.identity);
    this.clockOffsetMs = position.latest.ms - performance.now();
    if (!this.hasWarnedOfClocks && compareIds(position.closed, position.latest) < 0) {
      this.hasWarnedOfClocks = true;
      this.job.reporter.warn(CLOCKS_DIFFER);
    }
    return position;
  }

  /** Waits until all nodes have reached the start. Until then, a node whose clock is ahead can report any position as trimmed. */
  async awaitSlowClocks(): Promise<void> {
    for (let { latest, closed } = this.start; compareIds(closed, earlierId(latest, this.start.latest)) < 0;) {
      this.job.reporter.status('Waiting, because the clocks of the storage nodes differ', 'waiting');
      await sleep(CLOCK_POLL_MS);
      ({ latest, closed } = await this.position());
    }
  }

  /** Yields pages without end, and reads one ahead. A page ends between turns, so it splits no transaction of a partition. */
  async *pages(after: ChangeId): AsyncGenerator<FeedPage> {
    let rest: Uint8Array = new Uint8Array(0);
    for (let next = this.read(after); ;) {
      const page = await next;
      next = this.read(page.upTo);
      next.catch(() => undefined);
      const changes = rest.length === 0 ? page.changes : Buffer.concat([rest, page.changes]);
      const lastWhole = idBeforeTurnOf({ ...page.upTo, sequence: page.upTo.sequence + 1 });
      after = laterId(after, changes.length < MAX_TURN_BYTES ? lastWhole : page.upTo);
      rest = changesAfter(changes, after);
      yield { upTo: after, changes: changes.subarray(0, changes.length - rest.length) };
    }
  }

  /** Passes on the wanted keys that exist, or all keys if none is wanted. Throws `CutLost`. */
  async readKeys(wanted: readonly WantedKey[], take: (keys: CutKey[]) => Promise<void>): Promise<Coverage> {
    const { id, positions } = await this.fix(wanted);
    let renewal: Promise<unknown> | undefined;
    const timer = setInterval(
      () => (renewal ??= this.step('RENEW', id).finally(() => (renewal = undefined))),
      RENEW_MS,
    );
    try {
      const { latest: until } = await this.position();
      const among = wanted.length === 0 ? undefined : new Set(wanted.map(({ partition }) => partition));
      const reader = new CutReader(id, this.start.partitionCount, OPEN_PARTITIONS[among ? 'wanted' : 'all'], among);
      for (let requests = reader.requests(); requests.length > 0; requests = reader.requests()) {
        const chunks = await this.chunksOf(requests);
        await take(reader.accept(chunks).flat());
        if (chunks.every((chunk) => chunk?.length === 0)) await sleep(CHUNK_POLL_MS);
      }
      return { positions, until };
    } finally {
      clearInterval(timer);
      await this.step('END', id);
    }
  }

  /** Each attempt has its own id, because a cut that has failed on one node stays failed. */
  private async fix(wanted: readonly WantedKey[]): Promise<{ id: string; positions: CutPositions }> {
    for (const backoff = new Backoff(this.job); ;) {
      const id = randomUUID();
      const reply = await this.once(['HC.BACKUP', 'FIX', this.store, id, ...wanted.map(wantedKeyText)]);
      if (!(reply instanceof RespError)) return { id, positions: new CutPositions(reply) };
      await this.step('END', id);
      if (!isTransient(reply) || !(await backoff.wait())) asRefusal(this.control.failure(reply.message));
    }
  }

  /** Failures are ignored: a read reports a lost cut, and the lease ends a forgotten one. */
  private step(name: 'RENEW' | 'END', id: string): Promise<unknown> {
    return this.once(['HC.BACKUP', name, id]).catch(() => undefined);
  }

  private async once(words: Words): Promise<RespValue> {
    const replies = await this.use((connection) => connection.attempt([words], { store: this.store, database: 0 }));
    return Array.isArray(replies) ? replies[0] : new RespError(`TRYAGAIN ${replies.message}`);
  }

  private async chunksOf(requests: readonly Words[]): Promise<(Uint8Array | null)[]> {
    const replies = await this.use((connection) => connection.replies(requests, { store: this.store, database: 0 }));
    return replies.map((reply) => {
      if (reply instanceof RespError) throw new CutLost(this.control.failure(reply.message).message);
      return reply === null ? null : bulkOf(reply);
    });
  }

  private async read(after: ChangeId): Promise<FeedPage> {
    this.job.signal.throwIfAborted();
    const request = this.feed
      .reply(['HC.BACKUP', 'CHANGES', this.store, idText(after)])
      .catch(asRefusal)
      .finally(() => this.closeIfEnded());
    const [reply] = await Promise.all([request, sleep(READ_INTERVAL_MS)]);
    if (reply instanceof RespError) {
      if (reply.code !== 'TRIMMED') asRefusal(this.feed.failure(`cannot read the changes: ${reply.message}`));
      // This throws if a change of prefixes is the cause.
      await this.position();
      throw new CopyNeeded('the target has fallen too far behind: the source no longer has the changes that it lacks');
    }
    const [identity, upTo, changes] = listOf(reply);
    this.checkIdentity(textOf(identity));
    return { upTo: parseId(textOf(upTo))!, changes: bulkOf(changes) };
  }

  /** A request that was waiting for its next attempt can still open a connection after the signal. */
  private closeIfEnded(): void {
    if (this.job.signal.aborted) for (const connection of [this.control, this.feed]) connection.close();
  }

  private checkIdentity(identity: string): void {
    if (identity === this.start.identity) return;
    if (isSameStore(identity, this.start.identity)) throw new CopyNeeded(PREFIXES_CHANGED);
    throw new Refusal(`the store ${this.store} or its cluster has been replaced`);
  }
}

/** The connections to the source have retried already. */
function asRefusal(error: unknown): never {
  throw error instanceof ToolError ? new Refusal(error.message) : error;
}
