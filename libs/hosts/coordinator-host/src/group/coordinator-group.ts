/**
 * Founds or joins the Raft group of the coordinators. A coordinator without a group is called blank. The first
 * coordinator in the configured list founds a group of one, once heartbeats show that all the others are blank and have
 * the same list. The leader then adds the other blank coordinators, first as learners and then as voters.
 */
import {
  configurationOf,
  decodeMessage,
  isVoter,
  MemoryLogStorage,
  NO_MEMBERS,
  NO_ID,
  type Configuration,
} from '#libs/control/raft';
import { DecodeError, hexText, unlessMalformed } from '#libs/foundation/kernel';
import type { BusSubscription, Rng } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';
import { RaftMember, type RaftMemberListener, type RaftMemberPorts, type StateMachine } from '../raft/raft-member.js';
import type { RaftTiming } from '../raft/raft-timing.js';
import { createLog, markDiscarded, openLog, removeDiscarded, seedLog } from './group-log.js';
import {
  CoordinatorFilesError,
  IDENTITY_PATH,
  loadIdentity,
  saveIdentity,
  type CoordinatorIdentityRecord,
} from './identity-file.js';

const GROUP_ID_BYTES = 16;

export interface CoordinatorGroupOptions {
  readonly nodeId: string;
  readonly cluster: string;
  /** The only group that may be founded or joined. If empty, any group is allowed. */
  readonly clusterId: string;
  readonly timing: RaftTiming;
}

export interface CoordinatorGroupListener extends RaftMemberListener {
  /** This coordinator has founded or joined a group. */
  onMember(member: RaftMember): void;
}

type Done = (error?: Error) => void;

export class CoordinatorGroup {
  /** Set once a heartbeat has shown that the leader is not of an older release, whose group this coordinator would have to leave. */
  acceptsInvitations = false;
  private identity: CoordinatorIdentityRecord | undefined;
  private running: RaftMember | undefined;
  private invitation: BusSubscription | undefined;
  private isEntering = false;
  private isStopped = false;

  constructor(
    private readonly ports: RaftMemberPorts,
    private readonly subjects: Subjects,
    private readonly options: CoordinatorGroupOptions,
    private readonly machine: StateMachine,
    private readonly listener: CoordinatorGroupListener,
  ) {}

  get member(): RaftMember | undefined {
    return this.running;
  }

  /** 0 until the identity file has been read. */
  get raftId(): number {
    return this.identity?.raftId ?? NO_ID;
  }

  /** Empty while this coordinator is blank. */
  get groupId(): string {
    return this.identity?.groupId ?? '';
  }

  get isBlank(): boolean {
    return this.identity !== undefined && this.identity.groupId === '' && !this.isEntering;
  }

  /** True if a leader is known, which may be this coordinator. */
  get knowsLeader(): boolean {
    return this.running !== undefined && this.running.failed === undefined && this.running.status.leader !== NO_ID;
  }

  /** True if this coordinator is a voter and knows no leader. */
  get isLeaderless(): boolean {
    const { running } = this;
    if (running === undefined || running.failed !== undefined) return false;
    const { leader, configuration } = running.status;
    return leader === NO_ID && isVoter(configuration, this.raftId);
  }

  /** Reads this coordinator's identity, and draws a Raft id at the first start. An error means that it must not run. */
  load(done: Done): void {
    removeDiscarded(this.ports.disk, (error) => (error === undefined ? this.identify(done) : done(error)));
  }

  /** Leaves the group and removes its files. This coordinator is then blank, with a new Raft id. */
  discard(done: Done): void {
    const { running } = this;
    this.running = undefined;
    running?.stop(() =>
      markDiscarded(this.ports.disk, (error) => (error === undefined ? this.load(done) : done(error))),
    );
  }

  /** Creates the group of an existing cluster, with this state and with this coordinator as its only member. */
  refound(groupId: string, snapshot: Uint8Array, done: Done): void {
    this.enter(groupId, configurationOf([this.raftId]), done, snapshot);
  }

  private identify(done: Done): void {
    const { disk, rng } = this.ports;
    loadIdentity(disk, this.options.nodeId, (error, identity) => {
      if (error !== undefined) return done(error);
      if (identity === undefined) {
        const fresh = { raftId: drawRaftId(rng), cluster: this.options.cluster, groupId: '' };
        return saveIdentity(disk, fresh, (saveError) => {
          if (saveError !== undefined) return done(saveError);
          this.awaitInvitation(fresh);
          done();
        });
      }
      if (identity.cluster !== this.options.cluster) {
        const message = `${IDENTITY_PATH} is of the cluster "${identity.cluster}", not of "${this.options.cluster}"`;
        return done(new CoordinatorFilesError(message));
      }
      if (identity.groupId !== '') {
        if (this.mayEnter(identity.groupId)) return this.run(identity, done);
        const message = `${IDENTITY_PATH} is of the cluster with id ${identity.groupId}, and cluster.id is ${this.options.clusterId}: use that id, or another data folder`;
        return done(new CoordinatorFilesError(message));
      }
      this.awaitInvitation(identity);
      done();
    });
  }

