// npm run sanity, the operators' cluster check, against a small cluster that loses a storage node.
import { eventually, until } from '../support/until.js';
import { withRaw } from '../client-cases/target.js';
import { fileNeeds } from '../support/prerequisites.js';
import { useSanityCluster } from './sanity-runs.js';

fileNeeds('nats-server');

describe('npm run sanity', () => {
  const { cluster, onCluster } = useSanityCluster();

  it('passes every check on a healthy cluster, and leaves no key behind', async () => {
    const { code, stdout } = await onCluster();
    expect(stdout).not.toContain('FAIL');
    expect(stdout.match(/^PASS {2}/gm)).toHaveLength(8);
    expect(stdout).toContain('10 clients x 50 INCR = 500');
    expect(code).toBe(0);
    const left = await withRaw(cluster().gateways[0].ports.respPort, async (raw) => {
      await raw.run('AUTH', 'secret');
      return raw.run('DBSIZE');
    });
    expect(left).toBe(0);
  });

  it('fails if a storage node is down, and names it', async () => {
    await cluster().storageNodes[1].kill();
    const isDown = () =>
      cluster()
        .coordinator.log()
        .some(({ message }) => message === 'a member is down');
    await until('the coordinator has noticed', isDown);
    await eventually(
      'the check sees it',
      async () => {
        const { code, stdout } = await onCluster();
        expect(code).toBe(1);
        expect(stdout).toMatch(/^FAIL {2}services: .*storage-2 is down/m);
      },
      60_000,
    );
  });
});
