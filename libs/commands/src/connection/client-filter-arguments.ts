/** Parses the filters of CLIENT LIST and CLIENT KILL. Where Redis and Valkey give different errors, these are Redis's. */
import { errorText } from '#libs/foundation/kernel';
import { databaseArgument, isDatabaseError } from '../arguments/database-argument.js';
import { integerArgument } from '../arguments/number-arguments.js';
import { argumentText, quotedText, type Request } from '../arguments/request.js';
import type { ClientSession } from '../context/client-session.js';
import type { GatewayContext } from '../context/gateway-context.js';
import type { ClientFilter } from '../context/remote-clients.js';
import { oneOf, word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';
import { CLIENT_TESTS, matchesClient, NOT } from './client-filter.js';

export interface ParsedFilter extends ClientFilter {
  readonly skipsSelf: boolean;
}

const SYNTAX = errorText('SYNTAX');
const INVALID_ID = { list: 'ERR Invalid client ID', kill: 'ERR client-id should be greater than 0' } as const;
const CLIENT_TYPE = /^(?:normal|master|primary|replica|slave|pubsub)$/i;
/** The flags that Valkey knows. Some are never set here. */
const FLAGS = /^[OSMPxbtRBdcuAUreTIiEN]*$/;
/** The conditions travel to the other gateways in one bus message. */
const MAX_CONDITION_BYTES = 64 * 1024;
const NEVER_NEGATED = new Set(['maxage', 'idle']);

const option = (name: string, type: ArgumentDoc['type'] = 'string'): ArgumentDoc => ({
  name,
  type,
  token: name.toUpperCase(),
  optional: true,
});
const NEGATABLE_ARGUMENTS: readonly ArgumentDoc[] = [
  { ...option('id', 'block'), arguments: [{ name: 'client-id', type: 'integer', multiple: true }] },
  oneOf('type', [word('NORMAL'), word('MASTER'), word('REPLICA'), word('PUBSUB')], { token: 'TYPE', optional: true }),
  ...['user', 'addr', 'laddr', 'ip', 'name', 'lib-name', 'lib-ver', 'flags', 'capa'].map((name) => option(name)),
  option('db', 'integer'),
];

export const FILTER_ARGUMENTS: readonly ArgumentDoc[] = [
  ...NEGATABLE_ARGUMENTS,
  option('maxage', 'integer'),
  option('idle', 'integer'),
  oneOf('skipme', [word('YES'), word('NO')], { token: 'SKIPME', optional: true }),
  ...NEGATABLE_ARGUMENTS.map((doc) => ({ ...doc, name: NOT + doc.name, token: (NOT + doc.name).toUpperCase() })),
];

/** Returns the text of an error if the filter is invalid. Of a repeated option, the last counts. */
export function filterArguments(context: GatewayContext, command: 'list' | 'kill'): ParsedFilter | string {
  const { request } = context;
  const conditions = new Map<string, string>();
  let ids: Set<number> | undefined;
  let skipsSelf = command === 'kill';
  for (let at = 2; at < request.count;) {
    const name = optionAt(request, at++);
    if (name === undefined || at === request.count) return SYNTAX;
    if (name === 'id' || name === 'not-id') {
      const listed = idArguments(request, at);
      at += listed.length;
      const endsBadly = command === 'list' && at < request.count && optionAt(request, at) === undefined;
      const hasInvalid = command === 'kill' && listed.some((id) => id < 1);
      if (listed.length === 0 || endsBadly || hasInvalid) return INVALID_ID[command];
      if (name === 'id') ids = new Set(listed);
      else conditions.set(name, listed.join(' '));
      continue;
    }
    // Unlike in Redis, CLIENT KILL returns 0 for an unknown user.
    const error = command === 'kill' && name === 'user' ? undefined : valueError(context, name, at);
    if (error !== undefined) return error;
    const value = argumentText(request, at++);
    if (name === 'skipme') skipsSelf = value.toLowerCase() === 'yes';
    else conditions.set(name, name.endsWith('type') ? value.toLowerCase() : value);
  }
  const bytes = [...conditions.values()].reduce((sum, value) => sum + value.length, 0);
  return bytes > MAX_CONDITION_BYTES
    ? `ERR the filters exceed ${MAX_CONDITION_BYTES} bytes`
    : { ids, conditions, skipsSelf };
}

/** Returns this gateway's clients that match. */
export function matchingClients(context: GatewayContext, filter: ParsedFilter): ClientSession[] {
  const { session: self, nowMs } = context;
  return [...context.clients()].filter(
    (session) => !(filter.skipsSelf && session.id === self.id) && matchesClient(session, filter, nowMs),
  );
}

function optionAt(request: Request, index: number): string | undefined {
  const name = quotedText(request, index).toLowerCase();
  if (name === 'skipme' || CLIENT_TESTS.has(name)) return name;
  const negated = name.startsWith(NOT) ? name.slice(NOT.length) : '';
  return CLIENT_TESTS.has(negated) && !NEVER_NEGATED.has(negated) ? name : undefined;
}

function idArguments(request: Request, first: number): number[] {
  const ids: number[] = [];
  for (let at = first; at < request.count; at++) {
    const id = integerArgument(request, at);
    if (id === undefined) break;
    ids.push(id);
  }
  return ids;
}

function valueError(context: GatewayContext, name: string, index: number): string | undefined {
  const { request } = context;
  const value = quotedText(request, index);
  const isNegated = name.startsWith(NOT);
  const token = name.toUpperCase();
  switch (isNegated ? name.slice(NOT.length) : name) {
    case 'skipme':
      return /^(?:yes|no)$/i.test(value) ? undefined : SYNTAX;
    case 'type':
      return CLIENT_TYPE.test(value) ? undefined : `ERR Unknown client type '${value}'`;
    case 'user': {
      const user = argumentText(request, index);
      return context.users().some((known) => known.name === user) ? undefined : `ERR No such user '${value}'`;
    }
    case 'flags':
      return FLAGS.test(value)
        ? undefined
        : `ERR Unknown flags found in the ${isNegated ? token : 'provided'} filter: ${value}`;
    case 'capa':
      return /^r*$/.test(value)
        ? undefined
        : `ERR Unknown capa found in the ${isNegated ? token : 'provided'} filter: ${value}`;
    case 'db':
      if (integerArgument(request, index) === undefined) return `ERR ${token} is not an integer or out of range`;
      return isDatabaseError(databaseArgument(request, index, context.settings.databases()))
        ? `ERR ${token} number should be between 0 and ${context.settings.databases() - 1}`
        : undefined;
    case 'maxage':
    case 'idle': {
      const seconds = integerArgument(request, index);
      if (seconds === undefined) return `ERR ${name} is not an integer or out of range`;
      return seconds > 0 ? undefined : `ERR ${name} should be greater than 0`;
    }
    default:
      return undefined;
  }
}
