import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** SIGSTOP reaches the threads of a process one by one, and the others go on serving meanwhile. Without /proc, this is always true. */
export function areAllThreadsStopped(pid: number): boolean {
  const tasks = `/proc/${pid}/task`;
  if (!existsSync(tasks)) return true;
  return readdirSync(tasks).every((task) => /\) [Tt] /.test(readFileSync(`${tasks}/${task}/stat`, 'latin1')));
}
