/** An in-memory implementation of the Disk port, for a server without a data folder. */
export { VolatileDisk, type VolatileDiskOptions } from './volatile-disk.js';
export type { DiskFault, DiskOperation, RunLater } from './disk-executor.js';
