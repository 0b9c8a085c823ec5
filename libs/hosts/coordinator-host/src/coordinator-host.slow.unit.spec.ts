import {
  decodeChangeReply,
  decodeClusterTable,
  decodeEventNotice,
  decodeHeartbeat,
  decodeIdLost,
  decodeRefused,
  decodeMoveFinishedReply,
  decodePingRequest,
  encodeChangeRequest,
  encodeHeartbeat,
  FEATURE_LEVEL,
  OLDEST_FEATURE_LEVEL,
  encodeLeave,
  encodeMoveFinished,
  encodePingReply,
  encodeTableRequest,
  NO_STATS,
  RoutingTable,
  storeFromPreset,
  type ChangeReply,
  type ClusterChange,
  type ClusterTable,
  type Heartbeat,
  type MoveFinished,
  type MoveFinishedReply,
} from '#libs/control/cluster';
import { analyse } from '#libs/control/ring';
import { subjectsOf } from '#libs/protocol/wire';
import { CoordinatorHost } from './coordinator-host.js';
import { CollectingLogger, FakeDisk, ManualTime, RecordingBus, SeededRng } from './context/fake-ports.support.spec.js';
import { COORDINATOR_BOUNDS } from './context/bounds.js';
import type { CoordinatorOptions } from './context/options.js';
import { decodeIdentity, encodeIdentity, IDENTITY_PATH, RAFT_FOLDER } from './group/identity-file.js';

const SUBJECTS = subjectsOf('test');
const MIB = 1024 * 1024;
const MOVES = COORDINATOR_BOUNDS.maxMoves.alone;

/** A coordinator on fake ports, and members whose heartbeats the test sends. */
class World {
  readonly time = new ManualTime();
  readonly bus = new RecordingBus();
  readonly logger = new CollectingLogger();
  disk = new FakeDisk(this.time);
  host!: CoordinatorHost;
  readonly alive = new Map<string, Heartbeat>();
  private rng = new SeededRng();

  constructor(private readonly options: Partial<CoordinatorOptions> = {}) {}

  start(): Error | undefined {
    let ready = false;
    let failure: Error | undefined;
    this.host = new CoordinatorHost({
      bus: this.bus,
      disk: this.disk,
      clock: this.time,
      timers: this.time,
      rng: this.rng,
      logger: this.logger,
      options: { cluster: 'test', nodeId: 'c1', partitionCount: 64, ...this.options },
    });
    this.host.start((error) => {
      ready = true;
      failure = error;
    });
    this.time.advance(0);
    expect(ready).toBe(true);
    if (failure === undefined) this.host.bindToBus();
    return failure;
  }

  /** Replaces the process with a new one. */
  restart(): Error | undefined {
    let stopped = false;
    this.host.stop(() => (stopped = true));
    this.time.advance(0);
    expect(stopped).toBe(true);
    return this.start();
  }

  member(nodeId: string, change: Partial<Heartbeat> = {}): Heartbeat {
    const heartbeat: Heartbeat = {
      featureLevel: FEATURE_LEVEL,
      cluster: 'test',
      nodeId,
      role: 'storage-node',
      incarnation: 100,
      softwareVersion: '1',
      endpoints: { host: nodeId, respPort: 0, httpPort: 0, adminPort: 6380 },
      zone: '',
      weight: 1,
      tableVersion: 0,
      clusterId: '',
      state: 'ready',
      stats: NO_STATS,
      moves: [],
      capabilities: [],
      ...change,
    };
    this.alive.set(nodeId, heartbeat);
    return heartbeat;
  }

  beat(heartbeat: Heartbeat): void {
    this.bus.deliver(SUBJECTS.heartbeat, encodeHeartbeat(heartbeat));
  }

  /** Advances time while all live members send heartbeats. */
  run(ms: number): void {
    for (let passed = 0; passed < ms; passed += 100) {
      if (passed % 500 === 0) for (const heartbeat of this.alive.values()) this.beat(heartbeat);
      this.time.advance(Math.min(100, ms - passed));
    }
  }

  formed(...ids: string[]): this {
    this.start();
    for (const id of ids) this.member(id);
    this.run(2000);
    expect(this.table.partitions).toHaveLength(64);
    return this;
  }

  get tables(): ClusterTable[] {
    return this.bus.payloadsOf(SUBJECTS.table).map(decodeClusterTable);
  }

  get table(): ClusterTable {
    const latest = this.bus.payloadsOf(SUBJECTS.table).slice(-1);
    return latest.map(decodeClusterTable)[0];
  }

  status(nodeId: string): string | undefined {
    return this.table.nodes.find((node) => node.nodeId === nodeId)?.status;
  }

  eventNames(): string[] {
    return this.bus.published
      .filter(({ subject }) => subject.startsWith('hc.test.v1.ev.'))
      .map(({ payload }) => decodeEventNotice(payload)?.name as string);
  }

  moving(): MoveFinished[] {
    const { nodes, partitions, clusterId } = this.table;
    return partitions.flatMap(({ epoch, primary, movingTo, moveId }, partition) =>
      movingTo < 0
        ? []
        : {
            clusterId,
            partition,
            epoch,
            source: nodes[primary].nodeId,
            target: nodes[movingTo].nodeId,
            moveId,
            incarnation: nodes[primary].incarnation,
            targetIncarnation: nodes[movingTo].incarnation,
            ok: true,
            reason: '',
          },
    );
  }

  report(report: MoveFinished): MoveFinishedReply | undefined {
    this.bus.published = this.bus.published.filter(({ subject }) => subject !== 'reply');
    this.bus.deliver(SUBJECTS.moveFinished, encodeMoveFinished(report), 'reply');
    this.time.advance(0);
    return this.lastReply();
  }

