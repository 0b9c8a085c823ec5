/**
 * Rebuilds the coordinators from the storage nodes, on the first coordinator in the configured list:
 *
 * 1. Read every storage node and plan. Without the operator's confirmation, that is all.
 * 2. Dissolve a group that the empty coordinators founded before they saw the storage nodes.
 * 3. Fence every storage node, and plan again from these replies: no old coordinator can change them any more.
 * 4. Found a group with the planned state. The other coordinators join it as usual.
 *
 * A recovery that fails or is interrupted at any step can be requested again.
 */
import {
  decodeSavedState,
  encodeSavedStateRequest,
  OLDEST_FEATURE_LEVEL,
  type RecoveryReply,
  type RecoveryRequest,
  type SavedState,
} from '#libs/control/cluster';
import { DecodeError } from '#libs/foundation/kernel';
import type { Subjects } from '#libs/protocol/wire';
import type { CoordinatorOptions } from '../context/options.js';
import type { CoordinatorGroup } from '../group/coordinator-group.js';
import type { RefusalNotes } from '../group/refusal-notes.js';
import { runningOldText } from '../members/old-cluster.js';
import type { RaftMemberPorts } from '../raft/raft-member.js';
import { ReplicatedState } from '../state/replicated-state.js';
import { belongsToCluster, leadsCluster, type LossWatch, SETTLE_HEARTBEATS } from './loss-watch.js';
import { planRecovery, type RecoveryPlan } from './recovery-plan.js';

/** The time that a storage node has to reply, and that an empty group has to dissolve. */
const STEP_LIMIT_HEARTBEATS = 20;
const HAS_QUORUM = 'the coordinators have a quorum and need no recovery';

export interface RecoveryParts {
  readonly ports: RaftMemberPorts;
  readonly options: CoordinatorOptions;
  readonly subjects: Subjects;
  readonly group: CoordinatorGroup;
  readonly loss: LossWatch;
  readonly refusals: RefusalNotes;
  onFailed(error: Error): void;
}

interface Attempt extends RecoveryRequest {
  finish(ok: boolean, text: string): void;
}

export class Recovery {
  isRunning = false;
  private isStopped = false;

  constructor(private readonly parts: RecoveryParts) {}

  /** Only the first coordinator replies, unless another one can refuse at once. */
  onRequest(request: RecoveryRequest, reply: (outcome: RecoveryReply) => void): void {
    const { options, group, loss } = this.parts;
    if (!loss.isEmpty) return reply({ ok: false, text: group.knowsLeader ? HAS_QUORUM : hasDataText(options.nodeId) });
    if (options.coordinators[0] !== options.nodeId) return;
    if (this.isRunning) return reply({ ok: false, text: 'another recovery is running' });
    this.isRunning = true;
    const finish = (ok: boolean, text: string): void => {
      this.isRunning = false;
      reply({ ok, text });
    };
    this.afterHeartbeats(() => this.run({ ...request, finish }));
  }

  stop(): void {
    this.isStopped = true;
  }

  private run(attempt: Attempt): void {
    this.plan(attempt, undefined, ({ fence, text }) => {
      if (!attempt.isConfirmed) return attempt.finish(true, text);
      this.dissolve(attempt, STEP_LIMIT_HEARTBEATS, () =>
        this.plan(attempt, fence, (plan) => this.refound(attempt, plan)),
      );
    });
  }

  private plan({ lost, finish }: Attempt, fence: number | undefined, next: (plan: RecoveryPlan) => void): void {
    const { options, loss } = this.parts;
    const obstacle = this.whyNotEmpty();
    if (obstacle !== undefined) return finish(false, obstacle);
    this.readNodes(fence ?? 0, (states) => {
      const plan = planRecovery({
        states,
        lost,
        fence,
        gateways: loss.running('gateway'),
        clusterId: options.clusterId,
      });
      if (typeof plan === 'string') finish(false, plan);
      else next(plan);
    });
  }

