// The Sentinel port of gateways on a manual network. test/clients/sentinel.e2e.spec.ts uses real clients and a real Sentinel.
import { storeFromPreset } from '#libs/control/cluster';
import { encodeCommand } from '#libs/protocol/resp';
import { FakeSocket } from '#libs/testing/test-ports';
import { parsed } from '../diagnostics.support.spec.js';
import { loginOf } from '../sessions/user-directory.js';
import { Cluster } from '../whole-stack.support.spec.js';

/** Gateway n has the Redis port 700n and the Sentinel port 2700n. They join in the given order. */
function rig(numbers = [1, 2, 3], sentinel = {}, respPortOf = (n) => 7000 + n, replicas = 1) {
  const stores = [storeFromPreset('general', { name: 'default', replicas })];
  const cluster = new Cluster({ nodes: replicas, stores, partitionCount: 4 });
  const add = (n) => {
    const advertise = { host: 'h', respPort: respPortOf(n), httpPort: 0, adminPort: 0 };
    const gateway = cluster.addGateway(`g${n}`, { advertise, sentinel: { masterNames: ['m'], ...sentinel } });
    gateway.sentinel.group.join(27_000 + n);
  };
  for (const n of numbers) {
    add(n);
    cluster.advance(2_000);
  }
  const serverOf = (n) => cluster.gateways.get(`g${n}`).sentinel;
  const connect = (n) => {
    const socket = new FakeSocket();
    const session = serverOf(n).onConnect(socket);
    const write = (bytes) => serverOf(n).onData(session, Buffer.from(bytes));
    const call = (command) => {
      write(encodeCommand(typeof command === 'string' ? command.split(' ') : command));
      return socket.take();
    };
    return { socket, write, call, ask: (command) => parsed(call(command)) };
  };
  const masterAt = (...all) => all.map((n) => connect(n).ask('sentinel get-master-addr-by-name m')[1]);
  /** Returns a function that takes the events since its last call. */
  const watch = (n) => {
    const { call, socket } = connect(n);
    call('psubscribe *');
    const take = () =>
      Array.from(socket.take().matchAll(/\n(\+[\w-]+)\r\n\$\d+\r\n(.*)\r\n/g), ([, a, b]) => `${a} ${b}`);
    return Object.assign(take, { socket });
  };
  return { cluster, add, serverOf, connect, masterAt, watch };
}

const switches = (events) => events.filter((event) => event.startsWith('+switch-master'));
const fields = (list) => Object.fromEntries(list.flatMap((name, i) => (i % 2 === 0 ? [[name, list[i + 1]]] : [])));

