// Replica reads through the whole stack, with a replication factor of 3.
import type { BusMessage } from '#libs/foundation/ports';
import { encodeCommand } from '#libs/protocol/resp';
import { STORAGE_DEFAULTS } from '#libs/hosts/storage-host';
import { OPERATION_FLAGS, OPERATIONS_HEADER_BYTES } from '#libs/protocol/wire';
import { type Cluster, formed, manyKeys } from '../whole-stack.support.spec.js';

const STALENESS_MS = 400;

function replicated(option = `REPLICA-STALENESS-MS ${STALENESS_MS}`) {
  const cluster = formed();
  const client = cluster.client();
  client.post(`STORE CREATE web REPLICAS 3 ${option}`.trim());
  cluster.advance(5_000);
  expect(client.socket.take()).toBe('+OK\r\n');
  const connect = (gateway = 'g1') => {
    const other = cluster.client(gateway);
    expect(other.call('SELECT web')).toBe('+OK\r\n');
    return other;
  };
  return { cluster, connect };
}

function replicaReads(cluster: Cluster, count: 'replicaReads' | 'replicaReadsRefused' = 'replicaReads'): number[] {
  return [...cluster.storage.values()].map(({ host }) => host.statistics[count]);
}

/** Whether a frame of operations begins with a read for a replica. */
function isReplicaRead({ subject, payload }: BusMessage): boolean {
  return subject.startsWith('hc.t.v1.op.') && (payload[OPERATIONS_HEADER_BYTES + 10] & OPERATION_FLAGS.replica) !== 0;
}