  /** Every listed coordinator must show that it is empty. A silent one may be part of a quorum behind a network split. */
  private whyNotEmpty(): string | undefined {
    const { options, loss } = this.parts;
    const peers = loss.running('coordinator');
    if (!loss.isEmpty || peers.some(leadsCluster)) return HAS_QUORUM;
    const old = loss.running('storage-node').find(({ featureLevel }) => featureLevel < OLDEST_FEATURE_LEVEL);
    if (old !== undefined) return runningOldText(old);
    const survivor = peers.find(({ raft }) => raft?.isEmpty !== true);
    if (survivor !== undefined) return hasDataText(survivor.nodeId);
    const silent = options.coordinators.slice(1).find((nodeId) => !peers.some((peer) => peer.nodeId === nodeId));
    return silent && `coordinator "${silent}" is not running: start it, with an empty folder if its own is lost`;
  }

  private readNodes(fence: number, done: (states: ReadonlyMap<string, SavedState>) => void): void {
    const { ports, subjects, options, loss } = this.parts;
    const nodes = loss.running('storage-node');
    const states = new Map<string, SavedState>();
    const limitMs = STEP_LIMIT_HEARTBEATS * options.heartbeatMs;
    let waiting = nodes.length;
    if (waiting === 0) return done(states);
    for (const node of nodes) {
      ports.bus.request(subjects.savedState(node.nodeId), encodeSavedStateRequest(fence), limitMs, (outcome) => {
        if (outcome.ok) states.set(node.nodeId, stateIn(outcome.message.payload));
        else if (belongsToCluster(node)) states.set(node.nodeId, failedState('it does not reply'));
        if (--waiting === 0 && !this.isStopped) done(states);
      });
    }
  }

  private dissolve(attempt: Attempt, heartbeatsLeft: number, next: () => void): void {
    const { group, loss, refusals } = this.parts;
    const peers = loss.running('coordinator').filter(({ clusterId }) => clusterId !== '');
    const members = [...peers.flatMap(({ raft }) => raft?.raftId ?? []), ...(group.isBlank ? [] : [group.raftId])];
    if (members.length === 0) return next();
    if (heartbeatsLeft <= 0)
      return attempt.finish(false, 'the coordinators did not leave their empty group: see their logs');
    for (const raftId of members) refusals.requestDiscard(raftId);
    this.afterHeartbeats(() => this.dissolve(attempt, heartbeatsLeft - SETTLE_HEARTBEATS, next));
  }

  private refound({ finish }: Attempt, { clusterId, fence, state, text }: RecoveryPlan): void {
    const { group, options, ports } = this.parts;
    if (!group.isBlank) return finish(false, 'this coordinator has joined a group meanwhile: run the command again');
    const replicated = new ReplicatedState();
    replicated.cluster = state;
    replicated.coordinators = new Map([[options.nodeId, group.raftId]]);
    group.refound(clusterId, replicated.snapshot(), (error) => {
      finish(error === undefined, error?.message ?? text);
      if (error !== undefined) return this.parts.onFailed(error);
      ports.logger.log('INFO', 'COORDINATOR', 'the cluster state was recovered from the storage nodes', {
        details: { fence },
      });
    });
  }

  private afterHeartbeats(next: () => void): void {
    const { ports, options } = this.parts;
    ports.timers.after(SETTLE_HEARTBEATS * options.heartbeatMs, () => this.isStopped || next());
  }
}

function hasDataText(nodeId: string): string {
  return (
    `coordinator "${nodeId}" still has its data. If most coordinators have theirs, start them. ` +
    'Otherwise stop this one, move its folder "coordinator" away, and start it again'
  );
}

function stateIn(payload: Uint8Array): SavedState {
  try {
    return decodeSavedState(payload);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return failedState(error.message);
  }
}

function failedState(problem: string): SavedState {
  return { table: undefined, sealedEpoch: 0, fence: 0, problem };
}
