// Cluster ports through the whole stack: three storage nodes, of which the last may have no port, and one gateway.
import { storeFromPreset } from '#libs/control/cluster';
import { latin1Bytes, latin1Text, SLOT_COUNT, slotOfKey } from '#libs/foundation/kernel';
import { decodeReply } from '#libs/protocol/resp';
import { formed, manyKeys } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const KEYS = manyKeys(60);
const slotOf = (key: string) => slotOfKey(latin1Bytes(key), 0, key.length);
const plain = (value) =>
  value instanceof Uint8Array ? latin1Text(value, 0, value.length) : Array.isArray(value) ? value.map(plain) : value;
const fieldsOf = (list) => Object.fromEntries(list.flatMap((name, i) => (i % 2 === 0 ? [[name, list[i + 1]]] : [])));

/** The storage node `s<n>` has the port `700<n>` and is in the zone `z<n>`. */
function withPorts(nodes = [1, 2, 3], replicas = 1) {
  const store = storeFromPreset('general', { name: 'default', memoryLimitBytes: 0 });
  const cluster = formed({ stores: [{ ...store, replicas }] });
  for (const node of nodes) {
    const advertise = { host: 'h', respPort: 7000 + node, httpPort: 0, adminPort: 0 };
    cluster.addGateway(`s${node}--port`, { storageNodeId: `s${node}`, advertise, zone: `z${node}` });
  }
  cluster.advance(2_000);
  const at = (node: number) => cluster.client(`s${node}--port`);
  const ask = (node: number, line: string) => plain(decodeReply(latin1Bytes(at(node).call(line))));
  const routing = () => cluster.gateways.get('g1')!.routing!;
  const numberOf = (index: number) => Number(routing().nodes[index].nodeId.slice(1));
  const leaderOf = (slot: number) => numberOf(routing().servingOf[slot >>> routing().partitionShift]);
  const ownersOf = (slot: number) => Array.from(routing().ownersOf(slot >>> routing().partitionShift), numberOf);
  const keyOf = (node: number, keys = KEYS) => keys.find((key) => leaderOf(slotOf(key)) === node)!;
  const move = (key: string, node: number) => {
    cluster.client().call(`CLUSTER FAILOVER ${slotOf(key) >>> routing().partitionShift} s${node}`);
    for (let ms = 0; ms < 5_000 && leaderOf(slotOf(key)) !== node; ms += 10) cluster.advance(10);
    expect(leaderOf(slotOf(key))).toBe(node);
  };
  return { cluster, move, at, ask, leaderOf, ownersOf, keyOf };
}

/** Checks that the ranges cover every slot once. */
function expectAllSlots(ranges: number[][]): void {
  const sorted = ranges.toSorted(([a], [b]) => a - b);
  expect([...sorted.map(([first]) => first), SLOT_COUNT]).toEqual([0, ...sorted.map(([, last]) => last + 1)]);
}

it('starts a confined user in its store, whose keys the ports share out', () => {
  const { cluster, at, keyOf } = withPorts();
  cluster.client().call('STORE CREATE team REPLICAS 1', 'ACL SETUSER ann on >pw store=team ~* +@all');
  cluster.advance(500);
  const key = keyOf(1);
  expect(at(2).call('AUTH ann pw', `SET ${key} v`)).toBe(`${OK}-MOVED ${slotOf(key)} h:7001\r\n`);
  expect(at(1).call('AUTH ann pw', `SET ${key} v`, 'INFO keyspace')).toContain('db0:keys=1');
  expect([1, 2].map((node) => at(node).call('AUTH ann pw', 'DBSIZE'))).toEqual([`${OK}:1\r\n`, `${OK}:0\r\n`]);
  expect(at(1).call('DBSIZE')).toBe(':0\r\n');
});