  lastReply(): MoveFinishedReply | undefined {
    const bytes = this.bus.payloadsOf('reply').at(-1);
    return bytes && decodeMoveFinishedReply(bytes);
  }

  loads(): number[] {
    const { nodes, partitions } = this.table;
    const storageNodes = nodes.filter((node) => node.role === 'storage-node');
    const placement = partitions.map(({ owners }) => owners.map((owner) => nodes[owner].nodeId));
    return analyse(
      placement,
      storageNodes.map(({ nodeId, weight, zone }) => ({ id: nodeId, weight, zone })),
    ).nodes.map((load) => load.partitions);
  }
}

describe('forming a cluster', () => {
  it('waits for the delay after the first ready storage node, then places every partition evenly', () => {
    const world = new World();
    world.start();
    world.member('g1', { role: 'gateway' });
    world.run(5000);
    expect(world.tables).toEqual([]);
    world.member('s1');
    world.member('s2');
    world.member('s3', { state: 'starting' });
    world.run(1400);
    expect(world.tables).toEqual([]);
    world.run(300);
    expect(world.loads()).toEqual([32, 32]);
    expect(world.table.nodes.map((node) => [node.nodeId, node.role])).toEqual([
      ['c1', 'coordinator'],
      ['g1', 'gateway'],
      ['s1', 'storage-node'],
      ['s2', 'storage-node'],
    ]);
    expect(world.table.clusterId).toMatch(/^[0-9a-f]{32}$/);
    expect(world.eventNames()).toEqual(['ClusterFormed', 'FeatureLevelRaised']);
  });

  it('stops waiting once the expected storage nodes are present', () => {
    const world = new World({ expectedStorageNodes: 3, formationDelayMs: 60_000 });
    world.start();
    world.member('s1');
    world.member('s2');
    world.run(1000);
    expect(world.tables).toEqual([]);
    world.member('s3');
    world.run(200);
    expect(world.loads().toSorted()).toEqual([21, 21, 22]);
  });

  it('leaves out candidates that have fallen silent or left', () => {
    const world = new World({ formationDelayMs: 4000 });
    world.start();
    world.member('s1');
    world.member('s2');
    world.member('s3');
    world.run(500);
    world.alive.delete('s2');
    world.alive.delete('s3');
    world.bus.deliver(SUBJECTS.leave, encodeLeave({ cluster: 'test', nodeId: 's3', incarnation: 100 }));
    world.run(4000);
    expect(world.table.nodes.map((node) => node.nodeId)).toEqual(['c1', 's1']);
  });

  it('refuses members of another cluster, and logs it', () => {
    const world = new World();
    world.start();
    world.member('s1', { clusterId: 'other', tableVersion: 9 });
    world.run(3000);
    expect(world.tables).toEqual([]);
    expect(world.logger.matching(/refused: the member belongs to the cluster with id other/)).toBe(1);
    world.member('s2', { cluster: 'test2' });
    world.run(1000);
    expect(world.host.counters.refusedHeartbeats).toBeGreaterThan(1);
  });

  it('replies to table requests with empty bytes before formation, and with the durable table afterwards', () => {
    const world = new World();
    world.start();
    const request = encodeTableRequest({ nodeId: 's1', tableVersion: 0, clusterId: '' });
    expect(world.host.inbox.onTableRequest(request)).toHaveLength(0);
    world.member('s1');
    world.run(1700);
    world.bus.deliver(SUBJECTS.tableRequest, request, 'inbox');
    expect(world.bus.payloadsOf('inbox').map(decodeClusterTable)).toEqual([world.table]);
    expect(world.host.clusterTable()).toEqual(world.table);
  });

  it.each([
    [{ isStandalone: true }, FEATURE_LEVEL],
    [{ isStandalone: true, partitionCount: 16384 }, FEATURE_LEVEL],
    [{ isStandalone: true, featureLevel: OLDEST_FEATURE_LEVEL }, OLDEST_FEATURE_LEVEL],
    [{ isStandalone: false }, FEATURE_LEVEL],
    [{ isStandalone: false, featureLevel: OLDEST_FEATURE_LEVEL }, OLDEST_FEATURE_LEVEL],
  ])('with %j publishes its first table at feature level %i', (options, level) => {
    const world = new World(options);
    world.start();
    world.member('s1');
    world.run(2000);
    expect(world.tables[0].featureLevel).toBe(level);
  });

  it('notifies local listeners of each durable table until they unsubscribe', () => {
    const world = new World();
    world.start();
    const versions: number[] = [];
    const end = world.host.onTable((table) => versions.push(table.tableVersion));
    world.member('s1');
    world.run(2000);
    world.member('s2');
    world.run(100);
    end();
    world.member('s3');
    world.run(100);
    expect(versions).toEqual([2, 3]);
  });

  it('is deterministic', () => {
    const transcript = (): unknown[] => {
      const world = new World().formed('s1', 's2', 's3');
      world.member('s4');
      world.run(3000);
      return world.bus.published;
    };
    expect(transcript()).toEqual(transcript());
  });
});

