// scale.sh and upgrade.sh with a fake of docker that records its arguments. Each service has one healthy container.
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../support/hypercache.js';
import { runProgram } from '../support/programs.js';
import { ROOT } from '../support/source-tree.js';

const DOCKER = String.raw`#!/bin/sh
echo "$*" >>calls
for last; do :; done
case "$*" in
  'compose ps -q') echo gateway ;;
  'compose config') printf 'services:\n  nats:\n    environment:\n      GATEWAY_NATS_PASSWORD: p1\n' ;;
  inspect*config_files*) echo docker-compose.yml ;;
  inspect*Config.Env*) printf 'GOGC=800\n%s\n' "$NATS_ENV" ;;
  inspect*Health*) echo "1/$last" ;;
  inspect*) echo "$last" ;;
  ps*status=running*) echo gateway gateway ;;
  ps*service=*) echo "$*" | sed 's/.*service=\([^ ]*\).*/1 \1/' ;;
  ps*) printf '%s\n' nats coordinator-1 storage-node gateway ;;
  exec*healthcheck.sh) [ ! -f starting ] || { rm starting; exec bash infra/docker/healthcheck.sh; } ;;
  exec*HC_NODE_ID*) echo storage-1 ;;
esac
`;

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
  cpSync(join(ROOT, 'infra/docker'), join(folder, 'infra/docker'), { recursive: true });
  writeFileSync(join(folder, 'docker'), DOCKER, { mode: 0o755 });
  writeFileSync(join(folder, 'calls'), '');
});
afterEach(() => rmSync(folder, { recursive: true }));

/** While the file `starting` exists, the next health check is the real one. Nothing can listen on its port. */
async function run(command: string, natsEnvironment = '') {
  const env = { PATH: `${folder}:${process.env['PATH']}`, NATS_ENV: natsEnvironment, HC_ADMIN_PORT: '0' };
  const result = await runProgram(['sh', ...`infra/docker/${command}`.split(' ')], folder, env);
  return { ...result, calls: readFileSync(join(folder, 'calls'), 'utf8') };
}

describe('upgrade.sh', () => {
  it('updates the roles in order', async () => {
    const { output } = await run('upgrade.sh', 'GATEWAY_NATS_PASSWORD=p1');
    expect(output).toMatch(/nats\n.*coordinator-1\n.*storage-node\n.*gateway\nAll containers are up to date/);
  });

  it.each([
    ['another password', 'GATEWAY_NATS_PASSWORD=p12'],
    ['no logins', ''],
  ])('replaces nothing if NATS runs with %s', async (_, natsEnvironment) => {
    const { code, output, calls } = await run('upgrade.sh', natsEnvironment);
    expect(output).toContain('GATEWAY_NATS_PASSWORD has changed');
    expect(code).toBe(1);
    expect(calls).not.toMatch(/^(compose up|stop|rm) /m);
    expect(output + calls).not.toContain('p1');
  });
});

describe('scale.sh', () => {
  it('shows no error while a new node is starting', async () => {
    writeFileSync(join(folder, 'starting'), '');
    expect(await run('scale.sh 2')).toMatchObject({
      code: 0,
      output: expect.stringMatching(/^waiting for storage-node: the service is not listening yet\n2 storage nodes are/),
    });
  });

  it('passes on the options for a gateway with TLS', async () => {
    const options = '--url https://127.0.0.1:8080 --cacert /tls/ca.crt --sni cache.example';
    expect(await run(`scale.sh 1 ${options}`)).toMatchObject({ code: 0, calls: expect.stringContaining(options) });
  });
});
