// Pipelined commands and transactions across partitions that share one two-phase commit.
import { coordinatorRig, multi, NEVER, ONCE, sharedRig } from '../coordinator-rig.support.spec.js';

const fresh = sharedRig();
const commitsOf = (rig) => rig.seen.filter(({ kind }) => kind === 'commit').length;
const increments = ([a, b]) => multi(`INCR ${a}`, `INCR ${b}`);
const replyOf = (count) => `+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:${count}\r\n:${count}\r\n`;
const times = (count, each) => Array.from({ length: count }, (_, i) => each(i + 1)).flat();

describe('beside the stuck commits of another store', () => {
  it('an MSET and a DEL commit at once', () => {
    const rig = coordinatorRig({ store: { consistency: 'quorum' } });
    const [stuck, client] = [rig.cluster.client(), rig.cluster.client()];
    const [a, b] = rig.keys;
    client.post('STORE CREATE other');
    rig.cluster.advance(2_000);
    expect([client.socket.take(), client.call('SELECT other')]).toEqual(['+OK\r\n', '+OK\r\n']);
    const write = ['MSET', ...times(40, (i) => [`key${i}`, 'v'])];
    // The other gateway keeps its locks, so this one's commit waits for them.
    rig.interceptOnce('commit', 'keep');
    expect([rig.cluster.client('g2').call(write), stuck.call(write)]).toEqual(['', '']);
    // The clock stands still, so neither can have waited until the first commit counted as stuck.
    expect([client.call(`MSET ${a} 1 ${b} 1`), client.call(`DEL ${a} ${b}`)]).toEqual(['+OK\r\n', ':2\r\n']);
    expect([commitsOf(rig), stuck.socket.take()]).toEqual([3, '']);
  });
});

