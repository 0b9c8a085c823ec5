/** Prints which processes are slow to become ready, with the last warning from each one's log. */
import { flagHint, type ClusterProcess } from '#libs/server/launcher';

const REPORT_INTERVAL_MS = 2_500;

/** Returns an empty string if no process is starting. */
export function waitingText(
  processes: readonly Pick<ClusterProcess, 'id' | 'state' | 'lastWarning'>[],
  clusterCommand: string,
): string {
  const waiting = processes.filter(({ state }) => state === 'starting');
  const reasons = waiting.map(({ id, lastWarning }) => (lastWarning === undefined ? '' : `\n  ${id}: ${lastWarning}`));
  const text = waiting.map(({ id }) => id).join(', ') + reasons.join('');
  return text + flagHint(text, clusterCommand);
}

/** Prints the text whenever it changes, including after restarts. Returns a function that stops the reports. */
export function reportSlowStarts(processes: readonly ClusterProcess[], clusterCommand: string): () => void {
  let printed = '';
  const timer = setInterval(() => {
    const now = performance.now();
    const slow = processes.filter((one) => one.state === 'starting' && now - one.startedAt >= REPORT_INTERVAL_MS);
    const text = waitingText(slow, clusterCommand);
    if (text === printed) return;
    printed = text;
    if (text === '') return;
    const longestMs = now - Math.min(...slow.map(({ startedAt }) => startedAt));
    console.log(`Not ready after ${(longestMs / 1000).toFixed(0)} s: ${text}`);
  }, REPORT_INTERVAL_MS);
  return () => clearInterval(timer);
}
