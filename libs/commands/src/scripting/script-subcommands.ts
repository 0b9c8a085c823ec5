/** SCRIPT and its subcommands, which manage the cached scripts of all gateways. */
import { waitFor } from '#libs/foundation/kernel';
import { argumentBytes, argumentIs, argumentText } from '../arguments/request.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineContainerCommand, defineGatewayCommand } from '../table/define-command.js';
import { ALL_STORES } from '../table/request-uses.js';
import { defineHelpCommand } from '../table/define-help-command.js';
import {
  changeRegistry,
  hasValidFlushMode,
  killRunning,
  type RegistryContext,
  withRegistry,
} from './registry-commands.js';

const SHARED = { group: 'scripting', since: '2.6.0' } as const;
const SHA_CHARS = 40;

export const script = defineContainerCommand({
  ...SHARED,
  id: 1030,
  name: 'script',
  flags: [],
  summary: 'A container for the commands about cached scripts.',
  complexity: 'Depends on the subcommand.',
});

export const scriptLoad = defineGatewayCommand({
  ...SHARED,
  id: 1031,
  name: 'script|load',
  arity: 3,
  flags: ['noscript', 'stale'],
  summary: 'Caches a script at every gateway without running it, and returns its SHA1.',
  complexity: 'O(N) where N is the length of the script.',
  differences: 'The cache is bounded, so a loaded script can be evicted.',
  arguments: [{ name: 'script', type: 'string' }],
  run: withRegistry(load),
});

export const scriptExists = defineGatewayCommand({
  ...SHARED,
  id: 1032,
  name: 'script|exists',
  arity: -3,
  flags: ['noscript'],
  summary: 'Returns for each SHA1 whether any gateway has cached the script.',
  complexity: 'O(N) where N is the number of scripts.',
  arguments: [{ name: 'sha1', type: 'string', multiple: true }],
  run: withRegistry(exists),
});

export const scriptShow = defineGatewayCommand({
  ...SHARED,
  id: 1315,
  name: 'script|show',
  since: '8.0.0',
  arity: 3,
  flags: ['noscript', 'stale'],
  summary: 'Returns the source of a script that any gateway has cached. This is a command of Valkey.',
  complexity: 'O(N) where N is the length of the script.',
  arguments: [{ name: 'sha1', type: 'string' }],
  run: withRegistry(show),
});

export const scriptFlush = defineGatewayCommand({
  ...SHARED,
  id: 1033,
  name: 'script|flush',
  arity: -2,
  flags: ['noscript'],
  uses: ALL_STORES,
  summary: 'Removes the cached scripts of every gateway.',
  complexity: 'O(N) where N is the number of scripts.',
  arguments: [oneOf('async', [word('ASYNC'), word('SYNC')], { optional: true, since: '6.2.0' })],
  run: withRegistry((context) => {
    if (hasValidFlushMode(context)) changeRegistry(context, { type: 'FlushScripts' });
    else context.reply.error('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
  }),
});

export const scriptKill = defineGatewayCommand({
  ...SHARED,
  id: 1034,
  name: 'script|kill',
  arity: 2,
  flags: ['noscript', 'allow_busy'],
  uses: ALL_STORES,
  summary: 'Stops the scripts that have been running for long.',
  complexity: 'O(1)',
  differences:
    'Also stops a script that has written, and discards its changes. A gateway or standalone server reads no commands while it runs Lua itself.',
  run: (context: RegistryContext) => killRunning(context, 'script'),
});

export const scriptDebug = defineGatewayCommand({
  ...SHARED,
  id: 1035,
  name: 'script|debug',
  since: '3.2.0',
  arity: 3,
  flags: ['noscript'],
  summary: 'Accepts the mode NO.',
  complexity: 'O(1)',
  differences: 'There is no Lua debugger, so YES and SYNC are refused.',
  arguments: [oneOf('mode', [word('YES'), word('SYNC'), word('NO')])],
  run: ({ request, reply }) => {
    if (argumentIs(request, 2, 'no')) return reply.ok();
    const isMode = argumentIs(request, 2, 'yes') || argumentIs(request, 2, 'sync');
    reply.error(isMode ? 'ERR The Lua debugger is not supported' : 'ERR Use SCRIPT DEBUG YES/SYNC/NO');
  },
});

export const scriptHelp = defineHelpCommand({ id: 1036, container: 'script', group: 'scripting', since: '5.0.0' }, [
  'DEBUG NO',
  '    Do nothing. The Lua debugger is not supported.',
  'EXISTS <sha1> [<sha1> ...]',
  '    Return for each SHA1 whether the script is cached.',
  'FLUSH [ASYNC|SYNC]',
  '    Remove the cached scripts of every gateway.',
  'KILL',
  '    Stop the scripts that have been running for long, and discard their changes.',
  'LOAD <script>',
  '    Cache a script without running it, and return its SHA1.',
  'SHOW <sha1>',
  '    Return the source of a cached script.',
]);

function load(context: RegistryContext): void {
  const { request } = context;
  const { scripts } = context.services;
  const { ownStore } = context.session;
  const source = argumentBytes(request, 2);
  context.proceed('server', function* () {
    const loaded = yield* waitFor<{ readonly sha: string } | string>((done) => scripts.load(source, ownStore, done));
    return (reply) => (typeof loaded === 'string' ? reply.error(loaded) : reply.bulkText(loaded.sha));
  });
}

function show(context: RegistryContext): void {
  const { request } = context;
  const { scripts } = context.services;
  const { ownStore } = context.session;
  const sha = request.lengths[2] === SHA_CHARS ? argumentText(request, 2).toLowerCase() : undefined;
  context.proceed('server', function* () {
    const source = yield* waitFor<Uint8Array | undefined>((done) =>
      sha === undefined ? done(undefined) : scripts.sourceOf(sha, ownStore, done),
    );
    return (reply) => (source === undefined ? reply.error('NOSCRIPT No matching script.') : reply.bulk(source));
  });
}

function exists(context: RegistryContext): void {
  const { request } = context;
  const { scripts } = context.services;
  const { ownStore } = context.session;
  const shas = Array.from({ length: request.count - 2 }, (_, i) =>
    request.lengths[i + 2] === SHA_CHARS ? argumentText(request, i + 2).toLowerCase() : '',
  );
  context.proceed('server', function* () {
    const found = yield* waitFor<readonly boolean[]>((done) => scripts.exist(shas, done));
    const callable = new Set(shas.filter((_, i) => found[i]));
    for (const sha of ownStore === undefined ? [] : callable)
      if (!(yield* waitFor<boolean>((done) => scripts.mayCall(sha, ownStore, done)))) callable.delete(sha);
    return (reply) => {
      reply.arrayHeader(found.length);
      for (const sha of shas) reply.integer(Number(callable.has(sha)));
    };
  });
}