describe('the master that Sentinel clients see', () => {
  it('is the gateway that joined first, at every gateway', () => {
    const { connect, masterAt } = rig([3, 1, 2]);
    expect(masterAt(1, 2, 3)).toEqual(['7003', '7003', '7003']);
    const { ask } = connect(1);
    expect(fields(ask('sentinel master m'))).toMatchObject({ 'num-slaves': '2', 'num-other-sentinels': '2' });
    expect(ask('sentinel replicas m').map((each) => fields(each).port)).toEqual(['7001', '7002']);
    expect(ask('sentinel sentinels m').map((each) => fields(each).port)).toEqual(['27003', '27002']);
  });

  it('is the same at ten gateways that start together', () => {
    const { cluster, add, masterAt } = rig([]);
    const all = Array.from({ length: 10 }, (_, i) => 10 - i);
    all.forEach(add);
    cluster.advance(4_000);
    expect([...new Set(masterAt(...all))]).toEqual([expect.stringMatching(/^70/)]);
  });

  it.each([
    ['with', []],
    ['without', ['c1']],
  ])('changes once when it fails %s a coordinator', (_, alsoCut) => {
    const { cluster, masterAt, watch } = rig();
    const events = watch(3);
    for (const nodeId of [...alsoCut, 'g1']) cluster.cutOff(nodeId, true);
    cluster.advance(6_000);
    expect(masterAt(2, 3)).toEqual(['7002', '7002']);
    expect(events()).toEqual([
      '+sdown master m h 7001',
      '+switch-master m h 7001 h 7002',
      expect.stringMatching(/^\+sdown sentinel [0-9a-f]{40} h 27001 @ m h 7002$/),
    ]);
  });

  it('stays when the former master returns', () => {
    const { cluster, masterAt, watch } = rig();
    cluster.cutOff('g1', true);
    cluster.advance(6_000);
    const events = watch(3);
    cluster.cutOff('g1', false);
    cluster.advance(6_000);
    expect(masterAt(1, 2, 3)).toEqual(['7002', '7002', '7002']);
    expect(events()).toEqual(['+slave slave h:7001 h 7001 @ m h 7002', expect.stringMatching(/^\+sentinel /)]);
  });

  it('stays through a short reconnect, and is agreed again after an outage of the whole bus', () => {
    const { cluster, masterAt, watch } = rig();
    const outage = (nodeIds, lengthMs) => {
      for (const nodeId of nodeIds) cluster.cutOff(nodeId, true);
      cluster.advance(lengthMs);
      for (const nodeId of nodeIds) cluster.cutOff(nodeId, false);
      cluster.advance(4_000);
    };
    const events = watch(2);
    outage(['g1'], 100);
    expect([events(), masterAt(1)]).toEqual([[], ['7001']]);
    outage(['c1', 's1', 'g1', 'g2', 'g3'], 5_000);
    expect([...new Set(masterAt(1, 2, 3))]).toEqual([expect.stringMatching(/^700/)]);
  });

  it('stays when a replica fails or a gateway without a Sentinel port joins', () => {
    const { cluster, connect, watch } = rig();
    const events = watch(1);
    cluster.addGateway('g0');
    cluster.cutOff('g2', true);
    cluster.advance(6_000);
    expect(events()).toEqual(['+sdown slave h:7002 h 7002 @ m h 7001', expect.stringMatching(/^\+sdown sentinel /)]);
    expect(connect(1).call('sentinel ckquorum m')).toMatch(/^\+OK 2 usable/);
  });

  it('changes at once when it leaves, also for its own subscribers', () => {
    const { cluster, serverOf, masterAt, watch } = rig();
    const watchers = [1, 2, 3].map(watch);
    serverOf(1).group.leave();
    cluster.network.settle();
    expect(masterAt(1, 2, 3)).toEqual(['7002', '7002', '7002']);
    for (const events of watchers) expect(switches(events())).toEqual(['+switch-master m h 7001 h 7002']);
  });

  it('does not change if the gateways share their address', () => {
    const { cluster, connect, watch } = rig([1, 2], {}, () => 6379);
    const events = watch(2);
    expect(connect(2).ask('sentinel replicas m')).toEqual([]);
    cluster.cutOff('g1', true);
    cluster.advance(6_000);
    expect(events()).toEqual([expect.stringMatching(/^\+sdown sentinel /)]);
  });

  it('is not named by a gateway that is cut off or has just started', () => {
    const { cluster, add, connect, watch } = rig([1, 2]);
    const { socket } = watch(1);
    cluster.cutOff('g1', true);
    cluster.advance(100);
    add(3);
    expect(socket.isEnded).toBe(true);
    for (const client of [1, 3].map(connect)) {
      expect([client.call('sentinel masters'), client.socket.isEnded]).toEqual([
        expect.stringMatching(/^-LOADING/),
        true,
      ]);
    }
  });

  it('has each of the configured names', () => {
    const { serverOf, connect, watch } = rig([1, 2], { masterNames: ['a', 'b'] });
    const { ask, call } = connect(2);
    expect(ask('sentinel primaries').map((each) => fields(each).name)).toEqual(['a', 'b']);
    expect(ask('sentinel get-primary-addr-by-name b')).toEqual(['h', '7001']);
    expect(call('sentinel primary A')).toBe('-ERR No such master with that name\r\n');
    const events = watch(1);
    serverOf(1).group.leave();
    expect(switches(events())).toEqual(['+switch-master a h 7001 h 7002', '+switch-master b h 7001 h 7002']);
  });
});

