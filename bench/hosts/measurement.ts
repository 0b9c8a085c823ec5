/** What the suite and the process that measures the hosts exchange. */

export interface HostsPlan {
  readonly workloads: readonly string[];
  readonly rounds: number;
  readonly connections: number;
  readonly pipeline: number;
  /** The number of storage nodes, each with all data. 1 stands for a standalone server. */
  readonly replicas: number;
  readonly dataDir: string;
  readonly profileDir: string | undefined;
}

/** The CPU time per command, in the fastest round and in the median round. */
export interface WorkloadCost {
  readonly name: string;
  readonly leastNs: number;
  readonly medianNs: number;
}