describe('redirects', () => {
  it('name the port of the primary for a command or script of one slot, which does not run', () => {
    const { cluster, at, keyOf } = withPorts();
    const key = keyOf(2);
    const moved = `-MOVED ${slotOf(key)} h:7002\r\n`;
    const lines = [`INCR ${key}`, `MSET ${key} 1 {${key}}b 2`, `BLPOP ${key} 0`, `EVAL return(1) 1 ${key}`];
    for (const line of lines) expect(at(1).call(line)).toBe(moved);
    expect(cluster.client().call('DBSIZE')).toBe(':0\r\n');
    expect(at(2).call(`INCR ${key}`)).toBe(':1\r\n');
  });

  it('are not sent for several slots, in a transaction or wrapper, or while replies are off', () => {
    const { at, keyOf } = withPorts();
    const key = keyOf(2);
    const client = at(1);
    expect(client.call(`MSET ${key} 1 ${keyOf(3)} 1`)).toBe(OK);
    expect(client.call(`WATCH ${key}`, 'MULTI', `INCR ${key}`, 'EXEC')).toBe(`${OK}${OK}+QUEUED\r\n*1\r\n:2\r\n`);
    expect(client.call(`CONSISTENCY ONE INCR ${key}`)).toBe(':3\r\n');
    expect(client.call('CLIENT REPLY SKIP', `INCR ${key}`)).toBe('');
    expect(client.call('CLIENT REPLY OFF', `INCR ${key}`, 'CLIENT REPLY ON')).toBe(OK);
    expect(client.call(`EVAL return(redis.call('incr','${key}')) 0`)).toBe(':6\r\n');
  });

  it('are not sent for a primary without a port, or for a TOGETHER key', () => {
    const { cluster, at, keyOf } = withPorts([1, 2]);
    expect([1, 2].map((node) => at(node).call(`INCR ${keyOf(3)}`))).toEqual([':1\r\n', ':2\r\n']);
    expect(cluster.client().call('STORE CREATE s TOGETHER key:')).toBe(OK);
    expect([1, 2].map((node) => at(node).call('SELECT s', 'INCR key:1'))).toEqual([`${OK}:1\r\n`, `${OK}:2\r\n`]);
  });

  it('spare the reads of a replica after READONLY, if the store allows stale reads', () => {
    const { cluster, at, keyOf } = withPorts([1, 2, 3], 3);
    const key = keyOf(2);
    const client = at(1);
    expect(client.call('READONLY', `GET ${key}`)).toMatch(/^\+OK\r\n-MOVED/);
    cluster.client().call(`SET ${key} v`, 'STORE ALTER default REPLICA-STALENESS-MS 1000');
    cluster.advance(2_000);
    expect(client.call(`GET ${key}`)).toBe('$1\r\nv\r\n');
    expect(cluster.storage.get('s1')!.host.statistics.replicaReads).toBe(1);
    expect(client.call(`SET ${key} w`)).toMatch(/^-MOVED/);
    expect(client.call('READWRITE', `GET ${key}`)).toMatch(/^\+OK\r\n-MOVED/);
  });
});

describe.each([1, 3])('DBSIZE with %d replicas', (replicas) => {
  it('counts exactly the advertised slots, or fails, while partitions move and a port has an old table', () => {
    const { cluster, at, ask } = withPorts([1, 2, 3], replicas);
    cluster.client().call(['MSET', ...KEYS.flatMap((key) => [key, 'v'])]);
    const asked = [];
    const askFor = (ms: number) => {
      for (let passed = 0; passed < ms; passed += 50) {
        for (const node of [1, 2, 3]) {
          const ranges = ask(node, 'CLUSTER SLOTS').filter((range) => range[2][1] === 7000 + node);
          const own = KEYS.map(slotOf).filter((slot) => ranges.some(([first, last]) => first <= slot && slot <= last));
          const { post, socket } = at(node);
          post('DBSIZE');
          asked.push({ socket, whole: `:${own.length}\r\n` });
        }
        cluster.advance(50);
      }
    };
    cluster.addStorage('s4');
    cluster.controlBusOf('s1--port').setStatus('disconnected');
    askFor(1_000);
    cluster.controlBusOf('s1--port').setStatus('connected');
    askFor(2_000);
    expect(cluster.client().call('CLUSTER DRAIN s2')).toBe(OK);
    askFor(3_000);
    cluster.cutOff('s3', true);
    askFor(4_000);
    cluster.advance(5_000);
    const counts = asked.map(({ socket, whole }) => [socket.take(), whole]).filter(([reply]) => reply[0] !== '-');
    expect(counts.filter(([reply, whole]) => reply !== whole)).toEqual([]);
    expect(new Set(counts.flat()).size).toBeGreaterThan(3);
  });
});

