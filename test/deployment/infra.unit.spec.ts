// Checks that the container, Prometheus and Grafana files agree with the code on the names of settings, metrics and
// files.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { subjectsOf } from '#libs/protocol/wire';
import { join } from 'node:path';
import { parse } from 'yaml';
import { advisedMemoryBytes, renderConfigurationReference } from '#libs/server/config';
import { METRICS } from '#libs/adapters/metrics-prom';
import { alertRules, dashboards } from '../support/monitoring-files.js';
import { readText, ROOT, sourceFiles } from '../support/source-tree.js';
import { compose, PRODUCTION_FILES, resolveServices, roleOf } from './compose-files.js';

interface Dashboard {
  readonly panels: readonly { readonly id: number; readonly targets?: readonly { readonly expr: string }[] }[];
}

const COMPOSE_FILES = [
  'docker-compose.yml',
  'infra/docker-compose.nats3.yml',
  'infra/docker-compose.nats-users.yml',
  'infra/docker-compose.sentinel.yml',
  'infra/docker-compose.cluster-port.yml',
  'infra/docker-compose.production.yml',
];
const METRIC = /\bhypercache_[a-z_]+/g;
const HISTOGRAM_SERIES = /_(?:bucket|sum|count)$/;

const services = COMPOSE_FILES.flatMap((path) => Object.values(compose(path).services));
const dockerfile = readText('Dockerfile');

