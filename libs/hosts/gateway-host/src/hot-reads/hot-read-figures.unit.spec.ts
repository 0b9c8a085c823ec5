import { bulk } from '../transactions/coordinator-rig.support.spec.js';
import { hotRig } from './hot-rig.support.spec.js';

const FIELDS = ['hot_reads', 'hot_read_candidates', 'hot_read_ratio', 'lease_waits', 'lease_wait_us'];

function withHotKey(options = {}) {
  const rig = hotRig({ store: { replicas: 1 }, ...options });
  rig.writer.call('SET k old');
  rig.heat('GET k');
  return rig;
}

function infoOf(client, fields = FIELDS): number[] {
  const info = client.call('INFO stats');
  return fields.map((field) => Number(new RegExp(`^${field}:(.*)\r$`, 'm').exec(info)?.[1]));
}

function storeFiguresOf(client, store: string): number[] {
  const reply = client.call(`HSTATS ${store}`);
  return ['hot_reads', 'lease_waits', 'lease_wait_us'].map((field) =>
    Number(new RegExp(`\n${field}\r\n:(\\d+)`).exec(reply)?.[1]),
  );
}

it('marks the span and the log lines of a hot read, and reports no route', () => {
  const { cluster, read } = withHotKey({ isTraced: true });
  const { telemetry, logger } = cluster;
  telemetry.isSampling = true;
  logger.level = 'TRACE';
  telemetry.spans.length = logger.lines.length = 0;
  expect(read('GET k')).toEqual({ reply: bulk('old'), hits: 1 });
  const attributes = { 'hypercache.answered_by': 'gateway', 'hypercache.store': 'default' };
  expect(telemetry.spans).toMatchObject([{ name: 'GET', isEnded: true, attributes }]);
  expect(logger.lines.filter(({ fields }) => fields?.operation === 'get').map(({ message }) => message)).toEqual([
    'request frame',
    'hot read',
    'reply frame',
    'sampled operation answered',
  ]);
  expect(read('GET cold').hits).toBe(0);
  expect(telemetry.spans.findLast(({ name }) => name === 'GET')?.attributes).not.toHaveProperty([
    'hypercache.answered_by',
  ]);
  expect(logger.lines.map(({ message }) => message)).toContain('request routed');
});

it('counts hot reads and the waits of writes until CONFIG RESETSTAT, and shows a confined user only its own', () => {
  const { cluster, reader, writer, read, onRevocations } = withHotKey();
  reader.call('CONFIG RESETSTAT');
  expect(read('GET k', 'GET k', 'GET k', 'GET cold').hits).toBe(3);
  onRevocations(() => 'keep');
  expect(writer.call('SET k new')).toBe('');
  cluster.advance(20);
  onRevocations(() => 'deliver');
  cluster.network.release();
  cluster.advance(0);
  expect(writer.socket.take()).toBe('+OK\r\n');
  expect(infoOf(reader)).toEqual([3, 4, 0.75, 1, 20_000]);
  expect(infoOf(reader, ['hot_read_used_bytes'])[0]).toBeGreaterThan(0);
  expect(storeFiguresOf(writer, 'default')).toEqual([3, 1, 20_000]);

  for (const command of ['STORE CREATE own', 'ACL SETUSER tenant on >secret +@all ~* store=own']) {
    writer.post(command);
    cluster.advance(500);
    expect(writer.socket.take()).toBe('+OK\r\n');
  }
  const tenant = cluster.client('g1');
  expect(tenant.call('AUTH tenant secret')).toBe('+OK\r\n');
  expect(tenant.call('INFO stats')).toMatch(/keyspace_hits/);
  expect(tenant.call('INFO stats')).not.toMatch(/hot_read|lease_wait/);
  expect(storeFiguresOf(tenant, 'own')).toEqual([0, 0, 0]);
  expect(tenant.call('HSTATS default')).toMatch(/^-NOPERM/);

  reader.call('CONFIG RESETSTAT');
  expect(infoOf(reader)).toEqual([0, 0, 0, 0, 0]);
  expect(storeFiguresOf(writer, 'default')).toEqual([0, 0, 0]);
});

it('stops and frees its memory when the limit becomes 0, and begins again when it is raised', () => {
  const { cluster, gateways, read, heat } = withHotKey();
  gateways[0].tune({ hotReadBytes: 0 });
  expect(read('GET k')).toEqual({ reply: bulk('old'), hits: 0 });
  cluster.advance(1_000);
  expect(gateways[0].hotReadBytes).toBe(0);
  gateways[0].tune({ hotReadBytes: 2 ** 20 });
  heat('GET k');
  expect(read('GET k')).toEqual({ reply: bulk('old'), hits: 1 });
});
