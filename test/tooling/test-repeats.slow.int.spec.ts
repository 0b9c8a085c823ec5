// The test script in a small repository, with end-to-end specs that fail the first time and would pass the second time.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileResults } from '../../scripts/lib/test-results.mjs';
import { temporaryFolder } from '../support/hypercache.js';
import { ROOT } from '../support/source-tree.js';

const LIMIT_MS = 180_000;
const COPIED = ['.swcrc', 'jest.config.js', 'package.json', 'package-lock.json', 'scripts', 'test/support'];
/** A service that reports that it is ready, and exits on SIGCONT. */
const SERVICE = `process.on('SIGCONT', () => process.exit(1));
  (await import('node:fs')).writeFileSync(process.env.HC_READY_FILE + '.new', '{}');
  (await import('node:fs')).renameSync(process.env.HC_READY_FILE + '.new', process.env.HC_READY_FILE);
  setTimeout(() => undefined, ${LIMIT_MS});`;
const CRASH = `const service = await new ServiceProcess('gateway', 'crashing-' + process.pid, process.cwd(), {}).start();
  service.signal('SIGCONT');
  await until('the exit', () => !service.running);
  await service.kill();`;
const LOST = "expect(null).toBe('written')";
const LATE = "await untilReady('a start', () => false, 1)";
/** Expects a reply and a message from a server that sends only `bytes`. */
const replyOf = (
  bytes,
) => `const server = createServer((socket) => socket.once('data', () => socket.write(${JSON.stringify(bytes)})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const raw = await RawConnection.open(server.address().port);
  raw.send('SUBSCRIBE', 'channel');
  if (${bytes !== ''}) await once(raw.socket, 'data');
  try { await raw.reply(20); await raw.reply(20); } finally { raw.close(); server.close(); }`;

/** The body of a test, and its timeout. */
const DEADLINES = {
  'run-limit': ["throw new Error('ERR the transaction ran longer than transactions.max_run_ms; nothing was changed')"],
  'no-reply': [replyOf('')],
  'timeout-reply': ["expect('-TIMEOUT no answer').toBe('OK')"],
  start: [LATE],
  timeout: ['await new Promise(() => undefined)', 20],
};
const FAULTS = {
  'lost-write': [LOST],
  'polled-assertion': [`await eventually('the value', async () => ${LOST}, 1)`],
  'polled-condition': ["await until('the value', () => false, 1)"],
  'timeout-in-assertion': [
    `await eventually('the value', async () => ${LOST}, 0).finally(() => new Promise(() => undefined))`,
    200,
  ],
  'timeout-in-condition': ["await until('the value', () => new Promise(() => undefined))", 20],
  'deadline-in-finally': [`try { ${LOST} } finally { ${LATE} }`],
  'deadline-after-promise': [
    `try { await expect(Promise.resolve(null)).resolves.toBe('written') } finally { ${LATE} }`,
  ],
  'lost-message': [replyOf('+OK\r\n')],
  'short-reply': [replyOf('*2\r\n:1\r\n')],
  'loss-beside-timeout': ["expect(['-TIMEOUT no answer', null]).toEqual(['written', 'written'])"],
  'quoted-deadline': ["expect('DeadlineError: late').toBe('OK')"],
  'unnoticed-crash': [CRASH],
  'crash-and-deadline': [CRASH + LATE],
};

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
  for (const path of COPIED) {
    cpSync(join(ROOT, path), join(folder, path), {
      recursive: true,
      filter: (file) => !file.endsWith('/node_modules'),
    });
  }
  for (const path of ['libs', 'node_modules']) symlinkSync(join(ROOT, path), join(folder, path));
  mkdirSync(join(folder, 'dist/apps/gateway/src'), { recursive: true });
  writeFileSync(join(folder, 'dist/apps/gateway/src/main.js'), SERVICE);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function runFailingOnce(specs) {
  for (const [name, [body, timeoutMs]] of Object.entries(specs)) {
    writeFileSync(
      join(folder, `test/${name}.smoke.e2e.spec.ts`),
      `import { existsSync, writeFileSync } from 'node:fs';
      import { once } from 'node:events';
      import { createServer } from 'node:net';
      import { RawConnection } from './support/raw-connection.js';
      import { ServiceProcess } from './support/service-process.js';
      import { eventually, until, untilReady } from './support/until.js';
      const hasRun = existsSync('${name}.ran');
      writeFileSync('${name}.ran', '');
      it('fails once', async () => { if (!hasRun) { ${body} } }, ${timeoutMs});`,
    );
  }
  const args = ['scripts/test.mjs', '--only', 'e2e', '--no-install'];
  return spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
}

it(
  'repeats the specs that missed a deadline, and names the slowest',
  () => {
    const { status, stdout } = runFailingOnce(DEADLINES);
    for (const name of Object.keys(DEADLINES)) expect(stdout).toContain(`flaky: test/${name}.`);
    expect(stdout).toMatch(/^slowest: test\/\S+ \(\d+ s elapsed, \d+ s of CPU\)$/m);
    expect(status).toBe(0);
  },
  LIMIT_MS,
);

it(
  'fails the run for a lost write or a crash, also if a deadline follows',
  () => {
    const { status, stdout } = runFailingOnce(FAULTS);
    expect(stdout).not.toContain('again, alone');
    expect(status).toBe(1);
    // One fault prevents all repeats, so each is also judged alone.
    const { testResults } = JSON.parse(readFileSync(join(folder, '.cache/jest-results.json'), 'utf8'));
    const paths = Object.keys(FAULTS).map((name) => `${name}.smoke.e2e.spec.ts`);
    const reported = testResults.map((file) => ({ ...file, name: join(ROOT, basename(file.name)) }));
    const message = expect.stringMatching(/written|the value|"OK"|no more bytes|a server crashed/);
    expect(fileResults(paths, reported)).toMatchObject(
      paths.map((path) => ({ path, failed: 1, isLate: false, message })),
    );
  },
  LIMIT_MS,
);
