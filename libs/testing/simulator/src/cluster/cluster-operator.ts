/**
 * The simulated operator. It requests changes through gateways, re-adds coordinators that lost their disks, and removes
 * others from the group. Like a real operator, it replaces at most one coordinator at a time.
 */
import type { ChangeOutcome, ClusterChange } from '#libs/control/cluster';
import { storeFromPreset } from '#libs/control/cluster';
import { isVoter, membersOf, NO_ID } from '#libs/control/raft';
import { gatewayName } from '../cluster-settings.js';
import { must } from '../raft/safety-checks.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimMachine } from '../sim-machine.js';
import type { StoreToggle } from './cluster-plan.js';
import { loseCoordinators, recoverEventually } from './coordinator-loss.js';

const POLL_MS = 200;
const ASK_AGAIN_MS = 700;
/** A coordinator that knows its group but has not been a member for this long will never become one. */
const STUCK_MS = 1_500;
/** No coordinator is removed from a group with fewer voters. */
const LEAST_VOTERS = 3;
/** A start from a corrupt disk has succeeded or failed after this time. */
const ROTTEN_START_MS = 300;
const STORE_BYTES = 1024 * 1024;

interface Replacement {
  readonly name: string;
  /** `watch`: the coordinator is starting from a damaged disk, and may still need a new one. */
  readonly purpose: 'replace' | 'remove' | 'watch';
  /** The coordinator's previous Raft id. */
  readonly id: number | undefined;
  askedMs: number;
}

export class ClusterOperator {
  asked = 0;
  done = 0;
  /** The number of coordinators that lost their disk or were removed. */
  replaced = 0;
  private replacement: Replacement | undefined;
  private readonly nonMembersSince = new Map<string, number>();

  constructor(private readonly cluster: SimCluster) {
    this.poll();
  }

  /** Whether a coordinator is being replaced or removed. */
  get isBusy(): boolean {
    return this.replacement !== undefined;
  }

  /** A coordinator that is being removed must stay down until it has left the group. */
  isRemoving(name: string): boolean {
    return this.replacement?.purpose === 'remove' && this.replacement.name === name;
  }

  ask(
    gateway: string,
    change: ClusterChange | StoreToggle,
    onOutcome: (outcome: ChangeOutcome) => void = () => undefined,
  ): void {
    const machine = this.cluster.machines.get(gateway);
    const { process, gateway: host } = machine ?? {};
    const table = host?.routing?.table;
    if (process === undefined || host === undefined || table === undefined) return;
    this.asked++;
    process.enter(() =>
      host.change([concrete(change, table.stores)], (outcome) => {
        if (outcome.ok) this.done++;
        onOutcome(outcome);
      }),
    );
  }

  loseCoordinators(): void {
    this.replacement = undefined;
    this.nonMembersSince.clear();
    loseCoordinators(this.cluster);
    recoverEventually(this.cluster);
  }

  /** Replaces a coordinator's disk with an empty one. */
  wipe(name: string): void {
    const machine = this.cluster.machines.get(name);
    if (machine === undefined || machine.incarnations === 0 || !this.canLose(machine)) return;
    this.replace(machine);
  }

  /**
   * Corrupts a coordinator's disk. The coordinator either continues without the damaged data, or fails and is replaced.
   */
  rot(name: string, at: number): void {
    const machine = this.cluster.machines.get(name);
    if (machine?.isUp !== true || !this.canLose(machine)) return;
    this.cluster.crash(name);
    const where = machine.storage.rot(at);
    machine.start();
    if (where === undefined) return;
    const { incarnations } = machine;
    this.replacement = { name, purpose: 'watch', id: undefined, askedMs: 0 };
    this.cluster.queue.after(ROTTEN_START_MS, () => {
      if (this.replacement?.purpose !== 'watch') return;
      const member = machine.incarnations >= incarnations ? machine.coordinator?.raft : undefined;
      this.replacement = undefined;
      if (member === undefined) return this.replace(machine);
      must(member.log.floor.term > 0, `${name}: starts from a disk with a bit that has flipped: ${where}`);
    });
  }

  /** Removes a coordinator permanently. Its machine may be started again later, with an empty disk. */
  remove(name: string): void {
    const machine = this.cluster.machines.get(name);
    const id = machine?.coordinator?.raft?.status.id;
    const configuration = this.cluster.leader?.coordinator?.raft?.status.configuration;
    if (machine === undefined || id === undefined || configuration === undefined || this.isBusy) return;
    if (!isVoter(configuration, id) || configuration.voters.length <= LEAST_VOTERS) return;
    this.replacement = { name, purpose: 'remove', id, askedMs: 0 };
    this.cluster.stop(name);
  }

