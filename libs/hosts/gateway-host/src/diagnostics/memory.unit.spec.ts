import { twoGateways } from '../diagnostics.support.spec.js';

describe('MEMORY and OBJECT', () => {
  it('reports the size of a key, which grows with its value, without counting a hit', () => {
    const { one, two } = twoGateways();
    one.call('set k value', ['set', 'long', 'x'.repeat(100_000)]);
    const bytes = two.ask('memory usage k');
    expect(bytes).toBeGreaterThan(6);
    expect(bytes).toBeLessThan(40);
    one.call('append k 0123456789');
    expect(two.ask('memory usage k samples 0')).toBe(bytes + 10);
    expect(two.ask('memory usage long') / 100_000).toBeCloseTo(1, 2);
    expect(two.ask('memory usage none')).toBeNull();
    for (const words of ['samples -1', 'samples', 'other 1'])
      expect(two.ask(`memory usage k ${words}`)).toBe('-ERR syntax error');
    expect(two.ask('memory usage k samples x')).toBe('-ERR value is not an integer or out of range');
    expect(two.ask('info stats')).toContain('keyspace_hits:0');
  });

  it('sums the storage nodes in MEMORY STATS', () => {
    const { one, two, keyOn } = twoGateways();
    one.call(`mset ${keyOn('s1')} a ${keyOn('s2')} b`);
    const stats = two.ask('memory stats');
    const field = (name: string, map = stats) => map[map.indexOf(name) + 1];
    expect(field('keys.count')).toBe(2);
    expect(field('total.allocated')).toBeGreaterThan(0);
    expect(field('total.allocated')).toBe(
      field('total.allocated', field('node.s1')) + field('total.allocated', field('node.s2')),
    );
    expect(two.ask('memory doctor')).toBe('No memory problems were found.\n');
  });

  it('reports frequency and idle time only under the policies that keep them', () => {
    const { cluster, one } = twoGateways();
    one.call('set k v');
    expect(one.ask('object freq k')).toMatch(/^-ERR An LFU maxmemory policy is not selected/);
    expect(one.ask('object idletime k')).toMatch(/^-ERR idle time not tracked/);
    expect([one.ask('object freq none'), one.ask('object idletime none')]).toEqual([null, null]);

    expect(one.call('store create often policy w-tinylfu', 'select often', 'set a 1', 'set b 1')).toBe(
      '+OK\r\n'.repeat(4),
    );
    one.call('get a', 'get a', 'get a');
    expect(['a', 'a', 'b'].map((key) => one.ask(`object freq ${key}`))).toEqual([4, 4, 1]);

    expect(one.call('store create idle type session', 'select idle', 'set k v')).toBe('+OK\r\n'.repeat(3));
    cluster.advance(3200);
    expect([one.ask('object idletime k'), one.ask('object idletime k')]).toEqual([3, 3]);
    one.call('get k');
    expect(one.ask('object idletime k')).toBe(0);
  });
});

describe('CLIENT LIST', () => {
  it('shows what the buffers of a client hold', () => {
    const { cluster, hosts, client, one, keyOn } = twoGateways();
    const other = client('g1');
    const figures = () => {
      const pairs = one.ask(`client list id ${other.session.id}`).trim().split(' ');
      return Object.fromEntries(pairs.map((pair: string) => pair.split('=')));
    };
    expect(figures()).toMatchObject({ qbuf: '0', rbp: '0', oll: '0', omem: '0', 'tot-mem': '0', events: 'r' });
    other.socket.isSlow = true;
    other.call('ping');
    cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.op.s1' ? 'keep' : 'deliver');
    other.call(`get ${keyOn('s1')}`, 'ping', 'ping');
    hosts[0].sockets.onData(other.session, Buffer.from('*2\r\n$3\r\nget'));
    expect(figures()).toMatchObject({
      qbuf: '11',
      'qbuf-free': '501',
      rbp: '7',
      oll: '2',
      omem: '21',
      'tot-mem': '533',
      events: 'rw',
    });
  });
});
