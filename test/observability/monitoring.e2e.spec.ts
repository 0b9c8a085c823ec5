// The shipped monitoring files against the real tools: promtool, amtool, and a Prometheus that scrapes a cluster.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { METRICS } from '#libs/adapters/metrics-prom';
import { withRaw } from '../client-cases/target.js';
import { startCluster, temporaryFolder, type HyperCacheCluster } from '../support/hypercache.js';
import { alertRules, dashboards } from '../support/monitoring-files.js';
import { readText, ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server', 'prometheus', 'promtool', 'amtool');

const LIMIT_MS = 240_000;
/** A generous timeout keeps requests from failing on a busy machine. */
const SETTINGS = { HC_REPLICATION_FACTOR: '3', HC_LIMITS_REQUEST_TIMEOUT_MS: '20000' };
const ALERTMANAGER = 'infra/alertmanager/alertmanager.yml';

/** Returns the output of a program that must succeed. */
function run(program: string, args: string[], input = ''): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, { cwd: ROOT, input, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} failed: ${error?.message ?? stdout + stderr}`);
  return stdout;
}

/** Like {@link run}, with the path of a file that holds `text` as the last argument. */
function runOnFile(program: string, args: string[], text: string): string {
  const folder = temporaryFolder();
  try {
    writeFileSync(join(folder, 'input.yml'), text);
    return run(program, [...args, join(folder, 'input.yml')]);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe('the alert rules', () => {
  it('pass their tests', () => {
    expect(run('promtool', ['test', 'rules', 'infra/prometheus/alerts.test.yml'])).toContain('SUCCESS');
  });
});

describe('the Alertmanager example', () => {
  it('is valid, also with its receivers uncommented', () => {
    expect(run('amtool', ['check-config', ALERTMANAGER])).toContain('SUCCESS');
    const uncommented = readText(ALERTMANAGER).replaceAll(/^ {4}# /gm, '    ');
    expect(uncommented).toContain('\n    slack_configs:');
    expect(runOnFile('amtool', ['check-config'], uncommented)).toContain('SUCCESS');
  });

  it.each([
    ['critical', 'pager'],
    ['warning', 'chat'],
  ])('routes %s alerts to %s', (severity, receiver) => {
    const args = ['config', 'routes', 'test', `--config.file=${ALERTMANAGER}`, `severity=${severity}`];
    expect(run('amtool', args).trim()).toBe(receiver);
  });
});

describe('a Prometheus that scrapes a cluster', () => {
  let cluster: HyperCacheCluster;
  let prometheus: ChildProcess | undefined;
  let address: string;

  async function api<T>(path: string, parameters: Record<string, string> = {}): Promise<T> {
    const response = await fetch(`http://${address}/api/v1/${path}?${new URLSearchParams(parameters)}`);
    const { data, error } = (await response.json()) as { data: T; error?: string };
    if (error !== undefined) throw new Error(`${JSON.stringify(parameters)}: ${error}`);
    return data;
  }
  const samplesOf = async (query: string): Promise<unknown[]> =>
    (await api<{ result: unknown[] }>('query', { query })).result;

  async function useStores(): Promise<void> {
    await withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      for (const store of ['default', 'tiered']) {
        await eventually('a write succeeds', async () => {
          expect([await raw.run('SELECT', store), await raw.run('SET', 'key', 'value')]).toEqual(['OK', 'OK']);
        });
        for (let i = 0; i < 20; i++) await raw.run('SET', `key:${i}`, 'value');
        for (let i = 0; i < 25; i++) await raw.run('GET', `key:${i}`);
        await raw.run('INCR', 'key');
      }
    });
  }

  /** Uses the shipped configuration, with this cluster's addresses in place of Compose's DNS names. */
  async function startPrometheus(): Promise<void> {
    const [job] = parse(readText('infra/prometheus/prometheus.yml')).scrape_configs;
    const targets = cluster.services.map(({ ports }) => `127.0.0.1:${ports.adminPort}`);
    const config = {
      global: { scrape_interval: '2s', evaluation_interval: '2s' },
      rule_files: [join(ROOT, 'infra/prometheus/alerts.yml')],
      scrape_configs: [{ job_name: job.job_name, static_configs: [{ targets }] }],
    };
    const file = join(cluster.folder, 'prometheus.yml');
    writeFileSync(file, stringify(config));
    const storage = `--storage.tsdb.path=${join(cluster.folder, 'tsdb')}`;
    prometheus = spawn('prometheus', [`--config.file=${file}`, storage, '--web.listen-address=127.0.0.1:0']);
    let log = '';
    prometheus.stderr?.on('data', (chunk) => (log += chunk));
    await until('Prometheus is ready', () => log.includes('Server is ready'), 60_000);
    address = /msg="Listening on".* address=(\S+)/.exec(log)?.[1] ?? '';
  }

  beforeAll(async () => {
    cluster = await startCluster({ environment: SETTINGS });
    await cluster.whenReady();
    await withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      const create = ['STORE', 'CREATE', 'tiered', 'ENGINE', 'tiered', 'MAXMEMORY', '2097152'];
      await eventually('the store exists', async () => expect(await raw.run(...create)).toMatch(/^OK$|exists/), 60_000);
      const alter = ['STORE', 'ALTER', 'default', 'HISTORY', '1h'];
      await eventually('a store keeps a history', async () => expect(await raw.run(...alter)).toBe('OK'));
      await eventually('a backup is recorded', async () => expect(await raw.run('HC.BACKUP', 'RECORD')).toBe('OK'));
      const report = ['HC.BACKUP', 'ARCHIVE', String(Date.now()), '3600000'];
      await eventually('an archive is reported', async () => expect(await raw.run(...report)).toBe('OK'));
    });
    await useStores();
    await startPrometheus();
    const scrapedThrice = async (): Promise<boolean> => {
      await useStores();
      return (await samplesOf('sum_over_time(up[1m]) >= 3')).length === cluster.services.length;
    };
    await until('every service was scraped three times', scrapedThrice, 90_000);
  }, LIMIT_MS);

  afterAll(async () => {
    if (prometheus?.kill('SIGKILL')) await once(prometheus, 'exit');
    await cluster?.stop();
  });

  const queries = dashboards().flatMap(({ uid, panels }) =>
    panels.flatMap(({ title, targets = [] }) =>
      targets.map(({ expr }) => ({
        panel: `${uid}: ${title}`,
        query: expr.replaceAll('$__rate_interval', '1m').replaceAll('$node', '.*'),
      })),
    ),
  );

  it('accepts the shipped configuration', () => {
    expect(run('promtool', ['check', 'config', '--syntax-only', 'infra/prometheus/prometheus.yml'])).toContain(
      'SUCCESS',
    );
  });

  it('finds no problem in the metrics of any service', async () => {
    for (const service of cluster.services) {
      const { body } = await service.admin('/metrics');
      expect(body).toContain('hypercache_');
      expect(run('promtool', ['check', 'metrics'], body)).toBe('');
    }
  });

  it('has every metric that a dashboard or an alert names', async () => {
    const expressions = [...queries.map(({ query }) => query), ...alertRules().map(({ expr }) => expr)];
    const named = new Set(expressions.join(' ').match(/\b(?:hypercache|process|nodejs)_\w+/g));
    const scraped = new Set(await api<string[]>('label/__name__/values'));
    // This counter is announced, but has no sample until writes are discarded.
    const { name: lazy } = METRICS.replicationLostSuffixes;
    expect(Object.keys(await api<object>('metadata'))).toContain(lazy);
    expect([...named].filter((name) => !scraped.has(name))).toEqual([lazy]);
  });

  it('returns data for every dashboard query', async () => {
    expect(queries.length).toBeGreaterThan(80);
    const empty = [];
    for (const { panel, query } of queries) if ((await samplesOf(query)).length === 0) empty.push(panel);
    expect(empty).toEqual([]);
  });

  it('evaluates every alert without an error', async () => {
    await eventually('every rule was evaluated', async () => {
      const { groups } = await api<{ groups: { rules: unknown[] }[] }>('rules');
      const rules = groups.flatMap((group) => group.rules);
      expect(rules).toEqual(alertRules().map(() => expect.objectContaining({ health: 'ok' })));
    });
  });

  it('raises no alert for a young history', async () => {
    expect(await samplesOf('hypercache_history_reach_seconds < hypercache_history_retention_seconds')).not.toEqual([]);
    expect(await samplesOf('ALERTS{alertname=~"HyperCacheHistory.+"}')).toEqual([]);
  });

  it(
    'raises the availability and replication alerts when a storage node dies',
    async () => {
      const names = 'HyperCache(ServiceUnreachable|MemberDown|UnderReplicated)';
      const raised = async (): Promise<number> => (await samplesOf(`ALERTS{alertname=~"${names}"}`)).length;
      await until('none is raised', async () => (await raised()) === 0, 60_000);
      await cluster.storageNodes[0].kill();
      await until('all are raised', async () => (await raised()) === 3, 60_000);
    },
    LIMIT_MS,
  );
});
