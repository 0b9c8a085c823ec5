/** The benchmarks run on a newer Node than the one whose types the project uses. */
const threads = process as typeof process & { threadCpuUsage(): NodeJS.CpuUsage };

/** Returns the user and system time that the calling thread has used. */
export function threadCpuUs(): number {
  const { user, system } = threads.threadCpuUsage();
  return user + system;
}
