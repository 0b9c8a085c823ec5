import { VolatileDisk, type VolatileDiskOptions } from '#libs/durability/volatile-disk';

export type MemoryDiskOptions = Partial<VolatileDiskOptions>;

/** A disk whose operations run as microtasks, unless the spec schedules them itself. */
export class MemoryDisk extends VolatileDisk {
  constructor({ runLater = queueMicrotask, ...options }: MemoryDiskOptions = {}) {
    super({ ...options, runLater });
  }
}
