/** A storage node with persistence: restarts, disk failures, and partitions that move in and out. */
import { encodeClusterTable, storeFromPreset } from '#libs/control/cluster';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { EventBatch } from '#libs/data/events';
import { errorText } from '#libs/foundation/kernel';
import type { DiskErrorCode } from '#libs/foundation/ports';
import type { PersistenceOptions } from '../context/options.js';
import { PRESSURE_LEVELS } from '../context/pressure-levels.js';
import { DEFAULT_STORE, MIB, StorageBench, SUBJECTS } from '../storage-bench.support.spec.js';

const PERSISTENCE = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
const REFUSED = `-${errorText('LOG_REFUSES')}\r\n`;
const HOUR_MS = 3_600_000;
const UNKNOWN = `-${errorText('LOG_FAILED')}\r\n`;

/** One node and its disk, which completes operations in the bench's turns. Processes end abruptly. */
class Rig {
  readonly bench: StorageBench;
  fault: (operation: string, path: string) => DiskErrorCode | undefined = () => undefined;
  /** Disk completions that a test delays. */
  readonly held: (() => void)[] = [];
  isHolding = false;
  readonly disk: MemoryDisk;

  constructor(
    readonly settings: Partial<PersistenceOptions> = {},
    partitionCount = 4,
  ) {
    this.bench = new StorageBench(partitionCount);
    this.disk = this.diskOf();
    this.start();
    this.bench.publishTable();
  }

  diskOf(): MemoryDisk {
    return new MemoryDisk({
      runLater: (turn) => {
        if (this.isHolding) this.held.push(turn);
        else this.bench.time.endOfTurn(turn);
      },
      fault: (operation, path) => this.fault(operation, path),
    });
  }

  start(nodeId = 's1', disk = this.disk) {
    return this.bench.node(nodeId, { persistence: { ...PERSISTENCE, ...this.settings } }, disk);
  }

  /** Replaces the node's process, with a new epoch as the coordinator would assign. */
  restart(): void {
    this.bench.hosts.get('s1')?.stop(() => undefined);
    this.bench.network.settle();
    this.kill();
  }

  kill(): void {
    this.bench.kill('s1');
    this.start();
    this.bench.partitions.forEach((each) => each.owner === 's1' && each.epoch++);
    this.bench.publishTable();
  }

  call(...commands: readonly (readonly string[])[]): string[] {
    return this.bench.gateway('s1', 100 + this.bench.tableVersion, `g${++gateways}`).call(...commands);
  }

  release(): void {
    this.isHolding = false;
    for (const turn of this.held.splice(0)) turn();
    this.bench.network.settle();
  }
}

let gateways = 0;
const get = (key: string): readonly string[] => ['get', key];
const text = (value: string): string => `$${value.length}\r\n${value}\r\n`;

