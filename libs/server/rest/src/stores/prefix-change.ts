/** Changes a store's TOGETHER prefixes through STORE ALTER, which moves the keys. */
import { DEFAULT_STORE_NAME, isSamePlacement, togetherFaults } from '#libs/control/cluster';
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import { decodeReply, RespError } from '#libs/protocol/resp';
import { callerOf } from '../access/authorize.js';
import type { CommandRunner } from '../commands/command-runner.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import { failure } from '../problems/problem.js';
import { problemOfReply } from '../problems/reply-problem.js';
import { changesOf, type StoreUpdateBody } from './store-body.js';
import { refusedDefinition } from './store-fault-fields.js';
import type { PlanReply } from './store-schemas.js';

/** Whether the body is for {@link changePrefixes}. Throws a 400 if it misuses `dry_run`. */
export function changesPrefixes(commands: CommandRunner, name: string, body: StoreUpdateBody): boolean {
  const { together, ...others } = changesOf(body);
  if (together !== undefined && Object.keys(others).length === 0)
    return body.dry_run === true || !isSamePlacement(commands.store(name).together, together);
  if (body.dry_run === true) throw failure('INVALID_REQUEST', 'dry_run applies to together, without any other field');
  return false;
}

/** Resolves with the plan of a dry run. The gateway needs the user, because it checks the right to read all keys. */
export async function changePrefixes(
  commands: CommandRunner,
  name: string,
  body: StoreUpdateBody,
  request: RestRequest,
): Promise<PlanReply | undefined> {
  const together = body.together ?? [];
  const faults = togetherFaults(together);
  if (faults.length > 0) throw refusedDefinition(faults.join('; '));
  const words = [
    'STORE',
    'ALTER',
    commands.store(name).name,
    ...together.flatMap((prefix) => ['TOGETHER', utf8Bytes(prefix)]),
  ];
  if (together.length === 0) words.push('NOTOGETHER');
  if (body.dry_run === true) words.push('DRYRUN');
  if (body.force === true) words.push('FORCE');
  const caller = callerOf(request);
  const user = caller.user ?? (caller.isRestricted() ? 'default' : undefined);
  const target = { store: DEFAULT_STORE_NAME, database: 0, origin: contextOf(request).origin, user };
  const reply = await commands.execute(target, words, decodeReply);
  if (reply instanceof RespError)
    throw reply.code === 'ERR'
      ? failure('CONFLICT', reply.message.replace(/^ERR /, '').replace('add FORCE', 'set force'))
      : problemOfReply(reply);
  if (body.dry_run !== true) return undefined;
  const pairs = reply as readonly (readonly [Uint8Array, number])[];
  const { keys, bytes, pause_ms, ends_history, needs_force } = Object.fromEntries(
    pairs.map(([field, value]) => [utf8Text(field), value]),
  );
  return { keys, bytes, pause_ms, ends_history: ends_history === 1, needs_force: needs_force === 1 };
}
