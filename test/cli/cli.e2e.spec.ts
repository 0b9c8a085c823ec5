// The built `hypercache` command: its usage errors, and how it starts and stops a service.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODE_FLAGS, NODE_TUNABLES } from '#libs/server/launcher';
import { describeIfPermitted } from '../support/prerequisites.js';
import { runProgram, startProgram } from '../support/programs.js';
import { RawConnection } from '../support/raw-connection.js';
import { readText } from '../support/source-tree.js';
import { until } from '../support/until.js';
import { CLI, FREE_PORTS, LIMIT_MS, useBuiltCommand } from './built-command.js';

const { folder, run, start, listsFlagsOf } = useBuiltCommand();

describe('hypercache', () => {
  it.each(['--help', '--version', 'start --help', 'start --help-all', 'help'])(
    '%s ends quietly if its reader has closed the output',
    async (line) => {
      const child = spawn(process.execPath, [CLI, ...line.split(' ')], { cwd: folder() });
      child.stdout.destroy();
      let errors = '';
      child.stderr.on('data', (chunk) => (errors += chunk));
      const [status] = await once(child, 'close');
      expect({ status, errors }).toEqual({ status: 0, errors: '' });
    },
  );

  it('prints its version and its subcommands', () => {
    expect(run('--version')).toMatchObject({ status: 0, stdout: `${JSON.parse(readText('package.json')).version}\n` });
    const { status, stdout } = run('--help');
    expect(status).toBe(0);
    expect(stdout.match(/^ {2}[a-z][\w-]+/gm)?.map((name) => name.trim())).toEqual([
      'start',
      'gateway',
      'storage-node',
      'coordinator',
      'cluster',
      'sanity',
      'status',
      'doctor',
      'top',
      'nodes',
      'stores',
      'memory',
      'events',
      'drain',
      'failover',
      'config',
      'import',
      'export',
      'backup',
      'restore',
      'recover',
      'profile',
      'frames',
      'inspect',
      'help',
    ]);
  });

  listsFlagsOf(['start', 'standalone']);

  // A service parses its own flags, so these need a process. apps/cli/src/program.unit.spec.ts has the other commands.
  it('help start prints the same as start --help', () => {
    const { stdout } = run('start', '--help');
    expect(stdout).toContain('Usage: hypercache start');
    expect(run('help', 'start')).toMatchObject({ status: 0, stdout, stderr: '' });
  });

  it.each([
    [['start', '--bogus'], "hypercache: unknown option '--bogus'"],
    [['start', '--resp-port', 'x'], 'network.resp_port: "x" is not allowed'],
    [['cluster', '--password=hunter2'], "cluster: unknown option '--password';"],
  ])('rejects %j with exit code 2', (args, message) => {
    expect(run(...args)).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining(message) });
  });

  it('checks the default configuration file of the working directory', () => {
    const file = join(folder(), 'configs/hypercache.yaml');
    expect(run('config', 'check', file)).toMatchObject({ status: 1, stderr: expect.stringContaining(file) });
    expect(run('config', 'check')).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^defaults and environment: ok\n/),
    });
    const options = { cwd: folder(), encoding: 'utf8', env: { HC_RESP_PORT: 'x' } } as const;
    expect(spawnSync(process.execPath, [CLI, 'config', 'check'], options)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('(HC_RESP_PORT)'),
    });
    mkdirSync(join(folder(), 'configs'));
    writeFileSync(file, 'stores:\n  - {name: mine}\n');
    expect(run('config', 'check')).toMatchObject({ status: 0, stdout: expect.stringContaining('store mine:') });
  });
});

