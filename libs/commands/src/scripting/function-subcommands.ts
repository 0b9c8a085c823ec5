/** FUNCTION and its subcommands that load, delete and count libraries. */
import { argumentBytes, argumentIs, argumentText } from '../arguments/request.js';
import { writeData } from '../context/reply-data.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineContainerCommand, defineGatewayCommand } from '../table/define-command.js';
import { ALL_STORES } from '../table/request-uses.js';
import { defineHelpCommand } from '../table/define-help-command.js';
import {
  changeRegistry,
  failFunctionSyntax,
  hasValidFlushMode,
  killRunning,
  loadLibraries,
  type RegistryContext,
  withRegistry,
} from './registry-commands.js';

const SHARED = { group: 'scripting', since: '7.0.0' } as const;

export const functionContainer = defineContainerCommand({
  ...SHARED,
  id: 1040,
  name: 'function',
  flags: [],
  summary: 'A container for the commands about function libraries.',
  complexity: 'Depends on the subcommand.',
});

export const functionLoad = defineGatewayCommand({
  ...SHARED,
  id: 1041,
  name: 'function|load',
  arity: -3,
  flags: ['write', 'denyoom', 'noscript'],
  uses: ALL_STORES,
  summary: 'Stores a library of functions for every gateway, and returns its name.',
  complexity: 'O(N) where N is the size of all libraries.',
  differences: 'All libraries together can have at most 256 KiB.',
  arguments: [word('REPLACE', { optional: true }), { name: 'function-code', type: 'string' }],
  run: withRegistry(load),
});

export const functionDelete = defineGatewayCommand({
  ...SHARED,
  id: 1042,
  name: 'function|delete',
  arity: 3,
  flags: ['write', 'noscript'],
  uses: ALL_STORES,
  summary: 'Deletes a library and its functions.',
  complexity: 'O(N) where N is the size of all libraries.',
  arguments: [{ name: 'library-name', type: 'string' }],
  run: withRegistry((context) =>
    changeRegistry(context, { type: 'DeleteLibrary', name: argumentText(context.request, 2) }),
  ),
});

export const functionFlush = defineGatewayCommand({
  ...SHARED,
  id: 1043,
  name: 'function|flush',
  arity: -2,
  flags: ['write', 'noscript'],
  uses: ALL_STORES,
  summary: 'Deletes all libraries.',
  complexity: 'O(N) where N is the number of libraries.',
  arguments: [oneOf('async', [word('ASYNC'), word('SYNC')], { optional: true })],
  run: withRegistry((context) => {
    if (context.request.count > 3) return failFunctionSyntax(context);
    if (!hasValidFlushMode(context)) return context.reply.error('ERR FUNCTION FLUSH only supports SYNC|ASYNC option');
    changeRegistry(context, { type: 'LoadLibraries', libraries: [], policy: 'flush' });
  }),
});

export const functionStats = defineGatewayCommand({
  ...SHARED,
  id: 1045,
  name: 'function|stats',
  arity: 2,
  flags: ['noscript', 'allow_busy'],
  uses: ALL_STORES,
  summary: 'Returns the number of libraries and functions.',
  complexity: 'O(N) where N is the number of libraries.',
  differences: '`running_script` is always nil.',
  tips: ['nondeterministic_output'],
  run: withRegistry(stats),
});

export const functionKill = defineGatewayCommand({
  ...SHARED,
  id: 1046,
  name: 'function|kill',
  arity: 2,
  flags: ['noscript', 'allow_busy'],
  uses: ALL_STORES,
  summary: 'Stops the functions that have been running for long.',
  complexity: 'O(1)',
  differences:
    'Also stops a function that has written, and discards its changes. A gateway or standalone server reads no commands while it runs Lua itself.',
  run: (context: RegistryContext) => killRunning(context, 'function'),
});

export const functionHelp = defineHelpCommand({ ...SHARED, id: 1049, container: 'function' }, [
  'DELETE <library>',
  '    Delete a library and its functions.',
  'DUMP',
  '    Return all libraries as a payload for RESTORE.',
  'FLUSH [ASYNC|SYNC]',
  '    Delete all libraries.',
  'KILL',
  '    Stop the functions that have been running for long, and discard their changes.',
  'LIST [LIBRARYNAME <pattern>] [WITHCODE]',
  '    Return the libraries and their functions.',
  'LOAD [REPLACE] <code>',
  '    Store a library for every gateway, and return its name.',
  'RESTORE <payload> [FLUSH|APPEND|REPLACE]',
  '    Load the libraries of a payload. The default, APPEND, fails if one of them exists.',
  'STATS',
  '    Return the number of libraries and functions.',
]);

function load(context: RegistryContext): void {
  const { request, reply } = context;
  const last = request.count - 1;
  for (let i = 2; i < last; i++) {
    if (!argumentIs(request, i, 'replace')) return reply.error(`ERR Unknown option given: ${argumentText(request, i)}`);
  }
  const policy = last > 2 ? 'replace' : 'append';
  loadLibraries(context, [argumentBytes(request, last)], policy, (later, [{ name }]) => later.bulkText(name));
}

function stats({ reply, services }: RegistryContext): void {
  const { libraries } = services.scripts;
  const functionCount = libraries.reduce((count, { functions }) => count + functions.length, 0);
  const lua = { libraries_count: libraries.length, functions_count: functionCount };
  writeData(reply, { running_script: null, engines: { LUA: lua } });
}
