// The programs that tests run against: a real nats-server and real Redis clients. npm ships none of them, so they come from
// Debian's or Ubuntu's packages. The specs of a program that cannot be installed fail in CI, and are skipped elsewhere.
import { spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { excerpt, run } from './child.mjs';

const PACKAGE_OF_PROGRAM = {
  'nats-server': 'nats-server',
  'redis-server': 'redis-server',
  'redis-cli': 'redis-tools',
  'redis-benchmark': 'redis-tools',
  memcached: 'memcached',
  openssl: 'openssl',
  curl: 'curl',
};
/** `npm test` does not need these, and they are large. */
const PACKAGE_OF_LARGE_PROGRAM = {
  ...(process.env.CHROMIUM === undefined && { chromium: 'chromium' }),
  prometheus: 'prometheus',
  promtool: 'prometheus',
  amtool: 'prometheus-alertmanager',
  'prometheus-redis-exporter': 'prometheus-redis-exporter',
  sidekiq: 'ruby-sidekiq',
  php: 'php-cli',
  saslpasswd2: 'sasl2-bin',
  'systemd-analyze': 'systemd',
};
const importsInPython = (module) => ['/usr/bin/python3', '-c', `import ${module}`];
/** The libraries that the end-to-end specs need, each with a command that succeeds if it is installed. */
const PROBE_OF_PACKAGE = {
  'python3-redis': importsInPython('redis'),
  'python3-celery': importsInPython('celery'),
  'python3-rq': importsInPython('rq'),
  'python3-django': importsInPython('django'),
  'python3-django-redis': importsInPython('django_redis'),
  'php-redis': ['php', '--ri', 'redis'],
  'libsasl2-modules': ['dpkg', '--status', 'libsasl2-modules'],
};
/** Debian puts servers where the PATH of an ordinary user does not look. */
const SYSTEM_FOLDERS = ['/usr/sbin', '/usr/bin', '/usr/local/sbin', '/usr/local/bin'];
/** While this file forbids it, a package's service does not start: a redis-server on 6379 would be in the way. */
const SERVICE_POLICY = '/usr/sbin/policy-rc.d';

function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

function addSystemFolders() {
  const path = (process.env.PATH ?? '').split(delimiter);
  const missing = SYSTEM_FOLDERS.filter((folder) => !path.includes(folder) && existsSync(folder));
  process.env.PATH = [...path, ...missing].join(delimiter);
}

const missingPackages = (packageOfProgram) =>
  Object.entries(packageOfProgram)
    .filter(([program]) => !process.env.PATH.split(delimiter).some((folder) => isExecutable(join(folder, program))))
    .map(([, name]) => name);

const missingLibraries = () =>
  Object.entries(PROBE_OF_PACKAGE)
    .filter(([, [command, ...args]]) => spawnSync(command, args, { stdio: 'ignore' }).status !== 0)
    .map(([name]) => name);

function isDebianAsRoot() {
  if (process.getuid?.() !== 0 || !existsSync('/etc/os-release')) return false;
  return /^ID(_LIKE)?=.*\b(debian|ubuntu)\b/m.test(readFileSync('/etc/os-release', 'utf8'));
}

async function aptInstall(packages) {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  const ownPolicy = !existsSync(SERVICE_POLICY);
  if (ownPolicy) writeFileSync(SERVICE_POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  try {
    const updated = await run('apt-get', ['update'], { env });
    const installed = await run('apt-get', ['install', '-y', '--no-install-recommends', ...packages], { env });
    if (!installed.ok) throw new Error(excerpt(updated.ok ? installed.output : updated.output + installed.output));
  } finally {
    if (ownPolicy) rmSync(SERVICE_POLICY, { force: true });
  }
}

/**
 * Installs the programs and libraries that are missing, or prints the command that does.
 * @param {{ install: boolean, all: boolean }} options install: packages may be installed; all: also those that `npm test` does not need
 */
export async function ensureDebianTools(options) {
  addSystemFolders();
  const missing = missingPackages(PACKAGE_OF_PROGRAM);
  if (options.all) missing.push(...missingPackages(PACKAGE_OF_LARGE_PROGRAM), ...missingLibraries());
  if (missing.length === 0) return;
  const packages = [...new Set(missing)];
  const command = `apt-get install -y ${packages.join(' ')}`;
  if (!options.install || !isDebianAsRoot()) {
    console.error(`some tests need programs that are missing; on Debian or Ubuntu: sudo ${command}`);
    return;
  }
  console.error(`installing ${packages.join(', ')} (apt-get) ...`);
  await aptInstall(packages).catch((error) => console.error(`${command} failed:\n${error.message}`));
}
