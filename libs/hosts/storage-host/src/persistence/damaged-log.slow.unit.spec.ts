/** A node whose log was damaged while it was down, with and without other owners that have its data. */
import { FIRST_ID } from '#libs/data/change-feed';
import { decodeHeartbeat, type TableStore } from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { EVENT_FORMAT_VERSION, EventBatch } from '#libs/data/events';
import { groupOf } from '#libs/durability/replication';
import { utf8Bytes } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { CONSISTENCY, consistencyFlags } from '#libs/protocol/wire';
import { DEFAULT_STORE, MIB, StorageBench, SUBJECTS } from '../storage-bench.support.spec.js';
import { NODES, ReplicatedBench } from '../replication/replicated-bench.support.spec.js';

const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
const FIRST_SEGMENT = 'events/log/0000000000000001.log';
const FIRST_CHECKPOINT = 'events/checkpoint/0000000000000001.ckp';
const LOG_IS_MISSING = /^the log in the folder events is missing.*HC_PERSISTENCE_ACCEPT_LOSS=yes/;
const KEYS = Array.from({ length: 200 }, (_, i) => `key${i}`);

class Rig extends ReplicatedBench {
  constructor(healsDamage = true, store: Partial<TableStore> = {}) {
    super({ persistence: { ...PERSISTENCE, healsDamage } }, store);
  }

  removeLog(node: string): void {
    removeLog(this.bench, this.disks.get(node)!);
  }

  set(node: string, keys: readonly string[], value: string): void {
    const gateway = this.bench.gateway(node, 50 + ++gateways, `g${gateways}`);
    for (const key of keys) expect(gateway.call(['set', key, value])).toEqual(['+OK\r\n']);
    // Wait for a later log record to show that this was synced. Until then, damage counts as a torn write.
    this.wait(1_500);
    gateway.call(['set', keys[0], value]);
    this.wait(100);
  }

  /** Flips a bit in the middle of a file of the node's disk. */
  damage(node: string, path = FIRST_SEGMENT): void {
    change(this.bench, this.disks.get(node)!, path, (bytes) =>
      bytes.with(bytes.length >> 1, bytes[bytes.length >> 1] ^ 1),
    );
  }

  /** Restarts s2, the second of two owners, with a damaged log. */
  damageOneOfTwo(): void {
    this.own(['s1', 's2']);
    this.set('s1', KEYS, 'old');
    this.bench.kill('s2');
    this.damage('s2');
    this.start('s2');
  }

  notices(node: string): readonly string[] {
    return this.bench.hosts.get(node)?.notices() ?? [];
  }
}

let gateways = 0;

/** Simulates an operator who moves the folder `events` away. */
function removeLog(bench: StorageBench, disk: Disk): void {
  for (const folder of ['events', 'events/log', 'events/checkpoint']) {
    disk.list(folder, (_, names) => names.forEach((name) => disk.remove(`${folder}/${name}`, () => undefined)));
    bench.network.settle();
  }
}

function change(bench: StorageBench, disk: Disk, path: string, how: (bytes: Uint8Array) => Uint8Array): void {
  disk.readFile(path, (error, bytes) => {
    if (error !== undefined) throw error;
    disk.writeFileAtomic(path, how(bytes), (writeError) => {
      if (writeError !== undefined) throw writeError;
    });
  });
  bench.network.settle();
}