  /** A group of one or two coordinators cannot survive the loss of a disk. */
  private canLose(machine: SimMachine): boolean {
    const configuration = this.cluster.leader?.coordinator?.raft?.status.configuration;
    if (this.isBusy || configuration === undefined) return false;
    if (this.cluster.leader?.coordinator?.clusterTable() === undefined) return false;
    const { voters, outgoing } = configuration;
    const id = machine.coordinator?.raft?.status.id;
    const isMember = id === undefined || voters.includes(id);
    return outgoing.length === 0 && voters.length >= LEAST_VOTERS && isMember && this.outlives(machine, voters);
  }

  /**
   * Returns whether a majority without this machine knows these voters, which the leader may have only just proposed.
   * A member whose damaged log is not repaired yet does not count: this machine may hold the last copy of a committed entry.
   */
  private outlives(machine: SimMachine, voters: readonly number[]): boolean {
    const others = [...this.cluster.of('coordinator')].filter((other) => {
      const status = other.coordinator?.raft?.status;
      if (other === machine || status === undefined || !voters.includes(status.id)) return false;
      if (other.coordinator?.raft?.isIncomplete === true) return false;
      return voters.every((voter) => isVoter(status.configuration, voter));
    });
    return others.length > voters.length / 2;
  }

  private replace(machine: SimMachine): void {
    const { name } = machine;
    this.replacement = { name, purpose: 'replace', id: machine.coordinator?.raft?.status.id, askedMs: 0 };
    this.empty(machine);
    machine.start();
  }

  private poll(): void {
    this.cluster.queue.after(POLL_MS, () => this.poll());
    const { leader } = this.cluster;
    const configuration = leader?.coordinator?.raft?.status.configuration;
    if (configuration === undefined) return;
    const members = new Set(membersOf(configuration));
    if (this.replacement !== undefined) this.follow(this.replacement, members);
    for (const machine of this.cluster.of('coordinator')) this.wipeIfForgotten(machine, members);
  }

  private follow(replacement: Replacement, members: ReadonlySet<number>): void {
    const { name, purpose, id } = replacement;
    if (purpose === 'watch') return;
    const machine = this.cluster.machine(name);
    const now = machine.coordinator?.raft?.status.id;
    const isOut = id === undefined || !members.has(id);
    if (purpose === 'remove' ? isOut : now !== undefined && now !== id && members.has(now)) {
      this.replacement = undefined;
      this.replaced++;
      if (purpose === 'remove') this.empty(machine);
      return;
    }
    if (purpose === 'remove') this.cluster.crash(name);
    const { nowMs } = this.cluster.queue;
    if (nowMs - replacement.askedMs < ASK_AGAIN_MS || !this.isStillEnrolled(machine, purpose)) return;
    replacement.askedMs = nowMs;
    this.ask(gatewayName(this.asked % this.cluster.settings.gateways), { type: 'ForgetNode', nodeId: name });
  }

  /**
   * Whether the name is still enrolled under an id that the new process does not have. The process then logs that the
   * name must be forgotten. Once it is enrolled itself, or about to be, forgetting the name would remove it again.
   */
  private isStillEnrolled({ name, coordinator }: SimMachine, purpose: Replacement['purpose']): boolean {
    const enrolled = this.cluster.leader?.coordinator?.coordinators.enrolled.get(name);
    if (enrolled === undefined || purpose === 'remove') return enrolled !== undefined;
    const own = coordinator?.coordinators.ownId ?? NO_ID;
    return own !== NO_ID && own !== enrolled;
  }

  /**
   * Gives an empty disk to a coordinator that a delayed request has forgotten, as its log message tells the operator to
   * do.
   */
  private wipeIfForgotten(machine: SimMachine, members: ReadonlySet<number>): void {
    const { name, coordinator } = machine;
    const id = coordinator?.raft?.status.id;
    if (id === undefined || members.has(id)) {
      this.nonMembersSince.delete(name);
      return;
    }
    const { nowMs } = this.cluster.queue;
    const sinceMs = this.nonMembersSince.get(name) ?? nowMs;
    this.nonMembersSince.set(name, sinceMs);
    if (nowMs - sinceMs < STUCK_MS || (this.replacement !== undefined && this.replacement.name !== name)) return;
    this.nonMembersSince.delete(name);
    this.replace(machine);
  }

  private empty(machine: SimMachine): void {
    this.cluster.crash(machine.name, 'lost');
    machine.storage.files.clear();
    machine.storage.inProgress.clear();
  }
}

function concrete(change: ClusterChange | StoreToggle, stores: readonly { readonly name: string }[]): ClusterChange {
  if (change.type !== 'ToggleStore') return change;
  const { name } = change;
  return stores.some((store) => store.name === name)
    ? { type: 'DropStore', name }
    : { type: 'CreateStore', definition: storeFromPreset('general', { name, memoryLimitBytes: STORE_BYTES }) };
}
