import { decodeChangesAsked, encodeChangesAnswer, FIRST_ID } from '#libs/data/change-feed';
import { subjectsOf } from '#libs/protocol/wire';
import { Cluster, formed, manyKeys } from '../whole-stack.support.spec.js';
import { changesOf, connect, standalone } from './read-model.support.spec.js';

const FEED = '__changes__:default';

function withFeed(level = 'keys', cluster = formed()): Cluster {
  const { post } = cluster.client();
  post(`STORE ALTER default CHANGES ${level}`);
  cluster.advance(500);
  return cluster;
}

/** Sends a command that may block, advances the time by `ms` and returns the output so far. */
function after(cluster: Cluster, ms: number, command: string): string {
  const { post, socket } = cluster.client();
  post(command);
  cluster.advance(ms);
  return socket.take();
}

/**
 * For `ms`, makes a storage node reply that it is still searching for the start position, as it does with a long log.
 * With `goneMs`, it reports instead that the changes up to `goneMs` after the requested id are gone.
 */
function search(cluster: Cluster, nodeId: string, ms: number, goneMs = 0): void {
  const { network } = cluster;
  const bus = network.bus();
  const subject = subjectsOf('t').changesOf(nodeId);
  const endsAtMs = network.time.monotonicMs() + ms;
  const nothing = { earlier: [], partitions: new Uint8Array(2), changes: new Uint8Array(0) };
  network.rule = (message) => {
    if (message.subject !== subject || network.time.monotonicMs() >= endsAtMs) return 'deliver';
    const { after } = decodeChangesAsked(message.payload);
    const first = goneMs > 0 ? { ms: after.ms + goneMs, sequence: 0 } : FIRST_ID;
    bus.publish(message.replyTo ?? '', encodeChangesAnswer({ ...nothing, first, upTo: after }));
    return 'drop';
  };
}

function idsOf(reply: string): string[] {
  return [...reply.matchAll(/\r\n(\d{4,}-\d+)\r\n/g)].map(([, id]) => id);
}

function keysOf(reply: string): string[] {
  return [...reply.matchAll(/\r\nkey\r\n\$\d+\r\n([^\r]*)\r\n/g)].map(([, key]) => key);
}