describe('a node whose log was damaged while it was down', () => {
  it('starts, and fetches all data again from the other owners', () => {
    const rig = new Rig();
    rig.set('s1', KEYS, 'old');
    rig.bench.kill('s2');
    rig.damage('s2');
    rig.set('s1', KEYS.slice(0, 50), 'new');
    rig.start('s2');
    expect(rig.bench.startErrors).toEqual([]);
    expect(rig.notices('s2')).toEqual([
      expect.stringMatching(new RegExp(`^copied anew from other owners, .*: ${FIRST_SEGMENT}: .*\\(byte [0-9]+\\)$`)),
    ]);
    rig.wait(2_000);
    expect(NODES.map((node) => rig.entries(node))).toEqual([200, 200, 200]);
    expect(rig.notices('s2')).toEqual([]);
    rig.lead('s2');
    const gateway = rig.bench.gateway('s2', 7, 'after');
    expect(gateway.call(['get', 'key3'], ['get', 'key150'])).toEqual(['$3\r\nnew\r\n', '$3\r\nold\r\n']);
    rig.bench.kill('s2');
    rig.start('s2');
    expect(rig.notices('s2')).toEqual([]);
  });

  it('has no vote on what was committed until it has resynced, even after another restart', () => {
    const rig = new Rig();
    rig.set('s1', KEYS, 'old');
    rig.bench.kill('s3');
    rig.set('s1', KEYS, 'new');
    rig.bench.kill('s1');
    rig.bench.kill('s2');
    rig.damage('s2');
    rig.start('s2');
    rig.bench.kill('s2');
    rig.start('s2');
    rig.start('s3');
    // Two of three owners are up, and the one that acknowledged "new" has lost it.
    rig.lead('s3');
    rig.wait(5_000);
    expect(rig.bench.gateway('s3', 8, 'early').call(['get', 'key3'])).not.toEqual(['$3\r\nold\r\n']);
    rig.start('s1');
    rig.lead('s1');
    rig.wait(3_000);
    expect(rig.bench.gateway('s1', 9, 'late').call(['get', 'key3'])).toEqual(['$3\r\nnew\r\n']);
    expect(NODES.map((node) => rig.entries(node))).toEqual([200, 200, 200]);
  });

  describe('and that has copied only the first partition again', () => {
    const MARK = 'damaged.log.txt';

    function partlyCopied(): Rig {
      const rig = new Rig();
      rig.set('s1', KEYS, 'old');
      for (const node of ['s2', 's3']) rig.bench.kill(node);
      for (const partition of [1, 2, 3]) rig.bench.plan(partition, { owner: 's3', epoch: 9 });
      rig.damage('s2');
      rig.start('s2');
      return rig;
    }

    function lostAfterRestart(rig: Rig): boolean[] {
      rig.bench.kill('s1');
      rig.bench.kill('s2');
      rig.start('s2');
      rig.wait(500);
      const { positions } = rig.bench.hosts.get('s2')!.nodeStores;
      return [0, 1].map((partition) => positions.isLost(groupOf(partition, 3)));
    }

    it('keeps that partition across restarts, until the log is damaged again', () => {
      const rig = partlyCopied();
      rig.wait(2_000);
      expect([...lostAfterRestart(rig), ...lostAfterRestart(rig)]).toEqual([false, true, false, true]);
      rig.damage('s2', FIRST_CHECKPOINT);
      expect(lostAfterRestart(rig)).toEqual([true, true]);
    });

    it('distrusts it after a process that ignored the list has used the folder', () => {
      const rig = partlyCopied();
      rig.wait(2_000);
      change(rig.bench, rig.disks.get('s2')!, 'generation.txt', () => utf8Bytes('999\n'));
      expect(lostAfterRestart(rig)).toEqual([true, true]);
    });

    it('replaces no other replica of it before the mark lists it', () => {
      const rig = partlyCopied();
      rig.fault = (node, _, path) => (node === 's2' && path.includes(MARK) ? 'io' : undefined);
      rig.wait(2_000);
      rig.removeLog('s3');
      rig.bench.plan(0, { owner: 's2', epoch: 10 });
      rig.start('s3');
      const snapshots = (): number => {
        rig.wait(3_000);
        return rig.bench.hosts.get('s2')!.replication!.links.links.get('s3')!.link.snapshotsBegun;
      };
      expect(snapshots()).toBe(0);
      rig.fault = () => undefined;
      expect(snapshots()).toBe(1);
    });
  });

  it('lets the other of two owners, which has all committed records, begin an epoch', () => {
    const rig = new Rig();
    rig.damageOneOfTwo();
    rig.own(['s1', 's2']);
    rig.wait(3_000);
    expect(rig.bench.gateway('s1', 10, 'two').call(['get', 'key3'])).toEqual(['$3\r\nold\r\n']);
    expect(rig.entries('s2')).toBe(200);
    expect(rig.notices('s2')).toEqual([]);
  });

  it('lets the intact owner begin an epoch also if a third owner was added before any resync', () => {
    const rig = new Rig();
    rig.damageOneOfTwo();
    for (const owner of ['s1', 's3']) {
      const epoch = 10 + (owner === 's1' ? 0 : 1);
      for (let partition = 0; partition < 4; partition++) {
        rig.bench.plan(partition, { owner, owners: ['s1', 's3', 's2'], outgoing: ['s1', 's2'], epoch });
      }
      rig.bench.publishTable();
      rig.wait(3_000);
      expect(rig.bench.gateway(owner, epoch, owner).call(['get', 'key3'])).toEqual(['$3\r\nold\r\n']);
    }
  });

  it('continues with the remaining data of partitions that no longer have another owner', () => {
    const rig = new Rig();
    rig.set('s1', KEYS, 'old');
    rig.bench.kill('s2');
    rig.damage('s2');
    rig.start('s2');
    // The other nodes are gone permanently, and an operator removes them from the cluster.
    for (const other of ['s1', 's3']) rig.bench.kill(other);
    rig.own(['s2']);
    rig.own(['s2']);
    const left = rig.entries('s2');
    expect(left).toBeGreaterThan(0);
    expect(left).toBeLessThan(200);
    const key = KEYS[0];
    expect(rig.bench.gateway('s2', 11, 'alone').call(['set', key, 'new'], ['get', key])[1]).toBe('$3\r\nnew\r\n');
    expect(rig.bench.logger.lines.some(({ message }) => message.includes('what it lacks is lost'))).toBe(true);
  });

  it('does not start, and changes nothing, if the log has a record of a later release', () => {
    const rig = new Rig();
    rig.set('s1', KEYS, 'old');
    const later = new EventBatch();
    later.partitionDropped(0);
    later.writer.buffer[4] = EVENT_FORMAT_VERSION + 1;
    rig.bench.hosts.get('s2')?.persistence?.log.record(later);
    rig.wait(100);
    rig.bench.kill('s2');
    const file = (): Uint8Array | undefined => {
      let found: Uint8Array | undefined;
      rig.disks.get('s2')?.readFile(FIRST_SEGMENT, (_, bytes) => (found = bytes));
      rig.bench.network.settle();
      return found;
    };
    const before = file();
    rig.start('s2');
    expect(rig.bench.startErrors.map(({ message }) => message)).toEqual([
      expect.stringMatching(
        /: an event record has format version 7, and this release reads 1 to 6: start the release .*Nothing was changed/,
      ),
    ]);
    expect(before).toBeDefined();
    expect(file()).toEqual(before);
  });

  it('does not start if configured to refuse, and names the damaged position', () => {
    const rig = new Rig(false);
    rig.set('s1', KEYS, 'old');
    rig.bench.kill('s2');
    rig.damage('s2');
    rig.start('s2');
    expect(rig.bench.startErrors.map(({ message }) => message)).toEqual([
      expect.stringMatching(new RegExp(`^${FIRST_SEGMENT}: .*byte [0-9]+.* Bring the file back`)),
    ]);
  });
});

