import { loadConfig, RuntimeConfig, type HyperCacheConfig } from '../index.js';

function runtime(argv: readonly string[] = [], env: Record<string, string> = {}): RuntimeConfig {
  return new RuntimeConfig(loadConfig({ argv, env, role: 'gateway' }));
}

describe('following changes', () => {
  it('lets changes override every layer, and notifies listeners', () => {
    const config = runtime(['--request-timeout-ms', '700'], { HC_LOG_LEVEL: 'WARN' });
    const seen: HyperCacheConfig[] = [];
    config.onChange((next) => seen.push(next));
    config.follow([
      { path: 'logging.level', value: 'debug' },
      { path: 'limits.request_timeout_ms', value: '900' },
    ]);
    expect(seen).toHaveLength(1);
    expect(config.current.logging.level).toBe('DEBUG');
    expect(config.current.limits.requestTimeoutMs).toBe(900);
  });

  it('skips the scripts.busy_reply_threshold that release 0.8.0 has stored, and refuses a new one', () => {
    const config = runtime();
    const old = { path: 'scripts.busy_reply_threshold', value: '100' };
    config.follow([old, { path: 'logging.level', value: 'debug' }]);
    expect([config.current.logging.level, config.rejected]).toEqual(['DEBUG', []]);
    expect(config.faultsOf([{ path: 'limits.request_timeout_ms', value: '900' }])).toEqual([]);
    expect(config.faultsOf([old])).toEqual([{ path: old.path, reason: expect.stringContaining('no such setting') }]);
  });

  it('reverts when a change is reset, and notifies no listener if nothing changed', () => {
    const config = runtime([], { HC_LOG_LEVEL: 'WARN' });
    let calls = 0;
    config.onChange(() => calls++);
    config.follow([{ path: 'logging.level', value: 'TRACE' }]);
    config.follow([{ path: 'logging.level', value: 'TRACE' }]);
    config.follow([]);
    expect(config.current.logging.level).toBe('WARN');
    expect(calls).toBe(2);
  });

  it('refuses the client scope auto, and skips it in the table of an earlier release', () => {
    const choices = /auto.*one of cluster, gateway/;
    const auto = { path: 'cluster.client_scope', value: 'auto' };
    expect(() => runtime([], { HC_CLUSTER_CLIENT_SCOPE: 'auto' })).toThrow(choices);
    const config = runtime();
    expect(config.faultsOf([auto])).toEqual([{ path: auto.path, reason: expect.stringMatching(choices) }]);
    config.follow([auto]);
    expect([config.current.cluster.clientScope, config.rejected]).toEqual([
      'cluster',
      [expect.stringMatching(choices)],
    ]);
    expect(config.faultsOf([{ path: 'logging.level', value: 'TRACE' }])).toEqual([]);
    expect(config.faultsOf([{ path: auto.path, value: undefined }])).toEqual([]);
  });

  it('applies valid changes, and reports those from another release or in conflict with this node’s settings', () => {
    const config = runtime([], { HC_MEMORY_PRESSURE_BACK_PRESSURE_PERCENT: '92' });
    config.follow([
      { path: 'memory.pressure.evict_percent', value: '93' },
      { path: 'logging.colour', value: 'red' },
      { path: 'network.resp_port', value: '1' },
      { path: 'memory.pressure.clean_percent', value: '80' },
    ]);
    expect(config.current.memory.pressure).toMatchObject({ cleanPercent: 80, evictPercent: 90 });
    expect(config.rejected.map((line) => line.split(':')[0])).toEqual([
      'logging.colour',
      'network.resp_port',
      'memory.pressure.back_pressure_percent',
    ]);
  });
});