describe('change feeds over RESP', () => {
  it('run at most four reads of one client at a time', () => {
    const cluster = withFeed();
    const { post, socket, session } = cluster.client();
    post(...new Array(6).fill(`XREAD BLOCK 300 STREAMS ${FEED} $`), 'PING');
    cluster.advance(100);
    expect(session.totalCommands).toBe(4);
    cluster.advance(1000);
    expect(socket.take()).toBe(`${'*-1\r\n'.repeat(6)}+PONG\r\n`);
  });

  it('return the changes of all storage nodes in one order', () => {
    const cluster = withFeed('values');
    const { call } = cluster.client();
    const keys = manyKeys(40);
    for (const key of keys) {
      call(`SET ${key} 1`);
      cluster.advance(2);
    }
    for (const command of ['SET key:0 2', 'DEL key:0', 'PEXPIRE key:1 5']) {
      call(command);
      cluster.advance(2);
    }
    cluster.advance(200);
    const reply = after(cluster, 200, `XRANGE ${FEED} - +`);
    expect(keysOf(reply)).toEqual([...keys, 'key:0', 'key:0', 'key:1', 'key:1']);
    expect([...reply.matchAll(/cause\r\n\$\d+\r\n(\w+)/g)].slice(-4).map(([, cause]) => cause)).toEqual([
      'set',
      'deleted',
      'expire',
      'expired',
    ]);
    expect(reply).toContain('value\r\n$1\r\n2\r\n$9\r\nold_value\r\n$1\r\n1\r\n');
    const ids = idsOf(reply);
    expect(keysOf(after(cluster, 200, `XRANGE ${FEED} (${ids[1]} ${ids[4]} COUNT 2`))).toEqual(['key:2', 'key:3']);
    expect(keysOf(after(cluster, 200, `XREAD STREAMS ${FEED} ${ids[41]}`))).toEqual(['key:1', 'key:1']);
  });

  it('return a single change by its id once the storage nodes have found it', () => {
    const cluster = withFeed();
    cluster.client().call('SET a 1');
    cluster.advance(100);
    const [id] = idsOf(after(cluster, 200, `XRANGE ${FEED} - +`));
    search(cluster, 's1', 1_000);
    expect(keysOf(after(cluster, 2_000, `XRANGE ${FEED} ${id} ${id}`))).toEqual(['a']);
  });

  it('begin with the first retained change, even if older ones are trimmed meanwhile', () => {
    const cluster = withFeed();
    cluster.client().call('SET a 1');
    cluster.advance(100);
    let questions = 0;
    search(cluster, 's1', 1_000, 1);
    const { rule } = cluster.network;
    cluster.network.rule = (message) =>
      message.subject === subjectsOf('t').changesOf('s1') && ++questions > 3 ? 'deliver' : rule(message);
    expect(keysOf(after(cluster, 500, `XRANGE ${FEED} - +`))).toEqual(['a']);
  });

  it('return the writes of a node whose clock was set back', () => {
    const cluster = withFeed('keys', formed({ nodes: 1 }));
    const { call } = cluster.client();
    call('SET before 1');
    cluster.advance(200);
    const [id] = idsOf(after(cluster, 300, `XRANGE ${FEED} - +`));
    cluster.network.time.wallOffsetMs = -3_600_000;
    cluster.advance(200);
    call('SET after 1');
    expect(keysOf(after(cluster, 500, `XREAD STREAMS ${FEED} ${id}`))).toEqual(['after']);
    expect(keysOf(after(cluster, 500, `XRANGE ${FEED} - +`))).toEqual(['before', 'after']);
  });

  it('return the writes of several nodes whose clocks were set back, also to polling readers', () => {
    const cluster = withFeed();
    const { call } = cluster.client();
    call('SET before 1');
    cluster.advance(200);
    const [id] = idsOf(after(cluster, 300, `XRANGE ${FEED} - +`));
    cluster.network.time.wallOffsetMs = -3_600_000;
    const keys = manyKeys(20);
    call(...keys.map((key) => `SET ${key} 1`));
    expect(keysOf(after(cluster, 300, `XREAD STREAMS ${FEED} ${id}`)).toSorted()).toEqual(keys.toSorted());
    expect(keysOf(after(cluster, 300, `XRANGE ${FEED} - +`))).toHaveLength(21);
  });

  it('block a reader until there is a change, without blocking other clients', () => {
    const cluster = withFeed();
    const { post, socket } = cluster.client();
    post(`XREAD BLOCK 0 STREAMS ${FEED} $`);
    cluster.advance(3_000);
    expect(socket.take()).toBe('');
    expect(cluster.client().call('SET a 1')).toBe('+OK\r\n');
    cluster.advance(100);
    expect(keysOf(socket.take())).toEqual(['a']);
  });

  it('keep a reader blocked while a node sends malformed replies', () => {
    const cluster = withFeed();
    const { network } = cluster;
    const bus = network.bus();
    const { post, socket } = cluster.client();
    post(`XREAD BLOCK 0 STREAMS ${FEED} $`);
    cluster.advance(500);
    const garbled = { earlier: [], partitions: new Uint8Array(2).fill(0xff), changes: new Uint8Array(70).fill(1) };
    const answer = encodeChangesAnswer({ ...garbled, first: FIRST_ID, upTo: FIRST_ID });
    network.rule = ({ subject, replyTo = '' }) => {
      if (subject !== subjectsOf('t').changesOf('s1')) return 'deliver';
      bus.publish(replyTo, answer);
      return 'drop';
    };
    cluster.advance(100);
    network.rule = () => 'deliver';
    cluster.client().call('SET a 1');
    cluster.advance(100);
    expect(keysOf(socket.take())).toEqual(['a']);
    expect(cluster.gateways.get('g1')?.statistics.malformedFrames).toBeGreaterThan(0);
  });

  it('reply nil on a timeout or when the gateway stops', () => {
    const cluster = withFeed();
    expect(after(cluster, 400, `XREAD BLOCK 300 STREAMS ${FEED} $`)).toBe('*-1\r\n');
    const { post, socket } = cluster.client();
    post(`XREAD BLOCK 0 STREAMS ${FEED} $`);
    cluster.advance(100);
    cluster.gateways.get('g1')?.feeds.stop();
    cluster.advance(10);
    expect(socket.take()).toBe('*-1\r\n');
  });

  it('report that earlier changes are gone, and name the first retained one', () => {
    const cluster = withFeed('values', formed({ nodes: 1 }));
    const { call } = cluster.client();
    const value = 'x'.repeat(120_000);
    for (let i = 0; i < 160; i++) call(['SET', `key:${i}`, value]);
    cluster.advance(100);
    const refusal = after(cluster, 100, `XREAD COUNT 1 STREAMS ${FEED} 1-1`);
    expect(refusal).toMatch(/^-TRIMMED first=\d+-\d+ /);
    const first = /first=(\S+)/.exec(refusal)![1];
    expect(keysOf(after(cluster, 100, `XREAD COUNT 1 STREAMS ${FEED} ${first}`))).toHaveLength(1);
  });

  it('lose nothing when partitions move', () => {
    const cluster = withFeed('keys', formed({ nodes: 2 }));
    const { call } = cluster.client();
    const keys = manyKeys(60);
    for (const key of keys.slice(0, 30)) call(`SET ${key} 1`);
    cluster.addStorage('s3');
    cluster.advance(5_000);
    expect(Math.min(...cluster.shares)).toBeGreaterThan(0);
    for (const key of keys.slice(30)) call(`SET ${key} 1`);
    cluster.advance(100);
    expect(keysOf(after(cluster, 200, `XRANGE ${FEED} - +`)).toSorted()).toEqual(keys.toSorted());
  });

  it('lose nothing while the gateway does not know yet that partitions have moved', () => {
    const cluster = withFeed('keys', formed({ nodes: 2, isKept: true }));
    const gateway = cluster.gateways.get('g1')!;
    expect(cluster.client().call('SET first 1')).toBe('+OK\r\n');
    cluster.advance(100);
    const ids = idsOf(after(cluster, 200, `XRANGE ${FEED} - +`));
    Object.defineProperty(gateway, 'routing', { value: gateway.routing, configurable: true });
    cluster.addStorage('s3');
    cluster.addGateway('g2');
    cluster.advance(5_000);
    const keys = manyKeys(30);
    const found: string[] = [];
    const poll = (): void => {
      const reply = after(cluster, 500, `XREAD STREAMS ${FEED} ${ids.at(-1)}`);
      ids.push(...idsOf(reply));
      found.push(...keysOf(reply));
    };
    for (const key of keys) expect(cluster.client('g2').call(`SET ${key} 1`)).toBe('+OK\r\n');
    cluster.advance(100);
    poll();
    Reflect.deleteProperty(gateway, 'routing');
    expect(Math.min(...cluster.shares)).toBeGreaterThan(0);
    poll();
    expect(found.toSorted()).toEqual(keys.toSorted());
  });

  it('lose nothing when partitions return to a restarted node', () => {
    const cluster = withFeed('keys', formed({ nodes: 2, isKept: true }));
    const { call } = cluster.client();
    const keys = manyKeys(90);
    const write = (from: number, to: number): void => {
      for (const key of keys.slice(from, to)) expect(call(`SET ${key} 1`)).toBe('+OK\r\n');
    };
    write(0, 30);
    cluster.addStorage('s3');
    cluster.advance(5_000);
    expect(Math.min(...cluster.shares)).toBeGreaterThan(0);
    write(30, 60);
    cluster.cutOff('s1', true);
    cluster.addStorage('s1');
    cluster.advance(10_000);
    expect(after(cluster, 10_000, 'CLUSTER DRAIN s3')).toMatch(/^\+/);
    expect(cluster.shares[2]).toBe(0);
    write(60, 90);
    cluster.advance(100);
    expect(keysOf(after(cluster, 200, `XRANGE ${FEED} - +`)).toSorted()).toEqual(keys.toSorted());
  });

  it('report that changes were lost with their node, also after other nodes have restarted', () => {
    const cluster = withFeed('keys', formed({ nodes: 2, isKept: true }));
    const { call } = cluster.client();
    for (const key of manyKeys(30)) expect(call(`SET ${key} 1`)).toBe('+OK\r\n');
    const [begin] = idsOf(after(cluster, 200, `XRANGE ${FEED} - +`));
    expect(after(cluster, 10_000, 'CLUSTER DRAIN s1')).toMatch(/^\+/);
    cluster.cutOff('s1', true);
    cluster.advance(20_000);
    expect(after(cluster, 1_000, 'CLUSTER FORGET s1')).toMatch(/^\+/);
    cluster.cutOff('s2', true);
    cluster.addStorage('s2');
    cluster.advance(5_000);
    expect(call('SET later 1')).toBe('+OK\r\n');
    expect(after(cluster, 500, `XREAD STREAMS ${FEED} ${begin}`)).toMatch(/^-TRIMMED /);
    expect(keysOf(after(cluster, 500, `XRANGE ${FEED} - +`))).toEqual(['later']);
  });

  it('continue at the new primaries of a replicated store', () => {
    const cluster = formed({ isKept: true });
    const { post, socket } = cluster.client();
    post('STORE CREATE orders REPLICAS 3 CHANGES keys');
    cluster.advance(3_000);
    expect(socket.take()).toBe('+OK\r\n');
    const keys = manyKeys(90);
    const write = (from: number, to: number): void => {
      const writer = cluster.client();
      writer.call('SELECT orders');
      for (const key of keys.slice(from, to)) expect(writer.call(`SET ${key} 1`)).toBe('+OK\r\n');
    };
    write(0, 30);
    const first = after(cluster, 200, 'XREAD STREAMS __changes__:orders 0');
    expect(keysOf(first).toSorted()).toEqual(keys.slice(0, 30).toSorted());
    write(30, 60);
    cluster.advance(20);
    cluster.cutOff('s2', true);
    cluster.advance(10_000);
    write(60, 90);
    cluster.advance(200);
    const later = after(cluster, 200, `XREAD STREAMS __changes__:orders ${idsOf(first).at(-1)}`);
    expect(keysOf(later).toSorted()).toEqual(keys.slice(30).toSorted());
  });

  it('wait while the node with the only replica is down, and then return all changes', () => {
    const cluster = formed({ isKept: true });
    for (const [name, replicas] of [
      ['copied', 3],
      ['one', 1],
    ] as const)
      expect(after(cluster, 3_000, `STORE CREATE ${name} REPLICAS ${replicas} CHANGES keys`)).toBe('+OK\r\n');
    const writer = cluster.client();
    const keys = manyKeys(60);
    writer.call('SELECT one');
    for (const key of keys.slice(0, 30)) expect(writer.call(`SET ${key} 1`)).toBe('+OK\r\n');
    const feed = '__changes__:one';
    const earlier = after(cluster, 200, `XRANGE ${feed} - +`);
    const [begin] = idsOf(earlier);
    for (const key of keys.slice(30)) expect(writer.call(`SET ${key} 1`)).toBe('+OK\r\n');
    cluster.advance(20);
    cluster.cutOff('s2', true);
    cluster.advance(10_000);
    expect(cluster.shares[1]).toBe(0);
    expect(after(cluster, 7_000, `XRANGE ${feed} - +`)).toMatch(/^-CLUSTERDOWN /);
    expect(after(cluster, 7_000, `XREAD STREAMS ${feed} ${begin}`)).toMatch(/^-CLUSTERDOWN /);
    cluster.addStorage('s2');
    cluster.advance(10_000);
    expect(cluster.shares[1]).toBeGreaterThan(0);
    expect(keysOf(after(cluster, 500, `XRANGE ${feed} - +`)).toSorted()).toEqual(keys.toSorted());
    const later = keysOf(after(cluster, 500, `XREAD STREAMS ${feed} ${begin}`));
    expect([keysOf(earlier)[0], ...later].toSorted()).toEqual(keys.toSorted());
  });

  it('keep a blocking reader waiting until a node is back', () => {
    const cluster = withFeed();
    cluster.cutOff('s2', true);
    const { post, socket } = cluster.client();
    post(`XREAD BLOCK 20000 STREAMS ${FEED} 0`);
    cluster.advance(9_000);
    expect(socket.take()).toBe('');
    cluster.cutOff('s2', false);
    cluster.advance(2_000);
    for (const key of manyKeys(5)) expect(cluster.client().call(`SET ${key} 1`)).toBe('+OK\r\n');
    cluster.advance(500);
    expect(keysOf(socket.take())).not.toEqual([]);
  });

  it('refuse to skip a node that does not answer', () => {
    const cluster = withFeed();
    cluster.cutOff('s2', true);
    expect(after(cluster, 7_000, `XRANGE ${FEED} - +`)).toMatch(/^-CLUSTERDOWN /);
  });

  describe('with a bad command', () => {
    let cluster: Cluster;
    beforeAll(() => void (cluster = withFeed()));

    it.each([
      ['XREAD STREAMS __changes__:default other 0 0', /^-ERR change feeds and streams cannot be read in one command/],
      ['XREAD STREAMS other __changes__:default 0 0', /^-ERR change feeds and streams cannot be read in one command/],
      ['XADD __changes__:default * f v', /^-ERR XADD is not supported on a change feed/],
      ['XGROUP SETID __changes__:default g 0', /^-ERR XGROUP SETID is not supported on a change feed/],
      ['XLEN __changes__:default', /^-ERR XLEN is not supported on a change feed/],
      ['XRANGE __changes__:nosuch - +', /^-ERR no such store/],
      [`XRANGE ${FEED} x +`, /^-ERR Invalid stream ID/],
      [`XRANGE ${FEED} - + COUNT`, /^-ERR syntax error/],
      [`XREAD STREAMS ${FEED}`, /^-ERR wrong number|^-ERR Unbalanced/],
      [`XREAD BLOCK -1 STREAMS ${FEED} $`, /^-ERR timeout is negative/],
      [`XREAD COUNT x STREAMS ${FEED} $`, /^-ERR value is not an integer/],
      [`XREAD COUNT 1 ${FEED} $`, /^-ERR syntax error/],
    ])('%s is refused', (command, error) => {
      expect(after(cluster, 10, command)).toMatch(error);
    });
  });
});

