import { decodeEventNotice, RoutingTable } from '#libs/control/cluster';
import { ProbeResponder } from '#libs/hosts/cluster-member';
import type { StoragePorts } from '../context/storage-ports.js';
import { StorageBench, SUBJECTS } from '../storage-bench.support.spec.js';
import { TurnClock } from '../persistence/turn-clock.js';
import { ClockWatch } from './clock-watch.js';

const NODE = {
  role: 'storage-node',
  softwareVersion: '0',
  endpoints: { host: 'h', respPort: 0, httpPort: 0, adminPort: 0 },
  zone: '',
  weight: 1,
  status: 'up',
} as const;

/** Creates the ClockWatch of s1, and other nodes whose clocks are ahead by the given amounts. */
function watchBeside(...othersAheadMs: number[]) {
  const bench = new StorageBench();
  const { network, time, logger } = bench;
  const nodeIds = ['s1', ...othersAheadMs.map((_, index) => `s${index + 2}`)];
  const clock = {
    aheadMs: 0,
    blockedMs: 0,
    monotonicMs: () => time.monotonicMs() + clock.blockedMs,
    wallMs: () => time.wallMs() + clock.aheadMs + clock.blockedMs,
  };
  othersAheadMs.forEach((aheadMs, index) => {
    const other = { monotonicMs: () => time.monotonicMs(), wallMs: () => time.wallMs() + aheadMs };
    const turnMs = (): number => other.wallMs() + turnsAheadMs[index];
    const self = { cluster: 't', nodeId: `s${index + 2}`, incarnation: index + 2, turnMs };
    new ProbeResponder(network.bus(), other, self).start();
  });
  /** How far each other node's change timestamps are ahead of its own clock. */
  const turnsAheadMs = othersAheadMs.map(() => 0);
  const reported: string[] = [];
  bench.coordinator.subscribe(SUBJECTS.clusterEvents, ({ payload }) => {
    const notice = decodeEventNotice(payload);
    if (notice?.name === 'ClockSkewed') reported.push(`${notice.fields.nodeId} ${notice.fields.aheadMs}`);
  });
  const ports = { control: network.bus(), clock, logger } as unknown as StoragePorts;
  const turns = new TurnClock(clock);
  const watch = new ClockWatch({ ports, cluster: 't', nodeId: 's1', maxSkewMs: 500, turns });
  const table = {
    ...bench.makeTable(),
    nodes: nodeIds.map((nodeId, index) => ({ ...NODE, nodeId, incarnation: index + 1 })),
  };
  const routing = new RoutingTable(table);
  /** `blockedMs` is a long turn of s1 between the replies and their handling. */
  const check = (blockedMs = 0): void => {
    time.advance(10_000);
    watch.tick(routing);
    clock.blockedMs += blockedMs;
    network.settle();
  };
  const changesAheadMs = (): number => turns.nowMs() - time.wallMs();
  return { watch, clock, reported, check, turnsAheadMs, changesAheadMs };
}

describe('ClockWatch', () => {
  it('reports a skew against most other nodes once, and again only after it was corrected', () => {
    const { watch, clock, reported, check } = watchBeside(0, 10, 20, 90_000);
    check();
    expect([watch.aheadMs, reported]).toEqual([-10, []]);
    clock.aheadMs = 2_000;
    check();
    check();
    expect([watch.aheadMs, reported]).toEqual([1_980, ['s1 1980']]);
    clock.aheadMs = 0;
    check();
    clock.aheadMs = -700;
    check();
    expect(reported).toEqual(['s1 1980', 's1 -710']);
  });

  it('flags a time that differs from most nodes until it has been correct for a minute', () => {
    const { watch, clock, check } = watchBeside(0, 10);
    check();
    expect(watch.errorMs).toBeUndefined();
    clock.aheadMs = 3_600_000;
    check();
    expect(watch.errorMs).toBe(3_599_990);
    clock.aheadMs = 0;
    for (let seconds = 10; seconds < 60; seconds += 10) check();
    expect([watch.aheadMs, watch.errorMs]).toEqual([0, 3_599_990]);
    check();
    expect(watch.errorMs).toBeUndefined();
  });

  it.each([-3_600_000, 3_600_000])('does not flag its time if one other node is off by %d ms', (aheadMs) => {
    const { watch, reported, check } = watchBeside(0, aheadMs);
    check();
    expect([watch.aheadMs, watch.errorMs, reported]).toEqual([0, undefined, []]);
  });

  it('reports a skew between two nodes, but flags neither as wrong', () => {
    const { watch, reported, check } = watchBeside(-2_000);
    check();
    expect([watch.errorMs, reported]).toEqual([undefined, ['s1 2000']]);
  });

  it('does not take a long turn of its own for a skew', () => {
    const { watch, reported, check } = watchBeside(0, 0);
    check(6_000);
    expect([watch.aheadMs, watch.errorMs, reported]).toEqual([0, undefined, []]);
  });

  it('adopts later change timestamps only from nodes whose time is correct', () => {
    const { check, turnsAheadMs, changesAheadMs } = watchBeside(0, 0, 90_000);
    check();
    expect(changesAheadMs()).toBe(0);
    turnsAheadMs[1] = 60_000;
    check();
    expect(changesAheadMs()).toBe(60_000);
  });

  it('adopts the timestamps of other nodes while its own clock is behind', () => {
    const { clock, check, changesAheadMs } = watchBeside(0, 0);
    clock.aheadMs = -3_600_000;
    check();
    expect(changesAheadMs()).toBe(0);
  });

  it('reports nothing if there is no other node', () => {
    const { watch, clock, reported, check } = watchBeside();
    clock.aheadMs = 2_000;
    check();
    expect([watch.aheadMs, reported]).toEqual([0, []]);
  });
});
