/** An in-memory implementation of the Disk port, with fault injection and a capacity limit. */
export { MemoryDisk, type MemoryDiskOptions } from './memory-disk.js';
export type { DiskFault, DiskOperation, RunLater } from '#libs/durability/volatile-disk';
