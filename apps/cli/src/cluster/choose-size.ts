/** Decides the size of a local cluster from its flags, its data folder and, with `--auto`, the machine. It does no I/O. */
import { withSize, type ClusterOptions } from './cluster-options.js';
import { MIB, peakBytes, sizeCluster, type Machine } from './sizing.js';
import { usesPeakReserve, type StoredSize } from './stored-size.js';

export interface SizeFacts {
  readonly machine: Machine;
  readonly stored: StoredSize | undefined;
  /** `memory.node_limit`, if a flag, a variable or the configuration file sets it. */
  readonly configuredNodeBytes: number | undefined;
  /** The reason why gateways cannot share a port here, if there is one. */
  readonly sharingProblem: string | undefined;
}

export interface ChosenSize {
  readonly options: ClusterOptions;
  /** Lines that show the user what was chosen. */
  readonly notes: readonly string[];
}

/** Throws an error if the cluster could lose data at the requested size, or cannot run here. */
export function chooseSize(requested: ClusterOptions, facts: SizeFacts): ChosenSize {
  const { options, notes } = chooseCounts(requested, facts);
  return { options, notes: [...notes, ...replicaWarnings(options), ...memoryWarnings(options, facts)] };
}

/** Each node compares only its own needs with the machine, which all of them share here. */
function memoryWarnings(options: ClusterOptions, { machine, configuredNodeBytes }: SizeFacts): string[] {
  const { gateways, storage, coordinators, natsUrl, nodeMemoryBytes = configuredNodeBytes } = options;
  if (nodeMemoryBytes === undefined) return [];
  const bytes = peakBytes({ gateways, storage, nodeMemoryBytes }, { coordinators, runsNats: natsUrl === undefined });
  if (bytes <= machine.memoryBytes) return [];
  return [
    `Warning: with full stores, the cluster may need ${mebibytes(bytes)} of memory, but ${mebibytes(machine.memoryBytes)} ` +
      'are available. Add memory, or set a lower limit with "-- --node-memory-limit <size>"',
  ];
}

function replicaWarnings({ replicationFactor = 1, storage }: ClusterOptions): string[] {
  if (replicationFactor <= storage) return [];
  return [
    `Warning: --rf ${replicationFactor} needs ${replicationFactor} storage nodes. With ${storage}, each key has only ` +
      `${counted(storage, 'replica')} until you add nodes with --storage or --join`,
  ];
}

function chooseCounts(options: ClusterOptions, facts: SizeFacts): ChosenSize {
  const { stored, sharingProblem } = facts;
  const { given } = options;
  if (given.sharedPort === true && sharingProblem !== undefined) throw new Error(`--shared-port: ${sharingProblem}`);
  if (stored !== undefined && given.storage !== undefined && given.storage < stored.lastWithData) {
    throw new Error(
      `--storage ${given.storage}: ${options.dataDir} has the data of ${stored.lastWithData} storage nodes. ` +
        'To remove the last node, start all of them, run CLUSTER DRAIN for it and wait until it owns no partition, ' +
        'then stop the cluster and delete the folder of that node',
    );
  }
  if (options.auto) return fitToMachine(options, facts);
  if (stored === undefined || given.storage !== undefined || stored.storage <= options.storage) {
    return { options, notes: [] };
  }
  return { options: withSize(options, { storage: stored.storage }), notes: [keptNodesNote(stored)] };
}

function fitToMachine(options: ClusterOptions, facts: SizeFacts): ChosenSize {
  const { machine, stored, configuredNodeBytes, sharingProblem } = facts;
  const { given } = options;
  const sizing = sizeCluster(machine, {
    gateways: given.gateways,
    storage: given.storage ?? stored?.storage,
    nodeMemoryBytes: configuredNodeBytes,
    coordinators: options.coordinators,
    minStorage: given.replicationFactor,
    minNodeMemoryBytes: stored?.nodeMemoryBytes,
    reservesPeak: usesPeakReserve(stored),
    runsNats: options.natsUrl === undefined,
  });
  const { gateways, storage } = sizing.size;
  // Data that was written without `--auto` may need more than an equal share of the memory.
  const keepsLimit = stored !== undefined && stored.nodeMemoryBytes === undefined && configuredNodeBytes === undefined;
  if (!sizing.fits && !keepsLimit) {
    const reason = stored === undefined ? '' : ', their previous limit,';
    throw new Error(
      `--auto: ${counted(gateways, 'gateway')} and ${counted(storage, 'storage node')} with ` +
        `${mebibytes(sizing.size.nodeMemoryBytes)} each${reason} need ${mebibytes(sizing.neededBytes)} of memory, ` +
        `but ${mebibytes(machine.memoryBytes)} are available. To start anyway, set a limit with ` +
        '"-- --node-memory-limit <size>". A node does not start with entries that do not fit, unless their store evicts them',
    );
  }
  const nodeMemoryBytes = keepsLimit ? undefined : sizing.size.nodeMemoryBytes;
  const sharedPort = given.sharedPort ?? (gateways > 1 && sharingProblem === undefined);
  const sized = withSize(options, { gateways, storage, nodeMemoryBytes, sharedPort });
  const notes = [summary(sized, machine, stored === undefined)];
  if (stored !== undefined && given.storage === undefined) notes.push(keptNodesNote(stored));
  if (keepsLimit) {
    notes.push(
      'No memory limit was chosen, because the data was written without one and might not fit. ' +
        'Set a limit with "-- --node-memory-limit <size>"',
    );
  }
  if (gateways > 1 && given.sharedPort === undefined && sharingProblem !== undefined) {
    notes.push(`Each gateway has its own ports: ${sharingProblem}`);
  }
  return { options: sized, notes };
}

/** The replication factor is shown only for a new cluster, because existing stores keep theirs. */
function summary(options: ClusterOptions, { cores, memoryBytes }: Machine, isNew: boolean): string {
  const { gateways, storage, nodeMemoryBytes, sharedPort, replicationFactor } = options;
  const ports = sharedPort === true ? ' on one port' : '';
  const limit = nodeMemoryBytes === undefined ? '' : ` with a memory limit of ${mebibytes(nodeMemoryBytes)} each`;
  return (
    `Sized for ${counted(cores, 'core')} and ${mebibytes(memoryBytes)}: ${counted(gateways, 'gateway')}${ports}, ` +
    `${counted(storage, 'storage node')}${limit}${isNew ? `, replication factor ${replicationFactor}` : ''}`
  );
}

const keptNodesNote = ({ storage }: StoredSize): string =>
  `Keeping the ${counted(storage, 'storage node')} of the data folder; --storage adds more`;
const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
const mebibytes = (bytes: number): string => `${Math.floor(bytes / MIB)} MiB`;
