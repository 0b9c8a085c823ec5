// TOGETHER prefixes: the partitions that they assign, their encoding, and the decisions about them.
import fc from 'fast-check';
import { DecodeError, slotOfKey } from '#libs/foundation/kernel';
import {
  CLUSTER_LIMITS,
  type ClusterChange,
  type ClusterState,
  type ClusterTable,
  decide,
  decodeChangeRequest,
  decodeClusterTable,
  EMPTY_CLUSTER_STATE,
  encodeChangeRequest,
  encodeClusterTable,
  evolveAll,
  FEATURE_LEVEL,
  OLDEST_FEATURE_LEVEL,
  numberedStores,
  RoutingTable,
  settledPartition,
  storeFaults,
  storeFromPreset,
} from '../index.js';

const store = (name: string, ...together: string[]) => storeFromPreset('general', { name, together });
const prefixes = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i}:`);

function tableOf(stores: ClusterTable['stores']): ClusterTable {
  const partitions = Array.from({ length: 256 }, () => settledPartition(1, []));
  return {
    featureLevel: FEATURE_LEVEL,
    clusterId: 'c',
    clusterName: 'c',
    hashSeed: 1,
    tableVersion: 1,
    nodes: [],
    partitions,
    stores,
    settings: [],
  };
}

function redisSlot(key: string): number {
  const bytes = Buffer.from(key);
  return slotOfKey(bytes, 0, bytes.length);
}

/** CRC16 (XMODEM) modulo 16384, bit by bit. */
function hash(text: string): number {
  let crc = 0;
  for (const byte of Buffer.from(text)) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = (crc & 0x8000 ? (crc << 1) ^ 0x1021 : crc << 1) & 0xffff;
  }
  return crc % 16_384;
}

function modelSlot(name: string, together: readonly string[], key: string): number {
  const hashed = /^[^{]*\{([^}]*)\}/.exec(key)?.[1] || key;
  const [shortest] = together.filter((prefix) => hashed.startsWith(prefix)).toSorted((a, b) => a.length - b.length);
  return hash(shortest === '' ? name : (shortest ?? hashed));
}

describe('the partition of a key', () => {
  const text = (maxLength: number) => fc.string({ unit: fc.constantFrom('a', 'b', 'é', '{', '}'), maxLength });

  it('follows the model, whatever surrounds the key in its buffer', () => {
    const lists = fc.uniqueArray(text(3), { maxLength: 4 });
    fc.assert(
      fc.property(lists, fc.array(text(6), { minLength: 20 }), text(2), text(2), (together, keys, before, after) => {
        const routing = new RoutingTable(tableOf(numberedStores([store('default'), store('s', ...together)])));
        for (const key of keys) {
          const where = [Buffer.from(before + key + after), Buffer.byteLength(before), Buffer.byteLength(key)] as const;
          expect(routing.partitionOf(1, ...where)).toBe(modelSlot('s', together, key) >> 6);
          // A store without prefixes, and one that the table lacks.
          for (const id of [0, 9]) expect(routing.partitionOf(id, ...where)).toBe(redisSlot(key) >> 6);
        }
      }),
    );
  });

  // These numbers are part of the data format.
  it.each([
    [['bull:'], 'bull:mail:wait', 'bull:'],
    [['bull:'], 'bull:', 'bull:'],
    [['bull:'], 'bull', 'bull'],
    [['bull:'], 'bull:{mail}:wait', 'mail'],
    [['bull:'], '{bull:mail}:wait', 'bull:'],
    [['bull:mail:', 'bull:'], 'bull:mail:wait', 'bull:'],
    [[''], '{tag}key', 'jobs'],
    [[''], '', 'jobs'],
  ])('with the prefixes %j, %j has the slot of %j', (together, key, like) => {
    const routing = new RoutingTable(tableOf([{ id: 65_535, ...store('jobs', ...together) }]));
    expect(routing.slotOf(65_535, Buffer.from(key), 0, key.length)).toBe(redisSlot(like));
  });

  it.each([
    [['bull:'], 'bull:mail:wait', 'jobsbull:'],
    [['bull:'], '{bull:mail}:wait', 'jobsbull:'],
    [['bull:'], 'bull:{mail}:wait', 'mail'],
    [[''], 'key', 'jobs'],
  ])('with the prefixes %j placed by name, %j has the slot of %j', (together, key, like) => {
    const table = tableOf([{ id: 1, ...store('jobs', ...together), isPlacedByName: true }]);
    const routing = new RoutingTable(decodeClusterTable(encodeClusterTable(table)));
    expect(routing.slotOf(1, Buffer.from(key), 0, key.length)).toBe(redisSlot(like));
  });
});

describe('TOGETHER prefixes', () => {
  it.each([
    [['a'.repeat(65)], 'use at most 64 bytes of UTF-8'],
    [['é'.repeat(33)], 'use at most 64 bytes of UTF-8'],
    [['a\n'], 'without control characters'],
    [['\uFEFF'], 'without control characters'],
    [['\uD800'], 'of UTF-8'],
    [['a:', 'b:', 'a:'], 'together "a:": is given twice'],
    [prefixes(17), 'together: use at most 16 prefixes, not 17'],
  ])('%j are invalid', (together, fault) => {
    expect(storeFaults(store('s', ...together))).toEqual([expect.stringContaining(fault)]);
  });

  it('survive the encoding of tables and of changes', () => {
    const definitions = [
      store('default', 'bull:'),
      store('none'),
      store('all', ''),
      store('many', ...prefixes(15), '😀'),
    ];
    const table = tableOf(numberedStores(definitions));
    expect(decodeClusterTable(encodeClusterTable(table))).toEqual(table);
    const changes: ClusterChange[] = [
      ...definitions.map((definition) => ({ type: 'CreateStore', definition }) as const),
      { type: 'AlterStore', name: 'all', changes: { together: [] } },
      { type: 'AlterStore', name: 'all', changes: {} },
    ];
    expect(decodeChangeRequest(encodeChangeRequest({ clusterId: 'c', requestId: 'r', changes })).changes).toEqual(
      changes,
    );
  });

  it('are checked when a table is decoded', () => {
    const bytes = encodeClusterTable(tableOf(numberedStores([store('default', ...prefixes(17))])));
    expect(() => decodeClusterTable(bytes)).toThrow(DecodeError);
  });
});

describe('decisions', () => {
  const stateOf = (table: ClusterTable): ClusterState => ({ ...EMPTY_CLUSTER_STATE, table });
  const change = (table: ClusterTable, ...changes: ClusterChange[]) =>
    decide(stateOf(table), { type: 'Change', requestId: '', changes });

  it('accept the same prefixes in any order as no change, and refuse others', () => {
    const table = tableOf(numberedStores([store('default', 'a:', 'b:')]));
    const alter = (...together: string[]) =>
      change(table, { type: 'AlterStore', name: 'default', changes: { together } });
    expect(alter('b:', 'a:')).toEqual({ ok: true, events: [] });
    for (const refusal of [alter(), alter('a:'), alter('a:', 'a:'), alter('a:', 'b:', 'c:')]) {
      expect(refusal).toMatchObject({ ok: false, reason: expect.stringContaining('moves keys') });
    }
  });

  it('keep the prefixes when the type changes', () => {
    const table = tableOf(numberedStores([store('default', 'a:')]));
    expect(change(table, { type: 'AlterStore', name: 'default', changes: { type: 'session' } })).toMatchObject({
      events: [{ store: { type: 'session', together: ['a:'] } }],
    });
  });

  it('bound the prefixes of all stores', () => {
    const { maxTogetherPrefixes: each, maxTogetherPrefixesInAll: all } = CLUSTER_LIMITS;
    const table = tableOf(
      numberedStores(Array.from({ length: all / each }, (_, i) => store(`s${i}`, ...prefixes(each)))),
    );
    expect(decodeClusterTable(encodeClusterTable(table))).toEqual(table);
    expect(change(table, { type: 'CreateStore', definition: store('more', 'a:') })).toMatchObject({ code: 'full' });
  });

  it('count bull: only while the previous release may read the table', () => {
    const table = tableOf(
      numberedStores(Array.from({ length: 32 }, (_, i) => store(`s${i}`, 'bull:', ...prefixes(8)))),
    );
    const create = { type: 'CreateStore', definition: store('more', 'bull:') } as const;
    expect(decodeClusterTable(encodeClusterTable(table))).toEqual(table);
    expect(change(table, create)).toMatchObject({ ok: true });
    const old = tableOf(numberedStores(Array.from({ length: 16 }, (_, i) => store(`s${i}`, 'bull:', ...prefixes(15)))));
    expect(change({ ...old, featureLevel: OLDEST_FEATURE_LEVEL }, create)).toMatchObject({ code: 'full' });
  });

  it('place a new store by its name only at the new level, and never change the rule of a store', () => {
    const create = (name: string) => ({ type: 'CreateStore', definition: store(name, 'bull:') }) as const;
    const after = (table: ClusterTable, ...changes: ClusterChange[]) =>
      evolveAll(stateOf(table), change(table, ...changes).events).table!;
    const old = after({ ...tableOf([]), featureLevel: OLDEST_FEATURE_LEVEL }, create('old'));
    const { stores } = after(
      { ...old, featureLevel: FEATURE_LEVEL },
      create('default'),
      create('new'),
      ...['old', 'new'].map((name) => ({ type: 'AlterStore', name, changes: { type: 'session' } }) as const),
    );
    expect(Object.fromEntries(stores.map(({ name, isPlacedByName = false }) => [name, isPlacedByName]))).toEqual({
      default: false,
      old: false,
      new: true,
    });
  });

  it('leave room for the largest node in the bound of a table', () => {
    const [text, port, most] = ['x'.repeat(64), 65_535, 2 ** 32 - 1];
    const node = {
      ...{ nodeId: text, zone: text, softwareVersion: text, role: 'coordinator', status: 'down' },
      ...{ incarnation: Number.MAX_SAFE_INTEGER, weight: most, raftId: most, readsZstd: true, isVolatile: true },
      endpoints: { host: 'h'.repeat(253), respPort: port, httpPort: port, adminPort: port },
    } as const;
    const sizeWith = (nodes) => encodeClusterTable({ ...tableOf([]), nodes }).length;
    expect(sizeWith([node]) - sizeWith([])).toBeLessThanOrEqual(3 * 64 + 253 + 56);
  });

  it('form a cluster with prefixes', () => {
    const stores = numberedStores([store('default', 'bull:')]);
    const form = {
      type: 'FormCluster',
      clusterId: 'c',
      clusterName: 'c',
      hashSeed: 1,
      nodes: [],
      owners: [[]],
      stores,
    } as const;
    const decision = decide(EMPTY_CLUSTER_STATE, form);
    expect(evolveAll(EMPTY_CLUSTER_STATE, decision.ok ? decision.events : []).table).toMatchObject({
      featureLevel: OLDEST_FEATURE_LEVEL,
      stores,
    });
  });
});
