/** The rule by which `hypercache cluster --auto` fits a cluster to a machine. It does no I/O. */
import { advisedMemoryBytes, fittingNodeLimitBytes } from '#libs/server/config';

export const MIB = 2 ** 20;
/** The most gateways, and the most storage nodes, that one launcher runs. */
export const MAX_PROCESSES = 64;
/** The relative CPU cost of one unpipelined operation in each kind of process. Coordinators are not on the request path. */
const CPU_WEIGHTS = { gateway: 1.75, storage: 1, nats: 1 } as const;
/** The memory that is reserved for a process without stores. */
const PROCESS_BYTES = { gateway: 150 * MIB, coordinator: 100 * MIB, nats: 100 * MIB } as const;
/** The share of the machine for all stores. A single storage node takes the same share by default. */
const STORES_SHARE = 0.6;
const MIN_NODE_BYTES = 16 * MIB;
/** Removing one of this many storage nodes would cost a replica, so their limit first falls as far as the next constant. */
const REPLICA_NODES = 3;
const MIN_REPLICA_BYTES = 200 * MIB;

/** Converts between the memory limit of a storage node and the memory that is reserved for the node. */
interface NodeReserve {
  readonly bytesFor: (limitBytes: number) => number;
  readonly limitFor: (bytes: number) => number;
}

const PEAK_RESERVE: NodeReserve = { bytesFor: advisedMemoryBytes, limitFor: fittingNodeLimitBytes };
const MIN_RESERVE_BYTES = 200 * MIB;
/** Releases up to 0.5.0 sized their folders with this reserve. Any existing folder may start with it. */
const MIN_RESERVE: NodeReserve = {
  bytesFor: (limitBytes) => limitBytes + MIN_RESERVE_BYTES,
  limitFor: (bytes) => bytes - MIN_RESERVE_BYTES,
};

export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
}

/** The values that are fixed in advance. The rule chooses those that are undefined. */
export interface SizeConstraints {
  readonly gateways?: number | undefined;
  readonly storage?: number | undefined;
  readonly nodeMemoryBytes?: number | undefined;
  readonly coordinators: number;
  /** The replication factor, if the user gave one. */
  readonly minStorage?: number | undefined;
  /** The memory limit under which the existing data was written. The data might not fit a lower one. */
  readonly minNodeMemoryBytes?: number | undefined;
  /** False for a data folder of a release up to 0.5.0, which keeps its size. */
  readonly reservesPeak?: boolean;
  /** Whether the launcher starts nats-server on this machine. */
  readonly runsNats: boolean;
}

interface Counts {
  readonly gateways: number;
  readonly storage: number;
}

export interface ClusterSize extends Counts {
  readonly nodeMemoryBytes: number;
}

export type Sizing =
  | { readonly fits: true; readonly size: ClusterSize }
  | { readonly fits: false; readonly size: ClusterSize; readonly neededBytes: number };

/** Divides the cores by CPU cost, and the memory equally among the storage nodes. */
export function sizeCluster(machine: Machine, constraints: SizeConstraints): Sizing {
  const counts = fitToMemory(countsForCores(machine.cores, constraints), machine.memoryBytes, constraints);
  if (constraints.nodeMemoryBytes !== undefined) {
    return { fits: true, size: { ...counts, nodeMemoryBytes: constraints.nodeMemoryBytes } };
  }
  const reserve = reserveOf(constraints);
  const others = otherProcessesBytes(counts.gateways, constraints);
  const fitting = reserve.limitFor((machine.memoryBytes - others) / counts.storage);
  const share = Math.floor(Math.min((STORES_SHARE * machine.memoryBytes) / counts.storage, fitting) / MIB) * MIB;
  const size = { ...counts, nodeMemoryBytes: Math.max(share, constraints.minNodeMemoryBytes ?? MIN_NODE_BYTES) };
  const required = constraints.minNodeMemoryBytes === undefined ? reserve : MIN_RESERVE;
  const neededBytes = others + size.storage * required.bytesFor(size.nodeMemoryBytes);
  return neededBytes <= machine.memoryBytes ? { fits: true, size } : { fits: false, size, neededBytes };
}

/** Returns the memory that the cluster may need when all stores are full and under load. */
export function peakBytes({ gateways, storage, nodeMemoryBytes }: ClusterSize, constraints: SizeConstraints): number {
  return otherProcessesBytes(gateways, constraints) + storage * advisedMemoryBytes(nodeMemoryBytes);
}

function countsForCores(cores: number, { gateways, storage, minStorage = 1, runsNats }: SizeConstraints): Counts {
  const total = CPU_WEIGHTS.gateway + CPU_WEIGHTS.storage + (runsNats ? CPU_WEIGHTS.nats : 0);
  const countFor = (weight: number, min: number): number =>
    Math.min(MAX_PROCESSES, Math.max(min, Math.round((cores * weight) / total)));
  return {
    gateways: gateways ?? countFor(CPU_WEIGHTS.gateway, 1),
    storage: storage ?? countFor(CPU_WEIGHTS.storage, minStorage),
  };
}

/** Removes processes, keeping their ratio, until they leave the stores their share or no process can be removed. */
function fitToMemory(wanted: Counts, memoryBytes: number, constraints: SizeConstraints): Counts {
  let { gateways, storage } = wanted;
  const nodeBytes = constraints.nodeMemoryBytes ?? constraints.minNodeMemoryBytes ?? 0;
  const { bytesFor } = reserveOf(constraints);
  const holdsReplicas = (): boolean => constraints.reservesPeak !== false && storage <= REPLICA_NODES;
  const storageBytes = (): number => {
    const keepsReplicas = holdsReplicas() && gateways === (constraints.gateways ?? 1);
    return (
      storage *
      bytesFor(Math.max(keepsReplicas ? MIN_REPLICA_BYTES : (STORES_SHARE * memoryBytes) / storage, nodeBytes))
    );
  };
  while (otherProcessesBytes(gateways, constraints) + storageBytes() > memoryBytes) {
    const canRemoveGateway = constraints.gateways === undefined && gateways > 1;
    const canRemoveStorage = constraints.storage === undefined && storage > (constraints.minStorage ?? 1);
    const hasSpareGateway = holdsReplicas() || gateways / CPU_WEIGHTS.gateway > storage / CPU_WEIGHTS.storage;
    if (canRemoveGateway && (hasSpareGateway || !canRemoveStorage)) gateways--;
    else if (canRemoveStorage) storage--;
    else break;
  }
  return { gateways, storage };
}

function reserveOf({ reservesPeak = true }: SizeConstraints): NodeReserve {
  return reservesPeak ? PEAK_RESERVE : MIN_RESERVE;
}

function otherProcessesBytes(gateways: number, { coordinators, runsNats }: SizeConstraints): number {
  return (
    gateways * PROCESS_BYTES.gateway + coordinators * PROCESS_BYTES.coordinator + (runsNats ? PROCESS_BYTES.nats : 0)
  );
}