describe('durability', () => {
  it('publishes nothing before it is on disk, and batches changes that arrive during a write', () => {
    const world = new World();
    world.start();
    world.disk.held = true;
    for (const id of ['s1', 's2', 's3']) world.member(id);
    world.run(1700);
    expect(world.tables).toEqual([]);
    for (const id of ['g1', 'g2', 'g3']) world.member(id, { role: 'gateway' });
    world.run(500);
    expect(world.disk.waitingOperations).toBe(1);
    expect(world.tables).toEqual([]);
    world.disk.settle();
    expect(world.tables.map((table) => table.tableVersion)).toEqual([2, 5]);
    const joined = ['NodeJoined', 'NodeJoined', 'NodeJoined'];
    expect(world.eventNames()).toEqual(['ClusterFormed', 'FeatureLevelRaised', ...joined]);
  });

  it('comes back with the same cluster after a restart', () => {
    const world = new World().formed('s1', 's2');
    const before = world.table;
    world.restart();
    world.run(1000);
    expect(world.table.clusterId).toBe(before.clusterId);
    expect(world.table.hashSeed).toBe(before.hashSeed);
    expect(world.table.partitions).toEqual(before.partitions);
    expect(world.table.tableVersion).toBeGreaterThanOrEqual(before.tableVersion);
    expect(world.status('s1')).toBe('up');
  });

  it.each([0.3, 0.7, 0.99])('refuses a log that was cut to %d of its size, until the loss is accepted', (share) => {
    const world = new World().formed('s1', 's2');
    world.run(2000);
    const path = `${RAFT_FOLDER}/log-0000000000000001.seg`;
    const bytes = world.disk.files.get(path) as Uint8Array;
    const cut = bytes.slice(0, Math.floor(share * bytes.length));
    world.disk.files.set(path, cut);
    for (let i = 0; i < 2; i++)
      expect(world.restart()?.message).toMatch(/is damaged: the log ends at entry .*loss\.bin/);
    expect(world.disk.files.get(path)).toBe(cut);
    world.disk.files.delete(`${RAFT_FOLDER}/loss.bin`);
    expect(world.restart()).toBeUndefined();
  });

  it('replaces a damaged record of the end of its log', () => {
    const world = new World().formed('s1');
    world.run(2000);
    world.disk.files.set(`${RAFT_FOLDER}/loss.bin`, Uint8Array.of(1));
    expect(world.restart()).toBeUndefined();
    world.run(2000);
    expect(world.disk.files.get(`${RAFT_FOLDER}/loss.bin`)?.length).toBeGreaterThan(1);
  });

  it('refuses damaged files, names them, and does not modify them', () => {
    const world = new World().formed('s1');
    for (const path of [IDENTITY_PATH, `${RAFT_FOLDER}/hard-state.bin`, `${RAFT_FOLDER}/log-0000000000000001.seg`]) {
      const bytes = world.disk.files.get(path) as Uint8Array;
      for (const at of [0, 5, 9, 13]) {
        const damaged = bytes.slice();
        // The file holds two copies of the term and vote.
        for (const copy of [at, at + 24]) damaged[copy] ^= 0x40;
        world.disk.files.set(path, damaged);
        expect(world.restart()?.message).toMatch(new RegExp(`^${path} is damaged: .* CLUSTER FORGET `));
        expect(world.disk.files.get(path)).toBe(damaged);
        world.time.advance(5000);
      }
      world.disk.files.set(path, bytes);
    }
    expect(world.restart()).toBeUndefined();
  });

  it('refuses to start without its log, and with a log that has lost its identity', () => {
    const world = new World().formed('s1');
    const identity = world.disk.files.get(IDENTITY_PATH) as Uint8Array;
    world.disk.files.delete(IDENTITY_PATH);
    expect(world.restart()?.message).toMatch(/has a log, and coordinator\/identity.bin is missing/);
    world.disk.files.clear();
    world.disk.files.set(IDENTITY_PATH, identity);
    expect(world.restart()?.message).toMatch(/coordinator\/raft is empty although/);
  });

  it('does not elect itself with an empty table after the loss of its segments', () => {
    const world = new World().formed('s1');
    world.disk.files.set('coordinator/log-reports.bin', new Uint8Array(0));
    for (const path of world.disk.files.keys()) if (path.endsWith('.seg')) world.disk.files.delete(path);
    expect(world.restart()?.message).toMatch(/the log ends at entry 0/);
    world.disk.files.delete(`${RAFT_FOLDER}/loss.bin`);
    expect(world.restart()?.message).toMatch(/coordinator\/raft has lost its log/);
  });

  it('founds its group again if the first attempt was interrupted', () => {
    const world = new World();
    world.start();
    const founded = new Map(world.disk.files);
    for (const cut of [1, 2]) {
      world.host.stop(() => undefined);
      world.time.advance(0);
      world.disk.files.clear();
      for (const [path, bytes] of [...founded].slice(0, cut)) world.disk.files.set(path, bytes);
      const { raftId } = decodeIdentity(founded.get(IDENTITY_PATH) as Uint8Array);
      world.disk.files.set(IDENTITY_PATH, encodeIdentity({ raftId, cluster: 'test', groupId: '' }));
      expect(world.start()).toBeUndefined();
      expect(world.host.isLeading).toBe(true);
    }
  });

  it('refuses to start if the files are unreadable or belong to another cluster', () => {
    const world = new World().formed('s1');
    world.disk.failWith = 'io';
    expect(world.restart()?.message).toMatch(/io/);
    world.disk.failWith = undefined;
    const other = new World({ cluster: 'other' });
    for (const [path, bytes] of world.disk.files) other.disk.files.set(path, bytes);
    expect(other.start()?.message).toMatch(/is of the cluster "test", not of "other"/);
  });

  it('waits for space on a full disk, says so, and continues by itself', () => {
    const world = new World().formed('s1', 's2');
    const version = world.table.tableVersion;
    world.disk.failWith = 'no-space';
    world.member('s3');
    world.run(5000);
    expect(world.host.trouble).toMatch(/the disk is full/);
    expect(world.table.tableVersion).toBe(version);
    world.disk.failWith = undefined;
    world.run(4000);
    expect(world.host.trouble).toBeUndefined();
    expect(world.status('s3')).toBe('joining');
    expect(world.restart()).toBeUndefined();
  });

  it('can be stopped while it waits for space', () => {
    const world = new World().formed('s1', 's2');
    world.disk.failWith = 'no-space';
    world.member('s3');
    world.run(500);
    let stops = 0;
    world.host.stop(() => stops++);
    world.run(500);
    expect(stops).toBe(1);
  });

  it('stops permanently at the first failed write, reports it, and has all its state after a restart', () => {
    const world = new World().formed('s1', 's2');
    const version = world.table.tableVersion;
    const failures: string[] = [];
    world.host.onFailed = (error) => failures.push(error.message);
    expect(world.host.trouble).toBeUndefined();
    world.disk.failWith = 'io';
    world.member('s3');
    world.run(500);
    expect(world.host.trouble).toMatch(/has failed: .*nothing more is written/);
    expect(failures).toHaveLength(1);
    world.disk.failWith = undefined;
    world.member('s4');
    world.alive.delete('s1');
    world.run(8000);
    expect(world.table.tableVersion).toBe(version);
    expect(world.restart()).toBeUndefined();
    world.run(4000);
    expect(world.status('s3')).toBe('joining');
    expect(world.status('s4')).toBe('joining');
    expect(world.status('s1')).toBe('down');
  });
});