describe.each([[[1, 2, 3]], [[1, 2]], [[2]]])('with ports on the nodes %j', (nodes) => {
  it('each key is counted, listed and flushed at the port that advertises its slot', () => {
    const { cluster, at, ask } = withPorts(nodes);
    const gateway = cluster.client();
    gateway.call(['MSET', ...KEYS.flatMap((key) => [key, 'v'])]);
    const ranges = ask(nodes[0], 'CLUSTER SLOTS');
    const portOf = (key) => ranges.find(([first, last]) => first <= slotOf(key) && slotOf(key) <= last)[2][1];
    let left = KEYS.length;
    for (const node of nodes) {
      const own = KEYS.filter((key) => portOf(key) === 7000 + node).toSorted();
      const scan = (cursor = '0') => {
        const [next, keys] = ask(node, `SCAN ${cursor} COUNT 3`);
        return next === '0' ? keys : [...keys, ...scan(next)];
      };
      expect(ask(node, 'CLUSTER SLOTS')).toEqual(ranges);
      expect([scan().toSorted(), ask(node, 'KEYS *').toSorted(), ask(node, 'DBSIZE')]).toEqual([own, own, own.length]);
      expect(own).toContain(ask(node, 'RANDOMKEY'));
      expect(ask(node, 'INFO keyspace')).toContain(`db0:keys=${own.length},`);
      expect(at(node).call('FLUSHALL', 'RANDOMKEY')).toBe(`${OK}$-1\r\n`);
      left -= own.length;
      expect(gateway.call('DBSIZE')).toBe(`:${left}\r\n`);
    }
    expect(left).toBe(0);
  });
});

describe('function libraries', () => {
  const code = (value) => `#!lua name=lib\nredis.register_function('one', function() return ${value} end)`;

  it('can be loaded, restored and deleted at all ports at once, as cluster clients do', () => {
    const { cluster, at, ask } = withPorts();
    const atAll = (...words) => {
      const clients = [1, 2, 3].map(at);
      for (const client of clients) client.post(['FUNCTION', ...words]);
      cluster.advance(100);
      return [...new Set(clients.map(({ socket }) => socket.take()))];
    };
    expect(atAll('LOAD', code(1))).toEqual(['$3\r\nlib\r\n']);
    const exists = "-ERR Library 'lib' already exists\r\n";
    expect(atAll('LOAD', code(2))).toEqual([exists]);
    expect(cluster.client().call(['FUNCTION', 'LOAD', code(1)])).toBe(exists);
    const payload = latin1Bytes(ask(1, 'FUNCTION DUMP'));
    expect(atAll('DELETE', 'lib')).toEqual([OK]);
    expect(cluster.client().call('FUNCTION DELETE lib')).toBe('-ERR Library not found\r\n');
    expect(atAll('RESTORE', payload)).toEqual([OK]);
    expect(ask(3, 'FCALL one 0')).toBe(1);
  });
});

describe('the slot map', () => {
  it('has the real owners and their zones in SLOTS, and first lists every primary alone', () => {
    const { ask, leaderOf, ownersOf } = withPorts([1, 2, 3], 2);
    const ranges = ask(1, 'CLUSTER SLOTS');
    expectAllSlots(ranges);
    expect(
      ranges
        .slice(0, 3)
        .map(([, , ...owners]) => owners.map(([, port]) => port).join())
        .toSorted(),
    ).toEqual(['7001', '7002', '7003']);
    for (const [first, last, ...owners] of ranges.slice(3)) {
      const numbers = owners.map(([, port]) => port - 7000);
      for (const slot of [first, last])
        expect([numbers[0], numbers.toSorted()]).toEqual([leaderOf(slot), ownersOf(slot).toSorted()]);
      expect(owners.map(([, , , details]) => details)).toEqual(numbers.map((n) => ['availability-zone', `z${n}`]));
    }
  });

  it('has no replicas in SLOTS for redis-py, unless it reads from them', () => {
    const client = withPorts([1, 2, 3], 2).at(1);
    const ownerCounts = () => {
      const ranges = plain(decodeReply(latin1Bytes(client.call('CLUSTER SLOTS'))));
      expectAllSlots(ranges);
      return new Set(ranges.map(({ length }) => length - 2));
    };
    client.call('CLIENT SETINFO LIB-NAME redis-py(django_v5)');
    expect(ownerCounts()).toEqual(new Set([1]));
    client.call('READONLY');
    expect(ownerCounts()).toEqual(new Set([1, 2]));
  });

  it('has one line for each port in NODES, and a gateway shows no port', () => {
    const { cluster, ask, leaderOf } = withPorts([1, 2, 3], 2);
    const lines = ask(3, 'CLUSTER NODES')
      .trim()
      .split('\n')
      .map((line) => line.split(' '));
    const rangesOf = (line) => line.slice(8).map((range) => range.split('-').map(Number));
    expectAllSlots(lines.flatMap(rangesOf));
    expect(lines).toHaveLength(3);
    for (const line of lines) {
      const node = leaderOf(rangesOf(line)[0][0]);
      expect(line.slice(1, 3)).toEqual([`h:700${node}@0`, node === 3 ? 'myself,master' : 'master']);
      expect(
        rangesOf(line)
          .flat()
          .filter((slot) => leaderOf(slot) !== node),
      ).toEqual([]);
    }
    expect(cluster.client().call('CLUSTER NODES')).not.toContain('h:700');
  });

  it('assigns the slots of a failed port to another one, which forwards', () => {
    const { cluster, at, ask, keyOf } = withPorts();
    const key = keyOf(3);
    cluster.cutOff('s3--port', true);
    cluster.advance(20_000);
    const ranges = ask(1, 'CLUSTER SLOTS');
    expectAllSlots(ranges);
    expect(new Set(ranges.map(([, , [, port]]) => port))).toEqual(new Set([7001, 7002]));
    expect(at(1).call(`SET ${key} v`)).toBe(OK);
    expect(ask(1, 'DBSIZE') + ask(2, 'DBSIZE')).toBe(1);
  });
});

