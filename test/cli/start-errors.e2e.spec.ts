// A service that cannot start prints the reason in one line on stderr, exits with code 1, and leaves nothing running.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../support/free-port.js';
import { startNatsServer } from '../support/nats-server.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { useFailingServices } from './failing-services.js';

fileNeeds('nats-server');

const { folder, service, runToEnd, namesTakenPorts, showsHelpOf, givesUpWithoutNats } = useFailingServices();

describe('a service that cannot start', () => {
  namesTakenPorts('resp_port');

  it('reports each invalid setting in its file with the path, the value and the allowed values', async () => {
    const file = join(folder(), 'wrong.yaml');
    writeFileSync(file, 'cluster:\n  weight: 0\nnetwork:\n  resp_prot: 6379\nlimits:\n  max_value_bytes: 3tb\n');
    const { code, lines } = await runToEnd('storage-node', {}, ['--config', file]);
    expect(code).toBe(1);
    expect(lines).toHaveLength(3);
    expect(lines.join('\n')).toMatch(/cluster\.weight: 0 is not allowed: use an integer from 1 to 64 \(.*wrong\.yaml/);
    expect(lines.join('\n')).toMatch(/network\.resp_prot: .*resp_port/);
    expect(lines.join('\n')).toMatch(/limits\.max_value_bytes: "3tb" is not allowed: use a size from 1kb to 512mb/);
  });

  it('shows the location of a YAML syntax error', async () => {
    const file = join(folder(), 'broken.yaml');
    writeFileSync(file, 'cluster:\n  name: "open\n');
    const { code, lines } = await runToEnd('gateway', {}, ['--config', file]);
    expect(code).toBe(1);
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatch(/^hypercache: .*broken\.yaml:3:1: Missing closing "quote/);
  });

  it('names an unknown flag, and suggests the intended one', async () => {
    const { code, lines } = await runToEnd('gateway', {}, ['--resp-prot', '1']);
    expect(code).toBe(1);
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatch(/--resp-prot.*--resp-port/);
  });

  it('names a damaged coordinator file, and suggests a remedy', async () => {
    mkdirSync(join(folder(), 'damaged', 'coordinator'), { recursive: true });
    writeFileSync(join(folder(), 'damaged', 'coordinator', 'identity.bin'), 'no identity');
    const { code, lines } = await runToEnd('standalone', {}, ['--data-dir', join(folder(), 'damaged')]);
    expect(code).toBe(1);
    expect(lines).toEqual([
      expect.stringMatching(/^hypercache: coordinator\/identity\.bin is damaged: .* CLUSTER FORGET standalone-1-co /),
    ]);
  });

  showsHelpOf('standalone');
});

describe('without a nats-server', () => {
  givesUpWithoutNats('storage-node');

  it('a coordinator waits, and continues when the server starts', async () => {
    const port = await freePort();
    const coordinator = service('coordinator', { NATS_URL: `nats://127.0.0.1:${port}` });
    coordinator.spawn();
    await until('it has logged that it is waiting', () => hasLoggedWaiting(coordinator));
    const nats = await startNatsServer({ port });
    try {
      await coordinator.whenReady();
      expect(await coordinator.terminate()).toEqual({ code: 0, signal: null });
    } finally {
      await nats.stop();
    }
  });

  it('a coordinator that has lost the server exits after its last reconnect attempt', async () => {
    const nats = await startNatsServer();
    const coordinator = service('coordinator', { NATS_URL: nats.url, HC_NATS_MAX_RECONNECT_ATTEMPTS: '1' });
    coordinator.spawn();
    try {
      await coordinator.whenReady();
    } finally {
      await nats.stop();
    }
    expect(await coordinator.whenExited()).toEqual({ code: 1, signal: null });
    expect(coordinator.log().at(-1)?.message).toMatch(
      /^ending: the (?:control|data) connection to NATS is closed for good/,
    );
  });

  it('SIGTERM stops a gateway that is still waiting', async () => {
    const gateway = service('gateway', { NATS_URL: `nats://127.0.0.1:${await freePort()}` });
    gateway.spawn();
    await until('it has logged that it is waiting', () => hasLoggedWaiting(gateway));
    const { signal } = await gateway.terminate();
    expect(signal).toBeNull();
    expect(gateway.stdout + gateway.stderr).not.toMatch(/within \d+ ms/);
  });
});

const hasLoggedWaiting = (waiting: ServiceProcess): boolean =>
  waiting.log().some(({ message }) => message === 'NATS: unreachable');
