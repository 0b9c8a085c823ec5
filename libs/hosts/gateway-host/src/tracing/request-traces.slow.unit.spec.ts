/** The trace of a request over a gateway, a primary and its replicas. */
import { hexText } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import { decodeRequests, FRAME_TYPES, readFrameType } from '#libs/protocol/wire';
import { manyKeys } from '../whole-stack.support.spec.js';
import { durationOf, tracedCluster } from './traced-cluster.support.spec.js';

const sampling = () => tracedCluster({ isSampling: true });

describe('a sampled request', () => {
  it('is one tree over the gateway, the primary and each replica', () => {
    const { client, treeOf, named, placeOf, spans } = sampling();
    expect(client.call('CONSISTENCY QUORUM SET k secret')).toBe('+OK\r\n');
    const { partition, primary, replicas } = placeOf('k');
    const tree = treeOf(named('SET'));
    expect(tree).toEqual([
      'SET',
      `  send ${primary}`,
      '    storage.operation',
      '      storage.queue',
      '      storage.execute',
      '      storage.log_write',
      '      storage.quorum_wait',
      ...replicas.flatMap((replica) => [
        `        replicate ${replica}`,
        '          replica.receive',
        '          replica.log_write',
        '          replica.acknowledge',
      ]),
    ]);
    expect(spans).toHaveLength(tree.length);
    expect(named('SET').attributes).toMatchObject({
      'db.system.name': 'hypercache',
      'db.operation.name': 'SET',
      'client.address': '127.0.0.1',
      'client.port': 40000,
      'hypercache.store': 'default',
      'hypercache.partition': partition,
      'hypercache.consistency': 'QUORUM',
    });
    expect(named('SET').attributes['hypercache.key']).toBeUndefined();
    for (const name of ['storage.operation', 'storage.execute'])
      expect(named(name).attributes).toMatchObject({ 'db.system.name': 'hypercache', 'db.operation.name': 'SET' });
    const attributeNames = spans.flatMap(({ attributes }) => Object.keys(attributes));
    expect(attributeNames.filter((name) => name === 'db.system' || name === 'db.operation')).toEqual([]);
    expect(named('storage.log_write').attributes).toEqual({ 'hypercache.fsync': 'everysec' });
    expect(JSON.stringify(spans.map(({ attributes }) => attributes))).not.toContain('secret');
  });

  it.each(['SET k v', 'HSTATS default'])('is found by the correlation id of each of its log lines: %s', (command) => {
    const { cluster, client, spans } = sampling();
    for (const level of ['INFO', 'DEBUG'] as const) {
      cluster.logger.level = level;
      cluster.logger.lines.length = spans.length = 0;
      client.call(command);
      const [{ attributes, context }] = spans;
      const ids = new Set(cluster.logger.lines.flatMap(({ fields }) => fields?.correlationId ?? []));
      expect([...ids]).toEqual([attributes['hypercache.correlation_id']]);
      if (level === 'INFO') expect([...ids]).toEqual([hexText(context.traceId)]);
    }
  });

  it('shows its key if the gateway is configured to', () => {
    const { cluster, named } = sampling();
    cluster.addGateway('g2', { tracesKeys: true });
    cluster.advance(1_000);
    cluster.client('g2').call('GET user:1');
    expect(named('GET').attributes['hypercache.key']).toBe('user:1');
  });

  it('names the paused replica that a write at ALL waits for', () => {
    const { cluster, client, network, named, placeOf, pause } = sampling();
    const [slow, fast] = placeOf('k').replicas;
    pause(slow);
    expect(client.call('CONSISTENCY ALL SET k v')).toBe('');
    cluster.advance(120);
    network.release();
    expect(client.socket.take()).toBe('+OK\r\n');
    const durations = ['SET', 'storage.quorum_wait', `replicate ${slow}`, `replicate ${fast}`]
      .map(named)
      .map(durationOf);
    expect(durations).toEqual([120, 120, 120, 0]);
  });

  it('ends the span of a replica that never acknowledges as failed', () => {
    const { cluster, client, named, placeOf, pause, spans } = sampling();
    const [slow] = placeOf('k').replicas;
    pause(slow);
    client.call('CONSISTENCY ALL SET k v');
    cluster.advance(16_000);
    expect(client.socket.take()).toMatch(/^-TIMEOUT the write was not confirmed/);
    expect(named('SET').attributes['error.type']).toBe('TIMEOUT');
    expect([named('storage.quorum_wait').error, named(`replicate ${slow}`).error]).toEqual([
      'error reply',
      'not finished',
    ]);
    expect(spans.filter(({ isEnded }) => !isEnded)).toEqual([]);
  });

  it.each(['ONE', 'QUORUM'])('is not lengthened by a replica that dies, or is down already, at %s', (level) => {
    const { cluster, client, named, placeOf, spans } = sampling();
    const [dead] = placeOf('k').replicas;
    cluster.cutOff(dead, true);
    for (const waitMs of [5_000, 500]) {
      spans.length = 0;
      expect(client.call(`CONSISTENCY ${level} SET k v`)).toBe('+OK\r\n');
      cluster.advance(waitMs);
      expect(named(`replicate ${dead}`)).toMatchObject({ error: 'the replica is down', endMs: named('SET').endMs });
    }
  });

  it('has a parent without a duration above the replication that its reply does not wait for', () => {
    const { cluster, client, network, named, placeOf, pause } = sampling();
    const [slow] = placeOf('k').replicas;
    pause(slow);
    expect(client.call('SET k v')).toBe('+OK\r\n');
    cluster.advance(30);
    network.release();
    const [marker, replicate] = [named('async'), named(`replicate ${slow}`)];
    expect([durationOf(marker), durationOf(replicate), replicate.startMs]).toEqual([0, 30, marker.startMs]);
  });

  it('follows a write at ONE to the replicas, and a read only to its node', () => {
    const { client, treeOf, named, placeOf } = sampling();
    client.call('SET k v');
    client.call('GET k');
    const { primary, replicas } = placeOf('k');
    expect(treeOf(named('SET'))).toEqual(
      expect.arrayContaining(['      async', ...replicas.map((each) => `        replicate ${each}`)]),
    );
    expect(treeOf(named('SET')).join()).not.toMatch(/quorum|running/);
    const read = ['GET', `send ${primary}`, 'storage.operation', 'storage.queue', 'storage.execute'];
    expect(treeOf(named('GET')).map((line) => line.trim())).toEqual(read);
  });

  it.each([
    ['MSET', 'partition', manyKeys(40).flatMap((key) => [key, 'v']), [1, 1, 1, 2, 2, 3, 3, 3]],
    ['MGET', 'node', manyKeys(40), [1, 2, 3]],
    ['DBSIZE', 'node', [], [1, 2, 3]],
  ])('has a hop for %s to each %s', (name, _, words, nodes) => {
    const { client, treeOf, named, spans } = sampling();
    client.call([name, ...words]);
    const tree = treeOf(named(name));
    expect(tree.filter((line) => line.startsWith('  send')).toSorted()).toEqual(nodes.map((node) => `  send s${node}`));
    expect(tree.filter((line) => line === '    storage.operation')).toHaveLength(nodes.length);
    expect(tree.join()).not.toContain('(');
    expect(tree).toHaveLength(spans.length);
  });

  it('has a hop for each attempt', () => {
    const { cluster, client, network, treeOf, named, placeOf } = sampling();
    network.rule = ({ subject }) => (subject.includes('.op.') ? 'no-responders' : 'deliver');
    client.call('GET k');
    network.release();
    cluster.advance(20);
    const send = `  send ${placeOf('k').primary}`;
    expect(treeOf(named('GET')).slice(0, 4)).toEqual([
      'GET',
      `${send} (no reply: the node is not connected to the bus)`,
      send,
      '    storage.operation',
    ]);
  });

  it('has one hop for all attempts that find no node, so that the last attempt is within the bound', () => {
    const { cluster, client, network, spans } = sampling();
    network.rule = ({ subject }) => (subject.includes('.op.') ? 'no-responders' : 'deliver');
    client.call('EXPLAIN SET k v');
    cluster.advance(1_800);
    network.release();
    cluster.advance(20);
    const hops = spans.filter(({ name, isEnded }) => name.startsWith('send ') && isEnded);
    expect(hops.map(({ error }) => error)).toEqual(['no reply: the node is not connected to the bus', undefined]);
    const attempts = hops[0].attributes['hypercache.attempts'];
    expect([Number(attempts) > 256, durationOf(hops[0]) > 1_700]).toEqual([true, true]);
    expect(client.socket.take()).toContain(`attempts\r\n:${attempts}\r\n`);
  });

  it('says why each attempt during a failover has failed', () => {
    const { cluster, client, network, spans, placeOf } = sampling();
    const { primary } = placeOf('k');
    cluster.cutOff(primary, true);
    network.rule = ({ subject }) => (subject.includes(`.op.${primary}`) ? 'keep' : 'deliver');
    client.call('EXPLAIN SET k v');
    cluster.advance(5_000);
    const errors = spans.filter(({ name }) => name.startsWith('send ')).map(({ error }) => error);
    expect([errors[0], errors.at(-1)]).toEqual([expect.stringMatching(/^no reply: the (node|request)/), undefined]);
    for (const error of errors.slice(0, -1)) expect(error).toMatch(/^(no reply|not executed): \w/);
    expect(client.socket.take()).toMatch(/outcome\r\n\$8\r\nno reply\r\n.*reason\r\n\$\d+\r\nthe /s);
  });

  it('is followed when its value is large', () => {
    const { cluster, client, treeOf, named } = sampling();
    const reply = client.call(['CONSISTENCY', 'ALL', 'SET', 'k', 'x'.repeat(3 * 1024 * 1024)]);
    cluster.advance(100);
    expect(reply + client.socket.take()).toBe('+OK\r\n');
    expect(treeOf(named('SET')).filter((line) => line.endsWith('replica.acknowledge'))).toHaveLength(2);
  });
});

describe('a request with a correlation id', () => {
  it('carries it to the replicas while tracing is off', () => {
    const { cluster, network, telemetry, spans } = tracedCluster();
    telemetry.enabled = false;
    const options = { store: 'default', database: 0, correlationId: 'order-17' };
    cluster.gateways.get('g1')?.execute(encodeCommand(['set', 'k', 'v']), options, () => undefined);
    network.settle();
    const requests = network
      .payloadsOf('hc.t.v1.rep.')
      .filter((frame) => readFrameType(frame) === FRAME_TYPES.REQUESTS)
      .flatMap(decodeRequests);
    const request = { operation: 'set', context: { correlationId: 'order-17', isSampled: false } };
    expect(requests).toMatchObject([request, request]);
    expect(spans).toEqual([]);
  });
});