describe('members', () => {
  it('suspects silent members, declares them down, and lets them return with their partitions', () => {
    const world = new World().formed('s1', 's2');
    const { partitions } = world.table;
    const heartbeat = world.alive.get('s2') as Heartbeat;
    world.alive.delete('s2');
    world.run(1200);
    expect(world.status('s2')).toBe('suspect');
    expect(new RoutingTable(world.table).servingOf).not.toContain(-1);
    world.run(2000);
    expect(world.status('s2')).toBe('down');
    expect(world.status('s1')).toBe('up');
    const s2 = new RoutingTable(world.table).nodeIndexOf('s2');
    expect(world.table.partitions).toEqual(partitions);
    expect(new RoutingTable(world.table).partitionsOf(s2)).toHaveLength(32);
    expect(new RoutingTable(world.table).servingOf).not.toContain(s2);
    world.beat(heartbeat);
    world.time.advance(0);
    expect(world.status('s2')).toBe('up');
    expect(world.table.partitions).toEqual(partitions);
  });

  it('raises the epochs of a storage node that has restarted', () => {
    const world = new World().formed('s1', 's2');
    const before = world.table;
    world.member('s2', { incarnation: 101 });
    world.run(100);
    const routing = new RoutingTable(world.table);
    const s2 = routing.nodeIndexOf('s2');
    expect(routing.nodes[s2].incarnation).toBe(101);
    before.partitions.forEach(({ epoch, owners }, partition) => {
      expect(world.table.partitions[partition].owners).toEqual(owners);
      expect(routing.epochOf[partition]).toBe(owners[0] === s2 ? epoch + 1 : epoch);
    });
  });

  it('lets the newest of two processes with one node id win, also after its own restart', () => {
    const world = new World().formed('s1', 's2');
    const older = world.alive.get('s2') as Heartbeat;
    world.member('s2', { incarnation: 55 });
    world.run(500);
    const version = world.table.tableVersion;
    for (let i = 0; i < 5; i++) {
      world.beat(older);
      world.run(500);
    }
    expect(world.table.tableVersion).toBe(version);
    world.restart();
    world.beat(older);
    world.run(500);
    expect(world.table.nodes.find((node) => node.nodeId === 's2')?.incarnation).toBe(55);
    expect(world.logger.matching(/a later process has taken the node id "s2"/)).toBeGreaterThan(0);
  });

  it('notifies a process that it lost its node id, even to a late heartbeat of an earlier process before it knew it was admitted', () => {
    const world = new World().formed('s1', 's2');
    const living = world.member('s2', { incarnation: 56 });
    world.run(500);
    world.beat({ ...living, incarnation: 55 });
    world.run(1_000);
    expect(world.table.nodes.find(({ nodeId }) => nodeId === 's2')?.incarnation).toBe(55);
    const reported = world.bus.payloadsOf(SUBJECTS.idLost('s2')).map(decodeIdLost);
    expect(reported).toContainEqual({ incarnation: 56 });
    expect(reported).not.toContainEqual({ incarnation: 55 });
  });

  it('keeps a node id with its live process, and admits another process as soon as the first has exited', () => {
    const world = new World().formed('s1', 's2');
    const holder = world.alive.get('s2') as Heartbeat;
    const incarnationOf = (): number | undefined =>
      world.table.nodes.find(({ nodeId }) => nodeId === 's2')?.incarnation;
    world.bus.respond = (subject, payload) => {
      const { incarnation } = decodePingRequest(payload);
      const isHeld = subject === SUBJECTS.ping('s2') && incarnation === holder.incarnation;
      return isHeld ? encodePingReply({ incarnation, wallMs: 0, turnMs: 0 }) : undefined;
    };
    const rival = { ...holder, incarnation: 55 };
    for (let i = 0; i < 5; i++) {
      world.beat(rival);
      world.run(500);
    }
    expect(incarnationOf()).toBe(holder.incarnation);
    expect(
      world.logger.matching(/process that has the node id "s2" is alive: give the other one another --node-id/),
    ).toBe(1);
    world.bus.respond = () => undefined;
    world.alive.set('s2', rival);
    world.run(2_000);
    expect(incarnationOf()).toBe(55);
  });

  it('admits only the listed members if a list is configured', () => {
    const world = new World({ members: ['s1', 'g1'] });
    world.start();
    for (const id of ['s1', 's2']) world.member(id);
    world.member('g1', { role: 'gateway' });
    world.run(3000);
    expect(world.table.nodes.map(({ nodeId }) => nodeId)).toEqual(['c1', 'g1', 's1']);
    expect(world.logger.matching(/refused: "s2" is not in cluster.members/)).toBe(1);
    const [reported] = world.bus.payloadsOf(SUBJECTS.refused('s2')).map(decodeRefused);
    expect(reported.reason).toMatch(/^"s2" is not in cluster.members/);
  });

  it('refuses a node id that belongs to a member of another role', () => {
    const world = new World().formed('s1');
    world.beat({ ...world.member('s1'), role: 'gateway', incarnation: 3 });
    expect(world.logger.matching(/the node id "s1" belongs to a storage-node/)).toBe(1);
  });

  it('refuses a member that has a newer table than the coordinators', () => {
    const world = new World().formed('s1');
    const { clusterId, tableVersion } = world.table;
    world.beat(world.member('s1', { clusterId, tableVersion: tableVersion + 1 }));
    expect(world.logger.matching(/newer table than the coordinators/)).toBe(1);
  });

  it('refuses a second coordinator', () => {
    const world = new World().formed('s1');
    world.beat(world.member('c2', { role: 'coordinator' }));
    expect(world.logger.matching(/one coordinator/)).toBe(1);
  });

  it('marks a leaving node at once, and admits its next process', () => {
    const world = new World().formed('s1', 's2');
    const heartbeat = world.alive.get('s2') as Heartbeat;
    world.alive.delete('s2');
    world.bus.deliver(SUBJECTS.leave, encodeLeave({ cluster: 'test', nodeId: 's2', incarnation: 9 }));
    world.time.advance(0);
    expect(world.status('s2')).toBe('up');
    world.bus.deliver(SUBJECTS.leave, encodeLeave({ cluster: 'test', nodeId: 's2', incarnation: 100 }));
    world.time.advance(0);
    expect(world.status('s2')).toBe('left');
    world.beat(heartbeat);
    world.run(1000);
    expect(world.status('s2')).toBe('left');
    expect(world.loads()).toEqual([32, 32]);
    world.member('s2', { incarnation: 101 });
    world.run(500);
    expect(world.status('s2')).toBe('up');
  });

  it('removes absent gateways from the table, but not owners of partitions', () => {
    const world = new World().formed('s1', 's2');
    world.member('g1', { role: 'gateway' });
    world.run(500);
    const { partitions } = world.table;
    world.alive.delete('g1');
    world.alive.delete('s2');
    world.run(64_000);
    expect(world.table.nodes.map((node) => node.nodeId)).toEqual(['c1', 's1', 's2']);
    expect(world.status('s2')).toBe('down');
    expect(world.table.partitions).toEqual(partitions);
  });

  it('suspects no member because of a bus outage or its own pause', () => {
    const world = new World().formed('s1', 's2');
    world.bus.setStatus('disconnected');
    world.time.advance(20_000);
    world.bus.setStatus('connected');
    world.run(1000);
    world.time.freeze(30_000);
    world.run(1000);
    expect(world.eventNames()).toEqual(['ClusterFormed', 'FeatureLevelRaised']);
    expect(world.status('s1')).toBe('up');
  });

  it('shows members with their statistics', () => {
    const world = new World().formed('s1');
    world.member('s1', { stats: { ...NO_STATS, keys: 7 } });
    world.run(100);
    expect(world.host.member('s1')?.heartbeat?.stats.keys).toBe(7);
    expect(world.host.members().map((member) => member.node.nodeId)).toEqual(['c1', 's1']);
    expect(world.host.member('nobody')).toBeUndefined();
  });

  it('drops malformed messages', () => {
    const world = new World().formed('s1');
    for (const subject of [SUBJECTS.heartbeat, SUBJECTS.leave, SUBJECTS.moveFinished, SUBJECTS.epochReports]) {
      world.bus.deliver(subject, Uint8Array.of(1, 2, 3), 'reply');
    }
    expect(world.host.counters.malformedMessages).toBe(4);
  });

  it('announces itself and repeats the table', () => {
    const world = new World().formed('s1');
    world.bus.published = [];
    world.run(4000);
    const own = world.bus.payloadsOf(SUBJECTS.heartbeat).map(decodeHeartbeat);
    expect(own).toHaveLength(8);
    expect(own[0]).toMatchObject({ nodeId: 'c1', role: 'coordinator', clusterId: world.table.clusterId });
    expect(world.tables).toHaveLength(2);
  });
});