describe('checking changes', () => {
  it('accepts valid changes, including those that are valid only together', () => {
    const changes = [
      { path: 'memory.pressure.clean_percent', value: '91' },
      { path: 'memory.pressure.evict_percent', value: '94' },
      { path: 'logging.components', value: 'RAFT=TRACE,GATEWAY=WARN' },
      { path: 'debug.level', value: undefined },
    ];
    expect(runtime().faultsOf(changes)).toEqual([]);
  });

  it.each([
    ['logging.levle', 'DEBUG', 'no such setting; did you mean "logging.level"?'],
    ['network.resp_port', '1', 'can be set at start only: in the file, by a variable or a flag, then restart the node'],
    ['stores', '[]', 'can be set at start only: in the file, by a variable or a flag, then restart the node'],
    ['logging.level', 'LOUD', '"LOUD" is not allowed: use one of ERROR, WARN, INFO, DEBUG, TRACE'],
    [
      'memory.pressure.evict_percent',
      '80',
      '80 is not allowed: use more than memory.pressure.clean_percent, which is 85',
    ],
  ])('refuses %s %s', (path, value, reason) => {
    expect(runtime().faultsOf([{ path, value }])).toEqual([{ path, reason }]);
  });

  it('names the other setting if the change makes that one invalid', () => {
    const [fault] = runtime().faultsOf([{ path: 'cluster.suspect_after_ms', value: '6000' }]);
    expect(fault.path).toBe('cluster.suspect_after_ms');
    expect(fault.reason).toMatch(
      /^cluster\.down_after_ms: 3000 is not allowed: use more than cluster\.suspect_after_ms/,
    );
  });

  it('attributes such an error to the change that it names, whatever else is changed', () => {
    const changes = [
      { path: 'logging.level', value: 'DEBUG' },
      { path: 'memory.pressure.evict_percent', value: '99' },
    ];
    const [fault] = runtime().faultsOf(changes);
    expect(fault.path).toBe('memory.pressure.evict_percent');
    expect(fault.reason).toMatch(
      /^memory\.pressure\.back_pressure_percent: 95 .*memory\.pressure\.evict_percent, which is 99/,
    );
  });

  it('reports every error', () => {
    const changes = ['a', 'b', 'logging.level'].map((path) => ({ path, value: '?' }));
    expect(runtime().faultsOf(changes)).toHaveLength(3);
  });
});

describe('views', () => {
  it('show value, default, origin and whether a setting may change', () => {
    const config = runtime(['--request-timeout-ms', '700'], { HC_REST_TOKENS: 'very-secret-token' });
    config.follow([{ path: 'logging.level', value: 'ERROR' }]);
    const views = new Map(config.views().map((view) => [view.path, view]));
    expect(views.get('logging.level')).toEqual({
      path: 'logging.level',
      value: 'ERROR',
      defaultValue: 'INFO',
      runtime: true,
      origin: 'changed at run time',
    });
    expect(views.get('limits.request_timeout_ms')).toMatchObject({ value: '700', origin: '--request-timeout-ms' });
    expect(views.get('security.rest_tokens')).toMatchObject({ value: '***', defaultValue: '', runtime: false });
    expect(views.get('limits.max_value_bytes')).toMatchObject({
      value: '64mb',
      origin: expect.stringMatching(/^configs\/hypercache\.yaml:\d+$/),
    });
  });

  it.each([
    ['http://a:1/v1/traces?api_key=hidden', 'http://a:1/v1/traces?api_key=***'],
    ['https://joe:hidden@a/?x=hidden,"hidden&hidden&y=hidden=@hidden#hidden', 'https://***@a/?x=***&***&y=***'],
    ['http://a?key=hidden@hidden', 'http://***'],
    ['http://a?aGlkZGVu==', 'http://a?***'],
    ['http://a:1/v1/traces', 'http://a:1/v1/traces'],
  ])('mask the query values of %s', (url, shown) => {
    const config = runtime([], { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: url, OTEL_EXPORTER_ZIPKIN_ENDPOINT: url });
    const views = config.views().filter(({ path }) => /^tracing.*endpoint$/.test(path));
    expect(views.map(({ value }) => value)).toEqual([shown, shown]);
    expect(config.current.tracing.endpoint).toBe(url);
  });

  it.each(['grpc://a/?api_key=hidden', 'a:4318?key=x@hidden'])('keep the query of %s out of the error', (url) => {
    const load = () => runtime([], { HC_TRACING_ENDPOINT: url });
    expect(load).toThrow(/tracing\.endpoint/);
    expect(load).not.toThrow(/hidden/);
  });

  it('hide secrets, and show lists with the file’s keys', () => {
    const users = '[{name: joe, password: hidden}]';
    const servers = 'nats://joe:hidden@a:4222,joe:hidden@b';
    const stores = '[{name: a, ttl_prefixes: [{prefix: x, ttl_ms: 5}]}]';
    const config = runtime([], { HC_SECURITY_USERS: users, HC_NATS_SERVERS: servers, HC_STORES: stores });
    const views = new Map(config.views().map((view) => [view.path, view.value]));
    expect(JSON.stringify([...views])).not.toContain('hidden');
    expect(views.get('nats.servers')).toBe('nats://***@a:4222,***@b');
    expect(JSON.parse(views.get('stores') ?? '')).toMatchObject([
      { name: 'default' },
      { name: 'a', ttl_prefixes: [{ prefix: 'x', ttl_ms: 5 }], filter: { false_positive_rate: 0.01 } },
    ]);
  });

  it('show values that every runtime setting accepts again', () => {
    const config = runtime();
    const changes = config.views().filter((view) => view.runtime && view.value !== '');
    expect(changes.length).toBeGreaterThan(15);
    expect(config.faultsOf(changes)).toEqual([]);
    expect(() => config.follow(changes)).not.toThrow();
    expect(config.rejected).toEqual([]);
  });
});
