/** Replicas that were away for longer than the primary's backlog reaches back. */
import { MemoryDisk } from '#libs/testing/disk-memory';
import { REPLICATION_BOUNDS } from '#libs/durability/replication';
import { MIB, SUBJECTS } from '../storage-bench.support.spec.js';
import { ReplicatedBench } from './replicated-bench.support.spec.js';

const KIB = 1024;
const BACKLOG_BYTES = 16 * KIB;
const KEYS = Array.from({ length: 8 }, (_, i) => `key${i}`);

function opened(checkpointBytes = 64 * MIB): ReplicatedBench {
  const persistence = { sync: 'everysec', segmentBytes: 64 * KIB, checkpointBytes } as const;
  return new ReplicatedBench({ backlogBytes: BACKLOG_BYTES, persistence });
}

/** Writes enough to push all earlier records out of the primary's backlog. */
function overflowBacklog(rig: ReplicatedBench): void {
  const round = KEYS.length * KIB;
  for (let bytes = 0; bytes < 16 * BACKLOG_BYTES; bytes += round) write(rig, `${bytes}`.padEnd(KIB, 'x'));
}

let gateways = 0;

function write(rig: ReplicatedBench, value: string): void {
  const gateway = rig.bench.gateway('s1', 3, `g${++gateways}`);
  expect(gateway.call(...KEYS.map((key) => ['set', key, value]))).toEqual(KEYS.map(() => '+OK\r\n'));
  rig.wait(50);
}

/** Makes another node the primary, and returns its values. */
function valuesAt(rig: ReplicatedBench, node: string): string[] {
  rig.lead(node);
  return rig.bench.gateway(node, 4, 'reads').call(...KEYS.map((key) => ['get', key]));
}

/** Reconnects s3, and returns the number of snapshots that it needed to catch up. */
function copiesUntilItIsBack(rig: ReplicatedBench): number {
  const link = (): { copies: number } | undefined =>
    rig.bench.hosts
      .get('s1')
      ?.replicas()
      .find(({ nodeId }) => nodeId === 's3');
  const before = link()?.copies ?? 0;
  rig.start('s3');
  // Wait longer than the interval between probes of an unresponsive replica.
  rig.wait(3_000);
  const report = link();
  expect(report).toMatchObject({ lagMs: 0, behind: 0 });
  return (report?.copies ?? 0) - before;
}

const all = (value: string): string[] => KEYS.map(() => `$${value.length}\r\n${value}\r\n`);

describe('a replica that was away', () => {
  it('catches up from the log if the backlog does not reach back far enough', () => {
    const rig = opened();
    write(rig, 'first');
    rig.bench.kill('s3');
    write(rig, 'second');
    overflowBacklog(rig);
    write(rig, 'last');
    expect(copiesUntilItIsBack(rig)).toBe(0);
    expect(valuesAt(rig, 's3')).toEqual(all('last'));
  });

  it('gets a snapshot instead of the whole log if it is empty', () => {
    const rig = opened();
    rig.bench.kill('s3');
    rig.disks.set('s3', new MemoryDisk({ runLater: (turn) => void rig.bench.time.endOfTurn(turn) }));
    overflowBacklog(rig);
    write(rig, 'last');
    expect(copiesUntilItIsBack(rig)).toBeGreaterThan(0);
    expect(valuesAt(rig, 's3')).toEqual(all('last'));
  });

  it('catches up from the log of an owner that has restarted and has no backlog', () => {
    const rig = opened();
    write(rig, 'first');
    rig.bench.kill('s3');
    write(rig, 'second');
    rig.bench.kill('s1');
    rig.start('s1');
    rig.lead('s1');
    write(rig, 'last');
    expect(copiesUntilItIsBack(rig)).toBe(0);
    expect(valuesAt(rig, 's3')).toEqual(all('last'));
  });

  it('gets a snapshot if the log does not reach back far enough either', () => {
    const rig = opened(64 * KIB);
    write(rig, 'first');
    rig.bench.kill('s3');
    write(rig, 'second');
    overflowBacklog(rig);
    write(rig, 'last');
    expect(copiesUntilItIsBack(rig)).toBeGreaterThan(0);
    expect(valuesAt(rig, 's3')).toEqual(all('last'));
  });
});

describe('a replica that is slow', () => {
  it('has at most one window buffered for it, delays no other node, and gets the rest from the log', () => {
    const persistence = { sync: 'everysec', segmentBytes: 8 * MIB, checkpointBytes: 256 * MIB } as const;
    const rig = new ReplicatedBench({ backlogBytes: BACKLOG_BYTES, persistence });
    const { network, hosts } = rig.bench;
    write(rig, 'first');
    const link = hosts.get('s1')!.replication!.links.to('s3').link;
    const { snapshotsBegun } = link;
    network.rule = ({ subject }) => (subject === SUBJECTS.replicate('s3', 's1') ? 'keep' : 'deliver');
    const value = 'x'.repeat(64 * KIB);
    for (let bytes = 0; bytes <= REPLICATION_BOUNDS.windowBytes; bytes += KEYS.length * value.length) {
      write(rig, value);
      expect(link.lagBytes).toBeLessThanOrEqual(REPLICATION_BOUNDS.windowBytes);
    }
    write(rig, 'last');
    expect(link.overruns).toBe(1);
    network.rule = () => 'deliver';
    network.release();
    rig.wait(5_000);
    expect([link.lackingGroups, link.lagFrames, link.snapshotsBegun]).toEqual([0, 0, snapshotsBegun]);
    expect(valuesAt(rig, 's3')).toEqual(all('last'));
  });
});