describe('stores', () => {
  const definition = storeFromPreset('session', { name: 'sessions', memoryLimitBytes: 4 * MIB });

  function change(world: World, requestId: string, ...changes: ClusterChange[]): ChangeReply[] {
    const replies: ChangeReply[] = [];
    const request = { clusterId: world.table.clusterId, requestId, changes };
    world.host.inbox.onChange(encodeChangeRequest(request), (bytes) => replies.push(decodeChangeReply(bytes)));
    return replies;
  }

  it('are created durably, and refused with a reason', () => {
    const world = new World().formed('s1');
    const first = change(world, 'r1', { type: 'CreateStore', definition });
    expect(first).toEqual([]);
    world.time.advance(0);
    const { tableVersion } = world.table;
    expect(first).toEqual([{ accepted: true, tableVersion }]);
    const second = change(world, 'r2', { type: 'CreateStore', definition });
    world.time.advance(0);
    expect(second).toEqual([{ accepted: false, code: 'exists', reason: 'there is a store "sessions" already' }]);
    expect(world.table.stores.map(({ name }) => name)).toEqual(['default', 'sessions']);
  });

  it('are changed only once by a repeated request, before and after a restart', () => {
    const world = new World().formed('s1');
    change(world, 'r1', { type: 'CreateStore', definition });
    const repeated = change(world, 'r1', { type: 'CreateStore', definition });
    world.time.advance(0);
    const { tableVersion } = world.table;
    expect(repeated).toEqual([{ accepted: true, tableVersion }]);
    change(world, 'r2', { type: 'DropStore', name: 'sessions' });
    world.time.advance(0);
    const next = restarted(world, {});
    const { clusterId } = world.table;
    const late = change(next, 'r1', { type: 'CreateStore', definition });
    next.time.advance(0);
    expect(late).toEqual([{ accepted: true, tableVersion }]);
    expect(next.table).toMatchObject({ clusterId, tableVersion: tableVersion + 2 });
    expect(next.table.stores).toHaveLength(1);
  });

  it('cannot be changed before there is a cluster', () => {
    const world = new World();
    world.start();
    const replies: ChangeReply[] = [];
    const { clusterId } = decodeHeartbeat(world.bus.payloadsOf(SUBJECTS.heartbeat).at(-1) as Uint8Array);
    world.host.change({ clusterId, requestId: 'r1', changes: [] }, (reply) => replies.push(reply));
    expect(replies).toEqual([{ accepted: false, code: 'unavailable', reason: expect.stringMatching(/no cluster/) }]);
  });

  it('give the requester no reply if the disk fails, because the outcome is unknown', () => {
    const world = new World().formed('s1');
    world.disk.failWith = 'io';
    const first = change(world, 'r1', { type: 'CreateStore', definition });
    world.time.advance(0);
    const second = change(world, 'r2', { type: 'DropStore', name: 'sessions' });
    world.run(5000);
    expect([first, second]).toEqual([[], []]);
  });

  function restarted(world: World, options: Partial<CoordinatorOptions>): World {
    const next = new World(options);
    for (const [path, bytes] of world.disk.files) next.disk.files.set(path, bytes);
    next.start();
    next.run(100);
    return next;
  }

  it('are added from the settings at a restart, and keep their changes if they already exist', () => {
    const world = new World().formed('s1');
    const settings = storeFromPreset('general', { name: 'default', memoryLimitBytes: 5 * MIB, defaultTtlMs: 1 });
    const next = restarted(world, { stores: [settings, definition], partitionCount: 128 });
    expect(next.table.stores).toEqual([world.table.stores[0], { ...definition, id: 1, isPlacedByName: true }]);
    expect(next.logger.lines).toContainEqual(
      expect.objectContaining({
        level: 'WARN',
        message: expect.stringMatching(/"default" keeps its own memory_limit, default_ttl_ms: .* STORE ALTER default/),
      }),
    );
    expect(next.table.partitions).toHaveLength(64);
    expect(next.logger.matching(/formed with 64 partitions and keeps them/)).toBe(1);
  });

  it.each([
    ['available', 'safe', /"new": all stores with 3 replicas.*: default$/],
    ['safe', 'available', /"new": failover available has no effect.*: default$/],
  ])('log that a store with failover %s shares its factor with a new one that is %s', (first, second, warning) => {
    const stores = [storeFromPreset('general', { name: 'default', replicas: 3, failover: first })];
    const added = storeFromPreset('general', { name: 'new', replicas: 3, failover: second });
    const next = restarted(new World({ stores }).formed('s1'), { stores: [...stores, added] });
    expect([warning, /fail over with/].map((text) => next.logger.matching(text))).toEqual([1, 1]);
  });

  it('apply the changes to the default store at a restart', () => {
    const world = new World().formed('s1');
    const stores = [storeFromPreset('general', { name: 'default', memoryLimitBytes: 5 * MIB })];
    const next = restarted(world, { stores, defaultStoreChanges: { memoryLimitBytes: 5 * MIB } });
    expect(next.table.stores).toEqual([{ ...world.table.stores[0], memoryLimitBytes: 5 * MIB }]);
    expect(next.logger.matching(/keeps its own/)).toBe(0);
  });

  it.each([
    [2, 4],
    [8, 8],
  ])('raise a MAXHISTORY of %i MiB in the default store at a restart, but never lower it', (before, after) => {
    const stores = [storeFromPreset('general', { name: 'default', maxHistoryBytes: before * MIB })];
    const next = restarted(new World({ stores }).formed('s1'), { minDefaultHistoryBytes: 4 * MIB });
    expect(next.table.stores[0].maxHistoryBytes).toBe(after * MIB);
  });

  it.each([
    [0, 60_000, 0],
    [1_000, 60_000, 0],
    [60_000, 60_000, 0],
    [90_000, 90_000, 1],
  ])('extend a history of %i ms in the default store at a restart, but never shorten it', (before, after, warnings) => {
    const world = new World({ stores: [storeFromPreset('general', { name: 'default', historyMs: before })] }).formed(
      's1',
    );
    const stores = [storeFromPreset('general', { name: 'default', historyMs: 60_000 })];
    const next = restarted(world, { stores, minDefaultHistoryMs: 60_000 });
    expect(next.table.stores).toEqual([{ ...world.table.stores[0], historyMs: after }]);
    expect(next.logger.matching(/keeps its own history_ms: .* STORE ALTER default/)).toBe(warnings);
  });

  it('log why an existing tiered default store gets no history', () => {
    const world = new World({ stores: [storeFromPreset('general', { name: 'default', engine: 'tiered' })] }).formed(
      's1',
    );
    const next = restarted(world, { minDefaultHistoryMs: 60_000 });
    expect(next.table.stores).toEqual(world.table.stores);
    expect(next.logger.matching(/cannot configure store "default": .*a tiered store has no history/)).toBe(1);
  });

  it('can be changed at run time in fields that the settings omit, without a warning at a restart', () => {
    const world = new World().formed('s1');
    change(world, 'r1', { type: 'AlterStore', name: 'default', changes: { historyMs: 3_600_000 } });
    world.run(100);
    const next = restarted(world, {});
    expect(next.table.stores[0].historyMs).toBe(3_600_000);
    expect(next.logger.matching(/keeps its own/)).toBe(0);
  });
});

