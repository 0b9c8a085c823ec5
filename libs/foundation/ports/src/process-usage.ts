/** The resource usage of this process. Hosts report it but cannot access the process directly. */
export interface ProcessUsage {
  /** The resident set size, in bytes. */
  rssBytes(): number;
  /** CPU time of the process so far, user and system, in whole milliseconds. */
  cpuMs(): number;
}
