/** What feeds, cuts, the history and a restart make of a relocation's copies. */
import { recoveredState } from '#libs/control/cluster';
import { waitFor } from '#libs/foundation/kernel';
import { beginCut, contentOf } from '../admin/cuts-rig.support.spec.js';
import { fields } from '../history/undo.support.spec.js';
import { RelocatingCluster } from './relocation.support.spec.js';

const KEYS = [...Array.from({ length: 11 }, (_, i) => `q:${i}`), 'tagged{q:1}'];
const ELEMENTS = Array.from({ length: 5_000 }, (_, i) => `${i}`.padEnd(40, '.'));
const each = (value) => KEYS.map(() => value);

function filled(store = {}, options = {}) {
  const cluster = new RelocatingCluster({ store, ...options });
  const client = cluster.login();
  const set = (value: string) => client.run(['mset', ...[...KEYS, 'other'].flatMap((key) => [key, value])]);
  const table = () => cluster.gateways.get('g1').routing.table;
  const relocate = (end: string, during = () => undefined): void => {
    const reply = cluster.alterAround('together q: force', () => {
      during();
      if (end === 'switch') return;
      const abort = {
        type: 'Relocate',
        storeId: 0,
        action: 'abort',
        relocation: table().stores[0].placement.pending,
        atMs: 0,
      };
      cluster.gateways.get('g2')['parts'].changes.request([abort], () => undefined);
      cluster.network.settle();
    });
    expect(reply).toMatch(end === 'switch' ? 'OK' : 'not changed');
  };
  set('1');
  return { cluster, client, set, table, relocate, values: () => client.run(['mget', ...KEYS]) };
}

describe.each(['switch', 'abort'])('across a relocation that ends with its %s', (end) => {
  it('feeds and notifications have only the changes of clients, in order', () => {
    const { cluster, client, set, relocate } = filled({ changes: 'values' });
    const listener = cluster.login();
    for (const { host, buses } of cluster.storage.values()) host.notifyKeyspaceEvents('KEA', buses[1]);
    listener.run('psubscribe __key*');
    cluster.advance(100);
    const fromMs = cluster.mark();
    set('2');
    cluster.advance(100);
    expect(listener.socket.take()).toContain('q:1');
    relocate(end);
    cluster.advance(1_500);
    expect(listener.socket.take()).toBe('');
    const replay = client.run(`hc.backup changes default ${fromMs}-0`);
    if (end === 'switch') expect(replay).toMatch(/^-TRIMMED/);
    else expect(replay[2].match(/q:/g)).toHaveLength(KEYS.length);
    set('3');
    cluster.advance(300);
    const changes = client.run(`xrange __changes__:default ${fromMs} +`).map(([, change]) => fields(change));
    expect(KEYS.map((name) => changes.filter(({ key }) => key === name).map(({ value }) => value))).toEqual(
      each(['2', '3']),
    );
    for (const info of [client.run('store info default'), client.run('store list')[0]])
      expect(fields(info).together_changes).toBe(end === 'switch' ? 1 : undefined);
  });

  it('a cut has each key once, or is refused', () => {
    const { cluster, set, relocate } = filled();
    const content = contentOf(cluster);
    const before = beginCut(cluster);
    relocate(end, () => expect(() => beginCut(cluster)).toThrow(/^TRYAGAIN .* are being changed/));
    const unswept = beginCut(cluster);
    expect(Math.min(...cluster.entryCounts)).toBeGreaterThan(KEYS.length + 1);
    set('2');
    expect(cluster.alter('together q:1')).toBe('OK');
    cluster.advance(1_500);
    for (const cut of [before, unswept]) expect(cut.reading().finish().content).toEqual(content);
  });

  it('the history ends only if keys have moved, and later changes can be undone', () => {
    const { cluster, client, set, relocate, values } = filled({ historyMs: 3_600_000 });
    const hasMoved = end === 'switch';
    client.all(['rpush', 'q:list', ...ELEMENTS], 'set q:gone 1');
    const earlyMs = cluster.mark();
    set('2');
    client.run('del q:gone');
    const beforeMs = cluster.mark();
    relocate(end);
    const counts = hasMoved
      ? { set: 1, deleted: 0, skipped: KEYS.length + 2 }
      : { set: KEYS.length + 2, deleted: 0, skipped: 0 };
    for (const waitMs of [0, 1_500]) {
      cluster.advance(waitMs);
      expect(fields(client.run(`restore-to ${earlyMs} match * dryrun`))).toMatchObject(counts);
      expect(client.undo(`from ${earlyMs} user default match * dryrun`)).toMatchObject(counts);
    }
    expect(client.scan(`from ${beforeMs}`)).toEqual([]);
    expect(KEYS.map((key) => client.run(`history ${key}`).length)).toEqual(each(hasMoved ? 0 : 2));
    for (const key of KEYS)
      expect(client.run(`getat ${key} ${earlyMs}`)).toMatch(hasMoved ? /^-TRIMMED .* prefixes/ : /^1$/);
    client.undo(`from ${beforeMs} user default match * whole`);
    expect(fields(client.run(`restore-to ${earlyMs} match *`))).toMatchObject(counts);
    for (const command of [
      'undo from @ user default match * key-by-key',
      'undo from @ user default match * whole',
      'restore-to @ match *',
    ]) {
      const laterMs = cluster.mark();
      client.all('multi', 'lpop q:list', ['del', ...KEYS], 'exec');
      expect(fields(client.run(command.replace('@', `${laterMs}`)))).toMatchObject({
        set: KEYS.length + 1,
        skipped: 0,
      });
      expect([values(), client.run('llen q:list')]).toEqual([each(hasMoved ? '2' : '1'), ELEMENTS.length]);
    }
    cluster.advance(100);
    expect(new Set(cluster.entryCounts)).toEqual(new Set([client.run('keys *').length]));
  });

  it('an open piece of a restore writes no key that has moved', () => {
    const { cluster, client, relocate, table } = filled({ historyMs: 3_600_000 });
    client.run(['rpush', 'q:list', ...ELEMENTS]);
    const atMs = cluster.mark();
    client.run('lpop q:list');
    const resume = holdReplays(cluster);
    client.post(`restore-to ${atMs} match q:list`);
    cluster.advance(50);
    relocate(end);
    resume();
    const reply = client.reply();
    if (end === 'switch') expect(reply).toMatch(/prefixes of the store have changed meanwhile/);
    else expect(fields(reply)).toMatchObject({ set: 1 });
    expect(client.run('llen q:list')).toBe(ELEMENTS.length - table().stores[0].placement.switches);
    cluster.advance(1_500);
    expect(new Set(cluster.entryCounts)).toEqual(new Set([KEYS.length + 2]));
  });
});