describe('hypercache start', () => {
  it(
    'runs from a redis.conf, rewrites it, and applies Redis flags to existing data',
    async () => {
      const file = join(folder(), 'redis.conf');
      writeFileSync(file, 'bind 127.0.0.1 -::1\nrequirepass "a b"\nmaxmemory 100mb\nmaxmemory-policy allkeys-lru\n');
      const session = async (flags: string[], ...commands: string[]) => {
        const { child, closed, respPort } = await start('redis.conf', ...flags);
        const client = await RawConnection.open(respPort);
        expect(await client.run('PING')).toContain('NOAUTH');
        await client.run('AUTH', 'a b');
        const replies = [];
        for (const command of commands) replies.push(await client.run(...command.split(' ')));
        client.close();
        child.kill('SIGINT');
        await closed;
        return replies;
      };
      const limits = 'CONFIG GET maxmemory maxmemory-policy';
      const first = await session([], limits, 'SET k v', 'CONFIG SET maxmemory 8m', 'CONFIG REWRITE');
      expect(first).toEqual([['maxmemory', '104857600', 'maxmemory-policy', 'allkeys-lru'], 'OK', 'OK', 'OK']);
      expect(readFileSync(file, 'utf8')).toContain('\nmaxmemory 8000000\n');
      const second = await session(['--maxmemory', '9m', '--maxmemory-policy', 'allkeys-random'], limits, 'GET k');
      expect(second).toEqual([['maxmemory', '9000000', 'maxmemory-policy', 'allkeys-random'], 'v']);
    },
    LIMIT_MS,
  );

  it(
    'detaches with daemonize, keeps its pid file and its log file, and reports a failed start',
    async () => {
      writeFileSync(join(folder(), 'redis.conf'), 'daemonize yes\r\npidfile a.pid\r\nlogfile a.log\r\ndir data\r\n');
      const [pidFile, logFile] = ['a.pid', 'a.log'].map((name) => join(folder(), 'data', name));
      const command = [process.execPath, CLI, 'start', 'redis.conf', ...FREE_PORTS];
      const started = await runProgram(command, folder());
      const pid = Number(readFileSync(pidFile, 'utf8'));
      try {
        expect(started).toMatchObject({ code: 0, stdout: expect.stringContaining(`as process ${pid}\n`) });
        expect(readFileSync(logFile, 'utf8')).toContain('"message":"ready"');
        expect(readFileSync(logFile, 'utf8')).toContain('Ready to accept connections');
        const client = await RawConnection.open(Number(/redis-cli -p (\d+)/.exec(started.stdout)?.[1]));
        expect(await client.run('INFO', 'server')).toContain(`process_id:${pid}\r`);
        client.close();
        const piped = ['sh', '-c', 'cat redis.conf | "$@"', 'sh', process.execPath, CLI, 'start', '-', ...FREE_PORTS];
        const second = await runProgram(piped, folder());
        expect(second).toMatchObject({ code: 1, output: expect.stringMatching(/^hypercache: .* in use/) });
        expect(readFileSync(pidFile, 'utf8')).toBe(`${pid}\n`);
        renameSync(logFile, `${logFile}.1`);
      } finally {
        process.kill(pid);
      }
      await until('the pid file is removed', () => !existsSync(pidFile), LIMIT_MS);
      expect(readFileSync(logFile, 'utf8')).toContain('"message":"stopped"');
    },
    LIMIT_MS,
  );

  it(
    'stays in the foreground under systemd, notifies it, and only warns of files that it cannot write',
    async () => {
      writeFileSync(join(folder(), 'systemd-notify'), '#!/bin/sh\necho "$@" >new && mv new notified\n', {
        mode: 0o755,
      });
      const flags = '--daemonize yes --supervised systemd --pidfile none/a.pid --logfile none/a.log'.split(' ');
      const env = { PATH: `${folder()}:${process.env['PATH']}`, NOTIFY_SOCKET: join(folder(), 'notify.sock') };
      const server = startProgram([process.execPath, CLI, 'start', ...flags, ...FREE_PORTS], folder(), env);
      await until('systemd is notified', () => existsSync(join(folder(), 'notified')), LIMIT_MS);
      expect(readFileSync(join(folder(), 'notified'), 'utf8')).toBe('--ready\n');
      expect(await server.stop('SIGTERM')).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/daemonize: is ignored.*logfile: .*ENOENT.*pidfile: .*ENOENT.*"stopped"/s),
      });
    },
    LIMIT_MS,
  );

  describeIfPermitted({ name: 'Linux', isPresent: process.platform === 'linux' }, 'on Linux', () => {
    it(
      'starts under a limit on virtual memory, where the bare service says what to do',
      async () => {
        // This leaves addresses for one WebAssembly module, but not for two.
        const limited = ['sh', '-c', 'ulimit -v 14000000 && exec "$@"', 'sh', process.execPath];
        const bare = await runProgram(
          [...limited, join(CLI, '../../../standalone/src/main.js'), ...FREE_PORTS],
          folder(),
        );
        expect(bare).toMatchObject({
          code: 1,
          output: expect.stringMatching(/^hypercache: cannot load .*ulimit -v.*\n$/),
        });
        const server = startProgram([...limited, CLI, 'start', ...FREE_PORTS], folder());
        await until('the server is ready', () => server.output().includes('Ready to accept'), LIMIT_MS);
        expect(await server.stop('SIGTERM')).toMatchObject({ code: 0 });
      },
      LIMIT_MS,
    );
  });

  it(
    'tunes the service as npm start does, ignores SIGHUP, and stops it gracefully on SIGINT',
    async () => {
      const tunables = NODE_TUNABLES.GLIBC_TUNABLES;
      expect(JSON.parse(readText('package.json')).scripts.start).toContain(
        `${tunables}} exec node ${NODE_FLAGS.join(' ')} `,
      );
      for (const file of ['package.json', 'Dockerfile'])
        expect(readText(file)).toContain(NODE_TUNABLES.GLIBCXX_TUNABLES);
      const { child, servicePid, respPort, closed, output } = await start();
      if (process.platform === 'linux') {
        const read = (file: string) => readFileSync(`/proc/${servicePid}/${file}`, 'utf8').split('\0');
        expect(read('cmdline')).toEqual(expect.arrayContaining([...NODE_FLAGS]));
        expect(read('environ')).toContain(`GLIBCXX_TUNABLES=${NODE_TUNABLES.GLIBCXX_TUNABLES}`);
        // Some versions of glibc split the value in place.
        expect(read('environ').join(':')).toContain(`GLIBC_TUNABLES=${tunables}`);
      }
      for (const pid of [child.pid, servicePid]) process.kill(pid, 'SIGHUP');
      const client = await RawConnection.open(respPort);
      expect(await client.run('PING')).toBe('PONG');
      client.close();
      child.kill('SIGINT');
      expect(await closed).toEqual([0, null]);
      expect(output()).toContain('"message":"stopped"');
    },
    LIMIT_MS,
  );
});
