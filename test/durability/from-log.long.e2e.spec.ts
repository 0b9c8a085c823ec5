import { fileNeeds } from '../support/prerequisites.js';
import { eventually } from '../support/until.js';
import { timed } from './backup-rig.js';
import { expectKeysBack } from './from-log-case.js';

fileNeeds('nats-server');

timed('the log brings back the keys after FLUSHALL', () => expectKeysBack({ isFlush: true }));

timed('the logs of five nodes bring back the keys after a failover', () =>
  expectKeysBack({
    storageNodes: 5,
    async before(cluster, client) {
      await cluster.storageNodes[0].kill();
      await eventually('every partition is served again', () => client.dbsize(), 60_000);
      // Only the remaining owners have these changes.
      for (let i = 0; i < 3_000; i += 10) await client.append(`user:${i}`, ' after the failover');
    },
  }),
);
