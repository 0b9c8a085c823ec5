// The routes of every shipped NATS cluster have their own pings, and the installed server accepts the files, whatever its version.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findNatsServer } from '../support/nats-server.js';
import { fileNeeds } from '../support/prerequisites.js';
import { readText, ROOT } from '../support/source-tree.js';

fileNeeds('nats-server');

const USERS = ['GATEWAY', 'STORAGE_NODE', 'COORDINATOR', 'OPERATOR', 'ROUTE'];
const env = {
  ...Object.fromEntries(USERS.map((user) => [`${user}_NATS_PASSWORD`, 'secret'])),
  NATS_SERVER_NAME: 'one',
  POD_NAME: 'one',
  NATS_ROUTES: '["nats://127.0.0.1:6222"]',
};
const mountedByOverlay = /infra\/nats\/[\w-]+\.conf(?=:\/etc\/nats\/hypercache\.conf)/.exec(
  readText('infra/docker-compose.nats3.yml'),
)?.[0];

it.each(['infra/nats/nats-cluster.conf', 'infra/helm/files/server.conf', String(mountedByOverlay)])(
  '%s gives up a silent route within seconds',
  (file) => {
    const text = readText(file).replaceAll(/^.*\{\{.*\n/gm, '');
    const block = /^cluster \{[^]*^\}/m.exec(text)?.[0] ?? '';
    expect(block).toMatch(/^ {2}ping_interval: "1s"\n {2}ping_max: 3$/m);
    const folder = mkdtempSync(join(tmpdir(), 'hc-routes-'));
    try {
      cpSync(join(ROOT, 'infra/nats'), folder, { recursive: true });
      writeFileSync(join(folder, 'checked.conf'), text);
      const { status, stderr } = spawnSync(findNatsServer(), ['-t', '-c', join(folder, 'checked.conf')], { env });
      expect([status, String(stderr)]).toEqual([0, expect.stringContaining('is valid')]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  },
);
