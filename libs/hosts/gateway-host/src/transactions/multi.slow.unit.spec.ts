/** MULTI and WATCH through the whole stack. The replies that Redis defines are compared in multi-beside-redis.int.spec.ts. */
import { createHash } from 'node:crypto';
import { GATEWAY_DEFAULTS } from '../index.js';
import { Cluster } from '../whole-stack.support.spec.js';

const OK = '+OK\r\n';
const QUEUED = '+QUEUED\r\n';
const NIL = '*-1\r\n';
const ABORTED = '-EXECABORT Transaction discarded because of previous errors.\r\n';
const TRACEPARENT = `traceparent 00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`;

function rig({ transactions = {}, ...options } = {}) {
  const cluster = new Cluster({ nodes: 2, partitionCount: 8 });
  const gateway = cluster.addGateway('g1', {
    ...options,
    transactions: { ...GATEWAY_DEFAULTS.transactions, ...transactions },
  });
  cluster.advance(2_000);
  const connect = () => {
    const client = cluster.client();
    /** Sends commands that are separated by semicolons. */
    const call = (script: string): string => client.call(...script.split('; '));
    const wait = (ms: number): string => {
      cluster.advance(ms);
      return client.socket.take();
    };
    return { ...client, call, wait, close: () => gateway.sockets.onClose(client.session) };
  };
  const routing = gateway.routing!;
  const nodeOf = (key: string): string =>
    routing.nodes[routing.servingOf[routing.partitionOf(0, Buffer.from(key), 0, key.length)]].nodeId;
  const farKey = [...'bcdefghijk'].find((key) => nodeOf(key) !== nodeOf('a')) ?? 'b';
  return {
    cluster,
    gateway,
    connect,
    client: connect(),
    other: connect(),
    /** A key on a different node from the key `a`. */
    farKey,
    registrations: () => [...cluster.storage.values()].reduce((sum, { host }) => sum + host.watchedKeyCount, 0),
    /** Drops or keeps the operations for the node of a key. */
    intercept: (key: string, fate: 'drop' | 'keep'): void => {
      cluster.network.rule = ({ subject }) => (subject.includes(`.op.${nodeOf(key)}`) ? fate : 'deliver');
    },
  };
}