describe('reads by replicas', () => {
  it('do not happen if the store does not allow them', () => {
    const { cluster, connect } = replicated('');
    const client = connect();
    client.call('set a 1');
    for (let i = 0; i < 50; i++) {
      cluster.advance(20);
      expect(client.call('get a')).toBe('$1\r\n1\r\n');
    }
    expect(replicaReads(cluster)).toEqual([0, 0, 0]);
  });

  it('are spread over all owners if the store allows them', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    const keys = manyKeys(30);
    writer.call(...keys.map((key) => ['set', key, key]));
    cluster.advance(1000);
    for (let i = 0; i < 20; i++) {
      cluster.advance(20);
      for (const key of keys) expect(reader.call(['get', key])).toBe(`$${key.length}\r\n${key}\r\n`);
    }
    for (const reads of replicaReads(cluster)) expect(reads).toBeGreaterThan(50);
  });

  it('show what another connection wrote no later than the bound, also while a replica gets no records', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    writer.call('set a 0');
    cluster.advance(1000);
    cluster.network.rule = ({ subject }) => (subject.startsWith('hc.t.v1.rep.') ? 'drop' : 'deliver');
    const writtenAt = new Map([['0', -Infinity]]);
    let nowMs = 0;
    for (let value = 1; value <= 200; value++) {
      expect(writer.call(`set a ${value}`)).toBe('+OK\r\n');
      writtenAt.set(String(value), nowMs);
      cluster.advance(10);
      nowMs += 10;
      const next = Number(reader.call('get a').split('\r\n')[1]) + 1;
      const nextAtMs = writtenAt.get(String(next)) ?? Infinity;
      expect(nowMs - nextAtMs).toBeLessThanOrEqual(STALENESS_MS);
    }
    expect(replicaReads(cluster).some((reads) => reads > 0)).toBe(true);
  });

  it('show each connection its own writes', () => {
    const { cluster, connect } = replicated();
    const clients = Array.from({ length: 5 }, () => connect());
    cluster.advance(1000);
    const rules = [{ from: 's1' }, { from: 's2' }, { from: 's3' }];
    for (let round = 0; round < 150; round++) {
      const { from } = rules[Math.floor(round / 10) % rules.length];
      cluster.network.rule = ({ subject }) => (subject.startsWith(`hc.t.v1.rep.${from}.`) ? 'drop' : 'deliver');
      clients.forEach((client, i) => {
        if (round % (i + 2) === 0) client.call(`set own:${i} ${round}`);
        const last = round - (round % (i + 2));
        expect(client.call(`get own:${i}`)).toBe(`$${String(last).length}\r\n${last}\r\n`);
      });
      cluster.advance(150);
    }
    expect(replicaReads(cluster).some((reads) => reads > 0)).toBe(true);
  });

  it('do not see later writes of their connection', () => {
    const { cluster, connect } = replicated();
    const client = connect();
    const keys = manyKeys(20);
    client.call(...keys.map((key) => ['set', key, 'old']));
    for (let i = 0; i < 2; i++) {
      cluster.advance(1000);
      client.call(...keys.map((key) => ['get', key]));
    }
    cluster.advance(1000);
    let delayed = 0;
    for (const key of keys) {
      cluster.network.rule = (message) => (isReplicaRead(message) ? 'keep' : 'deliver');
      client.post(['get', key], ['set', key, 'new'], ['get', key]);
      cluster.network.settle();
      delayed += cluster.network.kept.length;
      cluster.network.release();
      expect(client.socket.take()).toBe('$3\r\nold\r\n+OK\r\n$3\r\nnew\r\n');
    }
    expect(delayed).toBeGreaterThan(0);
  });

  it('do not show expired entries, which the primary removes', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    const keys = manyKeys(30);
    writer.call(...keys.map((key) => ['set', key, '1', 'px', '2000']));
    cluster.advance(1_999);
    reader.call(...keys.map((key) => ['get', key]));
    cluster.advance(1);
    expect(reader.call(...keys.map((key) => ['get', key]))).toBe('$-1\r\n'.repeat(30));
    expect(replicaReads(cluster).some((reads) => reads > 0)).toBe(true);
  });

  it('show an entry whose TTL was extended before it expired, although the replicas have not received the extension', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    const keys = manyKeys(30);
    writer.call(...keys.map((key) => ['set', key, '1', 'px', '1000']));
    cluster.advance(900);
    cluster.network.rule = ({ subject }) => (subject.startsWith('hc.t.v1.rep.') ? 'drop' : 'deliver');
    writer.call(...keys.map((key) => ['pexpire', key, '60000']));
    cluster.advance(100);
    expect(reader.call(...keys.map((key) => ['get', key]))).toBe('$1\r\n1\r\n'.repeat(30));
    expect(replicaReads(cluster, 'replicaReadsRefused').some((reads) => reads > 0)).toBe(true);
  });

  it('are answered by the primary if a replica falls silent', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    const keys = manyKeys(30);
    writer.call(...keys.map((key) => ['set', key, '1']));
    cluster.advance(1000);
    let lost = 0;
    cluster.network.rule = (message) => {
      if (!isReplicaRead(message)) return 'deliver';
      lost++;
      return 'drop';
    };
    for (const key of keys) {
      reader.post(['get', key]);
      cluster.advance(250);
      expect(reader.socket.take()).toBe('$1\r\n1\r\n');
    }
    expect(lost).toBeGreaterThan(0);
  });

  it('rarely go to a replica that has fallen silent', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    const keys = manyKeys(100);
    writer.call(...keys.map((key) => ['set', key, '1']));
    cluster.advance(1000);
    let lost = 0;
    cluster.network.rule = (message) => {
      if (message.subject !== 'hc.t.v1.op.s1' || !isReplicaRead(message)) return 'deliver';
      lost++;
      return 'drop';
    };
    for (const key of keys) {
      reader.post(['get', key]);
      cluster.advance(150);
      expect(reader.socket.take()).toBe('$1\r\n1\r\n');
    }
    expect(lost).toBeGreaterThan(0);
    expect(lost).toBeLessThan(5);
  });

  it('are left to the primary by a replica that lacks the table that they need', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    const keys = manyKeys(30);
    writer.call(...keys.map((key) => ['set', key, '1']));
    cluster.advance(1000);
    for (const key of keys) reader.call(['get', key]);
    const [before] = replicaReads(cluster);
    const [refused] = replicaReads(cluster, 'replicaReadsRefused');
    expect(before).toBeGreaterThan(0);
    cluster.storage.get('s1')?.buses[0].setStatus('disconnected');
    writer.post('STORE ALTER web MAXTTL 100000');
    cluster.advance(50);
    reader.post(...keys.map((key) => ['get', key]));
    cluster.advance(STORAGE_DEFAULTS.parkMs + 50);
    expect(replicaReads(cluster)[0]).toBe(before);
    expect(replicaReads(cluster, 'replicaReadsRefused')[0]).toBeGreaterThan(refused);
  });

  it('do not miss writes without a reply', () => {
    const { cluster, connect } = replicated();
    const clients = manyKeys(12).map((key) => ({ key, ...connect() }));
    for (const { key, call } of clients) call(['set', key, 'old']);
    cluster.advance(1000);
    for (const { key, call } of clients) call(['get', key]);
    cluster.advance(1000);
    cluster.network.rule = (message) => {
      return message.subject.startsWith('hc.t.v1.op.') && !isReplicaRead(message) ? 'keep' : 'deliver';
    };
    for (const { key, post } of clients) post('CLIENT REPLY SKIP', ['set', key, 'new'], ['get', key]);
    cluster.advance(2 * STALENESS_MS);
    for (const { key, post } of clients) post(['get', key]);
    cluster.advance(10);
    cluster.network.release();
    for (const { socket } of clients) expect(socket.take()).toBe('$3\r\nnew\r\n'.repeat(2));
  });

  it('avoid a storage node that is slower than others', () => {
    const { cluster, connect } = replicated();
    const [writer, reader] = [connect(), connect()];
    const keys = manyKeys(30);
    writer.call(...keys.map((key) => ['set', key, '1']));
    cluster.advance(1000);
    const before = replicaReads(cluster);
    for (let i = 0; i < 300; i++) {
      cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.op.s1' ? 'keep' : 'deliver');
      reader.post(['get', keys[i % keys.length]]);
      cluster.network.settle();
      if (cluster.network.kept.length > 0) cluster.advance(20);
      cluster.network.release();
      expect(reader.socket.take()).toBe('$1\r\n1\r\n');
    }
    const [slow, ...others] = replicaReads(cluster).map((reads, i) => reads - before[i]);
    for (const reads of others) expect(reads).toBeGreaterThan(2 * slow);
  });

  it('do not happen for requests without a connection, unless those allow it', () => {
    const { cluster } = replicated();
    const gateway = cluster.gateways.get('g1');
    const read = (consistency: 'one' | undefined): void => {
      for (let i = 0; i < 50; i++) {
        const options = { store: 'web', database: 0, consistency };
        gateway?.execute(encodeCommand(['GET', `key:${i}`]), options, (reply) => expect(reply.length).toBe(3));
        cluster.network.settle();
      }
    };
    read(undefined);
    expect(replicaReads(cluster)).toEqual([0, 0, 0]);
    read('one');
    for (const reads of replicaReads(cluster)) expect(reads).toBeGreaterThan(0);
  });

  it('go to the zone of their gateway first', () => {
    const { cluster, connect } = replicated();
    cluster.addStorage('s4', { zone: 'b' });
    cluster.addGateway('g2', { zone: 'b' });
    cluster.advance(10_000);
    const [writer, reader] = [connect(), connect('g2')];
    const keys = manyKeys(60);
    writer.call(...keys.map((key) => ['set', key, '1']));
    cluster.advance(1000);
    const before = replicaReads(cluster);
    for (let i = 0; i < 5; i++) for (const key of keys) reader.call(['get', key]);
    const after = replicaReads(cluster);
    const byNode = after.map((reads, i) => reads - before[i]);
    expect(byNode[3]).toBeGreaterThan(60);
  });
});

describe('the statistics of a store', () => {
  function failedOver() {
    const { cluster, connect } = replicated('');
    const client = connect();
    client.call(...manyKeys(30).map((key) => ['set', key, key]));
    const figures = (): number[] => {
      client.post('STORE INFO web');
      cluster.advance(1000);
      const reply = client.socket.take();
      return ['nodes', 'items'].map((name) => Number(new RegExp(`\n${name}\r\n:(\\d+)`).exec(reply)?.[1]));
    };
    for (const command of ['STORE ALTER default REPLICAS 3', 'CLUSTER FAILOVER s1']) {
      client.post(command);
      cluster.advance(10_000);
      expect(client.socket.take()).toBe('+OK\r\n');
    }
    return { cluster, figures };
  }

  it('include a node without primaries', () => {
    const { cluster, figures } = failedOver();
    expect(figures()).toEqual([3, 90]);
    expect(replicaReads(cluster)).toEqual([0, 0, 0]);
  });

  it('leave such a node out if it does not reply', () => {
    const { cluster, figures } = failedOver();
    cluster.network.rule = ({ subject }) => (subject.startsWith('hc.t.v1.op.s1') ? 'drop' : 'deliver');
    expect(figures()).toEqual([2, 60]);
  });
});
