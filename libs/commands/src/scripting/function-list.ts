/** FUNCTION LIST [LIBRARYNAME pattern] [WITHCODE]: the libraries, ordered by name. The pattern ignores case. */
import type { TableLibrary } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import { globMatch, type ReplyWriter } from '#libs/protocol/resp';
import { argumentIs, argumentText } from '../arguments/request.js';
import { flagSet, writeData } from '../context/reply-data.js';
import { word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { ALL_STORES } from '../table/request-uses.js';
import { type RegistryContext, withRegistry } from './registry-commands.js';

export const functionList = defineGatewayCommand({
  id: 1044,
  name: 'function|list',
  arity: -2,
  flags: ['noscript'],
  uses: ALL_STORES,
  group: 'scripting',
  since: '7.0.0',
  summary: 'Returns the libraries and their functions.',
  complexity: 'O(N) where N is the number of functions.',
  arguments: [
    { name: 'library-name-pattern', type: 'string', token: 'LIBRARYNAME', optional: true },
    word('WITHCODE', { optional: true }),
  ],
  tips: ['nondeterministic_output_order'],
  run: withRegistry(run),
});

function run({ request, reply, services: { scripts } }: RegistryContext): void {
  let withCode = false;
  let pattern: Uint8Array | undefined;
  for (let i = 2; i < request.count; i++) {
    if (!withCode && argumentIs(request, i, 'withcode')) withCode = true;
    else if (pattern === undefined && argumentIs(request, i, 'libraryname')) {
      if (++i === request.count) return reply.error('ERR library name argument was not given');
      pattern = latin1Bytes(argumentText(request, i).toLowerCase());
    } else return reply.error(`ERR Unknown argument ${argumentText(request, i)}`);
  }
  const listed = scripts.libraries.filter(
    ({ name }) => pattern === undefined || globMatch(pattern, latin1Bytes(name.toLowerCase())),
  );
  reply.arrayHeader(listed.length);
  for (const library of listed) writeLibrary(reply, library, withCode);
}

function writeLibrary(reply: ReplyWriter, { name, functions, code }: TableLibrary, withCode: boolean): void {
  writeData(reply, {
    library_name: name,
    engine: 'LUA',
    functions: functions.map(({ name, description = null, flags }) => ({ name, description, flags: flagSet(flags) })),
    library_code: withCode ? code : undefined,
  });
}
