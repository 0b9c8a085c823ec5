// A local cluster loses the folders of all three coordinators, while it runs or while it is stopped.
import { join } from 'node:path';
import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';
import { describeStoppedCluster, FilledCluster, LIMIT_MS, outcome, WAIT_MS } from './lost-coordinators-rig.js';

fileNeeds('nats-server');

describe('a running cluster', () => {
  const cluster = new FilledCluster(3);
  beforeAll(() => cluster.start(), LIMIT_MS);
  afterAll(() => cluster.script.remove());

  it(
    'names the problem, allows a backup, and recovers a running cluster',
    async () => {
      expect(await cluster.recover('--yes')).toEqual(outcome(1, /have a quorum|still has its data/));
      await cluster.kill(cluster.coordinators);
      cluster.removeFolders();
      cluster.script.signal('SIGUSR2');
      await cluster.untilInfo(/coordinators:no-quorum.*coordinators_lost:.*hypercache backup/s);
      await eventually(
        'doctor names the problem',
        async () => expect(await cluster.admin('doctor')).toEqual(outcome(1, /lost their data.*hypercache recover/s)),
        WAIT_MS,
      );
      expect(await cluster.admin('backup', join(cluster.script.folder, 'backup'))).toEqual(outcome(0, '500'));
      await cluster.recoverWhenAllRun();
      await cluster.untilHealthy();
      await cluster.expectEverything();
    },
    LIMIT_MS,
  );
});

describeStoppedCluster(3);
