import { encodeCommand } from '#libs/protocol/resp';
import { parsed, twoGateways } from '../diagnostics.support.spec.js';

const wordsOf = (entries: string[][][]) => entries.map((entry) => entry[3].join(' '));

function stalling(nodeId: string) {
  const rig = twoGateways();
  rig.cluster.network.rule = ({ subject }) => (subject === `hc.t.v1.op.${nodeId}` ? 'keep' : 'deliver');
  return rig;
}

describe('SLOWLOG', () => {
  it('shows the late requests of a stalled node on every gateway, and not those of other nodes', () => {
    const { cluster, one, two, keyOn } = stalling('s2');
    one.call('client setname app', `set ${keyOn('s1')} v`, `set ${keyOn('s2')} v`);
    cluster.advance(300);
    cluster.network.release();
    const entries = two.ask('slowlog get');
    expect(two.ask('slowlog get 10 withdetails')).toEqual([entries[0].with(5, 'app gateway=g1 node=s2 store=default')]);
    expect(entries).toEqual([
      [
        expect.any(Number),
        Math.floor(cluster.network.time.wallMs() / 1000),
        300_000,
        ['set', keyOn('s2'), 'v'],
        one.socket.remoteAddress,
        'app',
      ],
    ]);
    one.socket.take();
    expect(one.ask('slowlog get')).toEqual(entries);
  });

  it('shows requests that timed out, and a split command as it was sent, with its slow node', () => {
    const { cluster, one, two, keyOn } = stalling('s2');
    one.call(`get ${keyOn('s2')}`, `mset ${keyOn('s1')} a ${keyOn('s2')} b`);
    cluster.advance(2100);
    const entries = two.ask('slowlog get 10 withdetails');
    expect(wordsOf(entries)).toEqual([`mset ${keyOn('s1')} a ${keyOn('s2')} b`, `get ${keyOn('s2')}`]);
    for (const entry of entries) {
      expect(entry[2]).toBeGreaterThanOrEqual(2_000_000);
      expect(entry.slice(4)).toEqual([one.socket.remoteAddress, 'gateway=g1 node=s2 store=default error=TIMEOUT']);
    }
  });

  it('shows the trace id of a sampled request', () => {
    const { cluster, hosts, two, keyOn } = stalling('s1');
    cluster.telemetry.enabled = true;
    const trace = { traceId: new Uint8Array(16).fill(0xab), spanId: new Uint8Array(8).fill(1), sampled: true };
    hosts[0].execute(encodeCommand(['get', keyOn('s1')]), { store: 'default', database: 0, trace }, () => undefined);
    cluster.advance(50);
    cluster.network.release();
    expect(two.ask('slowlog get 1 withdetails')[0].slice(4)).toEqual([
      'internal:0',
      expect.stringContaining(`trace=${'ab'.repeat(16)}`),
    ]);
  });

  it('merges the gateways newest first, within slowlog-max-len, and resets all of them', () => {
    const { cluster, hosts, one, two } = twoGateways({ slowLogMicros: 0, slowLogLength: 3 });
    for (const [i, client] of [one, two, one, two].entries()) {
      client.call(`get k${i}`);
      cluster.advance(1);
    }
    for (const host of hosts) host.tune({ slowLogMicros: -1 });
    one.call('get unlogged');
    expect(wordsOf(one.ask('slowlog get -1'))).toEqual(['get k3', 'get k2', 'get k1']);
    expect(wordsOf(two.ask('slowlog get 1'))).toEqual(['get k3']);
    expect(two.ask('slowlog get 0')).toEqual([]);
    expect(one.ask('slowlog len')).toBe(3);
    expect(one.ask('slowlog reset')).toBe('OK');
    expect(two.ask('slowlog len')).toBe(0);
  });

  it('numbers the entries of all gateways from 0, also across a reset, a trim and a restart', () => {
    const { cluster, client, one, two } = twoGateways({ slowLogLength: 3 });
    const slowGet = (each): void => {
      cluster.network.rule = ({ subject }) => (subject.startsWith('hc.t.v1.op.') ? 'keep' : 'deliver');
      each.call('get k');
      cluster.advance(20);
      cluster.network.rule = () => 'deliver';
      cluster.network.release();
      each.socket.take();
    };
    const idsAt = (each) => each.ask('slowlog get').map(([id]) => id);
    slowGet(two);
    expect(idsAt(one)).toEqual([0]);
    for (const each of [one, two, two, one]) slowGet(each);
    for (const each of [one, two]) expect(idsAt(each)).toEqual([4, 3, 2]);
    one.call('slowlog reset');
    slowGet(one);
    expect(idsAt(two)).toEqual([5]);
    cluster.cutOff('g2', true);
    cluster.advance(6_000);
    cluster.addGateway('g2');
    cluster.advance(3_000);
    slowGet(client('g2'));
    expect(idsAt(one)).toEqual([6, 5]);
  });

  it.each([
    ['GETs', (key: string) => [`get ${key}`]],
    ['range reads', (key: string) => [`lrange ${key} 0 -1`]],
    ['transactions', (key: string) => ['multi', `incr ${key}`, 'exec']],
    ['scripts', (key: string) => [['eval', "return redis.call('get', KEYS[1])", '1', key]]],
  ])('does not count the time for which pipelined %s wait for each other', (_, commandsOf) => {
    const { cluster, one, two, keyOn } = twoGateways({ latencyEventMs: 10 });
    // The first call of a script is sent alone.
    one.call(...commandsOf(keyOn('s1')));
    cluster.network.rule = ({ subject }) => (subject.endsWith('.s1') ? 'keep' : 'deliver');
    one.call(...Array.from({ length: 300 }, () => commandsOf(keyOn('s1'))).flat());
    cluster.advance(50);
    cluster.network.rule = () => 'deliver';
    cluster.network.release();
    expect(one.session.unanswered).toBe(0);
    expect(two.ask('slowlog len')).toBe(0);
    expect(two.ask('latency history command')).toEqual([]);
  });

  it('shows a costly command among the cheap ones of a pipeline', () => {
    const { cluster, one, two, keyOn } = stalling('s1');
    const gets = new Array<string>(50).fill(`get ${keyOn('s1')}`);
    one.call(...gets, `smembers ${keyOn('s1')}`, ...gets);
    cluster.advance(50);
    cluster.network.release();
    expect(two.ask('slowlog get').map((entry) => [entry[3][0], entry[2]])).toEqual([['smembers', 50_000]]);
  });

  it.each(['', 'billing', 'gateway=g9'])('has only the name "%s" in the last field', (name) => {
    const { one, two } = twoGateways({ slowLogMicros: 0 });
    one.call(['client', 'setname', name], 'set k v');
    expect(two.ask('slowlog get 1')[0].slice(3)).toEqual([['set', 'k', 'v'], one.socket.remoteAddress, name]);
  });

  it.each([
    ['in one partition', ['set {a}1 x', 'incr {a}2']],
    ['across partitions', ['set a x', 'mset b 1 c 2 d 3', 'incr e']],
    ['with a script', ['set {a}1 x', 'eval return(1) 1 {a}2']],
    ['with a gateway command', ['set a x', 'publish news 1']],
  ])('shows the commands of a transaction %s, and not EXEC', (_, commands) => {
    const { cluster, one, two } = twoGateways({ slowLogMicros: 0 });
    one.call('client setname app');
    for (const isPipelined of [false, true]) {
      two.call('slowlog reset');
      const transaction = ['multi', ...commands, 'exec'];
      cluster.advance(1);
      if (isPipelined) one.call(...transaction);
      else for (const command of transaction) one.call(command);
      const entries = two.ask('slowlog get').filter((entry) => entry[5] === 'app');
      expect(wordsOf(entries).toReversed()).toEqual(['multi', ...commands]);
    }
  });

  it('shows no command of a transaction that a watched key has ended', () => {
    const { one } = twoGateways({ slowLogMicros: 0 });
    for (const command of ['watch a', 'set a 1', 'multi', 'incr a', 'exec']) one.call(command);
    expect(wordsOf(one.ask('slowlog get'))).toEqual(['multi', 'set a 1', 'watch a']);
  });

  it('divides the wait of a transaction among its commands, but not a timeout', () => {
    const { cluster, one, two, keyOn } = stalling('s2');
    const commands = [`set ${keyOn('s2')} 1`, `incr ${keyOn('s2')}`];
    const logged = () => two.ask('slowlog get 2 withdetails').map((entry) => [entry[3].join(' '), entry[2], entry[5]]);
    one.call('multi', ...commands, 'exec');
    cluster.advance(300);
    cluster.network.release();
    expect(logged().toReversed()).toEqual(commands.map((each) => [each, 150_000, 'gateway=g1 store=default']));
    cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.op.s2' ? 'keep' : 'deliver');
    let replies = one.call('multi', ...commands, 'exec');
    for (let ms = 0; ms < 30_000 && !replies.includes('-'); ms += 500) {
      cluster.advance(500);
      replies += one.socket.take();
    }
    expect(replies).toContain('-TIMEOUT');
    expect(logged().toReversed()).toEqual(
      commands.map((each) => [each, expect.any(Number), 'gateway=g1 store=default error=TIMEOUT']),
    );
    expect(logged()[0][1]).toBeGreaterThanOrEqual(2_000_000);
  });

  it('shortens requests as Redis does', () => {
    const { one } = twoGateways({ slowLogMicros: 0 });
    one.call(['echo', '\x00'.repeat(130)], ['del', ...Array.from({ length: 40 }, () => 'k')]);
    const [del, echo] = one.ask('slowlog get 2');
    expect(echo[3]).toEqual(['echo', `${'\x00'.repeat(128)}... (2 more bytes)`]);
    expect(del[3]).toEqual(['del', ...Array.from({ length: 30 }, () => 'k'), '... (10 more arguments)']);
  });

  it('shows no secret', () => {
    const { one } = twoGateways({ slowLogMicros: 0 });
    const shown = (command: string) => {
      one.call(command);
      return wordsOf(one.ask('slowlog get 1'))[0].replaceAll('(redacted)', '_');
    };
    expect(shown('AUTH me secret')).toBe('AUTH _ _');
    expect(shown('consistency all auth secret')).toBe('auth _');
    expect(shown('hello 2 AUTH me secret setname x')).toBe('hello 2 AUTH _ _ setname x');
    expect(shown('acl setuser me >secret nonsense')).toBe('acl setuser _ _ _');
    expect(shown('config set nats.token secret timeout 0 requirepass secret')).toBe(
      'config set nats.token _ timeout 0 requirepass _',
    );
    for (const wrapper of ['acl dryrun default', 'command getkeys', 'command getkeys explain']) {
      expect(shown(`${wrapper} AUTH secret`)).toBe(`${wrapper} AUTH _`);
      expect(shown(`${wrapper} config set requirepass secret`)).toBe(`${wrapper} config set requirepass _`);
      expect(shown(`${wrapper} migrate h 1 k 0 5 AUTH secret copy`)).toBe(`${wrapper} migrate h 1 k 0 5 AUTH _ copy`);
      expect(shown(`${wrapper} migrate h 1 k 0 5 auth2 me secret`)).toBe(`${wrapper} migrate h 1 k 0 5 auth2 _ _`);
      expect(shown(`${wrapper} get auth`)).toBe(`${wrapper} get auth`);
    }
    expect(shown('migrate h 1 k 0 5 AUTH secret')).not.toContain('secret');
  });

  it('shares its redaction with MONITOR', () => {
    const { one, two } = twoGateways();
    two.call('monitor');
    one.call('command getkeys auth secret', 'migrate h 1 k 0 5 auth secret');
    const lines = two.socket.take();
    expect(lines).toContain('"command" "getkeys" "auth" "(redacted)"');
    expect(lines).not.toContain('secret');
  });

  it('records a bounded number of requests per node and second', () => {
    const { cluster, hosts, one, two, keyOn } = twoGateways({ slowLogLength: 1000, slowLogMicros: 10 });
    cluster.network.rule = ({ subject }) => (subject.startsWith('hc.t.v1.op.') ? 'keep' : 'deliver');
    one.call(...Array.from({ length: 500 }, () => `get ${keyOn('s1')}`), `get ${keyOn('s2')}`);
    cluster.advance(20);
    cluster.network.release();
    expect(two.ask('slowlog len')).toBe(201);
    expect(hosts[0].statistics.timeouts).toBe(0);
  });

  it('records a bounded number of transactions per second, and reports the latency of the others', () => {
    const { cluster, one, two, keyOn } = twoGateways({ slowLogLength: 1000, slowLogMicros: 10 });
    const stall = (ms: number, count: number) => {
      cluster.network.rule = ({ subject }) => (subject.endsWith('.s1') ? 'keep' : 'deliver');
      one.call(...Array.from({ length: count }, () => ['multi', `incr ${keyOn('s1')}`, 'exec']).flat());
      cluster.advance(ms);
      cluster.network.rule = () => 'deliver';
      cluster.network.release();
    };
    cluster.advance(1000 - (cluster.network.time.monotonicMs() % 1000));
    stall(20, 300);
    stall(400, 1);
    expect(two.ask('slowlog len')).toBe(200);
    expect(two.ask('latency latest')).toContainEqual(['command', expect.any(Number), 400, 400]);
  });

  it('replies without a gateway that does not answer, but reports an incomplete reset', () => {
    const { cluster, one, two } = twoGateways({ slowLogMicros: 0 });
    one.call('get mine');
    two.call('get theirs');
    cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.diag.g2' ? 'drop' : 'deliver');
    const late = (command: string) => {
      expect(one.call(command)).toBe('');
      cluster.advance(1000);
      return parsed(one.socket.take());
    };
    expect(wordsOf(late('slowlog get'))).toEqual(['get mine']);
    expect(late('slowlog reset')).toMatch(/^-TIMEOUT .* g2;/);
  });

  it('leaves out a gateway that does not subscribe at once', () => {
    const { cluster, one } = twoGateways();
    cluster.network.rule = ({ subject }) => (subject === 'hc.t.v1.diag.g2' ? 'no-responders' : 'deliver');
    expect(one.ask('slowlog reset')).toBe('OK');
  });

  it('drops malformed queries and those of another cluster', () => {
    const { cluster, hosts, one } = twoGateways({ slowLogMicros: 0 });
    one.call('get k');
    const bus = cluster.network.bus();
    const foreign = '*1\r\n*2\r\n$5\r\nother\r\n$13\r\nslowlog-reset\r\n';
    for (const text of ['', ':1\r\n', '*1\r\n*1\r\n_\r\n', foreign]) {
      bus.publish('hc.t.v1.diag.g1', Buffer.from(text), { replyTo: 'nobody' });
    }
    cluster.network.settle();
    expect(hosts[0].statistics.malformedFrames).toBe(3);
    expect(one.ask('slowlog len')).toBe(1);
  });
});
