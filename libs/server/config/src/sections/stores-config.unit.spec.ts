import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StoreDefinition } from '#libs/control/cluster';
import { ConfigError, loadConfig, storeDefaults, storeDefinition } from '../index.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hc-stores-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Returns the stores by name from a file, given the text after `stores:`. */
function stores(yaml: string): ReadonlyMap<string, StoreDefinition> {
  const file = join(folder, 'test.yaml');
  writeFileSync(file, `stores:\n${yaml}`);
  const config = loadConfig({ argv: ['--config', file], env: {}, role: 'gateway' });
  return new Map(config.stores.map((store) => [store.name, storeDefinition(store, storeDefaults(config))] as const));
}

function faults(yaml: string): readonly string[] {
  try {
    stores(yaml);
  } catch (error) {
    if (error instanceof ConfigError) return error.lines.map((line) => line.replaceAll(`${folder}/`, ''));
    throw error;
  }
  throw new Error('the configuration was accepted');
}

describe('stores', () => {
  it('take omitted settings from the preset of their type', () => {
    const found = stores(
      '  - {name: a, type: general}\n  - {name: b, type: session}\n  - {name: c, type: ttl-only}\n  - {name: d}\n',
    );
    expect(found.get('d')).toMatchObject({ type: 'general', policy: 'noeviction' });
    expect(found.get('a')).toMatchObject({ policy: 'sieve', evictionScope: 'all', defaultTtlMs: 0 });
    expect(found.get('b')).toMatchObject({ policy: 'session', idleTtlMs: 1_800_000, maxTtlMs: 86_400_000 });
    expect(found.get('c')).toMatchObject({ policy: 'ttl-only', evictionScope: 'volatile', defaultTtlMs: 3_600_000 });
  });

  it('keep their own settings, including nested ones', () => {
    const yaml = [
      '  - name: a',
      '    memory_limit: 64mb',
      '    policy: S3-FIFO',
      '    consistency: quorum',
      '    eviction_scope: volatile',
      '    default_ttl_ms: 0',
      '    ttl_prefixes:',
      '      - {prefix: "user:", ttl_ms: 5000}',
      '    filter: {enabled: yes, false_positive_rate: 1e-3, near_staleness_ms: 250}',
    ].join('\n');
    expect(stores(yaml).get('a')).toEqual({
      name: 'a',
      type: 'general',
      durable: false,
      memoryLimitBytes: 64 * 2 ** 20,
      policy: 's3-fifo',
      evictionScope: 'volatile',
      standsForRandom: false,
      defaultTtlMs: 0,
      idleTtlMs: 0,
      maxTtlMs: 0,
      timestamps: false,
      engine: 'memory',
      maxDiskBytes: 0,
      historyMs: 0,
      maxHistoryBytes: 1024 ** 3,
      replicas: 1,
      changes: 'off',
      consistency: 'quorum',
      failover: 'safe',
      conflicts: 'last-writer-wins',
      replicaStalenessMs: 0,
      together: ['bull:'],
      ttlPrefixes: [{ prefix: 'user:', ttlMs: 5000 }],
      filter: { enabled: true, falsePositiveRate: 0.001, nearStalenessMs: 250 },
    });
  });

  it('accept Redis’s policy names', () => {
    const found = stores('  - {name: a, policy: volatile-lfu}\n  - {name: b, policy: allkeys-lru}\n');
    expect(found.get('a')).toMatchObject({ policy: 'w-tinylfu', evictionScope: 'volatile' });
    expect(found.get('b')).toMatchObject({ policy: 'lru', evictionScope: 'all' });
  });

  it.each([
    [
      'an unknown policy',
      '  - {name: a, policy: mru}',
      /^stores\[0\]\.policy: "mru" is not allowed: use one of sieve, /,
    ],
    [
      'a negative limit',
      '  - {name: a, memory_limit: -1}',
      /^stores\[0\]\.memory_limit: -1 is not allowed: use a size/,
    ],
    [
      'a limit that holds nothing',
      '  - {name: a, memory_limit: 10}',
      /^stores\[0\]\.memory_limit: 10: use 0 .*yaml:2\)$/,
    ],
    [
      'an invalid rate',
      '  - {name: a, filter: {false_positive_rate: 0}}',
      /^stores\[0\]\.filter\.false_positive_rate: 0 is/,
    ],
    ['a key within a section', '  - {name: a, filter: {on: true}}', /^stores\[0\]\.filter\.on: no such setting \(test/],
    [
      'a key within a list',
      '  - name: a\n    ttl_prefixes: [{prefix: x, ttl_ms: 1, prefx: x}]',
      /^stores\[0\]\.ttl_prefixes\[0\]\.prefx: no such .*"prefix"\? \(test\.yaml:3\)/,
    ],
    [
      'a value that should be a section',
      '  - {name: a, filter: on}',
      /^stores\[0\]\.filter: "on" is not allowed: use a mapping/,
    ],
    [
      'scopes that contradict',
      '  - {name: a, policy: allkeys-lru, eviction_scope: volatile}',
      /eviction_scope: "volatile" is not allowed: use all, as the policy allkeys-lru says/,
    ],
    [
      'a scope that the policy itself rules out',
      '  - {name: a, policy: ttl-only, eviction_scope: all}',
      /eviction_scope: "all" is not allowed: use volatile, as the policy ttl-only says/,
    ],
    [
      'stores by name',
      '  a: {memory_limit: 5mb}',
      /^stores: \{"a":\{"memory_limit":"5mb"\}\} is not allowed: use a list of mappings \(test\.yaml:1\)$/,
    ],
    [
      'prefixes by name',
      '  - {name: a, ttl_prefixes: {x: 5}}',
      /^stores\[0\]\.ttl_prefixes: \{"x":5\} is not allowed: use a list of mappings/,
    ],
    [
      'a second document',
      '  - {name: a}\n---\nstores: []',
      /^test\.yaml:3:1: a second YAML document begins here; use one$/,
    ],
    [
      'idle times of other types',
      '  - {name: a, idle_ttl_ms: 5}',
      /^stores\[0\]\.idle_ttl_ms: 5: is for stores of type session/,
    ],
    [
      'a prefix twice',
      '  - {name: a, ttl_prefixes: [{prefix: x, ttl_ms: 1}, {prefix: x, ttl_ms: 2}]}',
      /^stores\[0\]\.ttl_prefixes: "x": is given twice/,
    ],
    [
      'the default store twice',
      '  - {name: default}\n  - {name: default}',
      /^stores\[1\]\.name: "default" is not allowed: use a name that no other/,
    ],
  ])('refuse %s', (_what, yaml, line) => {
    const lines = faults(`${yaml}\n`);
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatch(line);
  });

  it.each(['__proto__', 'constructor', '"123"', '""', '"*"', 'all', 'list', 'two words'])(
    'refuse the name %s',
    (name) => {
      const lines = faults(`  - name: ${name}\n`);
      expect(lines).toHaveLength(1);
      expect(lines[0]).toMatch(/^stores\[0\]\.name: .*\(test\.yaml:2\)$/);
    },
  );

  it('refuse more stores, or more prefixes in total, than a cluster supports', () => {
    const many = (count: number): string => Array.from({ length: count }, (_, i) => `  - {name: s${i}}\n`).join('');
    expect(faults(many(300))).toEqual([
      'stores: 301 is not allowed: use at most 256 stores, with the default store (test.yaml:1)',
    ]);
    expect(faults(many(256))).toHaveLength(1);
    expect(stores(many(255)).size).toBe(256);
    const prefixes = Array.from({ length: 32 }, (_, i) => `{prefix: p${i}, ttl_ms: 1}`).join(', ');
    const withPrefixes = (count: number): string => many(count).replaceAll('}', `, ttl_prefixes: [${prefixes}]}`);
    expect(stores(withPrefixes(16)).size).toBe(17);
    expect(faults(withPrefixes(17))).toEqual([
      'stores[16].ttl_prefixes: 544 is not allowed: use at most 512 prefixes in all stores together (test.yaml:18)',
    ]);
  });

  it('report errors between settings together with invalid values', () => {
    const lines = faults(
      '  - {name: a, memory_limit: 5}\n  - {name: b, memory_limit: -1}\n' +
        '  - {name: a, filter: {near_staleness_ms: 5, false_positive_rate: 2}}\nlimits: {max_clients: none}\n',
    );
    expect(lines.map((line) => line.split(': ', 1)[0]).toSorted()).toEqual([
      'limits.max_clients',
      'stores[0].memory_limit',
      'stores[1].memory_limit',
      'stores[2].filter.false_positive_rate',
      'stores[2].filter.near_staleness_ms',
      'stores[2].name',
    ]);
  });

  it.each([
    ['a type', '  - {name: a, type: sesion, idle_ttl_ms: 5}\n', 'stores[0].type'],
    ['a policy', '  - {name: a, policy: none, type: session}\n', 'stores[0].policy'],
    ['a name', '  - {name: "*"}\n  - {name: default}\n', 'stores[0].name'],
    ['a prefix', '  - {name: a, ttl_prefixes: [{prefix: "", ttl_ms: 1}]}\n', 'stores[0].ttl_prefixes[0].prefix'],
    ['a store', '  - 5\n  - {name: default}\n', 'stores[0]'],
    ['a user', '  - {name: a}\nnats: {user: [], password: x}\n', 'nats.user'],
  ])('report no error that only follows from an invalid %s', (_what, yaml, path) => {
    const lines = faults(yaml);
    expect(lines).toHaveLength(1);
    expect(lines[0].startsWith(`${path}: `)).toBe(true);
  });

  it('report an error of the default limit where it was set', () => {
    const load = (): unknown => loadConfig({ argv: [], env: { HC_MEMORY_LIMIT: '5' }, role: 'gateway' });
    expect(load).toThrow(/^memory\.default_limit: 5 is not allowed: use 0 or at least 1mb \(HC_MEMORY_LIMIT\)$/);
  });
});