describe('a client that scans one replica of each primary', () => {
  it.each([
    [[1, 2, 3], 3, false],
    [[1, 2, 3], 2, false],
    [[1, 2], 3, false],
    [[1, 2, 3], 3, true],
  ])('finds every key once (ports %j, %i replicas, a node without slots: %s)', (ports, replicas, hasIdle) => {
    const { cluster, ask } = withPorts(ports, replicas);
    cluster.client().call(['MSET', ...KEYS.flatMap((key) => [key, 'v'])]);
    if (hasIdle) cluster.client().call('CLUSTER FAILOVER s3');
    cluster.advance(2_000);
    expect(cluster.shares[2] === 0).toBe(hasIdle);
    const shards = ask(1, 'CLUSTER SHARDS').map(fieldsOf);
    expect(ask(2, 'CLUSTER SHARDS').map(fieldsOf)).toEqual(shards);
    const members = shards.map(({ nodes }) => nodes.map((node) => fieldsOf(node).port - 7000));
    for (const choice of [0, 1, -1])
      expect(members.flatMap((nodes) => ask(nodes.at(choice), 'KEYS *')).toSorted()).toEqual(KEYS.toSorted());
    shards.forEach(({ slots }, i) => {
      const has = (slot) => slots.some((first, j) => j % 2 === 0 && first <= slot && slot <= slots[j + 1]);
      expect(ask(members[i][0], 'KEYS *').toSorted()).toEqual(KEYS.filter((key) => has(slotOf(key))).toSorted());
    });
    expect(ask(1, 'CLUSTER NODES')).not.toContain('slave');
    expect(new Set(ports.map((node) => ask(node, 'CLUSTER MYSHARDID'))).size).toBe(ports.length);
  });
});

