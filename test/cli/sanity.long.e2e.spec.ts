// npm run sanity against a cluster that drains a node and loses its coordinator, and against standalone servers.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeCertificate } from '../support/certificates.js';
import { freePort } from '../support/free-port.js';
import { startStandalone } from '../support/hypercache.js';
import { eventually } from '../support/until.js';
import { withRaw } from '../client-cases/target.js';
import { fileNeeds } from '../support/prerequisites.js';
import { sanity, useSanityCluster } from './sanity-runs.js';

fileNeeds('nats-server', 'openssl');

describe('npm run sanity', () => {
  const { cluster, onCluster } = useSanityCluster();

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
    const unused = await freePort();
    const nobody = await sanity('--gateways', `127.0.0.1:${unused}`);
    expect(nobody).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(`^FAIL {2}gateways: 127\\.0\\.0\\.1:${unused}: `),
    });
    expect(await sanity('--gateways', 'nowhere')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('host:port'),
    });
    expect(await sanity('--help')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('It stops and starts nothing'),
    });
  });

  it('accepts a storage node that is fully drained', async () => {
    const ask = (...words: string[]): Promise<unknown> =>
      withRaw(cluster().gateways[0].ports.respPort, async (raw) => {
        await raw.run('AUTH', 'secret');
        return raw.run('CLUSTER', 'DRAIN', 'storage-2', ...words);
      });
    await ask();
    await eventually('the check passes', async () => expect((await onCluster()).code).toBe(0), 60_000);
    await ask('UNDO');
  });

  it('fails right after the only coordinator has died, and suggests a remedy', async () => {
    await cluster().coordinator.kill();
    const { code, stdout } = await onCluster();
    expect(code).toBe(1);
    expect(stdout).toMatch(/^FAIL {2}leader: .*no coordinator is reachable.*start coordinators/m);
    expect(stdout).toMatch(/^FAIL {2}services: .*sees 0 of 1 coordinators up/m);
    const later = await onCluster();
    expect(later.stdout).toMatch(/^FAIL {2}leader: .*hears nobody lead.*start coordinators/m);
  });
});

describe('npm run sanity against a standalone server', () => {
  it('passes every check, and leaves no key behind', async () => {
    const standalone = await startStandalone();
    try {
      const { respPort } = standalone.service.ports;
      const { code, stdout } = await sanity('--gateways', `127.0.0.1:${respPort}`, '--increments', '5');
      expect(stdout).not.toContain('FAIL');
      expect(stdout.match(/^PASS {2}/gm)).toHaveLength(8);
      expect(stdout).toContain('50 clients x 5 INCR = 250');
      expect(code).toBe(0);
      expect(await withRaw(respPort, (raw) => raw.run('DBSIZE'))).toBe(0);
    } finally {
      await standalone.stop();
    }
  });
});

describe('npm run sanity against a server with mutual TLS', () => {
  it('passes with a client certificate, and names a wrong flag or an unknown CA', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hc-sanity-'));
    const ca = makeCertificate(folder, 'ca');
    const { cert, key } = makeCertificate(folder, 'node', { issuer: ca });
    const files = { HC_TLS_RESP_CERT_FILE: cert, HC_TLS_RESP_KEY_FILE: key, HC_TLS_RESP_CA_FILE: ca.cert };
    const standalone = await startStandalone(files);
    try {
      const flags = ['--gateways', `127.0.0.1:${standalone.service.ports.respPort}`, '--increments', '5'];
      const [passed, untrusted, keyless] = await Promise.all([
        sanity(...flags, '--cacert', ca.cert, '--cert', cert, '--key', key),
        sanity(...flags, '--tls'),
        sanity(...flags, '--cert', cert),
      ]);
      expect(passed).toMatchObject({ code: 0, stdout: expect.stringContaining('50 clients x 5 INCR = 250') });
      expect(untrusted).toMatchObject({ code: 1, stdout: expect.stringMatching(/^FAIL {2}gateways: .*certificate/) });
      expect(keyless).toMatchObject({ code: 2, stderr: expect.stringContaining('--cert and --key') });
    } finally {
      await standalone.stop();
      rmSync(folder, { recursive: true });
    }
  });
});