describe('moves', () => {
  const grown = (options: Partial<CoordinatorOptions> = {}): World => {
    const world = new World(options).formed('s1', 's2');
    world.member('s3');
    world.run(1200);
    return world;
  };

  it('start after a delay when a storage node has joined, up to the concurrency limit', () => {
    const world = new World().formed('s1', 's2');
    world.member('s3');
    world.run(900);
    expect(world.moving()).toEqual([]);
    world.run(300);
    expect(world.moving()).toHaveLength(MOVES);
    expect(world.moving().every((move) => move.target === 's3')).toBe(true);
    world.run(1000);
    expect(world.moving()).toHaveLength(MOVES);
  });

  it('continue one by one until every node has its share', () => {
    const world = grown();
    let reports = 0;
    for (let next = world.moving(); next.length > 0; next = world.moving()) {
      expect(next.length).toBeLessThanOrEqual(MOVES);
      expect(world.report(next[0])?.accepted).toBe(true);
      reports++;
    }
    expect(reports).toBe(21);
    expect(world.loads().toSorted()).toEqual([21, 21, 22]);
    expect(world.host.counters).toMatchObject({ movesStarted: 21, movesFinished: 21, movesAborted: 0 });
    world.run(5000);
    expect(world.moving()).toEqual([]);
  });

  it('start in the same table in which the previous move ends', () => {
    const world = grown();
    const [first] = world.moving();
    const { tablesPublished } = world.host.counters;
    expect(world.report(first)?.accepted).toBe(true);
    expect(world.moving()).toHaveLength(MOVES);
    expect(world.host.counters.tablesPublished).toBe(tablesPublished + 1);
  });

  it('give the partition its new owner under a new epoch, and accept a repeated report', () => {
    const world = grown();
    const move = world.moving()[0];
    expect(world.report(move)).toMatchObject({ accepted: true, reason: '' });
    const { epoch, owners, movingTo, moveId } = world.table.partitions[move.partition];
    expect([epoch, world.table.nodes[owners[0]].nodeId, movingTo, moveId]).toEqual([move.epoch + 1, 's3', -1, 0]);
    const version = world.table.partitions[move.partition];
    expect(world.report(move)?.accepted).toBe(true);
    expect(world.table.partitions[move.partition]).toEqual(version);
  });

  it('are acknowledged only when the outcome is durable', () => {
    const world = grown();
    world.disk.held = true;
    expect(world.report(world.moving()[0])).toBeUndefined();
    world.disk.settle();
    expect(world.lastReply()?.accepted).toBe(true);
  });

  it('leave the outcome open if the disk fails, and report it after a restart', () => {
    const world = grown();
    const [first, second] = world.moving();
    world.disk.failWith = 'io';
    expect(world.report(first)).toBeUndefined();
    expect(world.report(second)).toBeUndefined();
    world.disk.failWith = undefined;
    world.restart();
    expect(world.report(first)?.accepted).toBe(true);
    expect(world.report(second)?.accepted).toBe(true);
  });

  it('refuse reports that do not match the move in progress', () => {
    const world = grown();
    const move = world.moving()[0];
    const wrong: Partial<MoveFinished>[] = [
      { clusterId: 'other' },
      { partition: 16_000 },
      { epoch: move.epoch + 1 },
      { moveId: move.moveId - 1 },
      { source: 's3' },
      { target: 's1' },
      { incarnation: 1 },
      { partition: world.table.partitions.findIndex(({ movingTo }) => movingTo < 0) },
    ];
    for (const change of wrong) {
      const reply = world.report({ ...move, ...change });
      expect(reply?.accepted).toBe(false);
      expect(reply?.reason).not.toBe('');
    }
    expect(world.report(move)?.accepted).toBe(true);
  });

  it('are aborted at the same epoch when the source reports a failure, and are retried later', () => {
    const world = grown();
    const move = world.moving()[0];
    expect(world.report({ ...move, ok: false, reason: 'no memory' })?.accepted).toBe(true);
    expect(world.table.partitions[move.partition]).toMatchObject({ epoch: move.epoch, movingTo: -1, moveId: 0 });
    world.run(2500);
    const again = world.moving().find(({ partition }) => partition === move.partition);
    expect(again?.epoch).toBe(move.epoch);
    expect(world.report(move)?.accepted).toBe(false);
    expect(world.report(again as MoveFinished)?.accepted).toBe(true);
  });

  it('are aborted when they make no progress, but not while they do', () => {
    const world = grown();
    const [slow, ...stuck] = world.moving();
    for (let bytesCopied = 1; bytesCopied < 32; bytesCopied++) {
      world.member(slow.source, { moves: [{ partition: slow.partition, bytesCopied }] });
      world.run(500);
    }
    const now = world.moving();
    expect(now.find(({ partition }) => partition === slow.partition)?.moveId).toBe(slow.moveId);
    for (const { moveId, partition } of stuck) {
      expect(now.some((move) => move.moveId === moveId)).toBe(false);
      expect(world.report({ ...slow, moveId, partition })?.accepted).toBe(false);
    }
  });

  it.each(['source', 'target'] as const)('are aborted when the %s is down, and resume when it is back', (end) => {
    const world = grown();
    const gone = world.moving()[0][end];
    const heartbeat = world.alive.get(gone) as Heartbeat;
    world.alive.delete(gone);
    world.run(4000);
    expect(world.status(gone)).toBe('down');
    expect(world.moving().some((move) => move[end] === gone)).toBe(false);
    world.alive.set(gone, heartbeat);
    world.run(3000);
    expect(world.moving().some((move) => move[end] === gone)).toBe(true);
  });

  it('are aborted when the target restarts, because it has lost the copied data', () => {
    const world = grown();
    const move = world.moving()[0];
    world.member('s3', { incarnation: 101 });
    world.run(100);
    expect(world.report(move)?.accepted).toBe(false);
    expect(world.table.partitions[move.partition]).toMatchObject({ epoch: move.epoch, movingTo: -1 });
  });

  it('survive a restart of the coordinator, including their timeout', () => {
    const world = grown();
    const [first, second] = world.moving();
    world.restart();
    world.run(500);
    expect(world.report(first)?.accepted).toBe(true);
    world.run(16_000);
    expect(world.report(second)?.accepted).toBe(false);
  });

  it('go to other nodes while one node accepts no data, and to that node once it does', () => {
    const world = new World().formed('s1', 's2');
    world.member('s3');
    world.member('s4');
    world.run(1200);
    const ownedBy = (nodeId: string): number => {
      const { nodes, partitions } = world.table;
      return partitions.filter(({ owners }) => nodes[owners[0]].nodeId === nodeId).length;
    };
    const report = (takes: boolean): void => {
      for (const move of world.moving()) {
        // Some moves are refused at once, and others time out.
        const isRefused = move.target === 's3' && !takes;
        if (!isRefused) world.report(move);
        else if (move.partition % 2 === 0) world.report({ ...move, ok: false, reason: 'no memory' });
      }
      world.run(500);
    };
    for (let rounds = 0; rounds < 100; rounds++) report(false);
    expect([ownedBy('s3'), ownedBy('s4')]).toEqual([0, 16]);
    for (let rounds = 0; rounds < 150; rounds++) report(true);
    expect([ownedBy('s3'), ownedBy('s4')]).toEqual([16, 16]);
  });

  it('do not happen if rebalancing is off', () => {
    const world = grown({ rebalance: false });
    world.run(5000);
    expect(world.status('s3')).toBe('joining');
    expect(world.moving()).toEqual([]);
  });
});

