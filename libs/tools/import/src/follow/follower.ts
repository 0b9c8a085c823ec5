/**
 * Follows one primary. It receives a snapshot, and then runs two loops: one moves the stream from the source into a
 * spool, and the other loads the snapshot and applies the spool. A broken connection affects only its own loop. If the
 * source cannot continue the stream, or the target has lost writes, both start again with a new snapshot.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandStreamReader, RdbError } from '#libs/protocol/rdb';
import { Backoff, ConnectionLost, counted, ToolError } from '#libs/tools/client';
import type { Job, OpenFile } from '#libs/tools/keys';
import type { Cutover } from '../cutover/cutover.js';
import { PositionLost } from '../replay/batch-writer.js';
import type { ReplayTarget } from '../replay/replay-target.js';
import type { Replayer } from '../replay/replayer.js';
import type { Share } from '../replay/share.js';
import { openSnapshot } from '../replay/snapshot.js';
import { AnnouncedPort } from './announced-port.js';
import { type Position, ReplicaLink } from './replica-link.js';
import { type Resumption, type SavedPosition, subjectOf } from './saved-position.js';
import { Spool } from './spool.js';
import { openTemporaryFile } from './temporary-file.js';
import type { Topology } from './topology.js';

const ACK_INTERVAL_MS = 1_000;
const RECONNECT_DELAY_MS = 100;
/** Each snapshot costs the source a fork, so a transfer that keeps breaking is not repeated for long. */
const MAX_TRANSFER_ATTEMPTS = 5;
const TRANSFER_ADVICE = "the source's log may say why, and import --check finds keys of a type that is too new";

export interface FollowContext {
  /** Its signal stops the followers. */
  readonly job: Job;
  readonly target: ReplayTarget;
  readonly topology: Topology;
  readonly cutover: Cutover;
  /** Runs the loads of the snapshots one after another, so that one of them is in memory and in the progress bar. */
  readonly inTurn: <Result>(task: () => Promise<Result>) => Promise<Result>;
}

interface Beginning {
  /** The database that the stream has selected at its start. */
  readonly database: number | undefined;
  readonly text: string;
}

/** Brings the target to the start of the link's stream. */
type Begin = (signal: AbortSignal) => Promise<Beginning>;

export class Follower {
  /** The target has all commands up to here. Undefined until a snapshot is loaded. */
  applied: Position | undefined;
  /** The number of bytes of the snapshot that is being received. */
  transferredBytes: number | undefined = 0;
  /** The latest id of the history that is being applied. */
  private replicationId = '';
  private link: ReplicaLink | undefined;
  /** Whether the link has reached its stream, so that it may carry acknowledgements. */
  private isStreaming = false;
  /** Undefined for a cluster, which has no FAILOVER command and elects only its own members. */
  private readonly port: AnnouncedPort | undefined;

  constructor(
    private readonly context: FollowContext,
    readonly share: Share,
    readonly replayer: Replayer,
  ) {
    const warn = (text: string): void => context.job.reporter.warn(text);
    if (share.ownsSlot === undefined)
      this.port = new AnnouncedPort(context.topology.primaryOf(share).secureContext, warn);
  }

  get name(): string {
    return this.context.topology.primaryOf(this.share).name;
  }

  /** Ends only by throwing, at the latest with the reason of the signal. */
  async run(resumption?: Resumption): Promise<never> {
    const acknowledgements = setInterval(() => this.acknowledge(), ACK_INTERVAL_MS);
    try {
      for (let saved = resumption; ; saved = undefined) {
        const reason = await (saved === undefined ? this.followSnapshot() : this.resume(saved));
        this.context.job.reporter.warn(`${reason.message}. Starting again from a new snapshot of ${this.name}.`);
      }
    } finally {
      clearInterval(acknowledgements);
      this.disconnect();
      this.port?.close();
    }
  }

  /** Breaks the link if another node has taken over the slots, because the former one may not close it. */
  leaveFormerPrimary(): void {
    if (this.link !== undefined && this.link.name !== this.name) this.link.close();
  }

  private async followSnapshot(): Promise<PositionLost> {
    const { job, target, inTurn } = this.context;
    const file = await this.receiveSnapshot();
    const { emptiedDocuments } = this.link!;
    const load = async (signal: AbortSignal): Promise<Beginning> => {
      const snapshot = await openSnapshot(file, target, signal, job.reporter);
      const keys = await this.replayer.load(snapshot, signal, emptiedDocuments);
      await file.handle.truncate();
      return { database: snapshot.streamDatabase, text: `Loaded ${keys} from ${this.name}` };
    };
    return this.follow((signal) => inTurn(() => load(signal))).finally(() => file.handle.close());
  }

  private async resume(saved: Resumption): Promise<PositionLost> {
    this.transferredBytes = undefined;
    const link = await this.connect(saved, this.context.job.signal);
    if (link.hasSnapshot) return new PositionLost(`${link.name} cannot continue after offset ${saved.offset}`);
    return this.follow(async () => {
      await this.replayer.resume(saved.markerValue, saved.emptiedDocuments);
      return { database: saved.database, text: `Resumed the copy of ${this.name} after offset ${saved.offset}` };
    });
  }

