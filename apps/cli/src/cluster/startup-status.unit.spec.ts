import type { ProcessRole, ProcessState } from '#libs/server/launcher';
import { startupStatus } from './startup-status.js';

const NOW = { waitedMs: 1_000, servingMs: 0 };
const LATE = { waitedMs: 3_600_000, servingMs: 0 };
const LONG_SERVING = { waitedMs: 3_600_000, servingMs: 3_600_000 };

/** `r`: ready, `s`: starting, `d`: down; one letter for each process. */
function cluster(coordinators: string, storageNodes = 'rrr', gateways = 'r') {
  const states: Record<string, ProcessState> = { r: 'ready', s: 'starting', d: 'down' };
  const some = (role: ProcessRole, letters: string) => Array.from(letters, (one) => ({ role, state: states[one] }));
  return [...some('coordinator', coordinators), ...some('storage-node', storageNodes), ...some('gateway', gateways)];
}

describe('a cluster that starts', () => {
  it('is ready with its last process', () => {
    expect(startupStatus(cluster('rrr'), NOW)).toBe('ready');
    expect(startupStatus(cluster('rrs'), NOW)).toBe('waiting');
    expect(startupStatus(cluster('sss', 'sss', 's'), NOW)).toBe('waiting');
  });

  it('goes on without a coordinator that waits for its operator', () => {
    expect(startupStatus(cluster('rsr'), { waitedMs: 20_000, servingMs: 10_000 })).toBe('waiting');
    expect(startupStatus(cluster('rsr'), { waitedMs: 20_000, servingMs: 15_000 })).toBe('degraded');
    expect(startupStatus(cluster('rsr'), LONG_SERVING)).toBe('degraded');
  });

  it('does not wait for a process that has ended', () => {
    expect(startupStatus(cluster('rdr'), NOW)).toBe('degraded');
    expect(startupStatus(cluster('rdr', 'rsr'), NOW)).toBe('waiting');
    expect(startupStatus(cluster('rrr', 'rdr'), NOW)).toBe('degraded');
  });

  it('fails where it serves nobody after its time', () => {
    for (const services of [cluster('rss'), cluster('rs'), cluster('rrr', 'sss'), cluster('rrr', 'rrr', 's')]) {
      expect(startupStatus(services, NOW)).toBe('waiting');
      expect(startupStatus(services, LATE)).toBe('failed');
    }
  });

  it('fails at once where it cannot serve anybody', () => {
    for (const services of [
      cluster('d', 'sss', 's'),
      cluster('dds', 'sss'),
      cluster('r', 'ddd'),
      cluster('r', 'rrr', 'd'),
    ]) {
      expect(startupStatus(services, NOW)).toBe('failed');
    }
  });
});