describe('a pipeline across partitions', () => {
  it.each([
    [100, 1],
    [300, 3],
  ])('commits %i transactions in %i commits, with the replies of one by one', (count, commits) => {
    const rig = fresh();
    expect(rig.cluster.client().call(...times(count, () => increments(rig.keys)))).toBe(times(count, replyOf).join(''));
    expect([commitsOf(rig), rig.valuesOf(...rig.keys)]).toEqual([commits, [`${count}`, `${count}`, null]]);
  });

  it('lets each command see the earlier ones, and keeps an error to its own command', () => {
    const rig = fresh();
    const [a, b, c] = rig.keys;
    const client = rig.cluster.client();
    client.call(`SET ${a} x`);
    const replies = client.call(`RENAME ${a} ${b}`, `RENAME ${a} ${c}`, `COPY ${b} ${c}`, `RENAMENX ${b} ${c}`);
    expect(replies).toBe('+OK\r\n-ERR no such key\r\n:1\r\n:0\r\n');
    expect([commitsOf(rig), rig.valuesOf(a, b, c)]).toEqual([1, [null, 'x', 'x']]);
  });

  it('shows no later write of the connection before the commit', () => {
    const rig = fresh();
    const client = rig.cluster.client();
    rig.interceptOnce('commit', 'keep');
    expect(client.call(...increments(rig.keys), ...increments(rig.keys), `SET ${rig.keys[2]} later`)).not.toContain(
      '*2',
    );
    expect(rig.valuesOf(rig.keys[2])).toEqual([null]);
    rig.release();
    rig.until(() => rig.leftovers().length === 0);
    expect(rig.valuesOf(...rig.keys)).toEqual(['2', '2', 'later']);
  });

  it.each(['run', 're:run', 'prepare', 're:prepare', 'commit', 're:commit'])(
    'runs each transaction at most once if a message `%s` is lost',
    (kind) => {
      const rig = fresh();
      const client = rig.cluster.client();
      const isLost = rig.interceptOnce(kind, 'drop');
      client.post(...times(3, () => increments(rig.keys)));
      rig.until(() => client.session.awaitedReplies === 0 && rig.leftovers().length === 0, 60_000);
      const replies = client.socket.take();
      const [committed, unknown] = [/\*2/g, /unknown/g].map((pattern) => replies.match(pattern)?.length ?? 0);
      const [first, second] = rig.valuesOf(...rig.keys).map(Number);
      expect([isLost(), second]).toEqual([true, first]);
      expect(first).toBeGreaterThanOrEqual(committed);
      expect(first).toBeLessThanOrEqual(committed + unknown);
    },
  );

  it('leaves no lock behind if its client disconnects', () => {
    const rig = fresh();
    const client = rig.cluster.client();
    rig.interceptOnce('re:run', 'keep');
    client.call(...increments(rig.keys), ...multi(`INCR ${rig.keys[2]}`));
    rig.gateways[0].sockets.onClose(client.session);
    rig.release();
    rig.until(() => rig.leftovers().length === 0);
    expect([ONCE, NEVER]).toContainEqual(rig.valuesOf(rig.keys[0], rig.keys[1]));
  });

  it('runs its commands singly if they are too large together', () => {
    const rig = fresh();
    const [a, b, c] = rig.keys;
    const client = rig.cluster.client();
    const { options } = rig.gateways[0]['parts'];
    const { transactions } = options;
    client.call(['SET', a, 'x'.repeat(3_000)]);
    const { maxBytes } = transactions;
    Object.assign(transactions, { maxBytes: 4_096 });
    const replies = client.call(`RENAME ${a} ${b}`, `RENAME ${b} ${c}`, `STRLEN ${c}`);
    Object.assign(transactions, { maxBytes });
    expect([replies, commitsOf(rig)]).toEqual(['+OK\r\n+OK\r\n:3000\r\n', 2]);
  });

  it('gives a client that reads late no more replies than it has room for', () => {
    const rig = coordinatorRig({ gateway: { pauseClientOutputBytes: 50_000 } });
    const [a, b] = rig.keys;
    const { socket, session, post, call } = rig.cluster.client();
    call(['SET', a, 'x'.repeat(30_000)]);
    let received = 0;
    socket.write = (_buffer, length) => {
      socket.queuedBytes += length;
      received += length;
      return true;
    };
    post(...times(20, (i) => multi(`INCR {${b}}${i}`, `GET ${a}`)));
    rig.cluster.advance(100);
    expect(rig.valuesOf(`{${b}}2`, `{${b}}3`)).toEqual(['1', null]);
    for (let round = 0; round < 10; round++) {
      expect(session.queuedReplyBytes).toBeLessThan(80_000);
      socket.queuedBytes = 0;
      rig.gateways[0].sockets.onDrain(session);
      rig.cluster.network.settle();
    }
    expect([Math.floor(received / 30_000), rig.valuesOf(`{${b}}20`)]).toEqual([20, ['1']]);
  });

  it('lets a member in one partition relink a collection that it could not copy', () => {
    const rig = fresh();
    const [a, b] = rig.keys;
    const client = rig.cluster.client();
    client.call(`SET ${a} x`, ['RPUSH', `{${a}}new`, ...Array(300).fill('x'.repeat(4_000))]);
    rig.seen.length = 0;
    const replies = client.call(`RENAME ${a} ${b}`, `RENAME {${a}}new {${a}}live`, `LLEN {${a}}live`);
    expect(replies).toBe('+OK\r\n+OK\r\n:300\r\n');
    expect([commitsOf(rig), rig.seen.filter(({ kind }) => kind === 'execute').length]).toEqual([1, 1]);
  });

  it('takes a store without eviction no further than its transactions would one by one', () => {
    const limitBytes = 8 * 2 ** 20;
    const rig = coordinatorRig({ store: { policy: 'noeviction', memoryLimitBytes: limitBytes } });
    const [a, b] = rig.keys;
    const client = rig.cluster.client();
    client.post(...times(60, (i) => multi(`SETRANGE {${a}}${i} 200000 x`, `SETRANGE {${b}}${i} 200000 x`)));
    rig.until(() => client.session.awaitedReplies === 0);
    expect(client.socket.take()).toMatch(/\*2.*-OOM/s);
    for (const { host } of rig.cluster.storage.values())
      expect(host.stores.get(0)!.engine.usedBytes).toBeLessThan(1.1 * limitBytes);
  });

  it('ends each of its transactions in the change feed', () => {
    const rig = coordinatorRig({ store: { changes: 'keys' } });
    const [a, b] = rig.keys;
    const client = rig.cluster.client();
    client.call(
      ...increments(rig.keys),
      ...multi(`INCR ${a}`, `INCR ${b}`, `INCR ${b}`),
      `RENAME ${a} {${b}}2`,
      ...increments(rig.keys),
    );
    client.post('XREAD BLOCK 1000 STREAMS __changes__:default 0');
    rig.cluster.advance(500);
    const changes = [...client.socket.take().matchAll(/\nkey\r\n\S+\r\n(\S+).*?\ntransaction\r\n\S+\r\n(\w+)/gs)];
    const marksOf = (key) => changes.filter(([, name]) => name.includes(key)).map(([, , mark]) => mark);
    expect([commitsOf(rig), marksOf(a), marksOf(b)]).toEqual([
      1,
      ['ends', 'ends', 'ends', 'ends'],
      ['ends', 'continues', 'ends', 'ends', 'ends'],
    ]);
  });
});