describe('MULTI', () => {
  it('refuses what it cannot run atomically, and then runs nothing', () => {
    const { client } = rig();
    client.call('store create other');
    client.wait(1_000);
    for (const [line, error] of [
      ['select other', 'must use one store'],
      ['xread streams __changes__:default 0', 'a change feed cannot be used'],
      ['xinfo stream __changes__:default', 'a change feed cannot be used'],
      ['client reply off', 'not allowed inside a transaction'],
      ['hc.nodestats', 'not allowed inside a transaction'],
      ['hello 3 setname x', 'HELLO with options'],
      ['consistency quorum', 'one consistency level'],
      ['consistency quorum get a', 'one consistency level'],
      ['explain get a', 'applies to EXEC only'],
      ['client tracking on; get a', 'send them before MULTI'],
    ]) {
      expect(client.call(`multi; set a 1; ${line}`)).toContain(error);
      expect(client.call('exec; exists a')).toBe(`${ABORTED}:0\r\n`);
    }
    expect(client.call(`multi; set a 1; get ${'k'.repeat(70_000)}; exec; exists a`)).toMatch(
      /-EXECABORT .*key exceeds 65536 bytes\r\n:0\r\n$/,
    );
  });

  it('runs gateway commands only after a commit, and joins late replies in order', () => {
    const { client, other, connect } = rig();
    const listener = connect();
    listener.call('subscribe c');
    client.call('watch a');
    other.call('set a 0');
    expect(client.call('multi; publish c lost; exec')).toBe(OK + QUEUED + NIL);
    client.call('multi; incr a; store create s; store info s; info keyspace; publish c m; incr a');
    const reply = client.call('exec; echo after') + client.wait(1_000);
    expect(reply).toMatch(/^\*6\r\n:1\r\n\+OK\r\n\*\d+\r\n.*db0:keys=1,.*\r\n:1\r\n:2\r\n\$5\r\nafter\r\n$/s);
    expect(listener.socket.take()).toBe('*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n');
  });

  it('keeps its queue for gateway commands that run while other clients queue theirs', () => {
    const { client, other, farKey, intercept } = rig();
    intercept(farKey, 'drop');
    // INFO waits for the node that does not answer.
    expect(client.call('multi; set a 1; info keyspace; echo mine; exec')).toBe(OK + QUEUED.repeat(3));
    other.call('multi; set a 2; info keyspace; echo ours');
    expect(client.wait(10_000)).toMatch(/^\*3\r\n\+OK\r\n.*\$4\r\nmine\r\n$/s);
  });

  it('passes on any reply of a script', () => {
    const { client } = rig();
    client.call('hello 3');
    for (const script of [
      'local t = 1 for i = 1, 59 do t = { t } end return t',
      'return { { big_number = "x1" }, { double = 1 / 0 }, { map = { a = false } }, { set = { a = true } } }',
      'return { { big_number = "" }, { ok = "a\\r\\nb" }, { err = "" }, { double = 0 / 0 }, 1e300 }',
      'return { verbatim_string = { format = "t", string = "" } }',
      'return { verbatim_string = { format = "txt", string = "a\\r\\nb" } }',
    ]) {
      client.post(['eval', script, '0']);
      const alone = client.call('multi').slice(0, -OK.length);
      expect(alone).toMatch(/^[*=]/);
      client.post(['eval', script, '0']);
      expect(client.call('exists a; exec')).toBe(`${QUEUED}${QUEUED}*2\r\n${alone}:0\r\n`);
    }
  });

  it('fetches a script from another gateway before it runs', () => {
    const { cluster, client } = rig();
    cluster.addGateway('g2');
    cluster.advance(1_000);
    const loader = cluster.client('g2');
    loader.call(['eval', 'return redis.call("incr", "a")', '0']);
    const sha = createHash('sha1').update('return redis.call("incr", "a")').digest('hex');
    expect(
      client.call(`multi; evalsha ${sha} 0; incr a; evalsha ${'0'.repeat(40)} 0; evalsha ${sha} 0; exec; incr a`),
    ).toMatch(/\*4\r\n:2\r\n:3\r\n-NOSCRIPT.*\r\n:4\r\n:5\r\n$/);
  });

  it('switches the protocol for the replies after HELLO', () => {
    const { client } = rig();
    client.call('multi; get a; hello 3; get a; client getname');
    expect(client.call('exec')).toMatch(/^\*4\r\n\$-1\r\n%7\r\n.*\*0\r\n_\r\n_\r\n$/s);
  });

  it('replies before it closes the connection that it kills, and drops the queue at QUIT', () => {
    const { client, other, connect } = rig();
    expect(client.call(`multi; client kill id ${client.session.id} skipme no; incr a; exec`)).toMatch(/:1\r\n:1\r\n$/);
    expect(other.call('multi; incr a; quit; exec')).toBe(OK + QUEUED + OK);
    expect([client.socket.isEnded, other.socket.isEnded]).toEqual([true, true]);
    expect(connect().call('get a')).toBe('$1\r\n1\r\n');
  });

  it('takes its consistency level from EXEC or MULTI, and accepts trace contexts', () => {
    const { client } = rig();
    const explained = (script: string) => /consistency\r\n\$\d+\r\n(\w+)/.exec(client.call(script))?.[1];
    expect(explained('multi; incr a; explain exec')).toBe('ONE');
    expect(explained('consistency quorum multi; consistency quorum incr a; explain exec')).toBe('QUORUM');
    expect(explained('consistency quorum multi; incr a; consistency all explain exec')).toBe('ALL');
    expect(client.call(`${TRACEPARENT} multi; ${TRACEPARENT} incr a; ${TRACEPARENT} exec`)).toBe(
      `${OK}${QUEUED}*1\r\n:4\r\n`,
    );
  });

  it('checks ACL rules when it queues and again at EXEC, and hides keys', () => {
    const { client, other } = rig();
    const setUser = (rules: string) => expect(other.call(`acl setuser u ${rules}`) + other.wait(500)).toBe(OK);
    other.call('set secret 1');
    setUser('on nopass ~a* +@all');
    client.call('auth u x');
    expect(client.call('watch secret; multi; get secret; exec')).toMatch(
      /^-NOPERM.*\r\n\+OK\r\n-NOPERM.*\r\n-EXECABORT/,
    );
    client.call('multi; set a 1; incr a; keys *');
    setUser('-incr');
    expect(client.call('exec')).toMatch(/^\*3\r\n\+OK\r\n-NOPERM ACLs rules changed .*\r\n\*1\r\n\$1\r\na\r\n$/);
    expect(other.call('acl log 1')).toMatch(/context\r\n\$5\r\nmulti\r\n.*incr/s);
    client.call('multi; set a 2');
    setUser('-exec');
    expect(client.call('exec; get a')).toMatch(
      /^-EXECABORT Transaction discarded because of: NOPERM.*\r\n\$1\r\n1\r\n$/,
    );
  });

  it('shows in CLIENT LIST, MONITOR, the command statistics and the slow log', () => {
    const { client, other, connect } = rig({ slowLogMicros: 0 });
    const monitor = connect();
    monitor.call('monitor');
    client.call('watch a b; multi; set a x; incr a');
    expect(other.call(`client list id ${client.session.id}`)).toMatch(/flags=x .* multi=2 watch=2 .* multi-mem=[1-9]/);
    client.call('exec; watch a; set a y; multi; decr a; exec');
    const shown = [...monitor.socket.take().matchAll(/\] "(\w+)"/g)].map(([, name]) => name.toLowerCase());
    expect(shown.join(' ')).toBe('watch multi set incr exec watch set multi exec');
    const info = other.call('info commandstats errorstats');
    expect(info).toMatch(/cmdstat_incr:calls=1,.*failed_calls=1/);
    expect(info).toMatch(/cmdstat_exec:calls=2,.*failed_calls=0/);
    expect(info).toContain('errorstat_ERR:count=1');
    expect(info).not.toContain('cmdstat_decr');
    const logged = other.call('slowlog get 100');
    expect(logged).toContain('*2\r\n$4\r\nincr\r\n$1\r\na\r\n');
    expect(logged).not.toMatch(/exec|decr/i);
  });

  it('limits the number and size of queued commands, and frees the queue at once', () => {
    const { client } = rig({ transactions: { maxQueuedCommands: 2, maxBytes: 1_024 } });
    expect(client.call('multi; incr a; incr a; incr a')).toContain('transactions.max_queued_commands');
    expect(client.session.transactionBytes).toBe(0);
    expect(client.call(`exec; multi; set a ${'v'.repeat(1_024)}`)).toContain('transactions.max_bytes');
    expect(client.call('exec; multi; incr a; incr a; exec')).toBe(
      `${ABORTED}${OK}${QUEUED}${QUEUED}*2\r\n:1\r\n:2\r\n`,
    );
  });

  it('limits the memory of all queues together', () => {
    const { client, other } = rig({ maxClientOutputBytes: 10_000 });
    const script = `multi; set a ${'v'.repeat(6_000)}`;
    expect(client.call(script)).toBe(OK + QUEUED);
    expect(other.call(script)).toContain('-OOM the gateway has no memory');
    client.close();
    expect(other.call(`discard; ${script}; get a`)).toBe(OK + OK + QUEUED + QUEUED);
  });

  it('closes a client whose joined reply exceeds its output limit', () => {
    const { client, other } = rig({ maxClientOutputBytes: 10_000 });
    const echo = `echo ${'v'.repeat(6_000)}`;
    expect(client.call(`multi; ${echo}; ${echo}; incr a; exec`)).toContain('was executed, but its reply exceeds');
    expect(client.socket.isEnded).toBe(true);
    expect(other.call('get a')).toBe('$1\r\n1\r\n');
  });
});

