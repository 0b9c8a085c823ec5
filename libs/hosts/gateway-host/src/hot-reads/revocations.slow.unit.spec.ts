// Each kind of change waits until no gateway can serve the old value. See "What revokes" in docs/internals/hot-reads.md.
import { storeFromPreset } from '#libs/control/cluster';
import { FRAME_TYPES, partitionCell, readFrameType } from '#libs/protocol/wire';
import { bulk, multi } from '../transactions/coordinator-rig.support.spec.js';
import { Cluster, manyKeys } from '../whole-stack.support.spec.js';
import { hotRig, sharedHotRig } from './hot-rig.support.spec.js';

const OK = '+OK\r\n';
const shared = sharedHotRig();

function withKey(rig = shared()) {
  rig.writer.call('SET k old');
  rig.cluster.advance(20);
  rig.heat('GET k');
  return rig;
}

/** Returns other keys of the partition of `k`. */
const besideK = ({ partitionOf }) => manyKeys(400).filter((key) => partitionOf(key) === partitionOf('k'));

describe('an entry ends', () => {
  /** Reads every 10 ms, and returns the replies that differ from the node's. */
  function staleReplies({ cluster, read, writer }, command: string, ms: number) {
    const stale = [];
    let hits = 0;
    for (let passed = 0; passed < ms; passed += 10) {
      let own = read(command);
      // A declined lease is asked for again only after many reads.
      for (let tries = 0; hits === 0 && own.hits === 0 && tries < 10; tries++) own = read(command);
      hits += own.hits;
      if (own.reply !== writer.call(`CONSISTENCY ALL ${command}`)) stale.push(passed);
      cluster.advance(10);
    }
    expect(hits).toBeGreaterThan(0);
    return stale;
  }

  it.each([
    ['its key', ['SET k v PX 300'], 'GET k', bulk(null)],
    ['one key of an MGET', ['SET k v PX 300', 'SET a 1'], 'MGET a k', `*2\r\n${bulk(1)}${bulk(null)}`],
    ['its collection', ['SADD k a', 'PEXPIRE k 300'], 'SCARD k', ':0\r\n'],
    ['its field', ['HSET k f 1 g 2', 'HPEXPIRE k 300 FIELDS 1 f'], 'HGET k f', bulk(null)],
    [
      'each field',
      ['HSET k f 1 g 2 h 3', 'HPEXPIRE k 150 FIELDS 1 f', 'HPEXPIRE k 350 FIELDS 1 g'],
      'HLEN k',
      ':1\r\n',
    ],
  ])('when %s expires', (_, writes, command, last) => {
    const rig = shared();
    rig.writer.call(...writes);
    expect(staleReplies(rig, command, 450)).toEqual([]);
    expect(rig.read(command).reply).toBe(last);
  });

  it('at the MAXTTL of its store, also of a lowered one', () => {
    const rig = hotRig({ nodes: 1, store: { replicas: 1, maxTtlMs: 1_000 } });
    rig.writer.call('SET k v');
    expect(staleReplies(rig, 'GET k', 1_100)).toEqual([]);
    expect(rig.read('GET k').reply).toBe(bulk(null));
    rig.writer.call('STORE ALTER default MAXTTL 3600000');
    withKey(rig).writer.call('STORE ALTER default MAXTTL 1000');
    expect(staleReplies(rig, 'GET k', 1_100)).toEqual([]);
    expect(rig.read('GET k').reply).toBe(bulk(null));
  });

  it('at a first MAXTTL, which the node applies in the background', () => {
    const rig = withKey(hotRig({ nodes: 1, store: { replicas: 1 }, storage: { expirySweepMs: 500 } }));
    const { cluster, probe, writer } = rig;
    writer.call('STORE ALTER default MAXTTL 50');
    for (let i = 0; i < 100; i++) rig.read('GET k');
    const { engine } = cluster.storage.get('s1').host.stores.get(0);
    const hasExpiry = () => engine.expiresAtMs(engine.find(rig.partitionOf('k'), 0, Buffer.from('k'), 0, 1)) > 0;
    rig.onRevocations(() => (hasExpiry() ? 'drop' : 'deliver'));
    rig.until(() => [probe('GET k'), hasExpiry()][1]);
    rig.onRevocations(() => 'drop');
    rig.until(() => writer.call('CONSISTENCY ALL GET k') === bulk(null));
    expect(probe('GET k')).not.toBe(bulk('old'));
  });

  it('before a jump of the wall clock expires its key', () => {
    const rig = hotRig();
    rig.writer.call('SET k v EX 60');
    rig.heat('GET k');
    rig.onRevocations(() => 'drop');
    rig.cluster.network.time.wallOffsetMs += 120_000;
    expect(staleReplies(rig, 'GET k', 600)).toEqual([]);
    expect(rig.read('GET k').reply).toBe(bulk(null));
  });
});

