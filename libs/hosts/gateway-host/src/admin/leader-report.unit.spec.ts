import { FEATURE_LEVEL, type Heartbeat, NO_STATS, type RaftReport } from '#libs/control/cluster';
import { ManualTime } from '#libs/testing/test-ports';
import { LeaderReport } from './leader-report.js';

function heartbeat(nodeId: string, term: number, isLeader: boolean): Heartbeat {
  return {
    featureLevel: FEATURE_LEVEL,
    cluster: 'test',
    nodeId,
    role: 'coordinator',
    incarnation: 1,
    softwareVersion: '1',
    endpoints: { host: `host-of-${nodeId}`, respPort: 0, httpPort: 0, adminPort: 0 },
    zone: '',
    weight: 1,
    tableVersion: 1,
    clusterId: 'x',
    state: 'ready',
    stats: NO_STATS,
    moves: [],
    capabilities: [],
    raft: { raftId: 9, term, isLeader, coordinators: [] },
  };
}

describe('LeaderReport', () => {
  it('prefers the higher term, and drops a leader that falls silent or steps down', () => {
    const time = new ManualTime();
    const report = new LeaderReport(time, 500);
    expect(report.current).toBeUndefined();
    report.onHeartbeat(heartbeat('c1', 3, true));
    expect(report.current).toEqual({ nodeId: 'c1', host: 'host-of-c1', raftId: 9, term: 3 });
    report.onHeartbeat(heartbeat('c2', 2, true));
    report.onHeartbeat(heartbeat('c2', 9, false));
    expect(report.current?.nodeId).toBe('c1');
    report.onHeartbeat(heartbeat('c2', 4, true));
    expect(report.current?.nodeId).toBe('c2');
    report.onHeartbeat(heartbeat('c2', 4, false));
    expect(report.current).toBeUndefined();
    report.onHeartbeat(heartbeat('c1', 5, true));
    time.advance(2001);
    expect(report.current).toBeUndefined();
  });

  it('reports a leader of another cluster only while its own cluster has none', () => {
    const time = new ManualTime();
    const report = new LeaderReport(time, 500);
    report.onHeartbeat(heartbeat('c1', 3, true));
    report.onForeignHeartbeat({ ...heartbeat('c2', 9, true), clusterId: 'y' });
    expect([report.current?.nodeId, report.foreignClusterId]).toEqual(['c1', undefined]);
    time.advance(2_001);
    expect([report.current, report.foreignClusterId]).toEqual([undefined, undefined]);
    report.onForeignHeartbeat({ ...heartbeat('c3', 9, false), clusterId: 'y' });
    expect(report.foreignClusterId).toBeUndefined();
    report.onForeignHeartbeat({ ...heartbeat('c2', 9, true), clusterId: 'y' });
    expect([report.current, report.foreignClusterId]).toEqual([undefined, 'y']);
  });

  it('counts down the hold-back times that the leader has reported', () => {
    const time = new ManualTime();
    const report = new LeaderReport(time, 500);
    const { raft, ...rest } = heartbeat('c1', 3, true);
    const heldBack = [{ nodeId: 's1', forMs: 900 }, { nodeId: 's2', forMs: 5_000 }]; // oxfmt-ignore
    report.onHeartbeat({ ...rest, raft: { ...(raft as RaftReport), heldBack } });
    expect(report.held).toEqual(heldBack);
    time.advance(1_000);
    expect(report.held).toEqual([{ nodeId: 's2', forMs: 4_000 }]);
    time.advance(1_001);
    expect(report.held).toEqual([]);
  });

  it('reports since when there has been no leader', () => {
    const time = new ManualTime();
    const startMs = time.wallMs();
    const report = new LeaderReport(time, 500);
    expect(report.leaderless).toEqual({ sinceMs: startMs, term: 0 });
    time.advance(1_000);
    report.onHeartbeat(heartbeat('c1', 3, true));
    expect(report.leaderless).toBeUndefined();
    time.advance(1_500);
    report.onHeartbeat(heartbeat('c2', 3, false));
    time.advance(501);
    expect(report.leaderless).toEqual({ sinceMs: startMs + 1_000, term: 3 });
  });
});