describe('a node whose log was removed while it was down', () => {
  const SAFE = { consistency: 'quorum', failover: 'safe' } as const;

  /** Only s1 and s2 have "new", and all are down. */
  function withOneBehind(): Rig {
    const rig = new Rig(true, SAFE);
    rig.set('s1', KEYS, 'old');
    rig.bench.kill('s3');
    rig.set('s1', KEYS, 'new');
    rig.bench.kill('s1');
    rig.bench.kill('s2');
    return rig;
  }

  it.each([
    ['also after another restart', []],
    ['also without its seals', ['seals.bin']],
  ])('has no vote on what was committed in a safe store until it has resynced, %s', (_, alsoGone) => {
    const rig = withOneBehind();
    for (const file of alsoGone) rig.disks.get('s2')!.remove(file, () => undefined);
    rig.removeLog('s2');
    rig.start('s2');
    rig.bench.kill('s2');
    rig.start('s2');
    rig.start('s3');
    expect(rig.bench.startErrors).toEqual([]);
    rig.lead('s3');
    rig.wait(5_000);
    rig.start('s1');
    rig.lead('s1');
    rig.wait(3_000);
    expect(rig.bench.gateway('s1', 9, 'late').call(['get', 'key3'])).toEqual(['$3\r\nnew\r\n']);
    expect(NODES.map((node) => rig.entries(node))).toEqual([200, 200, 200]);
    expect(rig.notices('s2')).toEqual([]);
  });

  it('does not reply to candidates while it waits for admission with an empty folder', () => {
    const rig = withOneBehind();
    const { bench } = rig;
    rig.start('s3');
    rig.start('s2');
    const counted = bench.hosts.get('s2')!.incarnation;
    bench.kill('s2');
    bench.node('s2', { persistence: PERSISTENCE }, new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) }));
    const lead = (owner: string, epoch: number): void => {
      for (let partition = 0; partition < 4; partition++) bench.plan(partition, { owner, epoch });
      bench.publishTable((nodeId) => (nodeId === 's2' ? counted : bench.hosts.get(nodeId)!.incarnation));
      rig.wait(5_000);
    };
    lead('s3', 10);
    bench.kill('s2');
    rig.start('s1');
    lead('s1', 11);
    expect(bench.gateway('s1', 9, 'late').call(['get', 'key3'])).toEqual(['$3\r\nnew\r\n']);
  });

  it('starts empty only with the override if it has never had co-owners, although a safe store asks for them', () => {
    const bench = new StorageBench();
    bench.stores = [{ ...DEFAULT_STORE, ...SAFE, replicas: 3 }];
    const disk = new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) });
    const start = (acceptsLoss = false): void => {
      bench.node('s1', { persistence: { ...PERSISTENCE, acceptsLoss } }, disk);
      bench.publishTable();
    };
    start();
    bench.kill('s1');
    removeLog(bench, disk);
    for (let i = 0; i < 2; i++) {
      bench.node('s1', { persistence: PERSISTENCE }, disk);
      expect(bench.startErrors.pop()?.message).toMatch(LOG_IS_MISSING);
    }
    start(true);
    expect(bench.gateway('s1').call(['set', 'a', '1'], ['get', 'a'])).toEqual(['+OK\r\n', '$1\r\n1\r\n']);
    bench.time.advance(2_000);
    expect(bench.hosts.get('s1')?.notices()).toEqual([]);
    bench.kill('s1');
    start();
    expect(bench.gateway('s1', 2, 'later').call(['get', 'a'])).toEqual(['$1\r\n1\r\n']);
  });

  it('refuses to start if one of its stores has a single replica', () => {
    const rig = new Rig();
    rig.bench.stores = [...rig.bench.stores, { ...DEFAULT_STORE, id: 1, name: 'single', replicas: 1 }];
    rig.bench.publishTable();
    rig.wait(1_000);
    rig.bench.kill('s2');
    rig.removeLog('s2');
    rig.bench.node('s2', { persistence: PERSISTENCE }, rig.disks.get('s2'));
    expect(rig.bench.startErrors.pop()?.message).toMatch(LOG_IS_MISSING);
  });

  describe('in an available store', () => {
    const takeovers = (rig: Rig): number =>
      rig.bench.logger.lines.filter(({ message }) => message.includes('without a majority of intact owners')).length;
    const call = (rig: Rig, node: string, ...commands: string[][]): string[] =>
      rig.bench.gateway(node, 50 + ++gateways, `g${gateways}`).call(...commands);

    /** s1 and s2 acknowledge writes at QUORUM that s3 misses. Then s1 stays down, and s2 starts twice without its log. */
    function withOnlyCopyDown(): Rig {
      const rig = new Rig();
      const { bench } = rig;
      rig.set('s1', ['key'], 'old');
      bench.kill('s3');
      const flags = consistencyFlags(CONSISTENCY.quorum);
      const writes = [
        { command: ['set', 'key', 'new'], flags },
        { command: ['sadd', 'set', 'x'], flags },
      ];
      expect(bench.gateway('s1', 7, 'writer').call(...writes)).toEqual(['+OK\r\n', ':1\r\n']);
      bench.kill('s1');
      bench.down.add('s1');
      bench.kill('s2');
      rig.removeLog('s2');
      rig.start('s2');
      bench.kill('s2');
      rig.start('s2');
      rig.start('s3');
      return rig;
    }

    function returnOfS1(rig: Rig, primary: string): void {
      rig.bench.down.delete('s1');
      rig.start('s1');
      rig.lead(primary);
      rig.wait(3_000);
    }

    it.each(['s2', 's3'])('makes %s wait for the owner that has the acknowledged writes', (candidate) => {
      const rig = withOnlyCopyDown();
      rig.lead(candidate);
      rig.wait(5_000);
      returnOfS1(rig, candidate);
      expect(call(rig, candidate, ['get', 'key'], ['scard', 'set'])).toEqual(['$3\r\nnew\r\n', ':1\r\n']);
      expect(NODES.map((node) => rig.entries(node))).toEqual([2, 2, 2]);
      expect(takeovers(rig)).toBe(0);
    });

    it('lets the others take over after that wait, with a warning, and the writes are resolved later', () => {
      const rig = withOnlyCopyDown();
      rig.lead('s3');
      rig.wait(16_000);
      expect(call(rig, 's3', ['get', 'key'])).toEqual(['$3\r\nold\r\n']);
      returnOfS1(rig, 's3');
      expect(call(rig, 's3', ['get', 'key'])).toEqual(['$3\r\nnew\r\n']);
      expect(takeovers(rig)).toBe(1);
    });

    it('leads with nothing if no other owner returns', () => {
      const rig = withOnlyCopyDown();
      rig.bench.listCoordinator();
      rig.bench.kill('s3');
      rig.bench.down.add('s3');
      rig.lead('s2');
      rig.wait(16_000);
      expect(call(rig, 's2', ['get', 'key'], ['set', 'key', 'x'])).toEqual(['$-1\r\n', '+OK\r\n']);
      expect(takeovers(rig)).toBe(1);
    });

    it('counts again once it has caught up', () => {
      const rig = withOnlyCopyDown();
      returnOfS1(rig, 's1');
      rig.bench.kill('s1');
      rig.bench.down.add('s1');
      rig.lead('s3');
      rig.wait(1_000);
      expect(call(rig, 's3', ['get', 'key'])).toEqual(['$3\r\nnew\r\n']);
      expect(takeovers(rig)).toBe(0);
    });
  });

  it('starts empty and warns if its stores prefer availability, even if all other nodes do too', () => {
    const rig = new Rig();
    rig.set('s1', KEYS, 'old');
    for (const node of NODES) rig.bench.kill(node);
    for (const node of NODES) rig.removeLog(node);
    for (const node of NODES) rig.start(node);
    rig.lead('s2');
    expect(rig.bench.gateway('s2', 9, 'late').call(['get', 'key3'])).toEqual(['$-1\r\n']);
    expect(rig.bench.logger.lines.filter(({ message }) => message.startsWith('the log is gone'))).toHaveLength(3);
  });

  it.each([
    ['hides that its folder is empty if its stores prefer availability', {}, undefined],
    ['does not hide that its folder is empty if other nodes rely on it for a safe store', SAFE, ''],
  ])('if it accepts the loss, %s', (_, store, keptClusterId) => {
    const rig = new Rig(true, store);
    const { bench } = rig;
    bench.kill('s2');
    const disk = new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) });
    bench.node('s2', { persistence: { ...PERSISTENCE, acceptsLoss: true } }, disk);
    bench.publishTable();
    rig.wait(2_000);
    const heartbeats = bench.network.payloadsOf(SUBJECTS.heartbeat).map(decodeHeartbeat);
    expect(heartbeats.findLast(({ nodeId }) => nodeId === 's2')?.keptClusterId).toBe(keptClusterId);
  });
});

