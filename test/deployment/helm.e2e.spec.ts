// The chart passes `helm lint`, and gives each role settings that the release accepts.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { describeConfig, loadConfig, storeDefaults, storeDefinition } from '#libs/server/config';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { runProgram } from '../support/programs.js';
import { readText, ROOT } from '../support/source-tree.js';
import { helm, preparePod, render, userSecrets, workload, type Manifest } from './helm-chart.js';
import { DATABASE_TERM, PLATFORM_VALUES, REQUIRED } from './platform-values.js';
import { chartServices, SAFE_STORE } from './shipped-settings.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('helm', 'openssl');

const ROLES = ['coordinator', 'storage-node', 'gateway'];
const EXTERNAL = ['nats://a.example:4222', 'nats://b.example:4222'];
const NATS_TLS = { enabled: true, existingSecret: 'my-tls' };
const VARIANTS: Record<string, [values: object, gatewayEnv: object]> = {
  defaults: [{}, { HC_PASSWORD: expect.stringMatching(/^\w{40}$/), HC_NATS_USER: 'gateway' }],
  'the production values': [
    parse(readText('infra/helm/values-production.yaml')),
    {
      HC_DURABLE: 'true',
      HC_REPLICATION_FACTOR: '3',
      HC_HISTORY: '24h',
      HC_PASSWORD: expect.stringMatching(/^\w{40}$/),
      HC_NATS_USER: 'gateway',
      NATS_URL: expect.stringMatching(/^[^,]+,[^,]+,[^,]+$/),
    },
  ],
  TLS: [
    { tls: { existingSecret: 'my-tls', clientAuth: true }, nats: { tls: NATS_TLS } },
    { HC_TLS_RESP_CA_FILE: expect.any(String), HC_TLS_REST_KEY_FILE: expect.any(String), HC_NATS_TLS_ENABLED: 'true' },
  ],
  Sentinel: [
    { sentinel: { masterNames: ['mymaster', 'jobs'], existingSecret: 'my-auth' } },
    { HC_SENTINEL_MASTER_NAMES: 'mymaster,jobs', HC_SENTINEL_PASSWORD: 'my-password' },
  ],
  'existing secrets': [
    { auth: { existingSecret: 'my-auth' }, nats: { existingSecret: 'my-nats' } },
    { HC_PASSWORD: 'my-password', HC_NATS_PASSWORD: 'passwordOfgateway' },
  ],
  'external NATS with users': [
    { nats: { externalServers: EXTERNAL, existingSecret: 'my-nats', tls: NATS_TLS } },
    { NATS_URL: EXTERNAL.join(), HC_NATS_PASSWORD: 'passwordOfgateway' },
  ],
  'external NATS with a credentials file': [
    { nats: { externalServers: EXTERNAL, auth: 'creds', existingSecret: 'my-creds' } },
    { HC_NATS_CREDS_FILE: expect.stringMatching(/nats.creds$/) },
  ],
  'own settings, autoscaling and no logins': [
    {
      auth: { enabled: false },
      cluster: { consistency: 'quorum', policy: 'allkeys-lru' },
      nats: { externalServers: EXTERNAL, auth: 'none' },
      settings: { HC_STORES: [{ name: 'sessions', type: 'session' }], HC_LOG_LEVEL: 'WARN', HC_ZONE: 'one' },
      gateway: { autoscaling: { enabled: true }, settings: { HC_MAX_CLIENTS: 1_000_000, HC_LOG_LEVEL: 'DEBUG' } },
      serviceMonitor: { enabled: true, labels: { release: 'prometheus' } },
    },
    {
      HC_MAX_CLIENTS: '1000000',
      HC_LOG_LEVEL: 'DEBUG',
      HC_ZONE: 'one',
      HC_CONSISTENCY: 'quorum',
      HC_POLICY: 'allkeys-lru',
    },
  ],
};

