/** FUNCTION DUMP and FUNCTION RESTORE, which exchange libraries in the payload format of Redis. */
import { CLUSTER_LIMITS, LIBRARY_POLICIES } from '#libs/control/cluster';
import { latin1Bytes } from '#libs/foundation/kernel';
import { decodeFunctions, encodeFunctions, RdbError, type RdbFault } from '#libs/protocol/rdb';
import { argumentBytes, argumentIs } from '../arguments/request.js';
import { oneOf, word } from '../table/argument-docs.js';
import { defineGatewayCommand } from '../table/define-command.js';
import { ALL_STORES } from '../table/request-uses.js';
import { failFunctionSyntax, loadLibraries, type RegistryContext, withRegistry } from './registry-commands.js';

const SHARED = {
  group: 'scripting',
  since: '7.0.0',
  complexity: 'O(N) where N is the size of all libraries.',
} as const;

const { maxLibraries, maxLibrariesBytes } = CLUSTER_LIMITS;
const PAYLOAD_ERRORS: Readonly<Record<RdbFault, string>> = {
  footer: 'ERR DUMP payload version or checksum are wrong',
  corrupt: 'ERR can not read data type',
  unsupported: 'ERR given type is not a function',
  limit: `ERR A payload can have at most ${maxLibraries} libraries with ${maxLibrariesBytes} bytes together`,
};

export const functionDump = defineGatewayCommand({
  ...SHARED,
  id: 1047,
  name: 'function|dump',
  arity: 2,
  flags: ['noscript'],
  uses: ALL_STORES,
  summary: 'Returns all libraries as a payload that FUNCTION RESTORE accepts, here or in Redis.',
  run: withRegistry(({ reply, services: { scripts } }) =>
    reply.bulk(encodeFunctions(scripts.libraries.map(({ code }) => latin1Bytes(code)))),
  ),
});

export const functionRestore = defineGatewayCommand({
  ...SHARED,
  id: 1048,
  name: 'function|restore',
  arity: -3,
  flags: ['write', 'denyoom', 'noscript'],
  uses: ALL_STORES,
  summary: 'Loads all libraries of a payload from FUNCTION DUMP, or none of them.',
  arguments: [
    { name: 'serialized-value', type: 'string' },
    oneOf('policy', [word('FLUSH'), word('APPEND'), word('REPLACE')], { optional: true }),
  ],
  run: withRegistry(restore),
});

function restore(context: RegistryContext): void {
  const { request, reply } = context;
  if (request.count > 4) return failFunctionSyntax(context);
  const policy = request.count === 3 ? 'append' : LIBRARY_POLICIES.find((each) => argumentIs(request, 3, each));
  if (policy === undefined) {
    return reply.error('ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.');
  }
  const sources = sourcesOf(argumentBytes(request, 2));
  if (typeof sources === 'string') return reply.error(sources);
  loadLibraries(context, sources, policy, (later) => later.ok());
}

function sourcesOf(payload: Uint8Array): readonly Uint8Array[] | string {
  try {
    return decodeFunctions(payload, { maxElements: maxLibraries, maxBytes: maxLibrariesBytes });
  } catch (error) {
    if (!(error instanceof RdbError)) throw error;
    return PAYLOAD_ERRORS[error.fault];
  }
}