  /** Creates a group with this coordinator as its only member. */
  found(done: Done): void {
    const { clusterId } = this.options;
    this.enter(clusterId === '' ? drawGroupId(this.ports.rng) : clusterId, configurationOf([this.raftId]), done);
  }

  stop(onStopped: () => void): void {
    this.isStopped = true;
    this.invitation?.unsubscribe();
    if (this.running === undefined) onStopped();
    else this.running.stop(onStopped);
  }

  /** Waits for a leader's message to this Raft id, which shows that the leader has added this coordinator. */
  private awaitInvitation(identity: CoordinatorIdentityRecord): void {
    this.identity = identity;
    if (this.isStopped) return;
    this.invitation = this.ports.bus.subscribe(this.subjects.raft(identity.raftId), ({ payload }) => {
      const groupId = this.isBlank && this.acceptsInvitations ? inviterOf(payload, identity.raftId) : undefined;
      if (groupId === undefined || !this.mayEnter(groupId)) return;
      this.enter(groupId, NO_MEMBERS, (error) => error === undefined || this.listener.onFailed(error));
    });
  }

  private mayEnter(groupId: string): boolean {
    return this.options.clusterId === '' || this.options.clusterId === groupId;
  }

  private enter(groupId: string, configuration: Configuration, done: Done, snapshot?: Uint8Array): void {
    const { disk } = this.ports;
    if (this.identity === undefined || !this.isBlank) return done();
    this.isEntering = true;
    const entered = { ...this.identity, groupId };
    createLog(disk, configuration, (error) => {
      if (error !== undefined) return done(error);
      saveIdentity(disk, entered, (saveError) => {
        if (saveError !== undefined) return done(saveError);
        this.identity = entered;
        this.isEntering = false;
        if (snapshot === undefined) return this.run(entered, done);
        // A crash before this write leaves an empty group, which the next recovery discards.
        seedLog(disk, configuration, snapshot, (seedError) => (seedError ? done(seedError) : this.run(entered, done)));
      });
    });
  }

  private run(identity: CoordinatorIdentityRecord, done: Done): void {
    const { ports, options, subjects, machine, listener } = this;
    openLog(ports.disk, options.nodeId, (error, files, log) => {
      if (error !== undefined || files === undefined || log === undefined) return done(error);
      if (this.isStopped) return files.close(() => done());
      this.invitation?.unsubscribe();
      this.identity = identity;
      this.logLoss(files.loss);
      try {
        this.running = new RaftMember(ports, {
          id: identity.raftId,
          groupId: identity.groupId,
          storage: MemoryLogStorage.from(log),
          files,
          machine,
          listener,
          timing: options.timing,
          subjectOf: (id) => subjects.raft(id),
        });
      } catch (damage) {
        if (!(damage instanceof DecodeError)) throw damage;
        return done(new CoordinatorFilesError(`the snapshot does not read: ${damage.message}`, { cause: damage }));
      }
      listener.onMember(this.running);
      this.running.start();
      done();
    });
  }

  private logLoss(loss: string | undefined): void {
    if (loss === undefined) return;
    const message = `${loss}. What lies before that is kept; the leader sends the rest, and until then this coordinator cannot lead`;
    this.ports.logger.log('WARN', 'RAFT', message);
  }
}

/** Returns the group id of a leader's message to this member, or undefined for any other message. */
function inviterOf(payload: Uint8Array, raftId: number): string | undefined {
  const { clusterId, message } = unlessMalformed(() => decodeMessage(payload)) ?? {};
  const isLeaders = message?.type === 'append' || message?.type === 'heartbeat' || message?.type === 'snapshot';
  return isLeaders && message.to === raftId ? clusterId : undefined;
}

function drawGroupId(rng: Rng): string {
  const bytes = new Uint8Array(GROUP_ID_BYTES);
  rng.fill(bytes);
  return hexText(bytes);
}

function drawRaftId(rng: Rng): number {
  for (;;) {
    const id = rng.nextU32();
    if (id !== NO_ID) return id;
  }
}