describe('a write that waits for a gateway', () => {
  it('keeps the later commands of its connection behind it, and delays no other key', () => {
    const rig = withKey();
    const { cluster, writer } = rig;
    const [near, other] = besideK(rig);
    const bystander = cluster.client('g2');
    rig.onRevocations(() => 'keep');
    expect(writer.call('SET k new', `SET ${near} 1`, 'GET k', `INCR ${near}`)).toBe('');
    expect(bystander.call(`GET ${near}`, `SET ${other} 1`)).toBe(bulk(null) + OK);
    cluster.network.release();
    expect(writer.socket.take()).toBe(`${OK}${OK}${bulk('new')}:2\r\n`);
  });

  it.each([
    ['with a reply', ['SET k new'], OK],
    ['without a reply', ['CLIENT REPLY SKIP', 'SET k new'], ''],
    ['in a transaction', multi('SET k new'), `${OK}+QUEUED\r\n*1\r\n${OK}`],
  ])('is read by its own connection, %s', (_, write, replies) => {
    const { cluster, onRevocations, reader } = withKey();
    onRevocations(() => 'keep');
    const early = reader.call(...write) + reader.call('GET k');
    cluster.network.release();
    expect(early + reader.socket.take()).toBe(replies + bulk('new'));
  });

  it('holds back the hot reads of its connection in the same partition', () => {
    const rig = withKey();
    const [near] = besideK(rig);
    rig.heat(`GET ${near}`);
    rig.onRevocations(() => 'keep');
    rig.read('SET k new');
    expect(rig.read(`GET ${near}`)).toEqual({ reply: '', hits: 0 });
    rig.cluster.network.release();
    expect(rig.reader.socket.take()).toBe(OK + bulk(null));
  });

  it('ends if it is a script that changes another hot key at each attempt', () => {
    const rig = shared();
    const keys = manyKeys(12).map((key) => `{t}${key}`);
    rig.writer.call(['SADD', '{t}all', ...keys]);
    rig.heat(...keys.map((key) => `GET ${key}`));
    const source = "local key = redis.call('SPOP', KEYS[1]) redis.call('INCR', key) return key";
    const changed = rig.writer.call(['EVAL', source, '1', '{t}all']).split('\r\n')[1];
    expect(keys).toContain(changed);
    for (const key of keys) expect(rig.read(`GET ${key}`).reply).toBe(bulk(key === changed ? 1 : null));
    expect(rig.writer.call('SCARD {t}all')).toBe(':11\r\n');
  });
});

