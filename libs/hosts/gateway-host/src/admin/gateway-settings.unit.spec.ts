import {
  alteredStore,
  DEFAULT_STORE_ID,
  REDIS_POLICIES,
  storeFromPreset,
  type StoreDefinition,
} from '#libs/control/cluster';
import { GatewaySettings } from './gateway-settings.js';
import { GATEWAY_DEFAULTS, type GatewayOptions } from '../context/options.js';
import type { SettingsSource } from '../context/settings-source.js';

const OPTIONS: GatewayOptions = {
  ...GATEWAY_DEFAULTS,
  cluster: 'c',
  nodeId: 'g',
  mode: 'cluster',
  softwareVersion: '1',
  advertise: { host: '10.0.0.1', respPort: 7000, httpPort: 0, adminPort: 0 },
  zone: '',
  users: new Map(),
};

const VALUES = new Map([
  ['limits.max_clients', '50'],
  ['limits.client_idle_timeout_ms', '1500'],
  ['limits.tcp_keep_alive_ms', '300000'],
  ['limits.request_timeout_ms', '2000'],
  ['logging.level', 'TRACE'],
  ['persistence.enabled', 'false'],
  ['persistence.appendfsync', 'everysec'],
]);

const VERDICTS = {
  hz: { kind: 'ignored' },
  'busy-reply-threshold': { kind: 'ignored' },
  'stop-writes-on-bgsave-error': { kind: 'ignored' },
  'shutdown-on-sigint': { kind: 'ignored' },
  masterauth: { kind: 'secret' },
  'min-replicas-to-write': { kind: 'refused', reason: 'unsafe' },
};

const SOURCE: SettingsSource = {
  views: () => [...VALUES].map(([path, value]) => ({ path, value, defaultValue: '', runtime: true, origin: '' })),
  faultsOf: (changes) =>
    changes.filter(({ value }) => value === 'bad').map(({ path }) => ({ path, reason: 'is not good' })),
  rewrite: () => undefined,
  directiveVerdict: (name) => VERDICTS[name],
  directiveValues: (changed) => new Map([['hz', '10'], ...changed]),
  nearestValue: (_name, value) => value,
};

function settings(
  store: StoreDefinition = storeFromPreset('general', { name: 'default' }),
  table = {},
): GatewaySettings {
  return new GatewaySettings(
    OPTIONS,
    SOURCE,
    () => undefined,
    () => ({ stores: [{ ...store, id: DEFAULT_STORE_ID }], settings: [], ...table }),
  );
}

const plan = (wanted: Record<string, string>): unknown => settings().plan(new Map(Object.entries(wanted)));

describe('reading settings', () => {
  it('returns paths and Redis names, in order', () => {
    const all = settings(storeFromPreset('ttl-only', { name: 'default', memoryLimitBytes: 1_048_576 })).all();
    expect(Object.fromEntries(all)).toEqual({
      'acl-pubsub-default': 'resetchannels',
      appendfsync: 'everysec',
      appendonly: 'no',
      bind: '10.0.0.1',
      'client-output-buffer-limit': 'normal 0 0 0 slave 0 0 0 pubsub 33554432 0 0',
      'cluster-enabled': 'yes',
      hz: '10',
      databases: '16',
      'cluster-databases': '16',
      'cluster.databases': '16',
      ...Object.fromEntries(VALUES),
      loglevel: 'debug',
      maxclients: '50',
      maxmemory: '1048576',
      'maxmemory-policy': 'volatile-ttl',
      port: '7000',
      'proto-max-bulk-len': String(GATEWAY_DEFAULTS.maxValueBytes),
      'request-timeout-ms': '2000',
      'replica-read-only': 'no',
      save: '',
      'slave-read-only': 'no',
      'tcp-keepalive': '300',
      timeout: '2',
    });
    expect([...all.keys()]).toEqual([...all.keys()].toSorted());
  });
});

describe('directives of a redis.conf', () => {
  function changed(wanted: Record<string, string>) {
    const planned = settings().plan(new Map(Object.entries(wanted)));
    if (!planned.ok) throw new Error(planned.reason);
    return planned.changes;
  }

  it('are accepted and read back if they are ignored, except for secrets', () => {
    const wanted = { hz: '50', 'stop-writes-on-bgsave-error': 'no', 'shutdown-on-sigint': 'default' };
    expect([...Object.keys(wanted), 'masterauth', 'nosuch'].filter((name) => !settings().has(name))).toEqual([
      'nosuch',
    ]);
    const changes = changed({ ...wanted, masterauth: 's3cret' });
    expect(JSON.stringify(changes)).not.toContain('s3cret');
    expect(Object.fromEntries(settings(undefined, { settings: changes }).all())).toMatchObject(wanted);
    expect(changed({ hz: 'default' })).toEqual([{ type: 'ResetSetting', path: 'redis.hz' }]);
  });

  it('show the busy-reply-threshold that release 0.8.0 has stored as a setting, until it is set again', () => {
    const path = 'scripts.busy_reply_threshold';
    const old = settings(undefined, { settings: [{ path, value: '100' }] });
    const planned = (value: string) => old.plan(new Map([['busy-reply-threshold', value]])).changes;
    const stored = { type: 'ChangeSetting', path: 'redis.busy.reply.threshold', value: '200' };
    expect([old.all().get('busy-reply-threshold'), old.has(path)]).toEqual(['100', false]);
    expect(planned('200')).toEqual([stored, { type: 'ResetSetting', path }]);
    expect(planned('default')).toContainEqual({ type: 'ResetSetting', path });
    expect(changed({ 'busy-reply-threshold': '200' })).toEqual([stored]);
  });

  it('leave half of the table to settings', () => {
    const full = settings(undefined, {
      settings: Array.from({ length: 64 }, (_, i) => ({ path: `redis.x${i}`, value: '' })),
    });
    expect(full.plan(new Map([['hz', '5']]))).toMatchObject({ reason: expect.stringContaining('at most 64') });
  });

  it('take no entry for the value that they have', () => expect(changed({ hz: '10' })).toEqual([]));

  it('may repeat a value that is fixed', () =>
    expect(changed({ databases: '16', 'proto-max-bulk-len': '64mb', 'slave-read-only': 'NO' })).toEqual([]));

  it('change only the given classes of client-output-buffer-limit', () => {
    expect(changed({ 'client-output-buffer-limit': 'PubSub 1mb 1kb 5 replica 2 1 0' })).toEqual([
      { type: 'ChangeSetting', path: 'limits.pubsub_output_limit', value: '1048576 1024 5' },
      { type: 'ChangeSetting', path: 'redis.client.output.buffer.limit', value: '2 1 0' },
    ]);
  });
});

