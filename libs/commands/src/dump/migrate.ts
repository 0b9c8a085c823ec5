/** MIGRATE: moves or copies keys to another server that has RESTORE. */
import { errorText } from '#libs/foundation/kernel';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentBytes, argumentIs, argumentText, type Request } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';
import type { KeyMigration } from '../context/key-migration.js';
import { KEY, oneOf, word } from '../table/argument-docs.js';
import { type KeyAccess, keyOrList } from '../table/command-row.js';
import { defineGatewayCommand } from '../table/define-command.js';

const KEY_INDEX = 3;
const FIRST_OPTION = 6;
const DEFAULT_TIMEOUT_MS = 1_000;
const MAX_TIMEOUT_MS = 3_600_000;
const ACCESS: readonly KeyAccess[] = ['RW', 'access', 'delete'];

export const migrate = defineGatewayCommand({
  id: 883,
  name: 'migrate',
  arity: -6,
  flags: ['write', 'movablekeys'],
  keys: keyOrList(KEY_INDEX, { keyword: 'KEYS', indexIn: (request) => readOptions(request).firstKey }),
  keyAccess: [ACCESS, [...ACCESS, 'incomplete']],
  keyAccessOf: () => ACCESS,
  uses: (_request, store) => [{ kind: 'entries', name: store }],
  categories: ['keyspace', 'dangerous'],
  tips: ['nondeterministic_output'],
  group: 'generic',
  since: '2.6.0',
  summary: 'Moves or copies keys to a Redis, Valkey or HyperCache server.',
  differences:
    'For a hash with field expiries, a stream with idempotent producers, and the streams that DUMP names, it asks the target for its version with `INFO`, and ' +
    'uses its encoding. Such a hash stays here if the target has no field expiry. ' +
    'It sends one key at a time, while other clients keep running. A key that changes meanwhile is ' +
    'sent again; one that keeps changing stays here, and the reply is `TRYAGAIN`. It has no TLS, and does not run in a ' +
    'transaction, in a script or through REST.',
  complexity: 'O(N) where N is the size of the values.',
  arguments: [
    { name: 'host', type: 'string' },
    { name: 'port', type: 'integer' },
    oneOf('key_or_empty_string', [KEY, { name: 'empty_string', type: 'pure-token', token: '""' }]),
    { name: 'destination-db', type: 'integer' },
    { name: 'timeout', type: 'integer' },
    word('COPY', { optional: true, since: '3.0.0' }),
    word('REPLACE', { optional: true, since: '3.0.0' }),
    oneOf(
      'authentication',
      [
        { name: 'password', type: 'string', token: 'AUTH', since: '4.0.7' },
        {
          name: 'username_password',
          type: 'block',
          token: 'AUTH2',
          since: '6.0.0',
          arguments: [
            { name: 'username', type: 'string' },
            { name: 'password', type: 'string' },
          ],
        },
      ],
      { optional: true },
    ),
    {
      name: 'keys',
      type: 'block',
      token: 'KEYS',
      since: '3.0.6',
      optional: true,
      arguments: [{ ...KEY, keySpec: 1, multiple: true }],
    },
  ],
  run,
});

interface Options {
  keepsKeys: boolean;
  replaces: boolean;
  loginIndexes: number[];
  /** The index after the word KEYS, or 0. */
  firstKey: number;
  isValid: boolean;
}

/** ACL rules and the handler find the keys with this one function. A password may itself be `KEYS`. */
function readOptions(request: Request): Options {
  const options: Options = { keepsKeys: false, replaces: false, loginIndexes: [], firstKey: 0, isValid: true };
  for (let i = FIRST_OPTION; i < request.count && options.isValid && options.firstKey === 0; i++) {
    if (argumentIs(request, i, 'copy')) options.keepsKeys = true;
    else if (argumentIs(request, i, 'replace')) options.replaces = true;
    else if (argumentIs(request, i, 'auth') && i + 1 < request.count) options.loginIndexes = [++i];
    else if (argumentIs(request, i, 'auth2') && i + 2 < request.count) options.loginIndexes = [++i, ++i];
    else if (argumentIs(request, i, 'keys')) options.firstKey = i + 1;
    else options.isValid = false;
  }
  return options;
}

function parse(request: Request): KeyMigration | string {
  const { keepsKeys, replaces, loginIndexes, firstKey, isValid } = readOptions(request);
  if (!isValid) return errorText('SYNTAX');
  if (firstKey > 0 && request.lengths[KEY_INDEX] > 0) {
    return 'ERR When using MIGRATE KEYS option, the key argument must be set to the empty string';
  }
  const database = integerArgument(request, 4);
  const timeoutMs = integerArgument(request, 5);
  if (database === undefined || timeoutMs === undefined) return errorText('NOT_AN_INTEGER');
  const [from, to] = firstKey > 0 ? [firstKey, request.count] : [KEY_INDEX, KEY_INDEX + 1];
  return {
    host: argumentText(request, 1),
    // As in Redis, an invalid port is reported as a failure to connect.
    port: integerArgument(request, 2) ?? -1,
    database,
    timeoutMs: timeoutMs > 0 ? Math.min(timeoutMs, MAX_TIMEOUT_MS) : DEFAULT_TIMEOUT_MS,
    keys: Array.from({ length: to - from }, (_, nth) => argumentBytes(request, from + nth)),
    keepsKeys,
    replaces,
    login: loginIndexes.map((index) => argumentBytes(request, index)),
  };
}

function run(context: GatewayContext<'keyMigrations'>): void {
  const migration = parse(context.request);
  if (typeof migration === 'string') return context.reply.error(migration);
  if (!context.hasConnection) return context.reply.error('ERR MIGRATE needs a RESP connection');
  context.proceed('store', function* (procedure) {
    const outcome = yield* context.services.keyMigrations.run(procedure, migration);
    return (reply) => (typeof outcome === 'string' ? reply.simple(outcome) : reply.error(outcome.error));
  });
}
