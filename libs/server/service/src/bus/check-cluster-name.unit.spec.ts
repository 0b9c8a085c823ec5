import { type ClusterTable, encodeClusterTable, FEATURE_LEVEL, settledPartition } from '#libs/control/cluster';
import { ManualNetwork } from '#libs/testing/test-ports';
import { subjectsOf } from '#libs/protocol/wire';
import { checkClusterName } from './check-cluster-name.js';

const TABLE: ClusterTable = {
  featureLevel: FEATURE_LEVEL,
  clusterId: 'id-1',
  clusterName: 't',
  hashSeed: 1,
  tableVersion: 1,
  partitions: [settledPartition(1, [])],
  nodes: [],
  stores: [],
  settings: [],
};

/** Runs the check for this cluster id. Coordinators reply with `answer`, or do not exist if it is undefined. */
async function ask(clusterId: string, answer: Uint8Array | undefined): Promise<void> {
  const network = new ManualNetwork();
  const coordinator = network.bus();
  if (answer !== undefined) {
    coordinator.subscribe(subjectsOf('t').tableRequest, ({ replyTo }) => {
      if (replyTo !== undefined) coordinator.publish(replyTo, answer);
    });
  }
  const asked = checkClusterName(network.bus(), 't', clusterId, 'c1');
  network.settle();
  network.time.advance(3000);
  return asked;
}

describe('the name of a cluster', () => {
  it('is refused to a second cluster, with the ids of both', async () => {
    await expect(ask('id-2', encodeClusterTable(TABLE))).rejects.toThrow(
      /another cluster with this name \(its id: id-1\), .* the id id-2: use another NATS or cluster\.name/,
    );
  });

  it.each(['', 'id-1'])('is refused beside an older cluster, with the configured id %j', async (clusterId) => {
    const table = encodeClusterTable({ ...TABLE, featureLevel: 3 });
    await expect(ask(clusterId, table)).rejects.toThrow(/feature level 3, so nothing was changed: .* stop all nodes/);
  });

  it('is free for a coordinator without a configured id', async () => {
    await expect(ask('', encodeClusterTable(TABLE))).resolves.toBeUndefined();
  });

  it.each([
    ['the cluster itself uses it', encodeClusterTable(TABLE)],
    ['no coordinator is running', undefined],
    ['there is no table yet', new Uint8Array(0)],
    ['the reply is malformed', new Uint8Array(20).fill(0xff)],
  ])('is free if %s', async (_, answer) => {
    await expect(ask('id-1', answer)).resolves.toBeUndefined();
  });
});