describe('containers', () => {
  it('are given settings that exist', () => {
    const inCompose = services
      .filter(({ image }) => !image?.startsWith('nats:'))
      .flatMap(({ environment }) => Object.keys(environment ?? {}));
    const inDockerfile = [...dockerfile.matchAll(/\b(HC_[A-Z_]+)=/g)].map(([, name]) => name);
    const given = [...inCompose, ...inDockerfile].filter((name) => /^(?:HC_|NATS_|OTEL_)/.test(name));
    expect(given).toContain('NATS_URL');
    const reference = renderConfigurationReference();
    expect(given.filter((name) => !reference.includes(`\`${name}\``))).toEqual([]);
  });

  it('pass HC_HISTORY to the coordinators, empty by default', () => {
    const { environment } = compose('docker-compose.yml').services['coordinator-1'];
    expect(environment).toMatchObject({ HC_HISTORY: '${HC_HISTORY:-}' });
  });

  it('use only the forms of variables that docker-compose 1.29 knows', () => {
    const variables = COMPOSE_FILES.flatMap((path) => readText(path).match(/\$\{[^}]*}/g) ?? []);
    expect(variables.filter((variable) => !/^\$\{\w+(?::?[-?][^$]*)?}$/.test(variable))).toEqual([]);
  });

  it('give a cluster port the password and the NATS login of a gateway', () => {
    const environmentOf = (service: string, ...paths: string[]) =>
      Object.assign({}, ...paths.map((path) => compose(path).services[service]?.environment));
    const files = [
      'docker-compose.yml',
      'infra/docker-compose.nats-users.yml',
      'infra/docker-compose.cluster-port.yml',
    ];
    const gateway = environmentOf('gateway', ...files);
    expect(environmentOf('storage-node', ...files)).toMatchObject({
      HC_PASSWORD: gateway.HC_PASSWORD,
      HC_NATS_GATEWAY_USER: gateway.HC_NATS_USER,
      HC_NATS_GATEWAY_PASSWORD: gateway.HC_NATS_PASSWORD.replace(':?', ':-'),
    });
  });

  it('mount files that exist', () => {
    const mounts = services.flatMap(({ volumes }) => volumes ?? []).filter((mount) => mount.startsWith('./'));
    expect(mounts.length).toBeGreaterThan(3);
    expect(mounts.map((mount) => mount.split(':')[0]).filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  it('are built from targets and programs that exist', () => {
    const targets = services.flatMap(({ build }) => (build === undefined ? [] : [build.target]));
    expect(targets).toEqual(['coordinator', 'storage-node', 'gateway']);
    for (const target of [...targets, 'standalone']) expect(dockerfile).toContain(` AS ${target}\n`);
    const programs = [...dockerfile.matchAll(/dist\/(apps\/[a-z-]+\/src\/main)\.js/g)].map(([, path]) => `${path}.ts`);
    expect(programs).toHaveLength(4);
    expect(programs.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  it('never pull an image of this project', () => {
    const own = services.filter((service) => roleOf(service) !== undefined);
    expect(own.map((service) => service.pull_policy)).toEqual(Array(7).fill('never'));
  });

  it("check the health of NATS without the user's proxy", () => {
    const checks = services.map(({ healthcheck }) => [healthcheck?.test].flat().join(' '));
    const calls = [...checks, readText('infra/docker/upgrade.sh')].flatMap((text) => text.match(/wget .*/g) ?? []);
    expect(calls.length).toBeGreaterThanOrEqual(4);
    expect(calls.filter((call) => !call.startsWith('wget -Y off '))).toEqual([]);
  });

  it('get scripts with LF from a checkout that prefers CRLF', () => {
    const args = ['-c', 'core.autocrlf=true', 'cat-file', '--filters', 'HEAD:infra/docker/watch-health.sh'];
    expect(execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' })).toMatch(/^#![^\r]+$/);
  });

  it('rotate their logs', () => {
    expect(services.filter(({ image, logging }) => image && !logging?.options['max-size'])).toEqual([]);
  });

  it('come from images of one exact version', () => {
    const others = services.flatMap((service) => (roleOf(service) === undefined ? (service.image ?? []) : []));
    expect(others.filter((image) => !/:v?\d+\.\d+(?:\.\d+)?(?:-[a-z]+)?$/.test(image))).toEqual([]);
  });
});

describe('the production setup', () => {
  const required = [...readText(PRODUCTION_FILES[1]).matchAll(/\$\{(\w+):\?/g)].map(([, name]) => name);
  const passwords = Object.fromEntries(required.map((name) => [name, 'given']));
  const resolved = resolveServices(PRODUCTION_FILES, passwords);

  it.each([
    ['HC_FEATURE_LEVEL', ['coordinator']],
    ['HC_APPENDFSYNC', ['coordinator', 'storage-node', 'gateway']],
    ['HC_CONSISTENCY', ['coordinator', 'storage-node', 'gateway']],
    ['HC_POLICY', ['coordinator', 'storage-node', 'gateway']],
    ['HC_PASSWORD', ['gateway']],
    ['HC_REST_TOKENS', ['gateway']],
    ['HC_RESP_PORT', []],
  ])('passes %s on to %j', (name, roles) => {
    const all = Object.values(resolveServices(PRODUCTION_FILES, { ...passwords, [name]: 'set' }));
    expect([...new Set(all.filter(({ environment }) => environment?.[name] === 'set').map(roleOf))]).toEqual(roles);
  });

  it("has room for a history of three times a node's entries", () => {
    const historyGib = Number.parseInt(resolved['coordinator-1'].environment?.['HC_MAX_HISTORY'] as string);
    expect(historyGib).toBeGreaterThanOrEqual(3 * 0.6 * Number.parseInt(resolved['storage-node'].mem_limit as string));
  });

  it('has no password with a default', () => {
    const variables = Object.values(resolved).flatMap(({ environment }) => Object.entries(environment ?? {}));
    const values = variables.filter(([name]) => name.endsWith('PASSWORD')).map(([, value]) => value);
    expect(new Set(values)).toEqual(new Set(['given']));
  });

  it('gives a storage node the advised memory, in Compose as in the chart', () => {
    const limitBytes = Number.parseInt(resolved['storage-node'].mem_limit as string) * 2 ** 30;
    expect(advisedMemoryBytes(0.6 * limitBytes)).toBeLessThanOrEqual(limitBytes);
    const { storage } = parse(readText('infra/helm/values.yaml'));
    expect(storage.resources.limits.memory.replace('Gi', 'g')).toBe(resolved['storage-node'].mem_limit);
  });
});

describe('dashboards and alert rules', () => {
  const known = new Set<string>(Object.values(METRICS).map(({ name }) => name));
  const files = sourceFiles(['infra'], ['.json', '.yml']);

  it('name metrics that exist', () => {
    const named = files.flatMap(({ path, text }) => (text.match(METRIC) ?? []).map((name) => ({ path, name })));
    expect(named.length).toBeGreaterThan(20);
    const unknown = named.filter(({ name }) => !known.has(name) && !known.has(name.replace(HISTOGRAM_SERIES, '')));
    expect(unknown).toEqual([]);
  });

  it('give every panel a unique id, and have no empty query', () => {
    for (const { text } of files.filter(({ path }) => path.includes('/dashboards/') && path.endsWith('.json'))) {
      const { panels } = JSON.parse(text) as Dashboard;
      expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length);
      for (const { targets } of panels) for (const { expr } of targets ?? []) expect(expr).not.toBe('');
    }
  });

  it('give every alert a unique name, a severity and a summary', () => {
    const rules = alertRules();
    expect(new Set(rules.map(({ alert }) => alert)).size).toBe(rules.length);
    for (const { labels, annotations } of rules) {
      expect(['warning', 'critical']).toContain(labels.severity);
      expect(annotations.summary).not.toBe('');
    }
  });

  it('test for every alert that it fires and that it stays quiet', () => {
    const { tests } = parse(readText('infra/prometheus/alerts.test.yml')) as {
      tests: { alert_rule_test: { alertname: string; exp_alerts: unknown[] }[] }[];
    };
    const cases = tests.flatMap((test) => test.alert_rule_test);
    const expected = new Set(alertRules().map(({ alert }) => alert));
    for (const fires of [true, false]) {
      const tested = cases.filter(({ exp_alerts: alerts }) => alerts.length > 0 === fires);
      expect(new Set(tested.map(({ alertname }) => alertname))).toEqual(expected);
    }
  });

  it('link every alert to its own section of the runbook', () => {
    const runbook = 'docs/operations/runbooks.md';
    const sections = [...readText(runbook).matchAll(/^### (\w+)\n\n`(\w+)`/gm)];
    expect(
      alertRules().map(({ alert, labels, annotations }) => [alert, labels.severity, annotations.runbook_url]),
    ).toEqual(sections.map(([, name, severity]) => [name, severity, `${runbook}#${name.toLowerCase()}`]));
  });

  it('inhibit only alerts that exist', () => {
    const matchers = readText('infra/alertmanager/alertmanager.yml').matchAll(/"HyperCache\(?([\w|]+)/g);
    const named = [...matchers].flatMap(([, names]) => names.split('|').map((name) => `HyperCache${name}`));
    expect(named).not.toEqual([]);
    expect(alertRules().map(({ alert }) => alert)).toEqual(expect.arrayContaining(named));
  });

  it('give every dashboard its own uid', () => {
    expect(new Set(dashboards().map(({ uid }) => uid)).size).toBe(dashboards().length);
  });
});

describe('the NATS users', () => {
  it.each(['publish', 'subscribe'])('include one that may %s to each subject', (operation) => {
    const lists = readText('infra/nats/nats-users.conf').match(new RegExp(`${operation}: \\[[^\\]]*`, 'g')) ?? [];
    const patterns = (lists.join().match(/(?<=")hc\.[^"]+/g) ?? []).map(
      (pattern) => new RegExp(`^${pattern.replaceAll('.', '\\.').replaceAll('*', '[^.]+').replace('>', '.+')}$`),
    );
    const subjects = Object.values(subjectsOf('a')).map((each) => (typeof each === 'string' ? each : each('x', 'y')));
    // Only other programs subscribe to changes.
    const used = subjects.filter((subject) => operation === 'publish' || !subject.includes('.changes.'));
    expect(used.filter((subject) => !patterns.some((pattern) => pattern.test(subject)))).toEqual([]);
  });
});
