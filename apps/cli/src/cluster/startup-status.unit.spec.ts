import { mock } from 'node:test';
import type { ProcessRole, ProcessState } from '#libs/server/launcher';
import { startupStatus, waitForStartup } from './startup-status.js';

const NOW = { waitedMs: 1_000, servingMs: 0 };
const LATE = { waitedMs: 3_600_000, servingMs: 0 };
const LONG_SERVING = { waitedMs: 3_600_000, servingMs: 3_600_000 };

/** Each letter is one process: `r` for ready, `s` for starting and `d` for down. */
function cluster(coordinators: string, storageNodes = 'rrr', gateways = 'r') {
  const states: Record<string, ProcessState> = { r: 'ready', s: 'starting', d: 'down' };
  const some = (role: ProcessRole, letters: string) => Array.from(letters, (one) => ({ role, state: states[one] }));
  return [...some('coordinator', coordinators), ...some('storage-node', storageNodes), ...some('gateway', gateways)];
}

describe('a starting cluster', () => {
  it('is ready once its last process is', () => {
    expect(startupStatus(cluster('rrr'), NOW)).toBe('ready');
    expect(startupStatus(cluster('rrs'), NOW)).toBe('waiting');
    expect(startupStatus(cluster('sss', 'sss', 's'), NOW)).toBe('waiting');
  });

  it('continues without a coordinator that waits for its operator', () => {
    expect(startupStatus(cluster('rsr'), { waitedMs: 20_000, servingMs: 10_000 })).toBe('waiting');
    expect(startupStatus(cluster('rsr'), { waitedMs: 20_000, servingMs: 15_000 })).toBe('degraded');
    expect(startupStatus(cluster('rsr'), LONG_SERVING)).toBe('degraded');
  });

  it('does not wait for a process that has ended', () => {
    expect(startupStatus(cluster('rdr'), NOW)).toBe('degraded');
    expect(startupStatus(cluster('rdr', 'rsr'), NOW)).toBe('waiting');
    expect(startupStatus(cluster('rrr', 'rdr'), NOW)).toBe('degraded');
  });

  it('fails if it is not serving within the time limit', () => {
    for (const services of [cluster('rss'), cluster('rs'), cluster('rrr', 'sss'), cluster('rrr', 'rrr', 's')]) {
      expect(startupStatus(services, NOW)).toBe('waiting');
      expect(startupStatus(services, LATE)).toBe('failed');
    }
  });

  it('fails at once if it cannot become able to serve', () => {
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

describe('the wait for a node that reads its log', () => {
  afterEach(() => mock.restoreAll());

  it.each([
    { readsUntilMs: 180_000, status: 'ready', endMs: 210_000 },
    { readsUntilMs: 90_000, status: 'failed', endMs: 150_000 },
    { readsUntilMs: 0, status: 'failed', endMs: 60_000 },
  ])('is $status at $endMs ms after progress until $readsUntilMs ms', async ({ readsUntilMs, status, endMs }) => {
    let nowMs = 0;
    mock.method(performance, 'now', () => nowMs);
    const node = { ...cluster('', 's', '')[0], pollProgress: () => nowMs <= readsUntilMs };
    const advance = (): boolean => {
      nowMs += 30_000;
      if (nowMs === 210_000) node.state = 'ready';
      return false;
    };
    expect([await waitForStartup([...cluster('r', ''), node], advance), nowMs]).toEqual([status, endMs]);
  });
});
