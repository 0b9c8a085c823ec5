// Settings for specs that test neither deadlines nor failure detection, so that a busy machine does not change their results.
import { withRaw } from '../client-cases/target.js';

/** A bound for a wait that ends much earlier unless something is broken. */
export const PATIENCE_MS = 60_000;

/** The request deadline is shorter than the time for which a raw connection waits for a reply. */
export const LONG_DEADLINES = {
  HC_REQUEST_TIMEOUT_MS: '15000',
  HC_CLUSTER_DRAIN_TIMEOUT_MS: '120000',
  HC_SHUTDOWN_TIMEOUT_MS: String(PATIENCE_MS),
};

/** `status` and `doctor` exit with 1 while a node is reported as slow, or is demoted. */
export const NO_SLOW_NODES = { HC_DIAGNOSTICS_SLOW_NODE_MS: String(PATIENCE_MS), HC_CLUSTER_DEMOTE_SLOW_NODES: 'no' };

/**
 * Failure detection that a stall of a few seconds does not trigger. By default, a member can be down after 1.5 s of silence.
 * A real failure is noticed after this time, and so it delays every failover.
 */
export const downAfter = (silenceMs = 5_000): Record<string, string> => ({
  HC_CLUSTER_SUSPECT_AFTER_MS: String(silenceMs - 500),
  HC_CLUSTER_DOWN_AFTER_MS: String(silenceMs),
  HC_CLUSTER_FAILURE_DETECTOR_MIN_STD_MS: String(silenceMs / 5),
});

/** A coordinator stays the leader through a stall of 3 s. */
export const LATE_ELECTIONS = { HC_RAFT_ELECTION_TIMEOUT_MIN_MS: '3500', HC_RAFT_ELECTION_TIMEOUT_MAX_MS: '4500' };

const SLOW_DETECTOR = {
  'cluster.suspect_after_ms': '30000',
  'cluster.down_after_ms': '40000',
  'cluster.failure_detector.min_std_ms': '10000',
};

/**
 * Runs a step that cannot be repeated, such as an increment or a drain, while a process that gets no CPU does not count as
 * failed. Failovers and restarts need the default settings, because they wait for these times.
 */
export async function withSlowFailureDetector<T>(port: number, step: () => Promise<T>, password?: string): Promise<T> {
  const configure = (words: readonly string[]): Promise<void> =>
    withRaw(port, async (raw) => {
      if (password !== undefined) await raw.run('AUTH', password);
      expect(await raw.run('CONFIG', 'SET', ...words)).toBe('OK');
    });
  await configure(Object.entries(SLOW_DETECTOR).flat());
  const result = await step();
  await configure(Object.keys(SLOW_DETECTOR).flatMap((name) => [name, 'default']));
  return result;
}