describe('planning a change of settings', () => {
  it('maps Redis names to settings and to changes of the default store', () => {
    const wanted = { timeout: '60', loglevel: 'Warning', maxmemory: '2mb', 'maxmemory-policy': 'volatile-lru' };
    expect(plan(wanted)).toEqual({
      ok: true,
      changes: [
        { type: 'ChangeSetting', path: 'limits.client_idle_timeout_ms', value: '60000' },
        { type: 'ChangeSetting', path: 'logging.level', value: 'WARN' },
        {
          type: 'AlterStore',
          name: 'default',
          changes: { memoryLimitBytes: 2 * 2 ** 20, policy: 'lru', evictionScope: 'volatile' },
        },
      ],
    });
  });

  it('accepts native policy names, sizes in Redis units, and resets', () => {
    expect(plan({ 'maxmemory-policy': 's3-fifo', maxmemory: '2m', maxclients: 'default' })).toEqual({
      ok: true,
      changes: [
        { type: 'ResetSetting', path: 'limits.max_clients' },
        {
          type: 'AlterStore',
          name: 'default',
          changes: { memoryLimitBytes: 2_000_000, policy: 's3-fifo', evictionScope: 'all' },
        },
      ],
    });
  });

  it('names the STORE ALTER option if a field without a Redis name prevents the change', () => {
    const store = storeFromPreset('session', { name: 'default' });
    expect(settings(store).plan(new Map([['maxmemory-policy', 'allkeys-lru']]))).toMatchObject({
      ok: false,
      reason: expect.stringMatching(/^IDLE 1800000: needs the policy session, .*; or use 0 \(STORE ALTER default\)$/),
    });
  });

  it.each([...REDIS_POLICIES.keys()])('reads the policy back as it was set: %s', (name) => {
    const store = storeFromPreset('general', { name: 'default' });
    const planned = settings(store).plan(new Map([['maxmemory-policy', name]]));
    const [change] = planned.ok ? planned.changes : [];
    if (change?.type !== 'AlterStore') throw new Error('no change of the store');
    const changed = settings(alteredStore(store, change.changes));
    expect(changed.all().get('maxmemory-policy')).toBe(name);
  });

  it.each([
    [{ port: '1' }, 'port', "can't set immutable config"],
    [{ 'proto-max-bulk-len': '512mb' }, 'proto-max-bulk-len', /set limits.max_value_bytes/],
    [{ hz: '5', 'min-replicas-to-write': '1' }, 'min-replicas-to-write', 'unsafe'],
    [{ hz: '5'.repeat(257) }, undefined, 'hz has at most 256 bytes'],
    ...['', 'pubsub 1mb 0', 'master 0 0 0', 'normal 0 0 0 pubsub -1 0 0'].map((limit) => [
      { 'client-output-buffer-limit': limit },
      'client-output-buffer-limit',
      /^use groups of a class/,
    ]),
    [{ timeout: '1.5' }, 'timeout', "argument couldn't be parsed into an integer"],
    [{ maxmemory: 'default' }, 'maxmemory', /^it belongs to the store "default", .*; use 0 for no limit/],
    [{ 'maxmemory-policy': 'Default' }, 'maxmemory-policy', /^it belongs to the store "default", .*; name the policy/],
    [{ maxmemory: 'lots' }, 'maxmemory', 'argument must be a memory value'],
    [{ 'maxmemory-policy': 'mru' }, 'maxmemory-policy', /^argument\(s\) must be one of the following: allkeys-lru, /],
    [
      { loglevel: 'loud' },
      'loglevel',
      'argument(s) must be one of the following: debug, verbose, notice, warning, nothing',
    ],
    [{ maxclients: '5', 'limits.max_clients': '6' }, 'limits.max_clients', 'duplicate parameter'],
    [{ maxclients: '5', 'logging.level': 'bad' }, 'logging.level', 'is not good'],
    [{ maxmemory: '2000000gb' }, undefined, /^maxmemory \d+: use 0/],
  ])('refuses %j', (wanted, name, reason) => {
    expect(plan(wanted)).toEqual({
      ok: false,
      name,
      reason: typeof reason === 'string' ? reason : expect.stringMatching(reason),
    });
  });
});
