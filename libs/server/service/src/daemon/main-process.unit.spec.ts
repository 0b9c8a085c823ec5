import { isMainProcess, readAncestors, type Ancestor } from './main-process.js';

const LAUNCHER = 'node /usr/bin/hypercache start redis.conf ';
const CLI = { HYPERCACHE_COMMAND: 'hypercache start' };
const NPX = { ...CLI, npm_lifecycle_event: 'npx' };

/** The last command is that of process 1. */
const chain = (...commands: string[]): Ancestor[] =>
  commands.map((command, i) => ({ pid: commands.length - i, command }));

it.each<[string, boolean, Ancestor[], Record<string, string>]>([
  ['the command of a container', true, [], {}],
  ['the child of an init', true, chain('/sbin/docker-init -- node main.js '), {}],
  ['the launcher as process 1', true, chain(LAUNCHER), CLI],
  ['a command in shell form', true, chain(LAUNCHER, '/bin/sh -c hypercache start redis.conf 2>&1 '), CLI],
  ['npx under an init', true, chain(LAUNCHER, 'sh -c hypercache start ', 'npm exec hypercache', 'tini -- npx '), NPX],
  ['npm start', true, chain('npm start'), { npm_lifecycle_event: 'start' }],
  [
    'a hook of npm test',
    false,
    chain(LAUNCHER, 'sh -c hypercache start ', 'npm test'),
    { ...CLI, npm_lifecycle_event: 'pretest' },
  ],
  ['a start script as process 1', false, chain(LAUNCHER, '/bin/bash ./entrypoint.sh '), CLI],
  ['a list of commands', false, chain(LAUNCHER, 'sh -c hypercache start && npm test '), CLI],
  ['docker exec', false, [{ pid: 40, command: LAUNCHER }], CLI],
  ['a systemd service', true, chain(LAUNCHER, '/sbin/init '), { ...CLI, INVOCATION_ID: 'a' }],
  ['a service that systemd waits for', true, chain('bash start.sh '), { NOTIFY_SOCKET: '/run/notify' }],
  ['a forking service', false, chain(LAUNCHER, '/sbin/init '), { ...CLI, INVOCATION_ID: 'a', PIDFILE: '/run/a.pid' }],
  ['a notifying service with a pid file', true, chain('/sbin/init '), { NOTIFY_SOCKET: '/n', PIDFILE: '/run/a.pid' }],
  ['a container with that variable', true, chain(LAUNCHER), { ...CLI, PIDFILE: '/run/a.pid' }],
  ['a job of a service', false, [{ pid: 9, command: 'bash step.sh ', invocationId: 'a' }], { INVOCATION_ID: 'a' }],
])('%s is a main process: %s', (_, expected, ancestors, env) =>
  expect(isMainProcess(ancestors.length === 0 ? 1 : 50, ancestors, env)).toBe(expected),
);

it('lists the parent first', () => expect(readAncestors()[0].pid).toBe(process.ppid));
