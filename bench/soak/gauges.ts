/** The quantities that the soak test samples, and how much each may grow after the warm-up. */
const MIB = 2 ** 20;

export type Unit = 'bytes' | 'count' | 'ms';

export interface Gauge {
  readonly title: string;
  readonly unit: Unit;
  /** The growth that is tolerated, in the gauge's unit. It does not depend on the duration, so a longer run finds slower leaks. */
  readonly allowance: number;
}

export const GAUGES = {
  resident: { title: 'resident memory', unit: 'bytes', allowance: 16 * MIB },
  heap: { title: 'JavaScript heap', unit: 'bytes', allowance: 2 * MIB },
  external: { title: 'buffers', unit: 'bytes', allowance: 4 * MIB },
  accounted: { title: 'accounted memory', unit: 'bytes', allowance: MIB },
  descriptors: { title: 'file descriptors', unit: 'count', allowance: 8 },
  handles: { title: 'active handles', unit: 'count', allowance: 8 },
  connections: { title: 'client connections', unit: 'count', allowance: 8 },
  transactions: { title: 'open transactions', unit: 'count', allowance: 32 },
  watchedKeys: { title: 'watched keys', unit: 'count', allowance: 32 },
  dataFolder: { title: 'data folder', unit: 'bytes', allowance: 2 * MIB },
  replicationLag: { title: 'replication lag', unit: 'ms', allowance: 20 },
  loopDelay: { title: 'event loop delay', unit: 'ms', allowance: 20 },
} as const satisfies Record<string, Gauge>;

export type GaugeName = keyof typeof GAUGES;

/** The samples of one gauge of one process after the warm-up, at equal intervals. */
export interface Series {
  readonly process: string;
  readonly gauge: GaugeName;
  readonly values: readonly number[];
}