describe('the Helm chart', () => {
  let folder: string;
  let secrets: ReturnType<typeof userSecrets>;
  beforeAll(() => {
    ensureBuilt();
    folder = temporaryFolder();
    secrets = userSecrets(folder);
    writeFileSync(join(folder, 'empty.yaml'), '{}');
  }, 120_000);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  const envOf = (manifests: Manifest[], role: string) => preparePod(manifests, role, 0, { folder, secrets }).env;
  const check = (env: Record<string, string>) =>
    runProgram([process.execPath, join(ROOT, 'dist/apps/cli/src/main.js'), 'config', 'check'], folder, env);
  const namesOf = (manifests: Manifest[], wanted: string) =>
    manifests.filter(({ kind }) => kind === wanted).map(({ metadata }) => metadata.name);

  it.each(Object.keys(VARIANTS))(
    'passes lint and gives each role valid settings with %s',
    async (variant) => {
      const [values, gatewayEnv] = VARIANTS[variant];
      expect(await helm(folder, ['lint', '--strict'], values)).toMatchObject({ code: 0 });
      const manifests = await render(folder, values);
      expect(envOf(manifests, 'gateway')).toMatchObject(gatewayEnv);
      // This is what `config check` loads. Without a file, the checkout's own configuration would be read.
      const argv = ['--config', join(folder, 'empty.yaml')];
      for (const role of ROLES) {
        const config = loadConfig({ argv, env: envOf(manifests, role), role: 'gateway' });
        expect(config.origin.warnings).toEqual([]);
        expect(describeConfig(config)).toHaveLength(config.stores.length + 1);
      }
    },
    120_000,
  );

  it.each(['defaults', 'the production values'])(
    'passes config check with %s',
    async (variant) => {
      const manifests = await render(folder, VARIANTS[variant][0]);
      for (const role of ROLES) {
        const { code, output } = await check(envOf(manifests, role));
        expect(output).toMatch(/^defaults and environment: ok/);
        expect(output).not.toContain('warning');
        expect(code).toBe(0);
      }
    },
    120_000,
  );

  it('gives the store `default` three replicas that keep acknowledged writes', async () => {
    const [{ role, environment }] = await chartServices();
    const config = loadConfig({ argv: [], env: environment, role });
    const stores = config.stores.map((store) => storeDefinition(store, storeDefaults(config)));
    expect([role, ...stores]).toMatchObject(['coordinator', { name: 'default', ...SAFE_STORE }]);
  }, 60_000);

  it('gives storage nodes with a cluster port the logins and certificate of a gateway, and opens the port', async () => {
    const values = {
      storage: { clusterPort: true },
      auth: { existingSecret: 'my-auth' },
      nats: { existingSecret: 'my-nats' },
      tls: { existingSecret: 'my-tls', clientAuth: true },
      networkPolicy: { enabled: true },
    };
    expect(await helm(folder, ['lint', '--strict'], values)).toMatchObject({ code: 0 });
    const manifests = await render(folder, values);
    const env = envOf(manifests, 'storage-node');
    expect(env).toMatchObject({
      HC_CLUSTER_PORT: '6379',
      HC_PASSWORD: 'my-password',
      HC_NATS_USER: 'storage-node',
      HC_NATS_GATEWAY_USER: 'gateway',
      HC_NATS_GATEWAY_PASSWORD: 'passwordOfgateway',
      HC_TLS_RESP_CA_FILE: expect.any(String),
    });
    expect(await check(env)).toMatchObject({ code: 0, output: expect.not.stringContaining('warning') });
    const specOf = (wanted: string, name: string) =>
      manifests.find(({ kind, metadata }) => kind === wanted && metadata.name === name)?.spec;
    const { template, serviceName } = workload(manifests, 'storage-node')!.spec;
    expect(template.spec.containers[0].ports).toContainEqual({ name: 'resp', containerPort: 6379 });
    expect(specOf('Service', serviceName).ports).toContainEqual({ name: 'resp', port: 6379, targetPort: 'resp' });
    const { podSelector, ingress } = specOf('NetworkPolicy', 'hypercache-cluster-clients');
    expect(template.metadata.labels).toMatchObject(podSelector.matchLabels);
    expect(ingress).toEqual([{ from: [{ podSelector: {} }], ports: [{ port: 'resp' }] }]);
    const plain = Object.keys(envOf(await render(folder, { ...values, storage: {} }), 'storage-node'));
    expect(plain.filter((name) => /CLUSTER_PORT|GATEWAY|HC_PASSWORD|TLS_RESP/.test(name))).toEqual([]);
  }, 60_000);

  it('passes a wrong setting on, and config check rejects it', async () => {
    const manifests = await render(folder, { storage: { settings: { HC_WEIGHT: 0 } } });
    expect(await check(envOf(manifests, 'storage-node'))).toMatchObject({
      code: 1,
      output: expect.stringContaining('cluster.weight'),
    });
  }, 60_000);

  it('selects the pods of one role in each service and disruption budget, by ports that they have', async () => {
    const manifests = await render(folder, {});
    const pods = manifests.flatMap(({ spec }) => spec?.template ?? []);
    expect(namesOf(manifests, 'PodDisruptionBudget')).toHaveLength(4);
    for (const { spec } of manifests.filter(({ kind }) => ['Service', 'PodDisruptionBudget'].includes(kind))) {
      const selector = Object.entries(spec.selector.matchLabels ?? spec.selector);
      const selected = pods.filter(({ metadata }) =>
        selector.every(([name, value]) => metadata.labels[name] === value),
      );
      expect(selected).toHaveLength(1);
      const ports = selected[0].spec.containers[0].ports.map(({ name }: Manifest) => name);
      for (const { targetPort } of spec.ports ?? []) expect(ports).toContain(targetPort);
    }
  }, 60_000);

  it('leaves out what the user provides, and the replica count that the autoscaler owns', async () => {
    const manifests = await render(folder, {
      auth: { existingSecret: 'my-auth' },
      nats: { externalServers: EXTERNAL, existingSecret: 'my-nats' },
      gateway: { autoscaling: { enabled: true } },
    });
    expect(namesOf(manifests, 'Secret')).toEqual([]);
    expect(workload(manifests, 'nats')).toBeUndefined();
    expect(namesOf(manifests, 'HorizontalPodAutoscaler')).toEqual(['hypercache-gateway']);
    expect(workload(manifests, 'gateway')?.spec).not.toHaveProperty('replicas');
  }, 60_000);

  it('restarts no pod when the number of storage nodes changes', async () => {
    const templates = async (replicas: number) => {
      const manifests = await render(folder, { storage: { replicas } });
      return [...ROLES, 'nats'].map((role) => workload(manifests, role)?.spec.template);
    };
    expect(await templates(5)).toEqual(await templates(3));
  }, 60_000);

  it.each([
    [{}, undefined],
    [{ history: false }, undefined],
    [{ history: 'off' }, 'off'],
    [{ history: '24h' }, '24h'],
    [{ history: 86_400_000 }, '86400000'],
  ])(
    'passes the history in %j to the coordinators',
    async (cluster, text) => expect(envOf(await render(folder, { cluster }), 'coordinator')['HC_HISTORY']).toBe(text),
    60_000,
  );

  it('leaves updates to Kubernetes and creates no Role without the updater', async () => {
    const manifests = await render(folder, { updater: { enabled: false } });
    expect([workload(manifests, 'updater'), ...namesOf(manifests, 'Role')]).toEqual([undefined]);
    for (const role of ['nats', 'coordinator', 'storage-node'])
      expect(workload(manifests, role)?.spec.updateStrategy.rollingUpdate).toEqual({ partition: 0 });
  }, 60_000);

  it('lets an unready pod be evicted at any time only if no majority can depend on it', async () => {
    const budgets = (await render(folder, { coordinator: { replicas: 1 } })).filter(
      ({ kind }) => kind === 'PodDisruptionBudget',
    );
    const strict = budgets.filter(({ spec }) => spec.unhealthyPodEvictionPolicy !== 'AlwaysAllow');
    expect(namesOf(strict, 'PodDisruptionBudget')).toEqual(['hypercache-storage']);
  }, 60_000);

  it('admits the pods of the release and the listed peers in its network policies, and nobody for an empty list', async () => {
    const rulesOf = async (networkPolicy: object, others = {}) =>
      (await render(folder, { networkPolicy, ...others }))
        .filter(({ kind }) => kind === 'NetworkPolicy')
        .flatMap(({ spec }) => spec.ingress);
    const matchLabels = { 'app.kubernetes.io/name': 'hypercache', 'app.kubernetes.io/instance': 'hypercache' };
    const own = { from: [{ podSelector: { matchLabels } }] };
    const monitoring = [{ namespaceSelector: { matchLabels: { team: 'monitoring' } } }];
    expect(await rulesOf({})).toEqual([]);
    expect(await rulesOf({ enabled: true, clients: [] })).toEqual([own]);
    expect(await rulesOf({ enabled: true, monitoring })).toEqual([
      own,
      { from: monitoring, ports: [{ port: 'admin' }] },
      { from: [{ podSelector: {} }], ports: [{ port: 'resp' }, { port: 'rest' }] },
    ]);
    const [, clients] = await rulesOf({ enabled: true }, { sentinel: { masterNames: ['mymaster'] } });
    expect(clients.ports).toContainEqual({ port: 'sentinel' });
    for (const pod of (await render(folder, {})).flatMap(({ spec }) => spec?.template ?? []))
      expect(pod.metadata.labels).toMatchObject(matchLabels);
  }, 60_000);

  it('merges the values of a platform team with its defaults in every pod', async () => {
    const manifests = await render(folder, PLATFORM_VALUES);
    const pods = manifests.flatMap(({ spec }) => (spec?.jobTemplate?.spec ?? spec)?.template ?? []);
    expect(pods).toHaveLength(7);
    for (const { metadata, spec } of pods) {
      const component = metadata.labels['app.kubernetes.io/component'];
      const isStorage = component === 'storage-node';
      expect(metadata.labels).toMatchObject({ team: 'shop', tier: isStorage ? 'data' : 'common' });
      expect(spec).toMatchObject({
        priorityClassName: isStorage ? 'highest' : 'high',
        affinity: PLATFORM_VALUES.affinity,
        securityContext: { runAsNonRoot: true, runAsUser: 1_000_680_000, runAsGroup: 0 },
      });
      expect(spec.securityContext).not.toHaveProperty('fsGroup');
      expect(spec.volumes).toContainEqual(PLATFORM_VALUES.extraVolumes[0]);
      expect(spec.volumes.at(-1).name).toBe(isStorage ? 'own' : 'scratch');
      expect(spec.containers[0].volumeMounts).toContainEqual(PLATFORM_VALUES.extraVolumeMounts[0]);
      // The hook cannot use an account that does not exist yet.
      const accounts: Manifest = { [component]: 'hypercache', updater: 'hypercache-updater', 'scale-down': undefined };
      expect(spec.serviceAccountName).toBe(accounts[component]);
    }
    const podOf = (role: string) => workload(manifests, role)?.spec.template.spec;
    expect(podOf('storage-node').affinity.podAntiAffinity[REQUIRED]).toEqual([expect.anything(), DATABASE_TERM]);
    expect(podOf('gateway').containers[0].image).toBe(`hypercache/gateway@${PLATFORM_VALUES.image.digest.gateway}`);
    expect(manifests.flatMap(({ spec }) => spec?.loadBalancerSourceRanges ?? [])).toEqual(['10.0.0.0/8']);
  }, 60_000);

  it('offers the alert rules of Compose as a PrometheusRule', async () => {
    const manifests = await render(folder, { prometheusRule: { enabled: true, labels: { release: 'prometheus' } } });
    const rule = manifests.find(({ kind }) => kind === 'PrometheusRule');
    expect(rule?.spec).toEqual(parse(readText('infra/prometheus/alerts.yml')));
    expect(rule?.metadata.labels.release).toBe('prometheus');
  }, 60_000);

  it('sizes the production history for a full node, and the volume for a restore', async () => {
    const manifests = await render(folder, VARIANTS['the production values'][0]);
    const { template, volumeClaimTemplates } = workload(manifests, 'storage-node')!.spec;
    const gib = (size: string) => Number(/^(\d+)(Gi|gb)$/.exec(size)?.[1]);
    const entries = 0.6 * gib(template.spec.containers[0].resources.limits.memory);
    const history = gib(envOf(manifests, 'coordinator')['HC_MAX_HISTORY']);
    expect(history).toBeGreaterThanOrEqual(3 * entries);
    expect(gib(volumeClaimTemplates[0].spec.resources.requests.storage)).toBeGreaterThan(3 * (entries + history) + 1);
  }, 60_000);

  it.each([
    [{ podLabels: { 'app.kubernetes.io/name': 'other' } }, 'app.kubernetes.io/name'],
    [{ image: { repository: undefined } }, 'set image.repository'],
    [{ image: { digest: { gateway: 'latest' } } }, 'digest'],
    [{ image: PLATFORM_VALUES.image, gateway: { imageTag: 'next' } }, 'change or remove the digest'],
    [{ gateway: { service: { loadBalancerSourceRanges: ['10.0.0.0/8'] } } }, 'type: LoadBalancer'],
    [{ serviceAccount: { name: 'hypercache-updater' } }, "the updater's account"],
    [{ networkPolicy: { clients: [{ podselector: {} }] } }, 'podselector'],
    [{ storage: { replicas: 2 } }, 'at least cluster.replicationFactor'],
    [{ storage: { replicas: 2 }, cluster: { replicationFactor: 2, durable: true } }, 'at least 3 with cluster.durable'],
    [{ cluster: { history: '1day' } }, 'history'],
    [{ cluster: { history: true } }, 'history'],
    [{ cluster: { consistency: 'most', policy: 'fifo' } }, /consistency.*policy|policy.*consistency/s],
    [{ storage: { replica: 5 } }, 'replica'],
    [{ coordinator: { replicas: 2 } }, 'coordinator'],
    [{ tls: { clientAuth: true } }, 'needs tls.existingSecret'],
    [{ nats: { externalServers: EXTERNAL } }, 'needs nats.existingSecret'],
    [{ nats: { auth: 'none' } }, 'needs nats.auth: users'],
    [{ nats: { tls: { enabled: true } } }, 'needs nats.tls.existingSecret'],
  ])('refuses %j', (values, message) => expect(render(folder, values)).rejects.toThrow(message), 60_000);
});