describe('consumer groups', () => {
  const read = (consumer: string, id = '>', more = ''): string =>
    `XREADGROUP GROUP g ${consumer} COUNT 2 ${more}STREAMS ${FEED} ${id}`;

  function withGroup(): Cluster {
    const cluster = withFeed();
    expect(after(cluster, 1_000, `XGROUP CREATE ${FEED} g 0 MKSTREAM`)).toBe('+OK\r\n');
    const { call } = cluster.client();
    for (const key of manyKeys(5)) {
      call(`SET ${key} 1`);
      cluster.advance(2);
    }
    return cluster;
  }

  it('deliver each change to one consumer, and keep it pending until it is acknowledged', () => {
    const cluster = withGroup();
    const first = after(cluster, 100, read('a'));
    expect(keysOf(first)).toEqual(['key:0', 'key:1']);
    expect(keysOf(after(cluster, 100, read('b')))).toEqual(['key:2', 'key:3']);
    expect(after(cluster, 100, `XACK ${FEED} g ${idsOf(first)[0]} 1-1`)).toBe(':1\r\n');
    expect(keysOf(after(cluster, 100, read('a', '0')))).toEqual(['key:1']);
    cluster.addGateway('g2');
    cluster.advance(2_000);
    const { post, socket } = cluster.client('g2');
    post(read('b', '0'));
    cluster.advance(100);
    expect(keysOf(socket.take())).toEqual(['key:2', 'key:3']);
  });

  it('show a consumer the ids of its changes that are no longer kept', () => {
    const cluster = withFeed('values', formed({ nodes: 1 }));
    const { call } = cluster.client();
    expect(after(cluster, 1_000, `XGROUP CREATE ${FEED} g 0`)).toBe('+OK\r\n');
    const value = 'x'.repeat(120_000);
    const write = (keys: readonly string[]): void => {
      for (const key of keys) call(['SET', key, value]);
      cluster.advance(100);
    };
    write(['a']);
    const [gone] = idsOf(after(cluster, 100, read('a')));
    write(manyKeys(100));
    for (let i = 0; i < 4; i++) after(cluster, 100, `XREADGROUP GROUP g a NOACK COUNT 100 STREAMS ${FEED} >`);
    write(['b']);
    expect(keysOf(after(cluster, 100, read('a')))).toEqual(['b']);
    write(manyKeys(60));
    const again = after(cluster, 1_000, read('a', '0'));
    expect(again.slice(0, 200)).toContain(`*2\r\n*2\r\n$${gone.length}\r\n${gone}\r\n*-1\r\n`);
    expect(keysOf(again)).toEqual(['b']);
    const run = connect(cluster);
    const [, [claimed], deleted] = run(`XAUTOCLAIM ${FEED} g b 0 0 JUSTID`);
    expect(deleted).toEqual([gone]);
    expect(run(`XPENDING ${FEED} g`)).toEqual([1, claimed, claimed, [['b', '1']]]);
  });

  it.each([
    ['', 0],
    [', also where clocks were set back', -3_600_000],
  ])('redeliver all pending changes of a consumer once the storage nodes have found them%s', (_, wallOffsetMs) => {
    const cluster = withGroup();
    expect(keysOf(after(cluster, 100, read('a')))).toEqual(['key:0', 'key:1']);
    cluster.advance(5_000);
    cluster.network.time.wallOffsetMs = wallOffsetMs;
    search(cluster, 's1', 1_000);
    expect(keysOf(after(cluster, 2_000, read('a', '0')))).toEqual(['key:0', 'key:1']);
    search(cluster, 's1', 60_000);
    expect(after(cluster, 20_000, read('a', '0'))).toMatch(/^-CLUSTERDOWN /);
  });

  it('deliver a new change to one of the blocked consumers', () => {
    const cluster = withGroup();
    after(cluster, 100, `XREADGROUP GROUP g a NOACK STREAMS ${FEED} >`);
    const waiting = ['a', 'b'].map((consumer) => {
      const { post, socket } = cluster.client();
      post(read(consumer, '>', 'BLOCK 500 '));
      return socket;
    });
    cluster.advance(100);
    cluster.client().call('SET late 1');
    cluster.advance(1_000);
    expect(waiting.map((socket) => keysOf(socket.take())).flat()).toEqual(['late']);
  });

  it.each([
    ['comes now and then', ''],
    ['waits', 'BLOCK 0 '],
  ])('continue in an idle store after the nodes have trimmed the start position, when a consumer %s', (_, more) => {
    const cluster = withFeed('values', formed({ nodes: 1 }));
    expect(after(cluster, 1_000, 'STORE CREATE busy REPLICAS 1 CHANGES values')).toBe('+OK\r\n');
    expect(after(cluster, 1_000, `XGROUP CREATE ${FEED} g $`)).toBe('+OK\r\n');
    const { call } = cluster.client();
    call('SELECT busy');
    const value = 'x'.repeat(120_000);
    const keys = manyKeys(180);
    const fill = (): void => {
      for (const key of keys.splice(0, 90)) expect(call(['SET', key, value])).toBe('+OK\r\n');
      cluster.advance(100);
    };
    fill();
    cluster.advance(70_000);
    expect(after(cluster, 130_000, read('a', '>', more))).toBe(more === '' ? '*-1\r\n' : '');
    fill();
    expect(after(cluster, 500, read('b'))).toBe('*-1\r\n');
  });

  it('let many consumers block for their full timeout, however often they lose a race', () => {
    const cluster = withGroup();
    after(cluster, 100, `XREADGROUP GROUP g a NOACK STREAMS ${FEED} >`);
    const waiting = Array.from({ length: 36 }, (_, consumer) => {
      const { post, socket } = cluster.client();
      post(read(`c${consumer}`, '>', 'BLOCK 0 '));
      return socket;
    });
    const keys = waiting.map((_, at) => `late:${at}`);
    for (const key of keys) {
      cluster.client().call(`SET ${key} 1`);
      cluster.advance(300);
    }
    const replies = waiting.map((socket) => socket.take());
    expect(replies.filter((reply) => reply.startsWith('-'))).toEqual([]);
    expect(replies.flatMap(keysOf).toSorted()).toEqual(keys.toSorted());
  });

  it('list their pending changes and consumers', () => {
    const cluster = withGroup();
    const run = connect(cluster);
    expect(run(`XPENDING ${FEED} g`)).toEqual([0, null, null, null]);
    expect(run(read('b', '0'))).toEqual([[FEED, []]]);
    const ids = ['b', 'a'].flatMap((consumer) => changesOf(run(read(consumer))[0][1]).map(({ id }) => id));
    cluster.advance(5_000);
    run(read('a', ids[2]), `XGROUP CREATE ${FEED} idle $`, `XREADGROUP GROUP idle c STREAMS ${FEED} >`);
    expect(run(`XPENDING ${FEED} g`)).toEqual([
      4,
      ids[0],
      ids[3],
      [
        ['a', '2'],
        ['b', '2'],
      ],
    ]);
    const rows = (filter: string): unknown[] =>
      run(`XPENDING ${FEED} g ${filter}`).map(([id, name, , count]) => [id, name, count]);
    expect(rows('- + 10 a')).toEqual([
      [ids[2], 'a', 1],
      [ids[3], 'a', 2],
    ]);
    expect(rows(`IDLE 4000 (${ids[0]} + 10`)).toEqual([
      [ids[1], 'b', 1],
      [ids[2], 'a', 1],
    ]);
    expect(rows('- + 1')).toEqual([[ids[0], 'b', 1]]);
    const described = (command: string): unknown[] => changesOf(run(command).map((fields) => ['', fields]));
    expect(described(`XINFO GROUPS ${FEED}`)).toMatchObject([
      { name: 'g', consumers: 2, pending: 4, 'last-delivered-id': ids[3], lag: null },
      { name: 'idle', consumers: 1, pending: 0 },
    ]);
    expect([1, 2].map(() => run(`XGROUP CREATECONSUMER ${FEED} g c`))).toEqual([1, 0]);
    expect(run(`XGROUP DELCONSUMER ${FEED} g b`)).toBe(2);
    expect(described(`XINFO CONSUMERS ${FEED} g`)).toMatchObject([
      { name: 'a', pending: 2 },
      { name: 'c', inactive: -1 },
    ]);
    for (const command of [
      'XPENDING @ none',
      'XCLAIM @ none a 0 1-1',
      'XAUTOCLAIM @ none a 0 0',
      'XINFO CONSUMERS @ none',
    ])
      expect(run(command.replace('@', FEED))).toMatch(/^-NOGROUP /);
    expect(run(`XAUTOCLAIM ${FEED} g a soon 0`)).toMatch(/^-ERR Invalid min-idle-time/);
  });

  it('let one consumer take over each idle change of a dead one', () => {
    const cluster = withGroup();
    const run = connect(cluster);
    const [[, entries]] = run(`XREADGROUP GROUP g dead STREAMS ${FEED} >`);
    const ids = entries.map(([id]) => id);
    expect(run(`XAUTOCLAIM ${FEED} g a 5000 0`)).toEqual(['0-0', [], []]);
    cluster.advance(5_000);
    expect(run(`XAUTOCLAIM ${FEED} g a 5000 0 COUNT 2`)).toEqual([ids[2], entries.slice(0, 2), []]);
    expect(run(`XCLAIM ${FEED} g b 5000 ${ids[0]} ${ids[2]} ${ids[2]} 1-1`)).toEqual([entries[2]]);
    const rivals = ['c', 'd'].map((consumer) => {
      const { post, socket } = cluster.client();
      post(`XAUTOCLAIM ${FEED} g ${consumer} 5000 ${ids[2]} JUSTID`);
      return socket;
    });
    cluster.advance(100);
    expect(rivals.flatMap((socket) => idsOf(socket.take()))).toEqual(ids.slice(3));
    expect(run(`XPENDING ${FEED} g - + 10`).map(([, , , count]) => count)).toEqual([2, 2, 2, 1, 1]);
    expect(run(`XACK ${FEED} g ${ids.join(' ')}`)).toBe(5);
    expect(run(`XCLAIM ${FEED} g a 0 ${ids[0]} ${ids[1]}0 RETRYCOUNT 7 IDLE 60000 FORCE JUSTID`)).toEqual([ids[0]]);
    expect(run(`XPENDING ${FEED} g IDLE 60000 - + 10`)).toEqual([[ids[0], 'a', expect.any(Number), 7]]);
  });

  it('skip no change in a claim that exceeds the size of a reply', () => {
    const run = connect(standalone({ isKept: true }));
    run('STORE ALTER default CHANGES values', `XGROUP CREATE ${FEED} g 0`);
    // Each change has the old and the new value.
    for (let i = 0; i < 150; i++) run(['SET', 'k', String(i).padEnd(120_000, 'x')]);
    const take = (): string[] => run(`XREADGROUP GROUP g dead STREAMS ${FEED} >`)?.[0][1].map(([id]) => id) ?? [];
    const ids: string[] = [];
    for (let more = take(); more.length > 0; more = take()) ids.push(...more);
    expect(ids).toHaveLength(150);

    const [cursor, first] = run(`XAUTOCLAIM ${FEED} g a 0 0 COUNT 200`);
    expect(first.length).toBeLessThan(150);
    expect(cursor).toBe(ids[first.length]);
    const [end, rest] = run(`XAUTOCLAIM ${FEED} g a 0 ${cursor} COUNT 200`);
    expect([end, [...first, ...rest].map(([id]) => id)]).toEqual(['0-0', ids]);
    expect(String(run(`XCLAIM ${FEED} g b 0 ${ids.join(' ')}`)).slice(0, 200)).toMatch(/^-ERR .*none was claimed/);
    expect(run(`XPENDING ${FEED} g`)[3]).toEqual([['a', '150']]);
    expect(run(`XCLAIM ${FEED} g b 0 ${ids.join(' ')} JUSTID`)).toEqual(ids);
  });

  it('claim all ids that XCLAIM names, or refuse the command', () => {
    const run = connect(standalone());
    run('STORE ALTER default CHANGES keys', `XGROUP CREATE ${FEED} g 0`);
    run(['MSET', ...manyKeys(1_001).flatMap((key) => [key, '1'])]);
    const ids = run(`XREADGROUP GROUP g dead COUNT 2000 STREAMS ${FEED} >`)[0][1].map(([id]) => id);
    expect(run(`XCLAIM ${FEED} g a 0 ${ids.join(' ')}`)).toHaveLength(1_001);
    expect(run(`XCLAIM ${FEED} g a 0${' 1-1'.repeat(10_001)}`)).toMatch(/^-ERR .*10000 ids/);
  });

  it('refuse names that would be stored as other names', () => {
    const run = connect(withGroup());
    const replacement = '\xef\xbf\xbd';
    expect(run(`XGROUP CREATE ${FEED} ${replacement} 0`)).toBe('OK');
    run(read(replacement));
    for (const name of ['\xff', '\xef\xbb\xbfg']) {
      for (const command of [
        'XGROUP CREATE @ # 0',
        'XGROUP DESTROY @ #',
        'XGROUP CREATECONSUMER @ g #',
        'XGROUP DELCONSUMER @ g #',
        'XREADGROUP GROUP # a STREAMS @ >',
        'XREADGROUP GROUP g # STREAMS @ 0',
        'XCLAIM @ g # 0 1-1',
        'XAUTOCLAIM @ g # 0 0',
        'XACK @ # 1-1',
      ])
        expect(run(command.replace('@', FEED).replace('#', name))).toMatch(/^-ERR .*UTF-8/);
    }
    const pendingOf = (name: string): unknown[] => run(`XPENDING ${FEED} g - + 10 ${name}`);
    expect([pendingOf(replacement).length, pendingOf('\xff').length]).toEqual([2, 0]);
  });

  it('take over the pending changes that release 0.7.0 has stored', () => {
    const cluster = withGroup();
    const run = connect(cluster);
    const [entry] = run(`XRANGE ${FEED} - +`);
    const stored = JSON.stringify({ last: entry[0], pending: [[entry[0], 'old']] });
    expect(connect(cluster)('SELECT __groups__', ['SET', '0:g', stored])).toBe('OK');
    expect(run(`XPENDING ${FEED} g`)).toEqual([1, entry[0], entry[0], [['old', '1']]]);
    expect(run(`XAUTOCLAIM ${FEED} g a 1 0`)).toEqual(['0-0', [entry], []]);
  });

  it('are created only once, and can be destroyed', () => {
    const cluster = withGroup();
    expect(after(cluster, 100, `XGROUP CREATE ${FEED} g $`)).toMatch(/^-BUSYGROUP /);
    expect(after(cluster, 100, `XGROUP DESTROY ${FEED} g`)).toBe(':1\r\n');
    expect(after(cluster, 100, read('a'))).toMatch(/^-NOGROUP /);
    expect(after(cluster, 100, `XACK ${FEED} g 1-1`)).toBe(':0\r\n');
  });
});