describe('shard channels', () => {
  it.each([
    [2, '*', 4],
    [3, '>', 5],
  ])('are unsubscribed when their slot leaves the port (RESP%i)', (protocol, type, level) => {
    const { cluster, at, keyOf, move } = withPorts([1, 2, 3], 3, level);
    const moving = keyOf(1);
    const staying = keyOf(
      1,
      KEYS.filter((key) => slotOf(key) >>> 10 !== slotOf(moving) >>> 10),
    );
    const [old, next, gateway] = [at(1), at(2), cluster.client()];
    old.call(`HELLO ${protocol}`, `SSUBSCRIBE ${moving} ${staying}`, `SUBSCRIBE ${moving}`);
    gateway.call(`SSUBSCRIBE ${moving}`);
    move(moving, 2);
    next.call(`SSUBSCRIBE ${moving}`);
    at(3).call(`SPUBLISH ${moving} early`);
    cluster.advance(500);
    at(3).call(`SPUBLISH ${moving} late`);
    expect(old.socket.take()).toBe(`${type}3\r\n$12\r\nsunsubscribe\r\n$${moving.length}\r\n${moving}\r\n:1\r\n`);
    for (const { socket } of [next, gateway]) expect(socket.take().match(/early|late/g)).toEqual(['early', 'late']);
    expect(at(1).call(`SPUBLISH ${staying} m`, `PUBLISH ${moving} m`)).toBe(':1\r\n:1\r\n');
  });

  it('stay subscribed if the slot returns at once, because the client would see no change', () => {
    const { cluster, at, keyOf, move } = withPorts([1, 2, 3], 3);
    const channel = keyOf(1);
    at(1).call(`SSUBSCRIBE ${channel}`);
    move(channel, 2);
    move(channel, 1);
    cluster.advance(500);
    expect(at(1).call(`SPUBLISH ${channel} m`)).toBe(':1\r\n');
  });

  it('redirect a subscriber with an outdated map', () => {
    const { at, keyOf } = withPorts();
    const channel = keyOf(2);
    expect(at(1).call(`SSUBSCRIBE ${channel}`)).toBe(`-MOVED ${slotOf(channel)} h:7002\r\n`);
    expect(at(1).call(`SSUBSCRIBE ${channel} ${keyOf(3)}`)).toContain('ssubscribe');
    expect(at(1).call('READONLY', `SSUBSCRIBE ${channel}`)).toContain('ssubscribe');
  });
});

describe('the keys of a slot', () => {
  const COUNT = `CLUSTER COUNTKEYSINSLOT ${slotOf('a')}`;
  const GET = `CLUSTER GETKEYSINSLOT ${slotOf('a')}`;
  const ONLY_A = '*1\r\n$1\r\na\r\n';

  it('are counted and listed by a gateway, and by the one port that advertises the slot', () => {
    const { cluster, ask, leaderOf } = withPorts([1, 2, 3], 3);
    const tagged = manyKeys(2_000).map((key) => `{a}${key}`);
    const { call } = cluster.client();
    expect(call(['MSET', ...[...KEYS, ...tagged].flatMap((key) => [key, 'v'])], COUNT)).toBe(`${OK}:2000\r\n`);
    for (const node of [1, 2, 3]) {
      const own = node === leaderOf(slotOf('a')) ? tagged : [];
      expect([ask(node, COUNT), ask(node, `${GET} 9999`).toSorted()]).toEqual([own.length, own.toSorted()]);
    }
    expect(call(`${GET} 0`, `${GET} 3`)).toMatch(/^\*0\r\n\*3\r\n(\$\d+\r\n\{a\}\S+\r\n){3}$/);
    expect(call('SELECT 1', 'SET a 1', COUNT)).toBe(`${OK}${OK}:1\r\n`);
    expect(call('MULTI', COUNT, `${GET} 5`, 'EXEC')).toContain(`*2\r\n:1\r\n${ONLY_A}`);
    expect(call(`EVAL return(redis.call('cluster','countkeysinslot',${slotOf('a')})) 0`)).toBe(':1\r\n');
  });

  it('include TOGETHER keys in the slot that stores them', () => {
    const { call } = formed().client();
    call('STORE CREATE s TOGETHER a', 'SELECT s', 'MSET a1 v a2 v b v');
    // The slot is that of the store's name and the prefix.
    expect(call(`CLUSTER COUNTKEYSINSLOT ${slotOf('sa')}`)).toBe(':2\r\n');
  });

  it('leave out those that the user may not read', () => {
    const { call } = formed().client();
    call('MSET a 1 {a}secret 2', 'ACL SETUSER u on >p ~a +@all', 'AUTH u p');
    expect(call(`${GET} 5`)).toBe(ONLY_A);
  });

  it('need a valid slot and count', () => {
    const { call } = withPorts().at(1);
    for (const slot of [-1, SLOT_COUNT]) expect(call(`CLUSTER COUNTKEYSINSLOT ${slot}`)).toBe('-ERR Invalid slot\r\n');
    for (const words of ['16384 1', ...KEYS.slice(0, 9).map((key) => `${slotOf(key)} -1`)])
      expect(call(`CLUSTER GETKEYSINSLOT ${words}`)).toBe('-ERR Invalid slot or number of keys\r\n');
    for (const line of ['CLUSTER COUNTKEYSINSLOT x', `${GET} x`]) expect(call(line)).toContain('not an integer');
  });
});
