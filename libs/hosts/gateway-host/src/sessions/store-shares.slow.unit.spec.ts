// One team cannot take what all stores share. Inside Lua, each reading of the clock moves it forward.
import { BOUNDS } from '#libs/foundation/kernel';
import { SHARED_SCRIPTS } from '../../../../../test/support/shared-scripts.js';
import { GATEWAY_DEFAULTS } from '../context/options.js';
import { Subscribed, subscriptionRefusal } from '../pubsub/subscription-limits.js';
import { deployment, MODES } from '../scripts/script-rig.support.spec.js';

const OK = '+OK\r\n';
const ENDLESS = 'while true do end';
const TOO_SLOW = '-ERR the script of a confined user ran longer than transactions.max_run_ms; nothing was changed\r\n';
const READING_MS = 60;
const names = (count: number, nameOf: (i: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => nameOf(i));

function teams(mode, { stores = ['a', 'b'], gateway = {}, options = {} } = {}) {
  const cluster = deployment(mode, gateway, { partitionCount: 4, ...options });
  const { time } = cluster.network;
  const ask = (client, ...commands): string => {
    client.post(...commands);
    cluster.advance(200);
    return client.socket.take();
  };
  const admin = cluster.client();
  for (const store of stores) {
    if (store !== 'default') expect(ask(admin, `store create ${store}`)).toBe(OK);
    expect(ask(admin, `acl setuser user-${store} on nopass store=${store} ~* &* +@all`)).toBe(OK);
  }
  const logIn = (store: string) => {
    const client = cluster.client();
    expect(client.call(`auth user-${store} any`)).toBe(OK);
    return client;
  };

  /** The beginning and the length of each run that took more than half a second. */
  const longRuns: { atMs: number; ms: number }[] = [];
  const [now, run] = [time.monotonicMs.bind(time), SHARED_SCRIPTS.run.bind(SHARED_SCRIPTS)];
  let [addedMs, isInLua] = [0, false];
  time.monotonicMs = () => now() + (addedMs += isInLua ? READING_MS : 0);
  SHARED_SCRIPTS.run = (...args) => {
    const atMs = time.monotonicMs();
    isInLua = true;
    try {
      return run(...args);
    } finally {
      isInLua = false;
      if (time.monotonicMs() - atMs > 500) longRuns.push({ atMs, ms: time.monotonicMs() - atMs });
    }
  };
  return { cluster, admin, ask, logIn, longRuns };
}

afterEach(() => void Reflect.deleteProperty(SHARED_SCRIPTS, 'run'));

describe('an endless script', () => {
  it.each([
    ['a confined user', ['a'], 'a', 1_000],
    ['a user who is confined to default beside another store', ['default', 'a'], 'default', 1_000],
    ['a user who is confined to the only store', ['default'], 'default', 10_000],
    ['an unconfined user', ['a'], undefined, 10_000],
  ])('of %s is undone', (_, stores, store, limitMs) => {
    const { admin, ask, logIn, longRuns } = teams('standalone', { stores });
    const client = store === undefined ? admin : logIn(store);
    expect(ask(client, ['eval', `while true do redis.call('incr', 'k') end`, '0'])).toMatch(/^-ERR .*max_run_ms/);
    expect(ask(client, 'exists k')).toBe(':0\r\n');
    expect(longRuns.map(({ ms }) => Math.floor(ms / limitMs))).toEqual([1]);
  });

  it('of a confined user has the time that transactions.max_run_ms sets', () => {
    const transactions = { ...GATEWAY_DEFAULTS.transactions, maxRunMs: 2_000 };
    const { ask, logIn, longRuns } = teams('cluster', { gateway: { transactions } });
    ask(logIn('a'), ['eval', ENDLESS, '3', 'a', 'b', 'c']);
    expect(longRuns.map(({ ms }) => Math.floor(ms / 1_000))).toEqual([2]);
  });

  it.each([
    ['a standalone server', 'standalone', 'eval', ['1', 'k']],
    ['a node', 'cluster', 'eval', ['1', 'k']],
    ['a node that has to ask for its source', 'cluster', 'evalsha', ['1', 'k']],
    ['a guessed node', 'cluster', 'eval', ['0']],
    ['a gateway', 'cluster', 'eval', ['3', 'a', 'b', 'c']],
  ])('leaves half of the time of %s to another store', (_, mode, command, keys) => {
    const { cluster, ask, logIn, longRuns } = teams(mode);
    const [other, ...clients] = ['b', 'a', 'a', 'a'].map(logIn);
    const codes = clients.map((client, i) => {
      const source = `${ENDLESS} -- ${i}`;
      return command === 'eval' ? source : ask(client, ['script', 'load', source]).split('\r\n')[1];
    });
    // The nodes of this rig share their compiled scripts with the gateways.
    if (command === 'evalsha') forgetOnce(codes);
    clients.forEach((client, i) => client.post([command, codes[i], ...keys]));
    let [replies, served] = ['', 0];
    for (let round = 0; round < 100 && replies !== TOO_SLOW.repeat(3); round++) {
      other.post('get a', 'get b', 'get c', 'get k', ['eval', 'return 7', '1', 'k']);
      cluster.advance(100);
      served += other.socket.take().split(':7').length - 1;
      replies += clients.map(({ socket }) => socket.take()).join('');
    }
    expect(replies).toBe(TOO_SLOW.repeat(3));
    expect(served).toBeGreaterThan(10);
    expect(longRuns.map(({ ms }) => Math.floor(ms / 1_000))).toEqual([1, 1, 1]);
    for (const i of [1, 2]) expect(longRuns[i].atMs - longRuns[i - 1].atMs).toBeGreaterThan(2_000);
  });
});

it("delays a store's transaction across partitions until its pause has ended", () => {
  const { cluster, ask, logIn } = teams('cluster');
  const [a, b] = ['a', 'b'].map(logIn);
  const incrs = names(16, (i) => `incr k${i}`);
  a.call(['eval', ENDLESS, '1', 'k0']);
  b.call(...incrs);
  a.call(['eval', 'return 1', '1', 'k0']);
  const late = logIn('a');
  cluster.advance(10);
  expect(ask(late, 'multi', ...incrs, 'exec')).not.toContain('*16');
  cluster.advance(2_000);
  expect(late.socket.take()).toContain(`*16\r\n${':1\r\n'.repeat(16)}`);
});

/** Makes the runtime need the source at the next run of each of these scripts. */
function forgetOnce(shas: readonly string[]): void {
  const left = new Set(shas);
  const { run } = SHARED_SCRIPTS;
  SHARED_SCRIPTS.run = (execution, ...rest) => {
    if (left.delete(execution.code.sha)) void execution.code.source;
    return run(execution, ...rest);
  };
}

describe.each(MODES)('the shared room (%s)', (mode) => {
  it("keeps space for another store's indexes, and lets the operator exceed a share", () => {
    const { admin, ask, logIn } = teams(mode);
    const create = (name: string) => ['ft.create', name, 'prefix', '1', 'p'.repeat(30_000), 'schema', 'f', 'tag'];
    const a = logIn('a');
    expect(['i1', 'i2', 'i3'].map((name) => ask(a, create(name)))).toEqual([
      OK,
      OK,
      expect.stringMatching(/confined user's store can have at most 65536 bytes/),
    ]);
    expect([ask(logIn('b'), create('i1')), ask(admin, 'select a', create('i3'))]).toEqual([OK, OK + OK]);
    expect(ask(a, 'ft.dropindex i1')).toBe(OK);
  });

  it("keeps a gateway's memory for another store's transactions", () => {
    const { ask, logIn } = teams(mode, { gateway: { maxClientOutputBytes: 1_000_000 } });
    const watch = ['watch', ...names(50, (i) => `${i}`.padEnd(1_000, '.'))];
    const clients = names(10, () => 'a').map(logIn);
    const replies = clients.map((client) => ask(client, watch));
    expect(replies.slice(0, 3)).toEqual([OK, OK, expect.stringMatching(/^-OOM the store's/)]);
    expect(ask(logIn('b'), 'watch k', 'multi', ['set', 'k', 'x'.repeat(300_000)], 'exec')).toMatch(/\*1\r\n\+OK\r\n$/);
    for (const client of clients) ask(client, 'unwatch');
    expect(clients.slice(-2).map((client) => ask(client, watch))).toEqual([OK, OK]);
  });
});

describe("a store's subscriptions", () => {
  it('take only a share of the bytes and of the patterns', () => {
    const { logIn } = teams('standalone');
    const own = Object.assign(new Subscribed(), { bytes: BOUNDS.maxSubscriptionBytes / 4 });
    const refusal = subscriptionRefusal({ all: own, own }, logIn('a').session, 'channels', ['c']);
    expect(refusal).toMatch(/^ERR .*this store's clients/);
    const patterns = names(BOUNDS.maxChannelPatterns / 4 + 1, (i) => `p${i}`);
    expect(logIn('a').call(['psubscribe', ...patterns])).toMatch(/^-ERR clients of one store .* 65536 different/);
  });

  it('leave room for the costly patterns of another store, and free their share when they end', () => {
    const { logIn } = teams('standalone');
    const costly = (name: string) => ['psubscribe', ...names(25, (i) => `*[${name}][${100 + i}]`)];
    const [first, second, other] = ['a', 'a', 'b'].map(logIn);
    expect(first.call(costly('a'))).toMatch(/:25\r\n$/);
    expect(second.call(costly('b'))).toMatch(/^-ERR too many patterns/);
    expect(other.call(costly('c'))).toMatch(/:25\r\n$/);
    first.call('punsubscribe');
    expect(second.call(costly('b'))).toMatch(/:25\r\n$/);
  });
});

it("keeps a store's watched key at a node while another store watches too many", () => {
  const transactions = { maxBytes: 1_000_000, maxWatchedKeys: 10, maxRunMs: 0, lockTimeoutMs: 1_000 };
  const { ask, logIn } = teams('standalone', { options: { storage: { transactions } } });
  const [a, watcher, writer] = ['a', 'b', 'b'].map(logIn);
  ask(watcher, 'watch k');
  ask(a, ['watch', ...names(30, (i) => `k${i}`)]);
  // Only a registration notices a key that has come and gone.
  ask(writer, 'set k 1', 'del k');
  for (let i = 0; i < 30; i++) a.call(`watch c${i}`, `set c${i} 1`);
  expect(ask(watcher, 'multi', 'set k 2', 'exec')).toBe(`${OK}+QUEUED\r\n*-1\r\n`);
});
