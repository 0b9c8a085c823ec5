/**
 * Rolls back, empties or removes the data folder of a storage node, within what the cluster guarantees to survive: one
 * folder at a time, and a rollback only to before a log report that the coordinators have saved.
 */
import { DEFAULT_STORE_ID, type FolderPosition, isRolledBack, sharesOf } from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';
import { loadLogReports } from '#libs/hosts/coordinator-host';
import { gatewayName } from '../cluster-settings.js';
import type { SimCluster } from '../sim-cluster.js';
import { type FolderCopy, SimDisk } from '../sim-disk.js';
import type { SimLogLine } from '../sim-log.js';
import type { SimMachine } from '../sim-machine.js';
import type { ClusterOperator } from './cluster-operator.js';
import type { ClusterStep } from './cluster-plan.js';

type FolderStep = Extract<ClusterStep, { readonly kind: 'folder' }>;

const POLL_MS = 100;
/** The minimum downtime of the lagging node: enough for a failover and some writes. */
const LAG_MS = 2_000;

export class FolderFaults {
  /** Whether a fault is being prepared, or its node has not recovered yet. */
  isBusy = false;
  private isHealed = false;
  private readonly rolledBack = new Set<string>();

  constructor(
    private readonly cluster: SimCluster,
    private readonly operator: ClusterOperator,
  ) {}

  run(step: FolderStep): void {
    const { cluster } = this;
    const machine = cluster.machine(step.machine);
    const end =
      machine.storageNode?.persistence?.log.events?.progress && machine.storageNode.persistence.log.events.end;
    if (this.isBusy || this.isHealed || end === undefined || !this.isReplicated(machine)) return;
    this.isBusy = true;
    const copy = machine.storage.copy();
    const position = { generation: generationOf(copy), bootId: 0, end };
    const isLagging = cluster.machine(step.lagging).isUp;
    cluster.crash(step.lagging);
    const isDue = (): boolean => this.isHealed || step.fault !== 'rolled-back' || this.isReported(machine, position);
    cluster.queue.after(LAG_MS, () =>
      this.when(isDue, () => {
        if (!this.isHealed && this.isReplicated(machine)) this.inject(step, copy);
        else this.isBusy = false;
        if (isLagging) cluster.machine(step.lagging).start();
      }),
    );
  }

  /** Prevents further faults. */
  heal(): void {
    this.isHealed = true;
  }

  /** Crashes and power losses must not be mistaken for a rollback. */
  onLogLine({ process, component, message }: SimLogLine): void {
    if (component !== 'PERSISTENCE' || !message.includes('is older than') || this.rolledBack.has(process)) return;
    this.cluster.find(`${process} reports a rollback that did not happen: ${message}`);
  }

  private inject({ machine: name, lagging, fault: planned, forMs }: FolderStep, copy: FolderCopy): void {
    const { cluster } = this;
    const machine = cluster.machine(name);
    // A node does not start without the log of an unreplicated store, so the operator replaces it.
    const tables = [machine.storageNode?.persistence?.table, cluster.invariants.durableTable];
    const isUnreplicated = tables.some((table) => table?.stores.some(({ replicas }) => replicas === 1));
    const fault = planned === 'emptied' && isUnreplicated ? 'lost' : planned;
    for (const other of cluster.of('storage-node')) {
      if (other !== machine && other.name !== lagging) other.process?.pause(forMs);
    }
    cluster.crash(name);
    const withoutLog = [...machine.storage.copy()].filter(([path]) => !path.startsWith('events/'));
    machine.storage.restore({ 'rolled-back': copy, emptied: new Map(withoutLog), lost: new Map() }[fault]);
    if (fault === 'rolled-back') this.rolledBack.add(name);
    const before = this.incarnationOf(name);
    machine.start();
    if (fault === 'lost') this.forget(name, before);
    this.when(
      () => this.hasRecovered(machine),
      () => (this.isBusy = false),
    );
  }

  /** The process with the empty folder waits until the operator has forgotten its node. */
  private forget(nodeId: string, incarnation: number | undefined): void {
    if (this.incarnationOf(nodeId) !== incarnation) return;
    this.operator.ask(gatewayName(0), { type: 'ForgetNode', nodeId, force: true });
    this.cluster.queue.after(5 * POLL_MS, () => this.forget(nodeId, incarnation));
  }

  private incarnationOf(name: string): number | undefined {
    return this.cluster.invariants.durableTable?.nodes.find(({ nodeId }) => nodeId === name)?.incarnation;
  }

  /** Whether the node holds partitions, and each partition has three replicas on owners that are not being replaced. */
  private isReplicated({ name }: SimMachine): boolean {
    const table = this.cluster.invariants.durableTable;
    if (table === undefined || sharesOf(table, name) === 0) return false;
    if (table.stores.some(({ id, replicas }) => id === DEFAULT_STORE_ID && replicas < 3)) return false;
    return table.partitions.every(({ owners, outgoing }) => owners.length >= 3 && outgoing.length === 0);
  }

  private hasRecovered({ storageNode }: SimMachine): boolean {
    return storageNode?.ready === true && storageNode.persistence?.notices().length === 0;
  }

  /** Whether every coordinator that has run has saved a report of the node that is ahead of `position`. */
  private isReported({ name }: SimMachine, position: FolderPosition): boolean {
    const coordinators = this.cluster.of('coordinator').filter(({ storage }) => storage.files.size > 0);
    return coordinators.every(({ storage }) => {
      let isAhead = false;
      loadLogReports(new SimDisk({ after: (_, turn) => turn() }, storage), (_, saved) => {
        isAhead = saved?.reports.some((report) => report.nodeId === name && isRolledBack(position, report)) === true;
      });
      return isAhead;
    });
  }

  private when(condition: () => boolean, action: () => void): void {
    if (condition()) action();
    else this.cluster.queue.after(POLL_MS, () => this.when(condition, action));
  }
}

function generationOf(copy: FolderCopy): number {
  const bytes = copy.get('generation.txt');
  return bytes === undefined ? 0 : Number(latin1Text(bytes, 0, bytes.length));
}