describe('the stream of revocations', () => {
  it('voids all entries at a gap', () => {
    const rig = withKey();
    rig.onRevocations(() => 'drop');
    rig.writer.call('SET k new');
    rig.onRevocations(() => 'deliver');
    rig.until(() => {
      const isWritten = rig.storedBytes('k').toString() === 'new';
      if (isWritten) expect(rig.probe('GET k')).not.toBe(bulk('old'));
      else rig.probe('GET k');
      return isWritten;
    });
    expect(rig.writer.socket.take()).toBe(OK);
  });

  it('revives no entry with late or repeated frames', () => {
    const rig = withKey(hotRig());
    const { network } = rig.cluster;
    const earlier = network.published.filter(
      ({ subject, payload }) =>
        /\.re\./.test(subject) && payload.length > 0 && readFrameType(payload) === FRAME_TYPES.REVOCATIONS,
    );
    rig.onRevocations(() => 'keep');
    rig.cluster.advance(150);
    rig.probe('GET k');
    rig.writer.call('SET k new');
    expect(rig.finish(rig.writer)).toBe(OK);
    const [confirmation, ...later] = network.kept.splice(0);
    for (const message of [...earlier, confirmation, confirmation, ...later.toReversed(), ...earlier]) {
      network.release(() => [message]);
      rig.onRevocations(() => 'drop');
      expect(rig.read('GET k').reply).toBe(bulk('new'));
    }
  });

  it('voids a grant that it has overtaken', () => {
    const { cluster, read, writer, heat, primaryOf } = hotRig();
    const { network } = cluster;
    writer.call('SET {k}other v', 'SET k old');
    heat('GET {k}other');
    network.rule = ({ subject, payload }) =>
      subject.includes('.re.g1.') && readFrameType(payload) === FRAME_TYPES.REPLIES ? 'keep' : 'deliver';
    for (let i = 0; i < 4; i++) cluster.client().call('GET k');
    const { statistics } = cluster.storage.get(primaryOf('k')).host;
    expect(writer.call('SET k new')).toBe(OK);
    expect(statistics.leaseWaits).toBe(1);
    network.release();
    expect(read('GET k')).toEqual({ reply: bulk('new'), hits: 0 });
  });

  it('keeps entries over a lapse of the lease, which is not renewed without reads', () => {
    const { cluster, read } = withKey();
    cluster.advance(500);
    cluster.network.published.length = 0;
    cluster.advance(1_000);
    const toGateway = cluster.network.published.filter(({ subject }) => subject.includes('.re.g1.'));
    expect(toGateway.filter(({ payload }) => readFrameType(payload) === FRAME_TYPES.REVOCATIONS)).toEqual([]);
    expect([read('GET k').hits, read('GET k').hits]).toEqual([0, 1]);
  });

  it('stops for a while for a gateway that is slow', () => {
    const rig = withKey(hotRig({ nodes: 1, store: { replicas: 1 } }));
    const { cluster, writer } = rig;
    let delayedWrites = 0;
    for (let i = 0; i < 20; i++) {
      cluster.advance(120);
      for (let reads = 0; reads < 70 && rig.read('GET k').hits === 0;) reads++;
      rig.onRevocations(() => 'keep');
      if (writer.call(`SET k ${i}`) === '') delayedWrites++;
      cluster.advance(150);
      cluster.network.release();
      writer.socket.take();
    }
    expect(delayedWrites).toBeGreaterThan(0);
    expect(delayedWrites).toBeLessThan(10);
    cluster.advance(5_000);
    rig.heat('GET k');
  });
});

describe('a hot key is revoked before', () => {
  const withHistory = () => hotRig({ isKept: true, store: { historyMs: 3_600_000 } });

  it.each([
    ['FLUSHDB ASYNC', null],
    ['UNLINK-MATCH k*', null],
    ['MULTI,FLUSHDB,EXEC', null],
    ["EVAL redis.call('FLUSHDB') 0", null],
    ["EVAL redis.call('SET',KEYS[1],1);redis.call('SET',KEYS[2],1);redis.call('SET','k','new') 2 a b", 'new'],
    ['SET a new,RENAME a k', 'new'],
    ['SET b new,RENAME b k', 'new'],
    ['SELECT 1,SET k new,COPY k k DB 0 REPLACE', 'new'],
  ])('%s', (line, value) => {
    const rig = withKey(hotRig({ nodes: 2, store: { replicas: 1 } }));
    const commands = line.startsWith('EVAL') ? [line] : line.split(',');
    rig.expectRevokedFirst('k', value, () => rig.writer.post(...commands));
  });

  it.each(['RESTORE-TO', 'UNDO FROM'])('%s', (command) => {
    const rig = withHistory();
    rig.cluster.advance(1_000);
    rig.writer.call('SET k first');
    rig.cluster.advance(1_000);
    const timeMs = rig.cluster.network.time.wallMs();
    rig.cluster.advance(1_000);
    withKey(rig).expectRevokedFirst('k', 'first', () => rig.writer.post(`${command} ${timeMs} MATCH k`));
  });

  it('a repair', () => {
    const rig = hotRig();
    rig.writer.call('SET k right');
    rig.storedBytes('k').write('wrong');
    rig.heat('GET k');
    rig.expectRevokedFirst('k', 'right', () => rig.writer.post('CLUSTER REPAIR'));
  });

  it('a write that a former primary contributes', () => {
    const rig = hotRig({ store: { consistency: 'one', failover: 'available' } });
    const { cluster } = rig;
    const former = rig.primaryOf('k');
    rig.writer.call('SET k old');
    cluster.advance(100);
    cluster.network.rule = ({ subject, replyTo }) => (`${subject} ${replyTo}`.includes('.re.g2.') ? 'deliver' : 'drop');
    expect(rig.writer.call('SET k new')).toBe(OK);
    cluster.cutOff(former, true);
    cluster.network.release();
    rig.until(() => rig.primaryOf('k') !== former);
    cluster.advance(2_000);
    rig.heat('GET k');
    cluster.cutOff(former, false);
    rig.until(() => {
      const stored = rig.storedBytes('k').toString();
      expect([undefined, bulk(stored)]).toContain(rig.probe('GET k'));
      return stored === 'new';
    });
  });

  it('a write in the partition to which it has been relocated', () => {
    const rig = hotRig({ isKept: true });
    const keys = manyKeys(8);
    for (const key of keys) rig.writer.call(`SET ${key} old`);
    rig.cluster.advance(20);
    rig.heat(...keys.map((key) => `GET ${key}`));
    rig.onRevocations(() => 'drop');
    rig.writer.post('STORE ALTER default TOGETHER key:', ['MSET', ...keys.flatMap((key) => [key, 'new'])]);
    expect(rig.finish(rig.writer)).toBe(OK + OK);
    for (const key of keys) expect(rig.read(`GET ${key}`).reply).toBe(bulk('new'));
    rig.cluster.network.release();
    rig.cluster.advance(3_000);
    rig.heat(`GET ${keys[0]}`);
  });

  it.each([1, 3])('a write at its next primary, with %i replicas', (replicas) => {
    const rig = withKey(hotRig({ nodes: replicas + 1, store: { replicas } }));
    const former = rig.primaryOf('k');
    // g1 gets neither revocations nor the new table.
    rig.onRevocations(() => 'drop');
    rig.cluster.controlBusOf('g1').setStatus('disconnected');
    rig.writer.post(`CLUSTER DRAIN ${former}`);
    rig.until(() => rig.primaryOf('k') !== former);
    const client = rig.cluster.client('g2');
    client.post('SET k new');
    expect(rig.finish(client)).toBe(OK);
    expect(rig.probe('GET k')).toBeUndefined();
  });

  it('a write at its restarted sole owner', () => {
    const rig = withKey(hotRig({ nodes: 1, isKept: true, store: { replicas: 1 } }));
    const { cluster } = rig;
    cluster.controlBusOf('g1').setStatus('disconnected');
    cluster.stopStorage('s1');
    cluster.addStorage('s1');
    rig.until(() => {
      const isWritten = cluster.client('g2').call('SET k new') === OK || rig.storedBytes('k')?.toString() === 'new';
      if (isWritten) expect(rig.probe('GET k')).toBeUndefined();
      return isWritten;
    });
  });
});