describe('the order of a connection', () => {
  it('holds around a transaction across partitions', () => {
    const { cluster, client, other, farKey, intercept } = rig();
    intercept(farKey, 'keep');
    client.call(`set ${farKey} 1; multi; incr ${farKey}; incr a; exec; set a 7`);
    expect(other.call('exists a')).toBe(':0\r\n');
    cluster.network.release();
    expect(client.socket.take()).toBe(`${OK}${OK}${QUEUED}${QUEUED}*2\r\n:2\r\n:1\r\n${OK}`);
  });

  it('holds for a queued PUBLISH after a slow write', () => {
    const { cluster, client, other, intercept } = rig();
    other.call('subscribe c');
    intercept('a', 'keep');
    expect(client.call('set a 1; multi; publish c m; exec') + other.socket.take()).toBe('');
    cluster.network.release();
    expect(other.socket.take()).toContain('message');
  });

  it('does not keep transactions in one partition from being pipelined', () => {
    const { cluster, client, intercept } = rig();
    intercept('a', 'keep');
    client.call('multi; incr a; exec; multi; incr a; exec; get a');
    expect(client.session.awaitedReplies).toBe(3);
    cluster.network.release();
    expect(client.socket.take()).toMatch(/:2\r\n\$1\r\n2\r\n$/);
  });

  it('holds for a transaction that is too large for a common frame', () => {
    const { client } = rig();
    const reply = client.call(`set a x; multi; append a ${'v'.repeat(4_200_000)}; exec; strlen a`);
    expect(reply).toBe(`${OK}${OK}${QUEUED}*1\r\n:4200001\r\n:4200001\r\n`);
  });

  it('holds when a node defers transactions because the client does not read', () => {
    const { gateway, client } = rig();
    const { socket, session } = client;
    client.call(`set a ${'v'.repeat(500_000)}`);
    socket.isSlow = true;
    let replies = client.call(Array(16).fill('multi; get a; incr {a}n; exec; incr {a}n').join('; ')) + client.wait(50);
    expect(session.flow.isDeferring).toBe(true);
    for (let round = 0; round < 50 && session.unanswered > 0; round++) {
      socket.queuedBytes = 0;
      gateway.sockets.onDrain(session);
      replies += client.wait(10);
    }
    expect(replies.match(/:\d+/g)).toEqual(Array.from({ length: 32 }, (_, i) => `:${i + 1}`));
  });

  it('holds when the client disconnects after EXEC', () => {
    const { cluster, client, other, farKey, intercept } = rig();
    intercept(farKey, 'keep');
    client.call(`set ${farKey} 1; multi; incr ${farKey}; incr a; subscribe c; exec`);
    client.close();
    cluster.network.release();
    expect(other.call(`mget a ${farKey}; pubsub numsub c`)).toBe('*2\r\n$1\r\n1\r\n$1\r\n2\r\n*2\r\n$1\r\nc\r\n:0\r\n');
  });
});

