// The configuration and the units of the guide for three hosts, and the cluster that they form.
import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runProgram } from '../support/programs.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { CLI, HOSTS, INSTALLED, KEYS, LIMIT_MS, threeHosts, UNITS, unitText } from './three-hosts.js';

fileNeeds('nats-server', 'openssl');

describe('three hosts with systemd', () => {
  const { folder, makeConfig, withClient, formCluster } = threeHosts();

  it(
    'get a valid configuration, with passwords that only the owner can read',
    async () => {
      expect(await runProgram([...CLI, 'config', 'check', 'config/hypercache.yaml'], folder)).toMatchObject({
        code: 0,
      });
      for (const unit of UNITS) expect(statSync(join(folder, 'config', `${unit}.env`)).mode & 0o777).toBe(0o600);
    },
    LIMIT_MS,
  );

  it.each([
    [['config', 'a', 'b', 'c'], 'config exists'],
    [['new', 'a', 'b'], 'three or five hosts'],
    [['new', 'a', 'b', '10.0.0.3'], 'is not a host name'],
    [['new', 'a.one', 'b', 'a.two'], 'two hosts have the short name a'],
  ])('get no configuration for %j', async (args, message) => {
    expect(await makeConfig(...args)).toMatchObject({ code: 2, output: expect.stringContaining(message) });
    expect(readdirSync(folder)).not.toContain('new');
  });

  describeWith(['systemd-analyze'], 'systemd', () => {
    it(
      'accepts the units',
      async () => {
        const files = UNITS.map((unit) => join(folder, `hypercache-${unit}.service`));
        // The check needs a program that exists.
        UNITS.forEach((unit, index) =>
          writeFileSync(files[index], unitText(unit).replace(INSTALLED, process.execPath)),
        );
        const { code, output } = await runProgram(['systemd-analyze', 'verify', ...files], folder);
        expect(output).not.toContain('hypercache');
        expect(code).toBe(0);
      },
      LIMIT_MS,
    );
  });

  it(
    'form a cluster that serves the same keys on each host',
    async () => {
      await formCluster();
      for (const host of HOSTS) expect(await withClient(host, (client) => client.mget(KEYS))).toEqual(KEYS);
    },
    3 * LIMIT_MS,
  );
});