describe('a repair that waits for a gateway', () => {
  /** Only the primary has the key `{k}stray`, so the repair is about to remove it. */
  function waitingRepair(options = {}) {
    const rig = withKey(hotRig(options));
    const { cluster } = rig;
    const [primary, partition, stray] = [rig.primaryOf('k'), rig.partitionOf('k'), Buffer.from('{k}stray')];
    rig.writer.call('CONSISTENCY ALL SET {k}stray old');
    for (const [nodeId, { host }] of cluster.storage) {
      const { engine } = host.stores.get(0);
      if (nodeId !== primary) engine.applyRemove(partition, engine.find(partition, 0, stray, 0, stray.length));
    }
    const { host } = cluster.storage.get(primary);
    rig.onRevocations(() => (host.nodeStores.leases.isRevoking(partitionCell(partition)) ? 'keep' : 'deliver'));
    cluster.client('g2').post('CLUSTER REPAIR');
    rig.until(() => [rig.probe('GET k'), cluster.network.kept.length > 0][1]);
    return { ...rig, host };
  }

  it('keeps a write that has been acknowledged meanwhile', () => {
    const { cluster, writer } = waitingRepair();
    expect(writer.call('SET {k}stray new')).toBe(OK);
    cluster.network.release();
    cluster.advance(500);
    expect(writer.call('GET {k}stray')).toBe(bulk('new'));
  });

  it('changes nothing once its node has been deposed', () => {
    const rig = waitingRepair();
    const { cluster, host } = rig;
    const partition = rig.partitionOf('k');
    const store = host.stores.get(0);
    const sequence = store.sequenceIn(partition);
    host.replication.leadership.node.onRefused(store.groupIn(partition), host.routing.epochOf[partition] + 1);
    cluster.network.release();
    expect(store.sequenceIn(partition)).toBe(sequence);
  });
});

it.each([
  [1, 1],
  [3, 1],
  [3, 3],
])('a new cluster of %i nodes with %i replicas waits for no lease', (nodes, replicas) => {
  const stores = [storeFromPreset('general', { name: 'default', replicas })];
  const cluster = new Cluster({ nodes, stores });
  cluster.addGateway();
  for (let ms = 0; ms < 2_000; ms += 10) {
    cluster.network.settle();
    for (const { host } of cluster.storage.values()) expect(host.nodeStores.leases.inherited.size).toBe(0);
    cluster.advance(10);
  }
  expect(cluster.client().call('SET k v')).toBe(OK);
});
