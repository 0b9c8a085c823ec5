// Starts services that cannot start, and has the cases that run for several ports or roles.
import { rmSync } from 'node:fs';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { freePort } from '../support/free-port.js';
import { ensureBuilt, temporaryFolder } from '../support/hypercache.js';
import { ServiceProcess, type Exit, type Role } from '../support/service-process.js';

interface Ended extends Exit {
  readonly stdout: string;
  readonly lines: readonly string[];
}

/** Call this at the top level of a spec file. */
export function useFailingServices() {
  let folder: string;
  let taken: Server;
  let takenPort: number;
  const started: ServiceProcess[] = [];

  beforeAll(async () => {
    ensureBuilt();
    folder = temporaryFolder();
    taken = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve));
    takenPort = (taken.address() as AddressInfo).port;
  });
  afterAll(async () => {
    await Promise.all(started.map((service) => service.kill()));
    taken.close();
    rmSync(folder, { recursive: true, force: true });
  });

  function service(role: Role, environment: Record<string, string>, args: readonly string[] = []): ServiceProcess {
    const made = new ServiceProcess(role, `${role}-1`, folder, environment, args);
    started.push(made);
    return made;
  }

  async function runToEnd(
    role: Role,
    environment: Record<string, string>,
    args: readonly string[] = [],
  ): Promise<Ended> {
    const ended = service(role, environment, args);
    ended.spawn();
    const exit = await ended.whenExited();
    return { ...exit, stdout: ended.stdout, lines: ended.stderr.trimEnd().split('\n') };
  }

  function namesTakenPorts(...settings: string[]): void {
    it.each(settings)('names the %s that is in use', async (setting) => {
      const { code, lines } = await runToEnd('standalone', { [`HC_${setting.toUpperCase()}`]: String(takenPort) });
      expect(code).toBe(1);
      expect(lines).toEqual([
        `hypercache: network.${setting}: port ${takenPort} is in use on 127.0.0.1; stop the program that has it, or choose ` +
          `another port with HC_${setting.toUpperCase()} or --${setting.replace('_', '-')}`,
      ]);
    });
  }

  function showsHelpOf(...roles: Role[]): void {
    it.each(roles)('shows the help of %s', async (role) => {
      const { code, stdout, lines } = await runToEnd(role, {}, ['--help-all']);
      expect({ code, lines }).toEqual({ code: 0, lines: [''] });
      expect(stdout).toContain('--node-id');
      expect(stdout).toContain('--config');
    });
  }

  function givesUpWithoutNats(...roles: Role[]): void {
    it.each(roles)('a %s gives up after its timeout, with one line', async (role) => {
      const url = `nats://127.0.0.1:${await freePort()}`;
      const { code, lines } = await runToEnd(role, { NATS_URL: url, HC_NATS_STARTUP_TIMEOUT_MS: '300' });
      expect(code).toBe(1);
      expect(lines).toHaveLength(1);
      expect(lines[0]).toContain(url);
    });
  }

  return { folder: () => folder, service, runToEnd, namesTakenPorts, showsHelpOf, givesUpWithoutNats };
}