describe('draining', () => {
  /** Reports every move as done until there is none. */
  const finishMoves = (world: World): void => {
    for (let rounds = 0; rounds < 64 && world.moving().length > 0; rounds++) {
      for (const move of world.moving()) world.report(move);
      world.run(100);
    }
  };
  const ownedBy = ({ table }: World, nodeId: string): number =>
    table.partitions.filter(({ owners }) => table.nodes[owners[0]].nodeId === nodeId).length;

  it('starts when a storage node requests it, finishes when it owns nothing, and is cleared by its next process', () => {
    const world = new World().formed('s1', 's2');
    world.member('s1', { state: 'draining' });
    world.run(1500);
    expect(world.status('s1')).toBe('draining');
    finishMoves(world);
    expect(ownedBy(world, 's1')).toBe(0);
    expect(world.eventNames().filter((name) => name === 'NodeDrained')).toHaveLength(1);
    world.bus.deliver(SUBJECTS.leave, encodeLeave({ cluster: 'test', nodeId: 's1', incarnation: 100 }));
    world.alive.delete('s1');
    world.run(200);
    expect(world.status('s1')).toBe('left');
    world.member('s1', { incarnation: 101 });
    world.run(3000);
    finishMoves(world);
    expect(world.status('s1')).toBe('up');
    expect(ownedBy(world, 's1')).toBe(32);
  });

  it('continues with the same moves after a restart of the coordinator', () => {
    const world = new World().formed('s1', 's2');
    world.member('s1', { state: 'draining' });
    world.run(1500);
    for (const move of world.moving()) world.report(move);
    expect(world.restart()).toBeUndefined();
    world.run(3000);
    expect(world.status('s1')).toBe('draining');
    finishMoves(world);
    expect(ownedBy(world, 's1')).toBe(0);
    expect(world.eventNames()).toContain('NodeDrained');
  });

  it('does not start if no node could take over, or for other roles', () => {
    const world = new World().formed('s1', 's2');
    world.member('s1', { state: 'draining' });
    world.member('s2', { state: 'draining' });
    world.beat(world.member('g1', { role: 'gateway' }));
    world.member('g1', { role: 'gateway', state: 'draining' });
    world.run(1000);
    expect([world.status('s1'), world.status('s2'), world.status('g1')]).toEqual(['draining', 'up', 'up']);
  });
});

it('a storage node that announces another weight gets another share', () => {
  const world = new World().formed('s1', 's2');
  world.member('s1', { weight: 3 });
  world.run(1500);
  expect(world.moving().every(({ source, target }) => source === 's2' && target === 's1')).toBe(true);
  expect(world.moving().length).toBeGreaterThan(0);
});

describe('stopping', () => {
  it('waits for the write in progress, and leaves no timer and no subscription', () => {
    const world = new World().formed('s1');
    world.disk.held = true;
    world.beat(world.member('s2'));
    let stopped = false;
    world.host.stop(() => (stopped = true));
    expect(stopped).toBe(false);
    world.disk.settle();
    expect(stopped).toBe(true);
    expect(world.bus.deliver(SUBJECTS.heartbeat, new Uint8Array(0))).toBe(0);
    world.disk.held = false;
    world.time.advance(0);
    expect(world.time.pendingTimers).toBe(0);
  });
});