describe('the Sentinel port', () => {
  it('reaches no data, and carries no message from clients', () => {
    const { cluster, connect, watch } = rig([1]);
    const events = watch(1);
    const { call } = connect(1);
    for (const command of ['get k', 'multi', 'acl list', 'eval x 0', 'constructor', 'sentinel|masters'])
      expect(call(command)).toMatch(/^-ERR unknown command/);
    expect(call('sentinel failover m')).toMatch(/^-ERR HyperCache only answers discovery/);
    expect(call('publish +switch-master x')).toMatch(/^-ERR Only HELLO/);
    expect(cluster.client('g1').call('publish +switch-master x')).toBe(':0\r\n');
    expect(events()).toEqual([]);
  });

  it('accepts any login if it has no password', () => {
    const { call } = rig([1]).connect(1);
    expect([call('auth x'), call('auth app x')]).toEqual(['+OK\r\n', '+OK\r\n']);
  });

  it('asks for its own login', () => {
    const { connect } = rig([1], { login: loginOf('watcher', 'pw') });
    const { call } = connect(1);
    for (const command of ['sentinel masters', 'subscribe c', 'info', 'hello 3'])
      expect(call(command)).toMatch(/^-NOAUTH/);
    for (const command of ['auth pw', 'auth watcher no', 'hello 3 auth other pw'])
      expect(call(command)).toMatch(/^-WRONGPASS/);
    expect(call('hello 3 auth watcher')).toMatch(/^-ERR Syntax/);
    expect(call('hello 3 auth watcher pw setname app')).toMatch(/^%6/);
    expect(call('client getname')).toBe('$3\r\napp\r\n');
    expect(connect(1).call('auth watcher pw')).toBe('+OK\r\n');
  });

  it('bounds subscriptions, requests and unread replies', () => {
    const { connect } = rig([1]);
    const names = Array.from({ length: 129 }, (_, i) => `c${i}`);
    expect(connect(1).call(['subscribe', ...names])).toMatch(/^-ERR a Sentinel client may have 128/);
    expect(connect(1).call(['psubscribe', '*'.repeat(257)])).toMatch(/^-ERR a Sentinel client/);
    const large = connect(1);
    expect([large.call(['ping', 'x'.repeat(5_000)]), large.socket.isEnded]).toEqual([
      expect.stringMatching(/^-ERR Protocol/),
      true,
    ]);
    const { socket, write } = connect(1);
    socket.isSlow = true;
    write('sentinel masters\r\n'.repeat(10_000));
    expect(socket.isDestroyed).toBe(true);
    expect(socket.queuedBytes).toBeLessThan(2 ** 20 + 1_000);
  });

  it('keeps a line break in a command out of its error, and closes after QUIT', () => {
    const { call, write, socket } = rig([1]).connect(1);
    expect(call(['a\r\n+OK'])).toMatch(/^-ERR [^\r\n]*\r\n$/);
    write('quit\r\nping\r\n');
    expect([socket.take(), socket.isEnded]).toEqual(['+OK\r\n', true]);
  });
});

describe('the Redis port', () => {
  it('is unchanged by default', () => {
    const { call } = rig([1, 2]).cluster.client('g2');
    expect(call('info server replication')).toMatch(/redis_mode:cluster[^]*role:master/);
    expect(call('cluster slots')).toMatch(/^\*1/);
  });

  it.each([1, 2, 3])('reports only the replicas that WAIT counts, at a replication factor of %i', (factor) => {
    const { call } = rig([1, 2, 3], { emulateReplication: true }, undefined, factor).cluster.client('g1');
    expect(call('info replication')).toContain(`connected_slaves:${factor - 1}`);
    expect(parsed(call('role'))[2]).toHaveLength(factor - 1);
    expect(call('set k v', `wait ${factor - 1} 0`)).toBe(`+OK\r\n:${factor - 1}\r\n`);
  });

  it('follows the announced roles with emulate_replication', () => {
    const { cluster, serverOf } = rig([1, 2], { emulateReplication: true }, undefined, 2);
    const [one, two] = ['g1', 'g2'].map((id) => cluster.client(id).call);
    const offset = /master_repl_offset:(\d+)/.exec(one('info replication'))[1];
    expect(parsed(one('role'))).toEqual(['master', Number(offset), [['h', '7002', offset]]]);
    expect(parsed(two('role'))).toEqual(['slave', 'h', 7001, 'connected', Number(offset)]);
    expect([one('replicaof no one'), two('replicaof no one')]).toEqual([
      '+OK\r\n',
      expect.stringMatching(/^-ERR .* replica/),
    ]);
    expect(one('info replication')).toContain('connected_slaves:1\r\nslave0:ip=h,port=7002,state=online');
    expect(two('info')).toMatch(/redis_mode:standalone[^]*role:slave\r\nmaster_host:h[^]*cluster_enabled:0/);
    expect(fields(parsed(two('hello')))).toMatchObject({ mode: 'standalone', role: 'replica' });
    for (const each of ['nodes', 'slots', 'shards']) expect(two(`cluster ${each}`)).toMatch(/support disabled/);
    expect([two('cluster info'), two('set k v')]).toEqual([expect.stringContaining('cluster_state:ok'), '+OK\r\n']);
    serverOf(1).group.leave();
    cluster.network.settle();
    expect([one, two].map((call) => parsed(call('role'))[0])).toEqual(['slave', 'master']);
  });
});