describe('WATCH', () => {
  it('fails EXEC for a key that has expired since, but not for one that had expired before', () => {
    const { client } = rig();
    client.call('set a 1 px 50; watch a');
    client.wait(60);
    expect(client.call('multi; exec')).toBe(OK + NIL);
    client.call('set a 1 px 1');
    client.wait(2);
    client.call('watch a');
    client.wait(2_000);
    expect(client.call('multi; exec')).toBe(`${OK}*0\r\n`);
  });

  it('guards a transaction on another node', () => {
    const { client, other, farKey } = rig();
    expect(client.call(`watch a; multi; incr ${farKey}; exec; watch a`)).toContain('*1\r\n:1\r\n');
    other.call('set a 1');
    expect(client.call(`multi; incr ${farKey}; exec; get ${farKey}`)).toBe(`${OK}${QUEUED}${NIL}$1\r\n1\r\n`);
  });

  it('leaves no registration behind', () => {
    const { connect, farKey, registrations } = rig();
    const ends = ['unwatch', 'reset', 'exec x', 'multi; discard', 'multi; exec', 'multi; nosuch; exec'];
    for (const end of [...ends, 'set a 1; multi; exec']) {
      connect().call(`watch a ${farKey} a; ${end}`);
      expect([end, registrations()]).toEqual([end, 0]);
    }
    const client = connect();
    client.call(`watch a ${farKey}`);
    expect(registrations()).toBe(2);
    client.close();
    client.wait(1);
    expect(registrations()).toBe(0);
  });

  it('is not ended by another client that watches the same key', () => {
    const { client, other, farKey } = rig();
    client.call('watch a');
    other.call('watch a; watch a; unwatch; watch a; multi; get a; exec');
    for (const key of ['{a}b', farKey])
      expect(other.call(`watch a {a}b ${key}; incr ${key}; multi; exec`)).toContain(NIL);
    other.call(`watch a {a}b ${farKey}; incr {a}b; multi; exec`);
    expect(client.call('multi; exec')).toBe(`${OK}*0\r\n`);
  });

  it('makes EXEC fail if its request has failed', () => {
    const { cluster, client, farKey, intercept } = rig();
    intercept('a', 'drop');
    client.call(`watch a; multi; incr ${farKey}; exec`);
    expect(client.wait(2_500)).toMatch(/^-TIMEOUT.*\r\n\+OK\r\n\+QUEUED\r\n-EXECABORT .*watched key.*\r\n$/);
    cluster.network.release();
    expect(client.call(`exists ${farKey}`)).toBe(':0\r\n');
  });

  it('makes EXEC fail with the reason if it was refused', () => {
    const { client, registrations } = rig({ transactions: { maxWatchedKeys: 2 } });
    client.call('store create other');
    client.wait(1_000);
    expect(client.call('watch a b; watch b c; multi; exec')).toMatch(
      /^\+OK\r\n-ERR .*\n-EXECABORT .*max_watched_keys/s,
    );
    expect(client.call('watch a; select other; multi; exec')).toMatch(/-EXECABORT .*one store/);
    expect(client.call('watch a; select 0; watch a; unwatch')).toMatch(/-ERR .*one store/);
    expect(client.call('watch __changes__:default')).toContain('not supported on a change feed');
    expect(registrations()).toBe(0);
  });

  it.each(['REPLICA-STALENESS-MS 400', 'FILTER ON NEAR-FILTER-STALENESS-MS 400'])(
    'reads from the primary despite %s',
    (option) => {
      const { cluster, gateway, client } = rig();
      expect(client.call(`store create web REPLICAS 2 CONSISTENCY ONE ${option}`) + client.wait(3_000)).toBe(OK);
      const staleReads = () =>
        [...cluster.storage.values()].reduce((sum, { host }) => sum + host.statistics.replicaReads, 0) +
        gateway.nearFilters.all().reduce((sum, [, { hits }]) => sum + hits, 0);
      const reads = Array.from({ length: 40 }, () => 'get a').join('; ');
      client.call(`select web; watch a; ${reads}`);
      expect(staleReads()).toBe(0);
      client.call(`unwatch; ${reads}`);
      expect(staleReads()).toBeGreaterThan(0);
      expect(client.call('multi; set a 1; set b 2; set c 3; exec; get a; get b; get c')).toMatch(
        /1\r\n.*2\r\n.*3\r\n$/s,
      );
    },
  );
});
