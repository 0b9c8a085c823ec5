/** The resource usage of this process. Hosts report it but cannot access the process directly. */
export interface ProcessUsage {
  /** The resident set size, in bytes. */
  rssBytes(): number;
  /** The JavaScript heap: the bytes of its objects, of its pages, and of the pages that are in memory. */
  heap?(): { readonly usedBytes: number; readonly totalBytes: number; readonly residentBytes: number };
  /** CPU time of the process so far, user and system, in whole milliseconds. */
  cpuMs(): number;
}

/** The facts that INFO reports about this process, in addition to its usage. */
export interface ProcessInfo extends ProcessUsage {
  readonly processId: number;
  /** The operating system's name, release and machine type, as `uname -srm` prints them. */
  readonly os: string;
  readonly archBits: 32 | 64;
  /** The path of the program that this process runs. */
  readonly executable: string;
  readonly systemMemoryBytes: number;
  /** CPU time of the process so far, in seconds. */
  cpuSeconds(): { readonly user: number; readonly system: number };
}
