/**
 * The deterministic simulator. It runs the production hosts in virtual time over simulated networks, disks and clocks,
 * injects faults chosen from a seed, and checks invariants and client histories.
 */
export { SimCluster, type SimClusterOptions } from './sim-cluster.js';
export { runSeed, type SimReport, type SimRunOptions } from './sim-run.js';
export { EventQueue } from './event-queue.js';
export { useScripts } from './sim-scripts.js';
export { SimRng } from './sim-rng.js';
export { SimDisk, SimStorage, type DiskFaults, type DiskOperationName, type LaterTurns } from './sim-disk.js';
export {
  type OnReply,
  type Reply,
  type ReplyConnection,
  TransactionClient,
  type Words,
} from './transactions/transaction-client.js';
export { SIMULATION_EPOCH_MS } from './sim-time.js';
export { replyConnectionOf } from './transactions/reply-connection.js';
export { Transfers } from './transactions/transfers.js';
