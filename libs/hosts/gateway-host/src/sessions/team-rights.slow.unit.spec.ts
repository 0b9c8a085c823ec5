/** A team looks after its own store, and neither sees nor stalls another one while it does. */
import { waitFor } from '#libs/foundation/kernel';
import { heldBy } from '../admin/cuts-rig.support.spec.js';
import { RelocatingCluster } from '../relocation/relocation.support.spec.js';
import { PAUSE_COST } from '../relocation/relocations.js';
import { formed, manyKeys } from '../whole-stack.support.spec.js';
import { parsed } from '../diagnostics.support.spec.js';

/** The rules of `hypercache stores create --user` that matter here. */
const RULES =
  '~* +@all -@admin +sync +replconf +slowlog +hotkeys +store|advice +store|alter ' +
  '+hc.backup|begin +hc.backup|logs +hc.backup|renew +hc.backup|end';

function teams() {
  const cluster = new RelocatingCluster({ partitionCount: 4 });
  const { operator } = cluster;
  for (const name of ['red', 'blue']) expect(operator.run(`store create ${name} maxmemory 8mb`)).toBe('OK');
  cluster.advance(500);
  const member = (name: string, gateway = 'g1') => cluster.login(name, { gateway, rules: `store=${name} ${RULES}` });
  const partsOf = (gateway = 'g1') => cluster.gateways.get(gateway)['parts'];
  const storeOf = (name: string) => cluster.gateways.get('g1').routing.table.stores.find((each) => each.name === name);
  return { cluster, operator, member, partsOf, storeOf, red: member('red'), blue: member('blue') };
}

describe("a team's slow log", () => {
  const keysOf = (entries) => entries.flatMap(([, , , [name, key]]) => (name === 'set' ? [key] : []));

  function logging() {
    const rig = teams();
    const far = rig.member('red', 'g2');
    for (const gateway of ['g1', 'g2']) rig.partsOf(gateway).options.slowLogMicros = 0;
    rig.red.run('set near 1');
    rig.cluster.advance(10);
    far.run('set far 1');
    return rig;
  }

  it("has its own requests at all gateways, and none of the operator's in its store", () => {
    const { operator, red, blue } = logging();
    for (const line of ['select red', 'set secret 1', 'store create secret']) operator.run(line);
    for (let i = 0; i < 130; i++) blue.run('set secret 1');
    const entries = red.run('slowlog get -1 withdetails');
    expect(keysOf(entries)).toEqual(['far', 'near']);
    expect(JSON.stringify(entries)).not.toContain('secret');
    expect([entries[0][0], red.run('slowlog len')]).toEqual([entries.length - 1, entries.length + 1]);
  });

  it("is all that the team resets, and ends with the operator's reset and with its store", () => {
    const { operator, red, blue } = logging();
    const logs = () => [red, blue, operator].map(({ run }) => keysOf(run('slowlog get -1')).toSorted());
    blue.run('set theirs 1');
    expect(red.run('slowlog reset')).toBe('OK');
    expect(logs()).toEqual([[], ['theirs'], ['far', 'near', 'theirs']]);
    operator.run('slowlog reset');
    expect(logs()).toEqual([[], [], []]);
    red.run('set old 1');
    for (const line of ['store drop red keepusers', 'store create red']) expect(operator.run(line)).toBe('OK');
    expect(logs()).toEqual([[], [], ['old']]);
  });
});

it('shows a team its own hot keys and advice, and measures no other store for it', () => {
  const { red, blue, operator, partsOf } = teams();
  for (const { run } of [red, blue, blue]) run('get k');
  expect(red.run('hotkeys').map((fields) => fields.slice(0, 4))).toEqual([['key', 'k', 'store', 'red']]);
  const { advisor } = partsOf().diagnostics;
  const reviewed: string[] = [];
  advisor['adviceFor'] = ({ name }) => {
    reviewed.push(name);
    return waitFor((done) => done({ store: name, prefixes: ['q:'], command: 'x', notAutomatic: '', ...FIGURES }));
  };
  expect(red.run('store advice').map(([, store]) => store)).toEqual(['red']);
  expect(reviewed).toEqual(['red']);
  expect(operator.run('store advice').map(([, store]) => store)).toEqual(expect.arrayContaining(['red', 'blue']));
});

const FIGURES = { transactions: 1, crossingTransactions: 1, keys: 1, bytes: 1 };

