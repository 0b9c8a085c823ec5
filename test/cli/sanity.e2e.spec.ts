// npm run sanity, the operators' cluster check, against a small cluster that loses a storage node.
import { eventually } from '../support/until.js';
import { withRaw } from '../client-cases/target.js';
import { fileNeeds } from '../support/prerequisites.js';
import { sanity, useSanityCluster } from './sanity-runs.js';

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

  it('finds the other gateways from one', async () => {
    const [first, ...others] = cluster().gateways.map(({ ports }) => `127.0.0.1:${ports.respPort}`);
    const { code, stdout } = await sanity('--gateways', first, '--password', 'secret', '--increments', '5');
    for (const address of others) expect(stdout).toMatch(new RegExp(`^PASS {2}gateways: .*${address}.* answer$`, 'm'));
    expect(stdout).toContain('2000 keys read at 3 gateways');
    expect(code).toBe(0);
  });

  it('names a wrong password, address or flag', async () => {
    const [{ ports }] = cluster().gateways;
    const address = `127.0.0.1:${ports.respPort}`;
    const wrongPassword = await sanity('--gateways', address, '--password', 'guess');
    expect(wrongPassword).toMatchObject({ code: 1, stdout: expect.stringMatching(/^FAIL {2}gateways: .*WRONGPASS/) });
    const nobody = await sanity('--gateways', '127.0.0.1:1');
    expect(nobody).toMatchObject({ code: 1, stdout: expect.stringMatching(/^FAIL {2}gateways: 127\.0\.0\.1:1: /) });
    expect(await sanity('--gateways', 'nowhere')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('host:port'),
    });
    expect(await sanity('--help')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('It stops and starts nothing'),
    });
  });

  it('fails if a storage node is down, and names it', async () => {
    await cluster().storageNodes[1].kill();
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
