// A command that needs all storage nodes, while one of them is in a long turn.
import { setTimeout as sleep } from 'node:timers/promises';
import { fileNeeds } from '../support/prerequisites.js';
import { BusyCluster, LIMIT_MS } from './busy-cluster.js';

fileNeeds('nats-server');

describe('with a busy storage node', () => {
  const rig = new BusyCluster();
  beforeAll(() => rig.start(), LIMIT_MS);
  afterAll(() => rig.stop());

  it(
    'FLUSHALL waits beyond the request timeout',
    async () => {
      const { end } = await rig.beginTurn();
      const [flushed] = await Promise.all([rig.ask('FLUSHALL'), sleep(3_000).then(end)]);
      expect([flushed, await rig.ask('DBSIZE')]).toEqual(['OK', 0]);
    },
    LIMIT_MS,
  );
});