describe('STORE ALTER of a team', () => {
  it('turns on its feed and its history, and changes no limit', () => {
    const { cluster, red, storeOf } = teams();
    const before = storeOf('red');
    for (const words of [
      'maxmemory 0',
      'maxhistory 1000gb',
      'history 1h maxhistory 1000gb',
      'changes keys replicas 4 force',
      'together a: maxmemory 0',
      'together a: durable yes',
      'failover available',
      'policy lru',
    ])
      expect(red.run(`store alter red ${words}`)).toMatch(/^-NOPERM .* other options than CHANGES/);
    expect(red.run('store alter blue changes keys')).toMatch(/^-NOPERM .*'blue' store/);
    expect(red.run('store alter red changes all')).toMatch(/^-ERR STORE ALTER: CHANGES 'all'/);
    expect(storeOf('red')).toEqual(before);
    expect(red.run('store alter red changes values history 1h')).toBe('OK');
    expect(storeOf('red')).toMatchObject({ changes: 'values', historyMs: 3_600_000 });
    const owner = cluster.login('owner', { rules: `store=red ${RULES} +store|create` });
    expect(owner.run('store alter red maxmemory 9mb')).toBe('OK');
  });

  it('does not let the groups of its feed fill the nodes', () => {
    const { red, blue, operator } = teams();
    const create = ({ run }, store: string, group: string) =>
      run(['xgroup', 'create', `__changes__:${store}`, group, '0']);
    expect([red.run('store alter red changes keys'), blue.run('store alter blue changes keys')]).toEqual(['OK', 'OK']);
    for (let i = 0; i < 32; i++) expect(create(red, 'red', `g${i}`)).toBe('OK');
    expect(create(red, 'red', 'more')).toMatch(/^-ERR the feed has 32 groups/);
    expect([create(blue, 'blue', 'more'), create(operator, 'red', 'more')]).toEqual(['OK', 'OK']);
    const join = (letter: string) =>
      red.run(['xgroup', 'createconsumer', '__changes__:red', 'g0', letter.repeat(720_000)]);
    expect([...'abc'].map(join)).toEqual([1, 1, expect.stringMatching(/^-ERR the group's names/)]);
  });

  it('names prefixes, but does not keep the cluster busy with them', () => {
    const { cluster, red, blue, operator, partsOf, storeOf } = teams();
    for (const key of manyKeys(8)) red.run(`set a:${key} 1`);
    expect([red.run('store alter red together a:'), storeOf('red').together]).toEqual(['OK', ['a:']]);
    const { relocations } = partsOf();
    cluster.advance(5_000);
    relocations['confirm'] = () => waitFor(() => undefined);
    expect(red.run('store alter red notogether force')).toMatch(/exceeded its limit of 10000 ms/);
    delete relocations['confirm'];
    expect(red.run('store alter red notogether')).toMatch(/^-TRYAGAIN .* wait 20\d s/);
    expect([blue.run('store alter blue together b:'), operator.run('store alter red notogether')]).toEqual([
      'OK',
      'OK',
    ]);
  });

  it('cannot force a long pause', () => {
    const { red } = teams();
    const { fixedMs } = PAUSE_COST;
    Object.assign(PAUSE_COST, { fixedMs: 4_000 });
    try {
      expect(red.run('store alter red together a: force')).toMatch(/only an operator may accept that/);
    } finally {
      Object.assign(PAUSE_COST, { fixedMs });
    }
  });
});

describe("a team's backups", () => {
  const begin = ({ run }, store: string) => run(`hc.backup begin ${store}`.trim());
  const whole = (client, store: string) => {
    const reply = begin(client, store);
    return typeof reply === 'string' ? reply : client.run(`hc.backup end ${reply[0]}`);
  };

  it('pause the nodes four times in a row, and then once in 15 s, through any gateway and also with SYNC', () => {
    const { cluster, member, red, blue, operator } = teams();
    const far = member('red', 'g2');
    for (const client of [red, far, red]) expect(whole(client, 'red')).toBe('OK');
    const fetcher = member('red');
    fetcher.post('replconf capa eof rdb-only 1', 'sync');
    cluster.advance(500);
    expect(fetcher.socket.text).toContain('REDIS00');
    for (const client of [red, far]) expect(whole(client, 'red')).toMatch(/^-TRYAGAIN .* wait 1\d s/);
    expect([whole(blue, 'blue'), whole(operator, 'red')]).toEqual(['OK', 'OK']);
    cluster.advance(15_000);
    expect([whole(red, 'red'), whole(red, 'red')]).toEqual(['OK', expect.stringMatching(/^-TRYAGAIN/)]);
  });

  it("take no other's place, and do not hold up the gathering of queues", () => {
    const { cluster, red, blue, operator } = teams();
    const areIdle = () => [...cluster.storage.values()].every(({ host }) => host.cuts.isIdle);
    for (const [client, store] of [
      [red, 'red'],
      [blue, 'blue'],
    ] as const) {
      for (let i = 0; i < 2; i++) expect(begin(client, store)).toHaveLength(3);
      expect(begin(client, store)).toMatch(/^-BUSY 2 backups/);
    }
    expect(areIdle()).toBe(true);
    for (let i = 0; i < 4; i++) expect(begin(operator, '')).toHaveLength(3);
    expect([areIdle(), heldBy(cluster).cuts]).toEqual([false, 8 * cluster.storage.size]);
  });

  it("fail before the operator's larger one when too much has changed", () => {
    const cluster = formed({ nodes: 1, partitionCount: 4, storage: { nodeMemoryBytes: 200 * 2 ** 20 } });
    const [operator, red] = [cluster.client(), cluster.client()];
    operator.post('store create red', `acl setuser red on nopass store=red ${RULES}`);
    cluster.advance(500);
    operator.socket.take();
    red.call('auth red x');
    const users = [
      [operator, 'default', 4],
      [red, 'red', 3],
    ] as const;
    const ids = users.map(([{ call }, store, count]) => {
      for (const key of manyKeys(count)) call(`setrange ${key} 10000000 x`);
      return parsed(call(`hc.backup begin ${store}`))[0];
    });
    for (const [{ call }, , count] of users) for (const key of manyKeys(count)) call(`del ${key}`);
    expect(red.call(`hc.backup logs red ${ids[1]}`)).toMatch(/^-ERR the cut is lost: more than/);
    expect(operator.call(`hc.backup logs default ${ids[0]}`)).toMatch(/^\*4/);
  });
});
