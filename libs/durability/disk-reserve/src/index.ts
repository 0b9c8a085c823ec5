// Keeps disk space for the writes that failovers need.
export { DiskReserve } from './disk-reserve.js';
export { ReservedDisk } from './reserved-disk.js';
