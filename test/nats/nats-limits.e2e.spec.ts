// A cluster under the shipped NATS users and the lowest max_payload that it accepts.
import { spawnSync } from 'node:child_process';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect, errors, type NatsConnection } from '@nats-io/transport-node';
import { subjectsOf } from '#libs/protocol/wire';
import { withRaw } from '../client-cases/target.js';
import { freePort } from '../support/free-port.js';
import { ensureBuilt, HyperCacheCluster, temporaryFolder } from '../support/hypercache.js';
import { startNatsServer } from '../support/nats-server.js';
import { logIn, passwordOf, rejections, usersConfig } from '../support/nats-users.js';
import { downAfter } from '../support/patience.js';
import type { Printable } from '../support/raw-connection.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const SUBJECTS = subjectsOf('hypercache');
const STREAM = 'HC_hypercache_changes';
/** A user without limits for the spec itself, and one that may not send operations. */
const MORE_USERS = `users: [
  { user: admin, password: "${passwordOf('admin')}" }
  { user: narrow, password: "${passwordOf('narrow')}", permissions: { publish: { allow: "hc.>", deny: "hc.*.v1.op.*" }, subscribe: "hc.>" } }`;

describe('a cluster with one NATS user per role and a max_payload of 128KB', () => {
  let cluster: HyperCacheCluster;
  const clients: NatsConnection[] = [];
  const run = (...words: string[]) => withRaw(cluster.gateways[0].ports.respPort, (raw) => raw.run(...words));

  async function connectAs(user: string): Promise<NatsConnection> {
    clients.push(await connect({ servers: cluster.nats.url, user, pass: passwordOf(user) }));
    return clients.at(-1)!;
  }

  beforeAll(async () => {
    ensureBuilt();
    const config = usersConfig().replace('max_payload: 1MB', 'max_payload: 128KB').replace('users: [', MORE_USERS);
    const nats = await startNatsServer({ config, args: ['-js'] });
    const environment = {
      ...downAfter(),
      HC_CLUSTER_REPLICATION_FACTOR: '2',
      HC_CHANGES_JETSTREAM: 'true',
    };
    cluster = new HyperCacheCluster(nats, temporaryFolder(), {
      coordinators: 2,
      storageNodes: 2,
      gateways: 2,
      environment,
    });
    for (const service of cluster.services) logIn(service);
    await cluster.start();
    await cluster.whenReady();
  }, 90_000);

  afterAll(async () => {
    await Promise.all(clients.map((client) => client.close()));
    await cluster.stop();
  });

  it('delivers changes that exceed a message to the feed and to JetStream, also after a purge', async () => {
    expect(await run('STORE', 'ALTER', 'default', 'CHANGES', 'values')).toBe('OK');
    // JSON takes six bytes for each character of this key.
    const keys = ['\u0001'.repeat(60_000), ...Array.from({ length: 12 }, (_, index) => `{a}${index}`)];
    for (const key of keys) expect(await run('SET', key, 'v'.repeat(120_000))).toBe('OK');
    await eventually('the feed has all changes', async () => {
      const [[, entries]] = (await run('XREAD', 'STREAMS', '__changes__:default', '0')) as Printable[][][];
      expect(entries).toHaveLength(keys.length);
    });
    const { streams } = await jetstreamManager(await connectAs('admin'));
    const stored = async (): Promise<number> => (await streams.info(STREAM)).state.messages;
    await until('JetStream has all changes', async () => (await stored()) === keys.length);
    await streams.purge(STREAM);
    expect(await run('SET', keys[1], 'again')).toBe('OK');
    await until('JetStream has the later change', async () => (await stored()) === 1);
    expect(await run('STORE', 'ALTER', 'default', 'CHANGES', 'off')).toBe('OK');
  }, 60_000);

  it('carries a large message between gateways', async () => {
    const message = 'm'.repeat(2_000_000);
    await withRaw(cluster.gateways[1].ports.respPort, async (raw) => {
      await raw.run('SUBSCRIBE', 'large');
      expect(await run('PUBLISH', 'large', message)).toBe(1);
      expect(((await raw.next()) as string[])[2] === message).toBe(true);
    });
  });

  it('replicates large values and moves them to a new node', async () => {
    const value = 'w'.repeat(400_000);
    const keys = Array.from({ length: 16 }, (_, index) => `large:${index}`);
    expect(await run('STORE', 'CREATE', 'single', 'REPLICAS', '1')).toBe('OK');
    const inBothStores = (
      visit: (raw: { run(...words: string[]): Promise<Printable> }, key: string) => Promise<void>,
    ) =>
      withRaw(cluster.gateways[1].ports.respPort, async (raw) => {
        for (const store of ['default', 'single']) {
          await eventually('the store is known', async () => expect(await raw.run('SELECT', store)).toBe('OK'));
          for (const key of keys) await visit(raw, key);
        }
      });
    await inBothStores(async (raw, key) => expect(await raw.run('CONSISTENCY', 'ALL', 'SET', key, value)).toBe('OK'));
    await logIn(cluster.add('storage-node', 'storage-3')).start();
    expect(await run('CLUSTER', 'DRAIN', 'storage-1')).toBe('OK');
    await cluster.storageNodes[0].terminate();
    await inBothStores(async (raw, key) => expect((await raw.run('GET', key)) === value).toBe(true));
  }, 90_000);

  it('returns the state of every role through a gateway', async () => {
    for (const node of ['gateway-2', 'storage-2', 'coordinator-1']) {
      const url = `http://127.0.0.1:${cluster.gateways[0].ports.httpPort}/api/v1/cluster/nodes/${node}/state`;
      expect(await (await fetch(url)).json()).toMatchObject({ node });
    }
  });

  it('has needed no other permission and no larger message', () => {
    expect(rejections(cluster)).toEqual([]);
    expect(cluster.nats.log()).not.toContain('Violation');
  });

  it('shows frames to the operator, and not to the user of a service', () => {
    const frames = (user: string) =>
      spawnSync(process.execPath, ['dist/apps/cli/src/main.js', 'frames', 'own.*', '--count', '1'], {
        env: { HC_NATS_SERVERS: cluster.nats.url, HC_NATS_USER: user, HC_NATS_PASSWORD: passwordOf(user) },
        encoding: 'utf8',
      });
    expect(frames('operator')).toMatchObject({ status: 0, stdout: expect.stringContaining('subject=own.storage-') });
    expect(frames('gateway')).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('Violation') });
  }, 60_000);

  const inbox = (role: string, kind: string): string => `hc.hypercache.v1.in.${role}.x.${kind}.1`;
  const ofStorageNodes = [
    SUBJECTS.ownership('n'),
    SUBJECTS.replicate('n', 'm'),
    SUBJECTS.replicated('n', 'm'),
    SUBJECTS.moves('n'),
    SUBJECTS.replies('g', 'n.r'),
    SUBJECTS.changes('default', 0),
    SUBJECTS.epochReports,
    SUBJECTS.moveFinished,
    inbox('storage-node', 'suf'),
  ];
  const ofCoordinators = [SUBJECTS.raft(1), SUBJECTS.table, SUBJECTS.idLost('n'), inbox('gateway', 'ctl')];
  const ofGateways = [SUBJECTS.operations('n'), SUBJECTS.change, SUBJECTS.tools('n')];

  it.each([
    [
      'gateway',
      [...ofStorageNodes, ...ofCoordinators, inbox('storage-node', 'ctl'), `$JS.API.STREAM.DELETE.${STREAM}`],
    ],
    ['storage-node', [...ofCoordinators, ...ofGateways]],
    ['coordinator', [...ofStorageNodes, ...ofGateways]],
    ['operator', [...ofStorageNodes, ...ofCoordinators, ...ofGateways]],
  ])('denies the user %s the subjects of other roles', async (user, subjects) => {
    const client = await connectAs(user);
    const denied: string[] = [];
    void (async () => {
      for await (const status of client.status()) {
        if (status.type === 'error' && status.error instanceof errors.PermissionViolationError)
          denied.push(status.error.subject);
      }
    })();
    for (const subject of subjects) client.publish(subject);
    await client.flush();
    await eventually('all are denied', async () => expect(denied).toEqual(subjects));
  });

  it('does not let a gateway choose a forbidden subject for a storage node’s reply', async () => {
    (await connectAs('gateway')).publish(SUBJECTS.changesOf('storage-2'), '', {
      reply: SUBJECTS.ownership('storage-3'),
    });
    await until('the request is dropped', () =>
      rejections(cluster).some((line) => line.startsWith('storage-2: a message with a forbidden')),
    );
  });

  it('reports a process without a needed permission as not ready', async () => {
    const port = await freePort();
    const gateway = logIn(cluster.add('gateway', 'gateway-3', { HC_ADMIN_PORT: String(port) }), 'narrow');
    gateway.spawn();
    const denial = 'NATS denied a permission for hc.hypercache.v1.op.~probe';
    await until('the denial is logged', () => gateway.log().some(({ message }) => message === denial), 30_000);
    const response = await eventually('the admin port is open', () => fetch(`http://127.0.0.1:${port}/readyz`));
    expect(response.status).toBe(503);
    expect(await response.text()).toContain('NATS denies permission to publish to hc.hypercache.v1.op.~probe');
  }, 60_000);
});