/** Stalls the replay of large values, which keeps their pieces open. Returns the function that resumes it. */
function holdReplays(cluster: RelocatingCluster): () => void {
  const releases = [];
  for (const { host } of cluster.storage.values()) {
    const { disk, reader } = host['parts'].history.entryHistory.parts;
    disk.run(reader.chains.lock.hold(waitFor((done) => releases.push(done))), () => undefined);
  }
  return () => releases.forEach((release) => release());
}

it('a restore deletes no key whose copy is dated after the switch', () => {
  const { cluster, client, table, values } = filled({ historyMs: 3_600_000 });
  const atMs = cluster.mark();
  const { changes } = cluster.gateways.get('g1')['parts'];
  const request = changes.request.bind(changes);
  changes.request = ([change], ...rest) => request([{ ...change, atMs }], ...rest);
  expect([cluster.alter('together q: force'), table().stores[0].placement.atMs]).toEqual(['OK', atMs]);
  expect(fields(client.run(`restore-to ${atMs + 1} match *`))).toMatchObject({ set: 0, deleted: 0 });
  expect(values()).toEqual(each('1'));
  expect(KEYS.map((key) => client.run(`getat ${key} ${atMs + 1}`))).not.toContain(null);
});

it('a restore skips large collections in partitions that no key hashes to any more', () => {
  const { cluster, client } = filled({ historyMs: 3_600_000 });
  for (const key of 'ab') client.run(['rpush', key, ...ELEMENTS]);
  const atMs = cluster.mark();
  expect([client.run('del a b'), cluster.alter('together  force')]).toEqual([2, 'OK']);
  expect(fields(client.run(`restore-to ${atMs} match ?`))).toMatchObject({ set: 0, skipped: 2 });
});

it('recovered coordinators abandon a pending relocation', () => {
  const { table, relocate } = filled();
  relocate('abort', () => {
    const [store] = recoveredState(table(), { fence: 1_000, epoch: 1_000, lost: [], restarted: [] }).table.stores;
    expect([store.together, store.placement]).toEqual([[], { switches: 0, tableVersion: 0, atMs: 0, moved: [] }]);
  });
});

it('a standalone server opens whole if its disk stops after any write of a relocation', () => {
  const outcomes = new Set();
  for (let writes = 0, isCut = true; isCut; writes++) {
    const { cluster, table } = filled({ replicas: 1 }, { nodes: 1, isStandalone: true });
    cluster.advance(1_100);
    let left = writes;
    cluster.diskFault = (operation) => (left < 0 || (/append|write/.test(operation) && --left < 0) ? 'io' : undefined);
    cluster.operator.post('store alter default together q:');
    for (let ms = 0; left >= 0 && ms < 1_000; ms += 5) cluster.advance(5);
    isCut = left < 0;
    for (const node of ['s1', 'g1']) cluster.cutOff(node, true);
    cluster.storage.get('s1').host.stop(() => undefined);
    cluster.advance(5_000);
    cluster.diskFault = () => undefined;
    cluster.addStorage('s1');
    cluster.addGateway('g1', { mode: 'standalone' });
    cluster.advance(6_000);
    expect([writes, cluster.login().run(['mget', ...KEYS]), cluster.entryCounts]).toEqual([
      writes,
      each('1'),
      [KEYS.length + 1],
    ]);
    outcomes.add(table().stores[0].together.join());
  }
  expect(outcomes).toEqual(new Set(['', 'q:']));
});

it('needs consent to end a history that was turned on meanwhile', () => {
  const { cluster, client, table } = filled();
  const { changes } = cluster.gateways.get('g1')['parts'];
  let begin;
  changes.request = (...call) => (begin = call);
  cluster.operator.post('store alter default together q:');
  cluster.advance(500);
  delete changes.request;
  expect(client.run('store alter default history 1h')).toBe('OK');
  changes.request(...begin);
  expect(cluster.operator.reply()).toMatch(/not changed.*history/);
  expect(table().stores[0].together).not.toContain('q:');
});
