import type { LogComponent, LogLevel } from '#libs/foundation/ports';
import { encodeCommand } from '#libs/protocol/resp';
import { tracedCluster } from './traced-cluster.support.spec.js';

/** All hosts share one logger, as if the levels had been set for the cluster. */
function loggingCluster(level: LogLevel, options: Parameters<typeof tracedCluster>[0] = {}) {
  const traced = tracedCluster(options);
  const { logger } = traced.cluster;
  logger.lines.length = 0;
  logger.level = level;
  const fieldsOf = (message: string) =>
    logger.lines.filter((line) => line.message === message).map(({ fields }) => fields);
  return { ...traced, logger, fieldsOf };
}

describe('DEBUG', () => {
  it('logs a write with one id at the gateway, the primary and both replicas, while tracing is off', () => {
    const { client, logger, telemetry } = loggingCluster('DEBUG');
    telemetry.enabled = false;
    expect(client.call('CONSISTENCY ALL SET k v')).toBe('+OK\r\n');
    const correlationId = `g1-${client.session.id}-2`;
    const fields = { correlationId, operation: 'set', key: 'k', durationMs: expect.any(Number), success: true };
    expect(logger.lines).toMatchObject([
      { level: 'DEBUG', component: 'STORAGE_ENGINE', message: 'operation executed', fields },
      { level: 'DEBUG', component: 'REPLICATION', message: 'operation replicated', fields },
      { level: 'DEBUG', component: 'REPLICATION', message: 'operation replicated', fields },
      { level: 'DEBUG', component: 'GATEWAY', message: 'operation answered', fields },
    ]);
  });

  it('logs each command once, whether it fails, is refused or runs at the gateway', () => {
    const { client, fieldsOf } = loggingCluster('DEBUG');
    for (const command of ['SET k v', 'INCR k', 'GET', 'nonsense', 'PING', 'INFO', 'MGET a b c d'])
      client.call(command);
    const lines = fieldsOf('operation answered');
    expect(lines.map((line) => [line?.operation, line?.key, line?.success, line?.details?.['error']])).toEqual([
      ['set', 'k', true, undefined],
      ['incr', 'k', false, 'ERR'],
      ['get', undefined, false, 'ERR'],
      ['unknown', undefined, false, 'ERR'],
      ['ping', undefined, true, undefined],
      ['info', undefined, true, undefined],
      ['mget', 'a', true, undefined],
    ]);
    expect(new Set(lines.map((line) => line?.correlationId)).size).toBe(lines.length);
    const shares = fieldsOf('operation executed').filter((line) => line?.operation === 'mget');
    expect(shares.length).toBeGreaterThan(1);
    for (const share of shares) expect(share?.correlationId).toBe(lines[6]?.correlationId);
  });

  it('logs a sampled request once per node, with its key and duration', () => {
    const { client, logger } = loggingCluster('DEBUG', { isSampling: true });
    client.call('GET k');
    const fields = { key: 'k', durationMs: expect.any(Number), traceId: expect.any(String) };
    expect(logger.lines).toMatchObject([
      { level: 'INFO', message: 'sampled operation executed', fields },
      { level: 'INFO', message: 'sampled operation answered', fields },
    ]);
  });

  it('keeps the id of a caller whose command had to wait at the gateway', () => {
    const { cluster, network, fieldsOf } = loggingCluster('DEBUG');
    const gateway = cluster.addGateway('g2', { maxInFlightOperations: 2_048, linkCreditBytes: 1_024 });
    cluster.advance(2_000);
    const ids = ['first', 'second', 'third'];
    network.rule = ({ subject }) => (subject.includes('.op.') ? 'keep' : 'deliver');
    for (const correlationId of ids) {
      const command = encodeCommand(['set', 'k', 'x'.repeat(8_000)]);
      gateway.execute(command, { store: 'default', database: 0, correlationId }, () => undefined);
      network.settle();
    }
    network.rule = () => 'deliver';
    network.release();
    cluster.advance(200);
    expect(fieldsOf('operation answered').map((line) => line?.correlationId)).toEqual(ids);
  });

  it('serves a pipeline that is longer than the bound on followed requests', () => {
    const { client, fieldsOf } = loggingCluster('DEBUG');
    const commands = Array.from({ length: 1_100 }, (_, i) => `SET k${i} v`);
    expect(client.call(...commands)).toBe('+OK\r\n'.repeat(1_100));
    expect(fieldsOf('operation answered')).toHaveLength(1_100);
    expect(fieldsOf('operation executed')).toHaveLength(1_100);
    expect(fieldsOf('operation replicated')).toHaveLength(2 * 1_024);
  });
});