describe('a storage node with persistence', () => {
  it('reports nothing as durable once its log is closed', () => {
    const host = new Rig().bench.hosts.get('s1');
    host?.stop(() => undefined);
    const log = host?.persistence?.log;
    const promised: string[] = [];
    log?.reply({ send: () => promised.push('reply') }, new Uint8Array(1));
    log?.acknowledge({ send: () => promised.push('acknowledgement') }, new Uint8Array(1));
    log?.record(new EventBatch());
    log?.whenDurable(() => promised.push('durable'));
    expect(promised).toEqual([]);
  });

  it('reports its progress in reading the log, with warnings once that is slow', () => {
    const rig = new Rig();
    for (let i = 0; i < 12; i++) rig.call(['set', 'k', 'v'.repeat(MIB / 2)]);
    rig.isHolding = true;
    rig.kill();
    const levels = () =>
      rig.bench.logger.lines.filter(({ fields }) => fields?.details?.doneBytes !== undefined).map(({ level }) => level);
    for (let step = 0; step < 200 && rig.held.length > 0; step++) {
      rig.bench.time.advance(levels().length === 0 ? 100 : 10_000);
      for (const turn of rig.held.splice(0)) turn();
      rig.bench.network.settle();
    }
    expect([...new Set(levels())]).toEqual(['INFO', 'WARN']);
  });

  it('restores a full store without eviction within its limit', () => {
    const rig = new Rig({}, 256);
    rig.bench.stores = [{ ...DEFAULT_STORE, memoryLimitBytes: 2 * MIB, policy: 'noeviction' }];
    rig.bench.publishTable();
    const used = (): number => rig.bench.hosts.get('s1')?.stores.get(0)?.engine.usedBytes ?? 0;
    const fill = (name: string): void => {
      for (let i = 0; i < 20_000; i += 500) {
        rig.call(...Array.from({ length: 500 }, (_, at) => ['set', `${name}${i + at}`, 'x'.repeat((i + at) % 190)]));
      }
    };
    fill('first');
    rig.call(...Array.from({ length: 4_000 }, (_, i) => ['del', `first${i * 3}`]));
    fill('then');
    rig.kill();
    rig.bench.time.advance(3_000);
    rig.bench.network.settle();
    expect(used()).toBeGreaterThan(1.95 * MIB);
    expect(used()).toBeLessThanOrEqual(2 * MIB);
  });

  it('restores all entries that fit after its limit was raised at runtime', () => {
    const rig = new Rig();
    const { bench } = rig;
    bench.onProcess = (host) => {
      const { memory } = host.nodeStores;
      host.onNewTable = ({ settings }) => memory.configure(Number(settings[0]?.value ?? 2 * MIB), PRESSURE_LEVELS);
      memory.configure(2 * MIB, PRESSURE_LEVELS);
    };
    bench.settings = [{ path: 'memory.node_limit', value: String(16 * MIB) }];
    bench.stores = [{ ...DEFAULT_STORE, memoryLimitBytes: 0, policy: 'noeviction' }];
    rig.kill();
    const keys = Array.from({ length: 4_000 }, (_, i) => `key${i}`);
    rig.call(...keys.map((key) => ['set', key, 'x'.repeat(1_000)]));
    rig.kill();
    expect(bench.hosts.get('s1')?.stores.get(0)?.engine.stats().entries).toBe(keys.length);
    expect(bench.logger.lines.filter(({ level }) => level === 'WARN' || level === 'ERROR')).toEqual([]);
  });

  it('restores its entries after its process was killed', () => {
    const rig = new Rig();
    rig.bench.stores = [DEFAULT_STORE, { ...DEFAULT_STORE, id: 1, name: 'other' }];
    rig.bench.publishTable();
    const keys = Array.from({ length: 300 }, (_, i) => `key${i}`);
    rig.call(...keys.map((key) => ['set', key, `value of ${key}`]));
    rig.call(
      ['del', 'key1'],
      ['set', 'key2', 'new', 'PX', '50000'],
      ['append', 'key3', ' and more'],
      ['persist', 'key2'],
    );
    rig.call(['expire', 'key4', '100'], ['getdel', 'key5'], ['incr', 'counter'], ['incr', 'counter']);
    const gateway = rig.bench.gateway('s1', 7, 'other');
    gateway.call({ command: ['set', 'a', '1'], store: 1 }, { command: ['set', 'b', '2'], database: 5 });
    rig.kill();
    expect(rig.call(...['key0', 'key1', 'key2', 'key3', 'key5', 'counter'].map(get))).toEqual([
      text('value of key0'),
      '$-1\r\n',
      text('new'),
      text('value of key3 and more'),
      '$-1\r\n',
      text('2'),
    ]);
    expect(rig.call(['ttl', 'key2'], ['ttl', 'key4'], ['ttl', 'key6'])).toEqual([':-1\r\n', ':100\r\n', ':-1\r\n']);
    const again = rig.bench.gateway('s1', 8, 'again');
    const epoch = 2;
    expect(
      again.call({ command: ['get', 'a'], store: 1, epoch }, { command: ['get', 'b'], database: 5, epoch }),
    ).toEqual([text('1'), text('2')]);
    expect(rig.bench.hosts.get('s1')?.stores.get(0)?.engine.stats().entries).toBe(300);
  });

  it('does not warn about log records of a store that was dropped', () => {
    const rig = new Rig();
    const { logger } = rig.bench;
    rig.bench.stores = [DEFAULT_STORE, { ...DEFAULT_STORE, id: 1, name: 'other' }];
    rig.bench.publishTable();
    rig.bench.gateway('s1', 7, 'other').call({ command: ['set', 'a', '1'], store: 1 });
    rig.bench.stores = [DEFAULT_STORE];
    rig.bench.publishTable();
    rig.call(['set', 'b', '2']);
    rig.kill();
    expect(rig.call(get('b'))).toEqual([text('2')]);
    const [{ fields }] = logger.matching(/^the log was read/);
    expect(fields?.details).toMatchObject({ ofDroppedStores: 1 });
    expect(logger.lines.filter(({ level }) => level === 'WARN')).toEqual([]);
  });

  it('restores its entries after it was stopped, and again after a second restart', () => {
    const rig = new Rig();
    rig.call(['set', 'a', '1'], ['set', 'b', '1']);
    rig.restart();
    rig.call(['set', 'b', '2'], ['flushdb'], ['set', 'c', '3']);
    rig.restart();
    expect(rig.call(get('c'))).toEqual([text('3')]);
  });

  it('does not revive expired entries', () => {
    const rig = new Rig();
    rig.call(['set', 'short', '1', 'PX', '1000'], ['set', 'long', '1', 'PX', '100000']);
    rig.bench.time.advance(5_000);
    rig.kill();
    expect(rig.call(get('short'), get('long'))).toEqual(['$-1\r\n', text('1')]);
  });

  it.each([
    ['its log', false],
    ['only a checkpoint', true],
  ])('does not go back in time if its clock was set back while it was down and %s is left', (_, isLogLost) => {
    const rig = new Rig({ acceptsLoss: true });
    const { time } = rig.bench;
    time.wallOffsetMs = HOUR_MS;
    rig.call(['set', 'short', '1', 'PX', '10000'], ['set', 'long', '1', 'PX', '100000'], ['hc.checkpoint']);
    time.advance(2_000);
    time.wallOffsetMs = 0;
    rig.bench.kill('s1');
    if (isLogLost) rig.disk.remove('events/log/0000000000000001.log', (error) => expect(error).toBeUndefined());
    rig.bench.network.settle();
    rig.kill();
    expect(rig.call(get('short'), get('long'))).toEqual([text('1'), text('1')]);
    time.advance(12_000);
    expect(rig.call(get('short'), get('long'))).toEqual(['$-1\r\n', text('1')]);
  });

  it('takes checkpoints, which shorten its log and contain all its data', () => {
    const rig = new Rig({ checkpointBytes: 256 * 1024 });
    const value = 'x'.repeat(1000);
    for (let round = 0; round < 12; round++) {
      rig.call(...Array.from({ length: 100 }, (_, i) => ['set', `key${i}`, `${round}${value}`]));
      rig.call(['del', `key${round}`]);
      rig.bench.time.advance(200);
    }
    rig.bench.time.advance(1_000);
    expect(rig.disk.usedBytes).toBeLessThan(1_000_000);
    rig.call(['set', 'last', '1']);
    rig.kill();
    expect(rig.call(get('key11'), get('key12'), get('last'))).toEqual(['$-1\r\n', text(`11${value}`), text('1')]);
    expect(rig.bench.hosts.get('s1')?.stores.get(0)?.engine.stats().entries).toBe(100);
    // A checkpoint of recovered data must work too.
    for (let round = 0; round < 6; round++) {
      rig.call(...Array.from({ length: 100 }, (_, i) => ['set', `more${i}`, `${round}${value}`]));
      rig.bench.time.advance(1_000);
    }
    rig.kill();
    expect(rig.call(get('key12'), get('more99'), get('last'))).toEqual([
      text(`11${value}`),
      text(`5${value}`),
      text('1'),
    ]);
  });

  it('takes a checkpoint on request, one at a time, and reports its time', () => {
    const rig = new Rig();
    rig.call(['set', 'a', '1']);
    const [startedAt] = rig.call(['hc.lastcheckpoint']);
    rig.bench.time.advance(5_000);
    expect(rig.call(['hc.checkpoint'], ['hc.checkpoint'], ['hc.lastcheckpoint'])).toEqual([
      ':1\r\n',
      ':0\r\n',
      startedAt,
    ]);
    rig.bench.time.advance(1_000);
    const [savedAt] = rig.call(['hc.lastcheckpoint']);
    expect(Number(savedAt.slice(1)) - Number(startedAt.slice(1))).toBeGreaterThanOrEqual(5);
    expect(rig.bench.hosts.get('s1')?.persistence?.log.report?.checkpoints).toBe(1);
    rig.call(['set', 'b', '2']);
    rig.kill();
    expect(rig.call(get('a'), get('b'), ['hc.checkpoint'])).toEqual([text('1'), text('2'), ':1\r\n']);
  });

  it('replies only once the log has the changes that the reply depends on, also for reads', () => {
    const rig = new Rig();
    const gateway = rig.bench.gateway('s1', 9, 'slow');
    rig.isHolding = true;
    expect(gateway.call(['set', 'a', '1'])).toEqual([]);
    expect(gateway.call(['get', 'a'])).toEqual([]);
    rig.release();
    expect(gateway.replies.map(({ text: reply }) => reply)).toEqual(['+OK\r\n', text('1')]);
  });

  it('refuses writes while its disk is full, serves reads, and resumes once there is space', () => {
    const rig = new Rig();
    rig.call(['set', 'before', '1'], ['set', 'fleeting', '1', 'PX', '60']);
    rig.fault = (operation, path) => (operation === 'append' && path.endsWith('.log') ? 'no-space' : undefined);
    expect(rig.call(['set', 'during', '1'])).toEqual([UNKNOWN]);
    expect(rig.call(['set', 'refused', '1'], get('before'), ['del', 'before'])).toEqual([REFUSED, text('1'), REFUSED]);
    expect(rig.bench.hosts.get('s1')?.notices()).toEqual([errorText('LOG_REFUSES')]);
    rig.bench.time.advance(100);
    expect(rig.call(get('fleeting'), get('before'))).toEqual(['$-1\r\n', text('1')]);
    rig.fault = () => undefined;
    rig.bench.time.advance(20_000);
    expect(rig.call(['set', 'after', '1'])).toEqual(['+OK\r\n']);
    expect(rig.bench.hosts.get('s1')?.notices()).toEqual([]);
    rig.kill();
    expect(rig.call(get('before'), get('refused'), get('after'), get('fleeting'))).toEqual([
      text('1'),
      '$-1\r\n',
      text('1'),
      '$-1\r\n',
    ]);
  });

  it('starts on a full disk, serves reads, refuses writes, and resumes once there is space', () => {
    const rig = new Rig();
    rig.call(['set', 'before', '1']);
    const needsSpace = ['append', 'writeFileAtomic'];
    rig.fault = (operation) => (needsSpace.includes(operation) ? 'no-space' : undefined);
    rig.kill();
    expect(rig.bench.startErrors).toEqual([]);
    expect(rig.call(get('before'), ['set', 'refused', '1'])).toEqual([text('1'), REFUSED]);
    expect(rig.bench.hosts.get('s1')?.notices()).toEqual([errorText('LOG_REFUSES')]);
    rig.fault = () => undefined;
    rig.bench.time.advance(20_000);
    expect(rig.call(['set', 'after', '1'])).toEqual(['+OK\r\n']);
    rig.kill();
    expect(rig.call(get('before'), get('refused'), get('after'))).toEqual([text('1'), '$-1\r\n', text('1')]);
  });

  it('uses a sync policy that was changed at runtime, right from startup', () => {
    const rig = new Rig({ sync: 'no' });
    // Like the real service, apply each changed setting once.
    rig.bench.onProcess = (host) => {
      host.onNewTable = () => {
        host.setSyncPolicy('always');
        host.onNewTable = () => undefined;
      };
    };
    rig.kill();
    const syncs = (): number => rig.bench.hosts.get('s1')?.persistence?.log.report?.syncs ?? 0;
    const before = syncs();
    rig.call(['set', 'a', '1']);
    expect(syncs()).toBeGreaterThan(before);
  });

  it('acknowledges nothing that a failed sync may have lost, and repairs its log', () => {
    const rig = new Rig({ sync: 'always' });
    rig.call(['set', 'before', '1']);
    rig.fault = (operation, path) => (operation === 'sync' && path.endsWith('.log') ? 'io' : undefined);
    expect(rig.call(['set', 'during', '1'])).toEqual([UNKNOWN]);
    expect(rig.call(['set', 'refused', '1'])).toEqual([REFUSED]);
    rig.fault = () => undefined;
    rig.bench.time.advance(30_000);
    expect(rig.call(['set', 'after', '1'])).toEqual(['+OK\r\n']);
    rig.kill();
    expect(rig.call(get('before'), get('after'))).toEqual([text('1'), text('1')]);
  });

  it('keeps a partition that has moved here, and drops one that has moved away', () => {
    const rig = new Rig();
    const disk2 = rig.diskOf();
    rig.start('s2', disk2);
    rig.bench.publishTable();
    const key = rig.bench.keyIn(2);
    rig.call(['set', key, '1'], ['set', rig.bench.keyIn(1), '1']);
    rig.bench.plan(2, { movingTo: 's2', moveId: 10 });
    rig.bench.publishTable();
    rig.bench.plan(2, { owner: 's2', epoch: 2, movingTo: undefined });
    rig.bench.publishTable();
    rig.bench.kill('s2');
    rig.start('s2', disk2);
    rig.bench.plan(2, { epoch: 3 });
    rig.kill();
    const gateway = rig.bench.gateway('s2', 5, 'two');
    expect(gateway.call({ command: ['get', key], epoch: 3 })).toEqual([text('1')]);
    expect(rig.bench.hosts.get('s1')?.stores.get(0)?.engine.count(2)).toBe(0);
    expect(rig.bench.hosts.get('s1')?.stores.get(0)?.engine.count(1)).toBe(1);
  });

  it.each([
    ['was changed', ['set', 'KEY', 'new'], text('new')],
    ['was deleted', ['del', 'KEY'], '$-1\r\n'],
  ])(
    'restores an entry that moved here and then %s, with a checkpoint from the middle of its log',
    (_, change, expected) => {
      const rig = new Rig();
      const disk2 = rig.diskOf();
      rig.start('s2', disk2);
      rig.bench.publishTable();
      const key = rig.bench.keyIn(2);
      rig.call(['set', key, 'old']);
      rig.bench.plan(2, { movingTo: 's2', moveId: 10 });
      rig.bench.publishTable();
      rig.bench.plan(2, { owner: 's2', epoch: 2, movingTo: undefined });
      rig.bench.publishTable();
      rig.bench.gateway('s2', 4, 'one').call({ command: change.map((part) => part.replace('KEY', key)), epoch: 2 });
      rig.bench.hosts.get('s2')?.persistence?.log.checkpoints.request();
      rig.bench.time.advance(1_000);
      rig.bench.kill('s2');
      rig.start('s2', disk2);
      rig.bench.plan(2, { epoch: 3 });
      rig.bench.publishTable();
      expect(rig.bench.gateway('s2', 5, 'two').call({ command: ['get', key], epoch: 3 })).toEqual([expected]);
    },
  );

  it('restores all of a partition that moved here during a checkpoint', () => {
    const rig = new Rig({ segmentBytes: 64 * 1024 });
    const disk2 = rig.diskOf();
    rig.bench.kill('s1');
    const options = { moveChunkBytes: 8 * 1024, moveBytesPerSecond: 64 * 1024 };
    rig.bench.node('s1', options);
    const target = rig.start('s2', disk2);
    rig.bench.partitions.forEach((each) => each.epoch++);
    rig.bench.publishTable();
    const keys = Array.from({ length: 1_000 }, (_, i) => `key${i}`).filter((key) => rig.bench.partitionOf(key) === 2);
    rig.call(...keys.map((key) => ['set', key, 'x'.repeat(1_000)]));
    rig.bench.plan(2, { movingTo: 's2', moveId: 10 });
    rig.bench.publishTable();
    const count = (): number => rig.bench.hosts.get('s2')?.stores.get(0)?.engine.count(2) ?? 0;
    while (count() < keys.length / 2) rig.bench.time.advance(100);
    target.persistence?.log.checkpoints.request();
    while (target.persistence?.log.report?.checkpoints === 0) rig.bench.time.advance(10);
    expect(count()).toBeLessThan(keys.length);
    while (count() < keys.length) rig.bench.time.advance(100);
    rig.bench.time.advance(1_000);
    rig.bench.plan(2, { owner: 's2', epoch: 3, movingTo: undefined });
    rig.bench.publishTable();
    rig.bench.kill('s2');
    rig.start('s2', disk2);
    rig.bench.plan(2, { epoch: 4 });
    rig.bench.publishTable();
    expect(count()).toBe(keys.length);
  });

  it('restores writes made after its cluster was recreated, whose epochs restart at 1', () => {
    const rig = new Rig({ acceptsLoss: true });
    const key = rig.bench.keyIn(2);
    const call = (...command: readonly string[]): string[] => {
      const { epoch } = rig.bench.partitions[2];
      return rig.bench.gateway('s1', 200 + rig.bench.tableVersion, `n${++gateways}`).call({ command, epoch });
    };
    for (let times = 0; times < 3; times++) rig.kill();
    expect(call('set', key, 'before')).toEqual(['+OK\r\n']);
    rig.bench.hosts.get('s1')?.persistence?.log.checkpoints.request();
    rig.bench.time.advance(1_000);
    rig.bench.kill('s1');
    rig.start();
    for (const partition of rig.bench.partitions) partition.epoch = 1;
    rig.bench.publishTable();
    expect(call('set', key, 'after')).toEqual(['+OK\r\n']);
    rig.kill();
    expect(call('get', key)).toEqual([text('after')]);
  });

  it('waits for a table that lists its process before it decides which partitions to keep', () => {
    const rig = new Rig();
    const key = rig.bench.keyIn(2);
    rig.call(['set', key, '1']);
    rig.bench.kill('s1');
    const host = rig.start();
    rig.bench.publishTable(() => 1);
    expect(host.stores.get(0)?.engine.count(2)).toBe(1);
    rig.bench.partitions[2].epoch++;
    rig.bench.publishTable();
    expect(rig.call(get(key))).toEqual([text('1')]);
  });

  it("saves a new store's definition before its first change", () => {
    const rig = new Rig();
    rig.isHolding = true;
    rig.bench.stores = [DEFAULT_STORE, { id: 5, ...storeFromPreset('session', { name: 'sessions' }) }];
    rig.bench.publishTable();
    expect(rig.bench.hosts.get('s1')?.stores.has(5)).toBe(false);
    rig.bench.stores = [...rig.bench.stores, { ...DEFAULT_STORE, id: 6, name: 'third' }];
    rig.bench.publishTable();
    rig.release();
    expect([...(rig.bench.hosts.get('s1')?.stores.keys() ?? [])]).toEqual([0, 5, 6]);
    rig.bench.gateway('s1', 7, 'six').call({ command: ['set', 'a', '1'], store: 6 });
    rig.kill();
    const again = rig.bench.gateway('s1', 8, 'again');
    expect(again.call({ command: ['get', 'a'], store: 6, epoch: 2 })).toEqual([text('1')]);
  });

  it('keeps a new store if a restarted coordinator first offers a table from before it', () => {
    const rig = new Rig();
    const { bench } = rig;
    const older = encodeClusterTable(bench.makeTable());
    bench.stores = [DEFAULT_STORE, { ...DEFAULT_STORE, id: 6, name: 'new' }];
    bench.publishTable();
    bench.gateway('s1', 7, 'six').call({ command: ['set', 'a', '1'], store: 6 });
    bench.kill('s1');
    rig.start();
    bench.network.settle();
    bench.coordinator.publish(SUBJECTS.table, older);
    bench.network.settle();
    bench.partitions.forEach((each) => each.epoch++);
    bench.publishTable();
    expect(bench.gateway('s1', 8, 'again').call({ command: ['get', 'a'], store: 6 })).toEqual([text('1')]);
  });

  it("retries saving a new store's definition after a disk failure", () => {
    const rig = new Rig();
    rig.fault = (_, path) => (path === 'stores.table' ? 'no-space' : undefined);
    rig.bench.stores = [DEFAULT_STORE, { ...DEFAULT_STORE, id: 1, name: 'other' }];
    rig.bench.publishTable();
    rig.bench.time.advance(5_000);
    rig.fault = () => undefined;
    rig.bench.gateway('s1', 7, 'one').call({ command: ['set', 'a', '1'], store: 1 });
    rig.bench.time.advance(10_000);
    rig.kill();
    const again = rig.bench.gateway('s1', 8, 'again');
    expect(again.call({ command: ['get', 'a'], store: 1, epoch: 2 })).toEqual([text('1')]);
    expect(rig.bench.logger.matching(/^the table of stores could not be saved/)).toHaveLength(1);
  });

  it('does not start with an unreadable table, or with a log and no table', () => {
    const rig = new Rig();
    rig.call(['set', 'a', '1']);
    const start = (change: (bytes: Uint8Array) => Uint8Array | undefined): string | undefined => {
      let bytes: Uint8Array = new Uint8Array(0);
      rig.disk.readFile('stores.table', (_, value) => (bytes = value));
      rig.bench.network.settle();
      const changed = change(bytes.slice());
      if (changed === undefined) rig.disk.remove('stores.table', () => undefined);
      else rig.disk.writeFileAtomic('stores.table', changed, () => undefined);
      rig.bench.network.settle();
      rig.bench.kill('s1');
      rig.start();
      return rig.bench.startErrors.pop()?.message;
    };
    expect(start((bytes) => bytes.with(9, bytes[9] ^ 1))).toMatch(
      /^stores\.table .* its checksum differs\. Bring the file back .*, or move it and the folder events away/,
    );
    expect(start(() => undefined)).toMatch(
      /^stores\.table is missing .*\. Bring the file back .*, or move the folder events away/,
    );
  });
});
