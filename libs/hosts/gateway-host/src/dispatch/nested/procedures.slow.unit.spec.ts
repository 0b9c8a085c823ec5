/** Every command that works in steps keeps its caller's context from the first step to the last. */
import { AuthoredCluster } from '../../history/undo.support.spec.js';

const KEYS = ['k:1', 'k:2', 'k:3', 'k:4'];
const SUCCEEDS = /^(?!"-)/;

/** A command that writes removes all keys. `isOneStep` commands have no point at which they could stop. */
const COMMANDS = [
  { words: 'undo from TIME match k:* key-by-key', writes: true },
  { words: 'undo from TIME match k:* whole', writes: true },
  { words: 'restore-to TIME match k:*', writes: true },
  { words: 'unlink-match k:*', writes: true },
  { words: 'ft.dropindex idx dd', writes: true },
  {
    words: `migrate target 6379  0 60000 keys ${KEYS.join(' ')}`,
    writes: true,
    stopError: /IOERR MIGRATE was interrupted/,
  },
  { words: 'history-scan 0' },
  { words: 'history-forget match k:*' },
  { words: 'memory prefixes' },
  { words: 'ft.aggregate idx * withcursor' },
  { words: 'ft.search idx *', isOneStep: true },
  { words: 'save', ignoresStore: true, stopError: /shutting down/ },
  { words: 'waitaof 1 1 0', ignoresStore: true, isOneStep: true },
];

describe.each(COMMANDS)('$words', ({ words, writes = false, ignoresStore = false, isOneStep = false, stopError }) => {
  let cluster, admin, client, command, gatewayBus;

  beforeAll(() => {
    const buses = [];
    cluster = new AuthoredCluster({ partitionCount: 4, connect: (bus) => (buses.push(bus), bus) });
    gatewayBus = buses[3];
    cluster.dial = (_target, events) => ({
      write: () => cluster.network.time.endOfTurn(() => events.onData(Buffer.from('+OK\r\n'))),
      destroy: () => undefined,
    });
    admin = cluster.login('default', { gateway: 'g2' });
    createStore();
  });

  function createStore(): void {
    admin.run('store drop s');
    expect(admin.all('store create s replicas 3 durable yes history 1h', 'select s')).toEqual([
      expect.stringMatching(/^OK/),
      'OK',
    ]);
    cluster.advance(500);
    fill();
  }

  function fill(): void {
    admin.all(['del', ...KEYS], 'ft.create idx schema f tag');
    command = words.replace('TIME', cluster.mark());
    admin.all('multi', ...KEYS.map((key) => `hset ${key} f v`), 'exec');
  }

  beforeEach(() => {
    fill();
    client = cluster.login('ann');
    expect(client.run('select s')).toBe('OK');
  });

  /** Starts the command, and delays the messages of its first step until after `event`. */
  function during(event: () => void): void {
    const held = [];
    for (const method of ['publish', 'request']) gatewayBus[method] = (...call) => held.push([method, call]) > 0;
    expect(client.call(command)).toBe('');
    event();
    for (const method of ['publish', 'request']) delete gatewayBus[method];
    for (const [method, call] of held) gatewayBus[method](...call);
    cluster.advance(200);
  }

  it('runs at the level of its request', () => {
    expect(JSON.stringify(client.run(`consistency one ${command}`))).toMatch(ignoresStore ? SUCCEEDS : /level ONE/);
    expect(admin.run('dbsize')).toBe(KEYS.length);
  });

  it('makes WAIT cover what it has written', () => {
    expect(JSON.stringify(client.run(command))).toMatch(SUCCEEDS);
    const { written, storeId } = client.session;
    const { routing } = cluster.gateways.get('g1');
    for (const key of KEYS) {
      const partition = routing.partitionOf(storeId, Buffer.from(key), 0, key.length);
      expect(written?.all().get(storeId)?.has(partition) ?? false).toBe(writes);
    }
    expect(client.run('wait 2 1000')).toBe(2);
  });

  it('stops when its user loses the right', () => {
    during(() => admin.run('acl setuser ann -@all'));
    expect(JSON.stringify(client.reply())).toMatch(isOneStep ? SUCCEEDS : /NOPERM/);
    expect(admin.run(['exists', ...KEYS.slice(1)])).toBe(KEYS.length - 1);
  });

  it('leaves a new store of the same name alone', () => {
    during(createStore);
    expect(JSON.stringify(client.reply())).toMatch(ignoresStore ? SUCCEEDS : /unknown store/);
    expect(admin.run('dbsize')).toBe(KEYS.length);
  });

  it('takes no further step after a disconnect', () => {
    const gateway = cluster.gateways.get('g1');
    const steps = [];
    during(() => {
      gateway.sockets.onClose(client.session);
      gateway.execute = (step) => steps.push(step);
    });
    delete gateway.execute;
    expect(steps).toEqual([]);
    expect(admin.run(['exists', ...KEYS.slice(1)])).toBe(KEYS.length - 1);
  });

  it('continues through a failover', () => {
    during(() => cluster.cutOff('s1', true));
    expect(JSON.stringify(client.reply())).toMatch(SUCCEEDS);
    expect(admin.run('dbsize')).toBe(writes ? 0 : KEYS.length);
  });

  it('is answered by a gateway that stops', () => {
    let isStopped = false;
    during(() => cluster.gateways.get('g1').stop(() => (isStopped = true)));
    expect(JSON.stringify(client.reply())).toMatch(stopError ?? SUCCEEDS);
    expect(admin.run('dbsize')).toBe(writes && !stopError ? 0 : KEYS.length);
    expect(isStopped).toBe(true);
  });
});
