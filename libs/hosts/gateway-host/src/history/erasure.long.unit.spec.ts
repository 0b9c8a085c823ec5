import { COMPRESSED, LeakyCluster, MINUTE_MS } from './erasure.support.spec.js';

describe('an erasure with the default retention', () => {
  it('leaves the value in no file of three compressed replicas, of which one was down and one restarts', () => {
    const cluster = new LeakyCluster({ store: COMPRESSED });
    cluster.eraseWhileDown('s3');
    cluster.advance(12 * MINUTE_MS);
    cluster.stopStorage('s2');
    cluster.start('s2');
    expect(cluster.filesWith('u:leaked').filter((path) => path.endsWith('01.log'))).toHaveLength(3);
    cluster.expectErased();
  });
});
