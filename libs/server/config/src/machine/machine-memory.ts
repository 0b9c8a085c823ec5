/** Derives a node's memory limit from its machine or container, and warns of limits that do not fit. */
import { totalmem } from 'node:os';
import type { HyperCacheConfig } from '../sections/hypercache-config.js';
import { formatBytes } from '../schema/values.js';
import { advisedMemoryBytes, fittingNodeLimitBytes } from './memory-advice.js';

/** The stores' share of the memory. The rest is left to the process itself, the system and other programs. */
const SHARE_OF_STORES = 0.6;

/** Returns the machine's memory, or the container's limit if that is lower. */
export function machineMemoryBytes(): number {
  const total = totalmem();
  const constrained = process.constrainedMemory();
  return constrained > 0 && constrained < total ? constrained : total;
}

/** Returns the memory limit for all stores of a storage node combined. */
export function nodeMemoryBytes({ memory }: HyperCacheConfig, machineBytes = machineMemoryBytes()): number {
  return memory.nodeLimit > 0 ? memory.nodeLimit : Math.floor(machineBytes * SHARE_OF_STORES);
}

/**
 * Returns a warning for each limit that exceeds the machine's or the node's memory. These are not errors, because the
 * file may be for another machine.
 */
export function memoryWarnings(config: HyperCacheConfig, machineBytes = machineMemoryBytes()): readonly string[] {
  const { memory, stores } = config;
  const nodeBytes = nodeMemoryBytes(config, machineBytes);
  const limits: (readonly [path: string, bytes: number])[] = [
    ['memory.node_limit', memory.nodeLimit],
    ['memory.default_limit', memory.defaultLimit],
    ...stores.map(({ name, memoryLimit }) => [`memory_limit of the store "${name}"`, memoryLimit ?? 0] as const),
  ];
  return limits.flatMap(([path, bytes]) => {
    const start = `${path}: ${formatBytes(bytes)} is more than`;
    // Stores share their node's memory, so the node's limit is the one to compare with if it is set.
    if (memory.nodeLimit > 0 && bytes > nodeBytes) return [`${start} memory.node_limit, ${formatBytes(nodeBytes)}`];
    if (bytes > machineBytes) return [`${start} this machine has, ${roughly(machineBytes)}`];
    return bytes > nodeBytes ? [`${start} a storage node has here, 60 % of the machine`] : [];
  });
}

/** Returns a warning if the stores fit the machine, but the process that holds them may not. */
export function processMemoryWarnings(
  config: HyperCacheConfig,
  machineBytes = machineMemoryBytes(),
): readonly string[] {
  const nodeBytes = nodeMemoryBytes(config, machineBytes);
  const advisedBytes = advisedMemoryBytes(nodeBytes);
  if (advisedBytes <= machineBytes || nodeBytes > machineBytes) return [];
  const fittingBytes = fittingNodeLimitBytes(machineBytes);
  const alternative = fittingBytes > 0 ? `, or lower the limit to ${inMegabytes(fittingBytes)}` : '';
  return [
    `memory.node_limit: with ${inMegabytes(nodeBytes)} for its stores, this process may need ${inMegabytes(advisedBytes)}, ` +
      `but the machine or container has ${inMegabytes(machineBytes)}. ` +
      `It may be killed when the stores are full: add memory${alternative}`,
  ];
}

const inMegabytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)}mb`;

/** Rounds a machine's memory size to a whole megabyte, or to a tenth of a gigabyte. */
function roughly(bytes: number): string {
  const megabytes = Math.floor(bytes / 2 ** 20);
  return megabytes < 1024 ? `${megabytes}mb` : `${Math.floor(megabytes / 102.4) / 10}gb`;
}