  private async receiveSnapshot(): Promise<OpenFile> {
    const { reporter, signal } = this.context.job;
    for (let attempt = 1; ; attempt++) {
      this.transferredBytes = 0;
      const link = this.link ?? (await this.connect(undefined, signal));
      const handle = await openTemporaryFile('write');
      try {
        const bytes = await link.receiveSnapshot(handle, (received) => (this.transferredBytes = received));
        this.transferredBytes = undefined;
        return { path: `the snapshot of ${link.name}`, handle, bytes };
      } catch (error) {
        await handle.close();
        this.disconnect();
        signal.throwIfAborted();
        if (!(error instanceof ConnectionLost)) throw error;
        const problem = `${link.name}: the transfer of the snapshot has failed: ${error.message}`;
        if (attempt === MAX_TRANSFER_ATTEMPTS) throw new ToolError(`${problem}; ${TRANSFER_ADVICE}`);
        reporter.warn(`${problem}. Asking for a new one.`);
      }
    }
  }

  /** Returns the reason to start again. The link then has a new snapshot to receive, or is closed. */
  private async follow(begin: Begin): Promise<PositionLost> {
    const ending = new AbortController();
    const signal = AbortSignal.any([this.context.job.signal, ending.signal]);
    const spool = new Spool();
    const end = (reason: unknown): void => {
      ending.abort(reason);
      spool.end();
      this.applied = undefined;
      if (this.isStreaming) this.disconnect();
    };
    const applying = this.apply(begin, this.link!, spool, signal).catch(end);
    const failure = await this.receive(spool, signal).catch((error: unknown) => error);
    if (!(failure instanceof PositionLost)) {
      // If the source is gone, what it has sent may be the only copy.
      spool.complete();
      await applying;
    }
    end(failure);
    await applying;
    await spool.close();
    if (signal.reason instanceof PositionLost) return signal.reason;
    throw signal.reason;
  }

  private async receive(spool: Spool, signal: AbortSignal): Promise<never> {
    const { reporter } = this.context.job;
    let link = this.link!;
    let { offset } = link.start;
    const { emptiedDocuments } = link;
    for (;;) {
      this.isStreaming = true;
      this.acknowledge();
      try {
        for (;;) {
          signal.throwIfAborted();
          const chunk = await link.read();
          await spool.write(chunk);
          offset += chunk.length;
        }
      } catch (error) {
        signal.throwIfAborted();
        if (!(error instanceof ConnectionLost)) throw error;
        reporter.warn(`${link.name}: ${error.message}. Reconnecting.`);
      }
      this.disconnect();
      await sleep(RECONNECT_DELAY_MS);
      link = await this.connect({ replicationId: link.start.replicationId, offset }, signal);
      if (link.hasSnapshot) throw new PositionLost(`${link.name} cannot continue after offset ${offset}`);
      if ((link.emptiedDocuments ?? emptiedDocuments) !== emptiedDocuments) {
        this.disconnect();
        throw new PositionLost(`${link.name} now has a JSON module with other rules`);
      }
      if (link.start.replicationId !== this.replicationId) this.context.cutover.noteFailover();
      this.replicationId = link.start.replicationId;
      if (this.applied !== undefined) this.applied = { ...this.applied, replicationId: link.start.replicationId };
      reporter.warn(`${link.name}: resumed after offset ${offset}.`);
    }
  }

  private async apply(begin: Begin, { start }: ReplicaLink, spool: Spool, signal: AbortSignal): Promise<void> {
    const { job, target, cutover } = this.context;
    this.replicationId = start.replicationId;
    const { database, text } = await begin(signal);
    const reader = new CommandStreamReader(start.offset, database);
    const subject = subjectOf(target.scope, this.share);
    const note = (): string =>
      JSON.stringify({
        subject,
        replicationId: this.replicationId,
        offset: reader.completeOffset,
        database: reader.completeDatabase,
        emptiedDocuments: this.replayer.emptiedDocuments,
        hasFields: target.hold.hasFields,
        libraries: this.share.index === 0 ? [...target.libraryNames] : [],
        safeUntilMs: cutover.safeUntilMs,
      } satisfies SavedPosition);
    await this.replayer.record(note());
    job.reporter.result(`${text}. Following its writes.`);
    const onApplied = (offset: number, wantsAck: boolean): void => {
      signal.throwIfAborted();
      this.applied = { replicationId: this.replicationId, offset };
      if (wantsAck) this.acknowledge();
    };
    onApplied(start.offset, true);
    await this.replayer.replay(reader, spool.read(), onApplied, note).catch((error: unknown) => {
      if (!(error instanceof RdbError)) throw error;
      throw new ToolError(`${this.name}: after ${counted(reader.offset, 'byte')} of the stream: ${error.message}`);
    });
  }

  private async connect(position: Position | undefined, signal: AbortSignal): Promise<ReplicaLink> {
    const { job, topology } = this.context;
    const backoff = new Backoff({ retryMs: job.retryMs, signal });
    for (;;) {
      const server = topology.primaryOf(this.share);
      try {
        return (this.link = await ReplicaLink.open(server, position, this.port, job.signal));
      } catch (error) {
        if (!(error instanceof ConnectionLost)) throw error;
        if (!(await backoff.wait())) throw new ToolError(`${server.name}: ${error.message}`);
      }
    }
  }

  /** The source learns only of what the target has, so that its WAIT and INFO replication tell the truth. */
  private acknowledge(): void {
    if (this.isStreaming) this.link?.acknowledge(this.applied?.offset ?? 0);
  }

  private disconnect(): void {
    this.link?.close();
    this.link = undefined;
    this.isStreaming = false;
  }
}
