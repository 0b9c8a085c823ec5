/** Checks the user's rights before a restore deletes anything. */
import { textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import type { Connection } from '#libs/tools/client';
import type { StoreFields } from '#libs/tools/keys';
import type { Manifest } from '../file/backup-file.js';
import { isRestoredInPlace } from './restore-settings.js';

/** The commands that write most keys. Their arguments are placeholders, so only a denial of the command itself counts. */
const KEY_COMMANDS = ['SET key value', 'RESTORE key 0 payload'];
const COMMAND_DENIAL = 'no permissions to run';

export async function checkRights(target: Connection, existing: readonly StoreFields[], plan: Manifest): Promise<void> {
  const user = textOf(await target.call(['ACL', 'WHOAMI']));
  for (const command of [...definitionCommands(existing, plan), ...KEY_COMMANDS]) {
    const words = ['ACL', 'DRYRUN', Buffer.from(user, 'latin1'), ...command.split(' ')];
    const verdict = textOf(await target.call(words, undefined, 'cannot check the rights of the user'));
    const isDenied = KEY_COMMANDS.includes(command) ? verdict.includes(COMMAND_DENIAL) : verdict !== 'OK';
    if (isDenied) throw target.failure(`the user lacks a right that the restore needs: ${verdict}`);
  }
}

/** False also if the user may not ask, because {@link checkRights} would then fail. */
export async function mayAlterStore(target: Connection, name: string): Promise<boolean> {
  const user = Buffer.from(textOf(await target.call(['ACL', 'WHOAMI'])), 'latin1');
  const verdict = await target.reply(['ACL', 'DRYRUN', user, 'STORE', 'ALTER', name, 'TTL', '0']);
  return !(verdict instanceof RespError) && textOf(verdict) === 'OK';
}

function* definitionCommands(existing: readonly StoreFields[], plan: Manifest): Generator<string> {
  for (const wanted of plan.stores) {
    const { name } = wanted;
    const found = existing.find((store) => store.name === name);
    if (found === undefined) yield `STORE CREATE ${name}`;
    else if (isRestoredInPlace(found, wanted)) yield* [`STORE ALTER ${name} TTL 0`, 'FLUSHALL'];
    else yield* [`STORE DROP ${name}`, `STORE CREATE ${name}`];
  }
  if (plan.stores.some(({ indexes }) => indexes !== undefined))
    yield* ['FT.CREATE name SCHEMA field TAG', 'FT.ALIASUPDATE alias name'];
  if (plan.libraries.length > 0) yield* ['FUNCTION FLUSH', 'FUNCTION LOAD code'];
  if (plan.users.length > 0) yield* ['ACL LIST', 'ACL SETUSER name'];
}
