// A local cluster loses the folders of all coordinators while it is stopped.
import { ClusterScript } from '../support/cluster-script.js';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually, until } from '../support/until.js';
import { FilledCluster, FLAGS, KEYS, LIMIT_MS, WAIT_MS } from './lost-coordinators-rig.js';

fileNeeds('nats-server');

const cluster = new FilledCluster();
beforeAll(() => cluster.start(), LIMIT_MS);
afterAll(() => cluster.script.remove());

it(
  'recovers a cluster that was stopped, which can then fail over',
  async () => {
    await cluster.script.stop('SIGTERM');
    cluster.removeFolders();
    cluster.script = new ClusterScript(cluster.script.folder);
    await cluster.script.run(FLAGS, /hypercache recover/);
    await cluster.recoverWhenAllRun();
    await until('the cluster is ready', () => /^Try: /m.test(cluster.script.output), WAIT_MS);
    await cluster.untilHealthy();
    await cluster.expectEverything();
    await cluster.kill(['storage-2']);
    await cluster.untilInfo(/cluster_state:ok.*down_nodes:storage-2/s);
    await cluster.expectEverything();
    await eventually(
      'writes succeed',
      async () => expect(await cluster.inStore('DEL', ...KEYS)).toEqual(expect.any(Number)),
      WAIT_MS,
    );
  },
  LIMIT_MS,
);
