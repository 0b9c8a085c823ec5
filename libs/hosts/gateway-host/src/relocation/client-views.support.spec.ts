import { fields } from '../history/undo.support.spec.js';
import { RelocatingCluster } from './relocation.support.spec.js';

const KEYS = Array.from({ length: 24 }, (_, i) => `q:${i}`);
const each = (client, command) => KEYS.map((key, i) => client.run(command(key, i)));

/** Declares the tests of what clients see across a change of prefixes. */
export function testClientViews(ending: 'switch' | 'abort'): void {
  let cluster, client;
  const login = (gateway = 'g2') => cluster.login('default', { gateway });
  const shards = () => Array.from(cluster.storage.values(), ({ host }) => host.nodeStores.byId.get(0));

  function start(store = {}) {
    cluster = new RelocatingCluster({ store });
    client = login();
  }

  function relocate(words = 'together q:', whileCopied = () => undefined) {
    const { changes } = cluster.gateways.get('g1').parts;
    const reply = cluster.alterAround(words, () => {
      whileCopied();
      if (ending === 'switch') return;
      const relocation = shards()[0].definition.placement.pending;
      changes.request([{ type: 'Relocate', storeId: 0, action: 'abort', relocation, atMs: 0 }], () => undefined);
      cluster.network.settle();
    });
    expect(reply).toMatch(ending === 'switch' ? /^OK/ : /not changed/);
  }

  /** Runs `check` before the strays are removed, and again afterwards. */
  function relocateAndCheck(check, words = 'together q:') {
    const total = () => cluster.entryCounts.reduce((a, b) => a + b);
    relocate(words, () => {
      // The sweep rests while it sees no partition to work on.
      for (const store of shards())
        Object.defineProperty(store.homes.unswept, 'size', { value: 0, configurable: true });
    });
    const withStrays = total();
    check();
    for (const store of shards()) delete store.homes.unswept.size;
    cluster.advance(1_500);
    expect(total()).toBeLessThan(withStrays);
    check();
  }

  describe('in a general store', () => {
    beforeAll(() => {
      start();
      for (const node of [1, 2, 3]) {
        const advertise = { host: 'h', respPort: 7000 + node, httpPort: 0, adminPort: 0 };
        cluster.addGateway(`s${node}--port`, { storageNodeId: `s${node}`, advertise });
      }
      cluster.advance(2_000);
    });
    beforeEach(() => expect([client.run('flushall'), cluster.alter('notogether')]).toEqual(['OK', 'OK']));
    const fill = () => each(client, (key) => `set ${key} 1`);
    const homes = () => KEYS.map((key) => shards()[0].partitionOf(Buffer.from(key), 0, key.length));

    it.each([false, true])(
      'fails a stale WATCH of an absent key that has stayed or exists; moved back: %s',
      (movesBack) => {
        const watchers = KEYS.map(() => login());
        const watch = () => watchers.map((watcher, i) => watcher.run(`watch ${KEYS[i]}`));
        const exec = () => watchers.map((watcher, i) => watcher.all('multi', `exists ${KEYS[i]}`, 'exec')[2]);
        const before = homes();
        watch();
        relocate();
        fill();
        client.run(['del', ...KEYS.slice(12)]);
        if (movesBack) expect(cluster.alter('notogether')).toBe('OK');
        login().run(['watch', ...KEYS]);
        const isLost = homes().map((home, i) => ending === 'switch' && (movesBack || home !== before[i]));
        expect(exec()).toEqual(KEYS.map((_, i) => (i >= 12 && isLost[i] ? [0] : null)));
        client.run(['del', ...KEYS]);
        watch();
        expect(exec()).toEqual(KEYS.map(() => [0]));
      },
    );

    it('fails a WATCH only if its key has changed', () => {
      const members = Array.from({ length: 600 }, (_, i) => `member-${i}`).join(' ');
      const create = (key, i) => [`exists ${key}`, `set ${key} 1`, `sadd ${key} ${members}`][i % 3];
      const change = (key, i) => (i % 3 === 2 ? `srem ${key} member-1` : `set ${key} 1`);
      each(client, create);
      const watchers = KEYS.map(() => login());
      watchers.forEach((watcher, i) => watcher.run(`watch ${KEYS[i]}`));
      const [before, after] = [(i) => i % 4 === 0, (i) => i % 4 === 1];
      const oldHomes = homes();
      KEYS.forEach((key, i) => before(i) && client.run(change(key, i)));
      relocate();
      cluster.advance(1_500);
      KEYS.forEach((key, i) => after(i) && client.run(change(key, i)));
      const replies = watchers.map((watcher, i) => watcher.all('multi', `incr runs:${i}`, 'exec')[2]);
      const isUnknown = homes().map((home, i) => home !== oldHomes[i] && before(i) && i % 3 > 0);
      const known = (i) => (before(i) || after(i) ? null : [1]);
      expect(replies).toEqual(KEYS.map((_, i) => (isUnknown[i] ? expect.stringMatching(/^-EXECABORT/) : known(i))));
    });

    it('matches no earlier tag after a switch, even at the same version', () => {
      const tags = each(client, (key) => `hc.set ${key} 1`).map(([tag]) => tag);
      relocate();
      cluster.alter('notogether');
      const tagOf = (key) => client.run(`hc.get ${key}`)[1];
      const replies = each(client, (key, i) => `hc.set ${key} 1 iftag ${tagOf(key).slice(0, 4)}${tags[i].slice(4)}`);
      expect(replies.map(Array.isArray)).toEqual(KEYS.map(() => ending === 'abort'));
      const [tag] = client.run(`hc.set q:1 2 iftag ${tagOf('q:1')}`);
      expect(client.run(`hc.del q:1 iftag ${tag}`)).toBe(1);
    });

    it('takes no stray for a key that a command finds absent in another partition', () => {
      const others = KEYS.map((_, i) => `other:${i}`);
      const sendAll = (command) => others.map((other) => client.run(command(other)));
      each(client, (key) => `sadd ${key} old`);
      relocateAndCheck(() => {
        for (const key of ['q:1', 'q:2', 'q:3']) {
          client.run(['del', ...KEYS]);
          sendAll((other) => `sadd ${other} new`);
          expect(sendAll((other) => `sunionstore ${other} ${other} ${key}`)).toEqual(others.map(() => 1));
          const renamed = others.map((other) =>
            client.all(`renamenx ${other} ${key}`, `exists ${other}`, `del ${key}`),
          );
          expect(renamed).toEqual(others.map(() => [1, 0, 1]));
        }
      });
    });

    function finishScan(next, [cursor, keys] = next('0')) {
      const found = [...keys];
      while (cursor !== '0') {
        expect(cursor).toMatch(/^\d+$/);
        [cursor, keys] = next(cursor);
        found.push(...keys);
      }
      return found;
    }

    it.each([
      ['a command', (via, cursor) => via.run(`scan ${cursor} count 2`)],
      ['a transaction', (via, cursor) => via.all('multi', `scan ${cursor} count 2`, 'exec')[2][0]],
      ['a script', (via, cursor) => via.run(['eval', "return redis.call('scan', ARGV[1], 'count', 2)", '0', cursor])],
    ])('lets SCAN in %s miss no key', (_name, scan) => {
      fill();
      const next = (cursor) => scan(cluster.operator, cursor);
      for (const words of ['together q:', 'together q:1']) {
        const first = client.run('scan 0 count 12');
        relocate(words);
        expect(new Set(finishScan(next, first))).toEqual(new Set(KEYS));
        expect(finishScan(next).toSorted()).toEqual(KEYS.toSorted());
      }
    });

    it('serves the keys at the cluster ports, which refuse a cursor from before a switch', () => {
      fill();
      const ports = [1, 2, 3].map((node) => login(`s${node}--port`));
      const cursors = ports.map((port) => port.run('scan 0 count 1')[0]);
      relocate();
      const expected =
        ending === 'switch' ? expect.stringMatching(/^-ERR invalid cursor: .*prefixes/) : expect.any(Array);
      ports.forEach((port, i) => expect(port.run(`scan ${cursors[i]}`)).toEqual(expected));
      const found = ports.flatMap((port) => finishScan((cursor) => port.run(`scan ${cursor} count 2`)));
      expect(found.toSorted()).toEqual(KEYS.toSorted());
      for (const key of KEYS) expect(ports.map((port) => port.run(`get ${key}`))).toContain('1');
    });

    it('lets UNLINK-MATCH miss no key', () => {
      client.run(['mset', ...Array.from({ length: 2_500 }, (_, i) => [`q:${i}`, '1']).flat()]);
      relocate('together q:', () => expect(client.call('unlink-match q:*')).toBe(''));
      expect([client.reply(), client.run('dbsize')]).toEqual([2_500, 0]);
    });

    it('keeps JSON documents and Bloom filters, which MEMORY PREFIXES counts once', () => {
      const long = JSON.stringify(Array.from({ length: 3_000 }, (_, i) => ({ i })));
      each(client, (key, i) =>
        i % 2 ? `json.set ${key} $ ${i < 4 ? long : '[1]'}` : `bf.insert ${key} capacity ${10 + i * 5_000} items a`,
      );
      const read = () => each(client, (key, i) => (i % 2 ? `json.get ${key}` : `bf.mexists ${key} a b`));
      const before = read();
      relocateAndCheck(() => {
        expect(read()).toEqual(before);
        expect(fields(client.run('memory prefixes')).keys).toBe(KEYS.length);
      });
      expect(client.all('json.arrappend q:1 $ 1', 'bf.add q:22 b')).toEqual([[3_001], 1]);
    });

    it('keeps search results, and the expiry of indexed fields', () => {
      expect(
        client.run('ft.create i schema n numeric t tag v vector hnsw 6 type float32 dim 1 distance_metric l2'),
      ).toBe('OK');
      each(client, (key, i) => `hset ${key} n ${i} t a v AA${String.fromCharCode(65 + i)}A`);
      each(client, (key) => `hexpire ${key} 5 fields 1 t`);
      const read = () => [
        ...client.all(
          'ft.search i * limit 0 0',
          'ft.search i @t:{a} sortby n limit 0 50',
          ['ft.search', 'i', '*=>[KNN 5 @v $v AS d]', ...'params 2 v AAAA sortby d dialect 2'.split(' ')],
          'ft.aggregate i * groupby 1 @t reduce sum 1 @n',
        ),
        fields(client.run('ft.info i')).num_docs,
      ];
      const before = read();
      expect(before.slice(0, 4).map(([count]) => count)).toEqual([24, 24, 5, 1]);
      const [first, cursor] = client.run('ft.aggregate i * load 1 @n withcursor count 4');
      relocateAndCheck(() => expect(read()).toEqual(before));
      const [rest] = client.run(`ft.cursor read i ${cursor} count 100`);
      expect([...first.slice(1), ...rest.slice(1)].map(([, n]) => `q:${n}`).toSorted()).toEqual(KEYS.toSorted());
      relocate('together q:1', () => client.post('ft.search i * limit 0 0'));
      expect(client.reply()).toEqual([24]);
      cluster.advance(5_000);
      expect(client.run('ft.search i @t:{a}')).toEqual([0]);
    });

    it('shows its age in STORE INFO while it lasts', () => {
      const info = () => fields(client.run('store info default'));
      relocate('together q:', () => {
        cluster.advance(500);
        expect(info().relocation_ms).toBeGreaterThanOrEqual(500);
        expect(info().relocation_gateway).toBe('g1');
      });
      expect(info()).not.toHaveProperty('relocation_ms');
    });

    it('invalidates tracked keys that were absent', () => {
      const reader = login();
      reader.all('hello 3', 'client tracking on', ['mget', ...KEYS]);
      relocate();
      fill();
      const pushes = reader.call();
      for (const key of KEYS) expect(pushes).toMatch(new RegExp(`invalidate\r\n_|${key}\r\n`));
    });
  });

  it.each([
    ['near filters', 'filter on near-filter-staleness-ms 2000'],
    ['replicas', 'replica-staleness-ms 500'],
  ])('gives no false nil from %s', (_name, options) => {
    start();
    expect(cluster.alter(options)).toBe('OK');
    each(cluster.operator, (key) => `set ${key} 1`);
    cluster.advance(2_500);
    relocateAndCheck(() => expect(each(client, (key) => `get ${key}`)).toEqual(KEYS.map(() => '1')));
  });

  it('keeps a tiered store that is larger than its memory', () => {
    start({ engine: 'tiered', memoryLimitBytes: 2 * 2 ** 20 });
    const keys = Array.from({ length: 300 }, (_, i) => `q:${i}`);
    for (const key of keys) expect(client.run(`setrange ${key} 20000 ${key}`)).toBe(20_000 + key.length);
    relocateAndCheck(() => {
      expect(keys.map((key) => client.run(`getrange ${key} 20000 -1`))).toEqual(keys);
      expect(client.run('dbsize')).toBe(keys.length);
    });
    expect(cluster.entryCounts).toEqual([300, 300, 300]);
  });

  it('keeps the lifetime of sessions, whose idle timeout restarts if they move', () => {
    start({ type: 'session', policy: 'session', idleTtlMs: 10_000, maxTtlMs: 15_000 });
    each(client, (key) => `set ${key} 1`);
    const touchHalf = () => client.run(['touch', ...KEYS.slice(12)]);
    cluster.advance(6_000);
    client.run(['mget', ...KEYS.slice(12)]);
    relocate();
    cluster.advance(6_500);
    expect([client.run(['exists', ...KEYS]), touchHalf()]).toEqual([ending === 'switch' ? 24 : 12, 12]);
    cluster.advance(4_000);
    expect(touchHalf()).toBe(0);
  });

  it('evicts no moving key from a full cache', () => {
    start({ policy: 'lru', memoryLimitBytes: 4 * 2 ** 20 });
    const churn = (prefix) => {
      for (let i = 0; i < 600; i++) expect(client.run(`setrange ${prefix}${i} 8000 x`)).toBe(8_001);
    };
    churn('a');
    each(client, (key) => `setrange ${key} 8000 x`);
    relocate('together q:', () => churn('b'));
    expect(client.run(['exists', ...KEYS])).toBe(KEYS.length);
    churn('c');
    cluster.advance(1_500);
    expect(client.run('keys *')).toHaveLength(client.run('dbsize'));
  });

  it("delivers each change once to a feed's consumer group", () => {
    start({ changes: 'values' });
    expect(client.run('xgroup create __changes__:default g $')).toBe('OK');
    const read = (options, id) => {
      cluster.advance(1_500);
      return client.run(`xreadgroup group g c ${options} streams __changes__:default ${id}`)[0][1];
    };
    cluster.advance(100);
    each(client, (key) => `set ${key} 1`);
    const first = read('count 10', '>');
    relocate();
    each(client, (key) => `set ${key} 2`);
    expect(read('count 500', '0')).toEqual(first);
    const changes = [...first, ...read('count 500', '>')].map(([, change]) => fields(change));
    for (const key of KEYS)
      expect(changes.filter((change) => change.key === key).map(({ value }) => value)).toEqual(['1', '2']);
  });
}
