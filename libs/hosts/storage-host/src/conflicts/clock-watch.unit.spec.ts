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

/** The watch of s1 beside other nodes with clocks that are ahead by so much. */
function watchBeside(...othersAheadMs: number[]) {
  const bench = new StorageBench();
  const { network, time, logger } = bench;
  const nodeIds = ['s1', ...othersAheadMs.map((_, index) => `s${index + 2}`)];
  const clock = { aheadMs: 0, monotonicMs: () => time.monotonicMs(), wallMs: () => time.wallMs() + clock.aheadMs };
  othersAheadMs.forEach((aheadMs, index) => {
    const other = { monotonicMs: () => time.monotonicMs(), wallMs: () => time.wallMs() + aheadMs };
    const turnMs = (): number => Math.max(0, other.wallMs() + turnsAheadMs[index]);
    const self = { cluster: 't', nodeId: `s${index + 2}`, incarnation: index + 2, turnMs };
    new ProbeResponder(network.bus(), other, self).start();
  });
  /** Of others' changes, beside their own times. */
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
  const check = (): void => {
    time.advance(10_000);
    watch.tick(routing);
    network.settle();
  };
  const changesAheadMs = (): number => turns.nowMs() - time.wallMs();
  return { watch, clock, reported, check, turnsAheadMs, changesAheadMs };
}

describe('the watch over the clock', () => {
  it('tells once that the clock differs from those of most others, and again after it was right', () => {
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

  it('calls the time wrong where it differs from that of most nodes, until it has been right for a minute', () => {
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

  it.each([-3_600_000, 3_600_000])('is right beside one node whose clock is off by %d ms', (aheadMs) => {
    const { watch, reported, check } = watchBeside(0, aheadMs);
    check();
    expect([watch.aheadMs, watch.errorMs, reported]).toEqual([0, undefined, []]);
  });

  it('tells that two clocks differ, and calls none of them wrong', () => {
    const { watch, reported, check } = watchBeside(-2_000);
    check();
    expect([watch.errorMs, reported]).toEqual([undefined, ['s1 2000']]);
  });

  it('gives changes as late times as nodes do whose time is right, and follows no other', () => {
    const { check, turnsAheadMs, changesAheadMs } = watchBeside(0, 0, 90_000);
    check();
    expect(changesAheadMs()).toBe(0);
    turnsAheadMs[1] = 60_000;
    check();
    expect(changesAheadMs()).toBe(60_000);
  });

  it('is not compared with nodes of an earlier release, which tell no times of changes', () => {
    const { watch, reported, check, turnsAheadMs } = watchBeside(90_000, 90_000);
    turnsAheadMs.fill(-Infinity);
    check();
    expect([watch.aheadMs, watch.errorMs, reported]).toEqual([0, undefined, []]);
  });

  it('gives changes the times of others while its own is behind', () => {
    const { clock, check, changesAheadMs } = watchBeside(0, 0);
    clock.aheadMs = -3_600_000;
    check();
    expect(changesAheadMs()).toBe(0);
  });

  it('says nothing where there is nobody to compare with', () => {
    const { watch, clock, reported, check } = watchBeside();
    clock.aheadMs = 2_000;
    check();
    expect([watch.aheadMs, reported]).toEqual([0, []]);
  });
});