describe('a sole owner whose log was damaged while it was down', () => {
  const persistence = { ...PERSISTENCE, acceptsLoss: false };
  const warnings = (bench: StorageBench): string[] =>
    bench.logger.lines.filter(({ level }) => level === 'WARN').map(({ message }) => message);

  /**
   * Writes some keys that are known to be synced, and more that are synced only if the node idles before it is killed.
   */
  function written(
    restMs = 0,
    ...last: readonly string[][]
  ): { readonly bench: StorageBench; readonly disk: MemoryDisk } {
    const bench = new StorageBench();
    const disk = new MemoryDisk({ runLater: (turn) => bench.time.endOfTurn(turn) });
    bench.node('s1', { persistence }, disk);
    bench.publishTable();
    const gateway = bench.gateway('s1', 1, 'g1');
    for (const key of KEYS) {
      gateway.call(['set', key, '1']);
      bench.time.advance(20);
    }
    if (last.length > 0) gateway.call(...last);
    bench.time.advance(restMs);
    bench.kill('s1');
    return { bench, disk };
  }

  /** Writes the same keys to a log and to a checkpoint, and damages the checkpoint. */
  function checkpointed(): { readonly bench: StorageBench; readonly disk: MemoryDisk } {
    const { bench, disk } = written(1_000, ['hc.checkpoint']);
    change(bench, disk, FIRST_CHECKPOINT, (bytes) => bytes.with(bytes.length >> 2, bytes[bytes.length >> 2] ^ 1));
    return { bench, disk };
  }

  const damage = (bench: StorageBench, disk: MemoryDisk, at: number): void =>
    change(bench, disk, FIRST_SEGMENT, (bytes) => {
      const place = Math.floor(at * bytes.length);
      return bytes.with(place, bytes[place] ^ 1);
    });

  it('refuses to start and names the override, with which it continues with the remaining data', () => {
    const { bench, disk } = written();
    damage(bench, disk, 0.5);
    bench.node('s1', { persistence }, disk);
    expect(bench.startErrors.pop()?.message).toContain('start once with HC_PERSISTENCE_ACCEPT_LOSS=yes');
    bench.node('s1', { persistence: { ...persistence, acceptsLoss: true } }, disk);
    expect(bench.startErrors).toEqual([]);
    expect(warnings(bench)).toEqual([expect.stringMatching(/log is damaged.*[0-9]+ bytes.*set aside as .*\.damaged/)]);
    bench.kill('s1');
    bench.node('s1', { persistence }, disk);
    expect(bench.startErrors).toEqual([]);
  });

  it.each([
    ['after accepted damage', 0.5],
    ['after the last sync', 0.95],
  ])('notifies feed readers that changes were lost %s, even after further restarts', (_, place) => {
    const { bench, disk } = written();
    damage(bench, disk, place);
    const isLogged = (acceptsLoss: boolean): boolean => {
      const host = bench.node('s1', { persistence: { ...persistence, acceptsLoss } }, disk);
      bench.kill('s1');
      return host.persistence?.foreign.spans.earlierOwners(FIRST_ID).some(({ nodeId }) => nodeId === '') ?? false;
    };
    expect([isLogged(true), isLogged(false), isLogged(false)]).toEqual([true, true, true]);
  });

  it('starts if the damage is after the last sync, and warns about the lost data', () => {
    const { bench, disk } = written();
    damage(bench, disk, 0.95);
    bench.node('s1', { persistence }, disk);
    expect(bench.startErrors).toEqual([]);
    expect(warnings(bench)).toEqual([expect.stringMatching(/log is damaged.*set aside as .*\.damaged/)]);
  });

  it('also refuses to start if the log has been idle since the damaged part was synced', () => {
    const { bench, disk } = written(3_000);
    damage(bench, disk, 0.95);
    bench.node('s1', { persistence }, disk);
    expect(bench.startErrors.pop()?.message).toContain(FIRST_SEGMENT);
  });

  it('starts with a warning if a checkpoint is damaged and the log has all its data', () => {
    const { bench, disk } = checkpointed();
    bench.node('s1', { persistence }, disk);
    expect(bench.startErrors).toEqual([]);
    expect(warnings(bench)).toEqual([
      `a checkpoint could not be used, and was set aside as ${FIRST_CHECKPOINT}.damaged: the log was read from its beginning instead`,
    ]);
    bench.kill('s1');
    bench.node('s1', { persistence }, disk);
    expect(warnings(bench)).toHaveLength(1);
  });

  it('warns that a damaged checkpoint is lost if nothing else has its data', () => {
    const { bench, disk } = checkpointed();
    disk.remove(FIRST_SEGMENT, () => undefined);
    bench.network.settle();
    bench.node('s1', { persistence: { ...persistence, acceptsLoss: true } }, disk);
    expect(bench.startErrors).toEqual([]);
    expect(warnings(bench)).toContainEqual(
      expect.stringMatching(/checkpoint.*\.ckp\.damaged: what it held is lost here$/),
    );
  });

  it('starts without a warning if the last write was torn', () => {
    const { bench, disk } = written();
    change(bench, disk, FIRST_SEGMENT, (bytes) => bytes.subarray(0, -3));
    bench.node('s1', { persistence }, disk);
    expect([bench.startErrors, warnings(bench)]).toEqual([[], []]);
  });
});