describe('TRACE', () => {
  it.each<[LogComponent, string[]]>([
    ['RESP_SERVER', ['request frame', 'reply frame']],
    ['HASH_RING', ['request routed', 'operation sent']],
    ['STORAGE_ENGINE', ['memory allocation', 'operation executed']],
    ['REPLICATION', ['replication frame sent', 'records applied', 'operation replicated', 'records acknowledged']],
    ['PERSISTENCE', ['log batch appended', 'log written']],
  ])('of %s shows only that component, from the next command until it is switched off', (component, messages) => {
    const { client, logger } = loggingCluster('INFO');
    logger.components = { [component]: 'TRACE' };
    client.call('CONSISTENCY ALL SET k v');
    expect(new Set(logger.lines.map((line) => `${line.component} ${line.message}`))).toEqual(
      new Set(messages.map((message) => `${component} ${message}`)),
    );
    logger.components = {};
    logger.lines.length = 0;
    client.call('CONSISTENCY ALL SET k w');
    expect(logger.lines).toEqual([]);
  });

  it('describes the frames, the route and the memory of a command', () => {
    const { client, fieldsOf, placeOf } = loggingCluster('TRACE');
    client.call('SET foo value', 'DEL foo');
    const { partition, primary, owners } = placeOf('foo');
    expect(fieldsOf('request frame')[0]?.details).toEqual({ protocol: 2, arguments: 2, bytes: 33 });
    expect(fieldsOf('reply frame')[0]?.details).toEqual({ type: '+', bytes: 5 });
    expect(fieldsOf('request routed')[0]?.details).toMatchObject({ slot: 12_182, partition, primary, owners });
    expect(fieldsOf('operation sent')[0]).toMatchObject({ success: true, details: { target: primary } });
    expect(fieldsOf('memory allocation')).toMatchObject([
      { operation: 'set', key: 'foo', details: { change: { entries: 1, payloadBytes: 8 } } },
      { operation: 'del', key: 'foo', details: { change: { entries: -1, payloadBytes: -8 } } },
    ]);
  });

  it('never logs a value or a secret', () => {
    const { cluster, client, logger } = loggingCluster('TRACE');
    const commands = [
      'SET k hunter2',
      'GET k',
      'MSET a hunter2 b hunter2',
      'HSET h hunter2 hunter2',
      'HGETALL h',
      'SET k v EX hunter2',
      ['SET', 'large', 'hunter2'.repeat(200_000)],
      'ECHO hunter2',
      'PUBLISH channel hunter2',
      'hunter2 hunter2',
      'ACL hunter2',
      'CONSISTENCY hunter2 GET k',
      'ACL SETUSER ada on >hunter2 ~* +@all',
      'AUTH hunter2',
      'AUTH ada hunter2',
      'HELLO 3 AUTH ada hunter2',
      'EXPLAIN AUTH ada hunter2',
      'CONFIG SET requirepass hunter2',
    ];
    for (const command of commands) {
      client.call(command);
      cluster.advance(10);
    }
    cluster.gateways.get('g1')?.sockets.onData(client.session, Buffer.from('*1\r\nhunter2\r\n'));
    expect(logger.matching(/^request frame$/)).toHaveLength(commands.length + 1);
    const text = JSON.stringify(logger.lines);
    for (const encoding of ['latin1', 'hex', 'base64'] as const) {
      expect(text).not.toContain(Buffer.from('hunter').toString(encoding));
    }
    expect(text).not.toContain('"0":');
  });
});

describe('with debug mode off', () => {
  it('reads no clock and no level per operation', () => {
    const { cluster, client, logger } = loggingCluster('INFO');
    const { time } = cluster.network;
    const [nowMs, isEnabled] = [time.monotonicMs.bind(time), logger.isEnabled.bind(logger)];
    let [clockReads, levelReads] = [0, 0];
    time.monotonicMs = () => (clockReads++, nowMs());
    logger.isEnabled = (level, component) => (levelReads++, isEnabled(level, component));
    client.call(...Array.from({ length: 1_000 }, () => 'SET k v'));
    expect(clockReads).toBeLessThan(100);
    expect(levelReads).toBeLessThan(100);
    expect(logger.lines).toEqual([]);
  });
});