describe('together', () => {
  it.each([
    ['  - {name: a}', ['bull:'], ['bull:']],
    ['  - {name: default, type: session}\n  - {name: a, together: [""]}', ['bull:'], ['']],
    ['  - {together: []}\n  - {name: a, together: ["x,y", 007, " z"]}', [], ['x,y', '007', ' z']],
  ])('is read from %j', (yaml, ofDefault, ofOther) => {
    const found = stores(yaml);
    expect([found.get('default')?.together, found.get('a')?.together]).toEqual([ofDefault, ofOther]);
  });

  it.each(['[bull:]', '\n      - bull:', '\n      -', '""', '"a:,b:"'])(
    'asks for a list in quotes instead of %j',
    (value) => {
      expect(faults(`  - name: a\n    together: ${value}`)).toEqual([
        expect.stringMatching(/^stores\[0\]\.together: .*a list of prefixes in quotes/),
      ]);
    },
  );

  it('names an invalid prefix and its line', () => {
    expect(faults('  - name: a\n    together: [x, x]')).toEqual([
      'stores[0].together: "x": is given twice (test.yaml:3)',
    ]);
  });

  it('is bounded over all stores, apart from the default prefix', () => {
    const list = Array.from({ length: 16 }, (_, i) => `p${i}`);
    const yaml = list.map((name) => `  - {name: ${name}, together: [${list}]}`).join('\n');
    expect(stores(yaml).size).toBe(17);
    expect(faults(`${yaml}\n  - {name: more, together: [x]}`)).toEqual([
      expect.stringContaining('at most 256 together prefixes over all stores'),
    ]);
  });
});
