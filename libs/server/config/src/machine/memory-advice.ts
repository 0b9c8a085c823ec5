/** The memory to plan for a process that holds stores. The deployment guide explains its parts. */

const MIB = 2 ** 20;
/** A store keeps up to a sixth more memory than it uses, as free space in its segments. */
const USED_PER_SPARE_BYTE = 6;
/** Node with its heap and compiled code, 160 MiB of buffers and their garbage (buffer-garbage.ts), and a margin. */
const PROCESS_BYTES = 400 * MIB;

/** Returns the memory that a node with this `memory.node_limit` may need, in whole mebibytes. */
export function advisedMemoryBytes(nodeLimitBytes: number): number {
  return Math.ceil((nodeLimitBytes + nodeLimitBytes / USED_PER_SPARE_BYTE) / MIB) * MIB + PROCESS_BYTES;
}

/** Returns the largest `memory.node_limit` whose advice fits the memory, in whole mebibytes, or 0 if there is none. */
export function fittingNodeLimitBytes(memoryBytes: number): number {
  const storesMib = Math.floor((memoryBytes - PROCESS_BYTES) / MIB);
  return Math.max(0, Math.floor((storesMib * USED_PER_SPARE_BYTE) / (USED_PER_SPARE_BYTE + 1))) * MIB;
}
