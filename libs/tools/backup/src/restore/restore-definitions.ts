/** Gives a target the stores, search indexes and users of a backup. */
import { INDEX_EXISTS, isSamePlacement, QUEUE_AT_RISK, type TableIndex, togetherCommand } from '#libs/control/cluster';
import { listOf, textOf } from '#libs/protocol/rdb';
import { RespError } from '#libs/protocol/resp';
import { type Connection, withSentence } from '#libs/tools/client';
import {
  changeableOptions,
  fixedOptions,
  listStores,
  prefixOptions,
  type Reporter,
  type StoreFields,
} from '#libs/tools/keys';
import { isRestoredInPlace } from './restore-settings.js';

/** Unlike `reset`, these add no flag to the user's line. */
const CLEARING_RULES = ['resetpass', 'resetkeys', 'resetchannels', 'allstores', '-@all', 'clearselectors'];

/** Leaves the store empty, with the wanted settings. */
export async function restoreStore(
  target: Connection,
  wanted: StoreFields,
  existing: StoreFields | undefined,
  reporter: Reporter,
): Promise<void> {
  const { name } = wanted;
  const options = [...changeableOptions(wanted), ...prefixOptions(wanted)];
  if (existing === undefined || !isRestoredInPlace(existing, wanted)) {
    if (existing !== undefined) await change(target, ['STORE', 'DROP', name, 'KEEPUSERS'], false);
    return change(target, ['STORE', 'CREATE', name, ...options, ...fixedOptions(wanted)], true).catch(
      (error: unknown) => {
        throw existing === undefined ? error : withSentence(error, `The previous store ${name} was already dropped.`);
      },
    );
  }
  const alter = (words: readonly string[]): Promise<unknown> =>
    target.call(['STORE', 'ALTER', name, ...words], undefined, `STORE ALTER ${name}`);
  // The backup's history or added replicas would prevent this later. Too many keys prevent it until the flush.
  const isPlaced = (await restorePrefixes(target, wanted, existing, reporter)) === undefined;
  if (existing.ttl_prefixes.length > 0) await alter(prefixOptions(existing, true));
  if (existing.durable === 1 && wanted.durable !== 1) options.push('DURABLE', 'no');
  options.push('REPLICAS', String(wanted.replicas));
  // The flush removes a job queue anyway. Earlier releases have no such check, and would refuse FORCE.
  await alter(options).catch((error: unknown) => {
    if (!String(error).includes(QUEUE_AT_RISK)) throw error;
    return alter([...options, 'FORCE']);
  });
  await target.call(['FLUSHALL'], { store: name, database: 0 });
  const refusal = isPlaced ? undefined : await restorePrefixes(target, wanted, existing, reporter);
  if (refusal !== undefined)
    reporter.warn(`The store ${name} keeps its prefixes. ${prefixCommand(wanted)} failed: ${refusal}`);
}

/** Returns the reason if the target refuses, as it does if the change would end a history. */
async function restorePrefixes(
  target: Connection,
  { name, together }: StoreFields,
  existing: StoreFields,
  reporter: Reporter,
): Promise<string | undefined> {
  if (isSamePlacement(together, existing.together)) return undefined;
  const words = together.length === 0 ? ['NOTOGETHER'] : together.flatMap((prefix) => ['TOGETHER', prefix]);
  const reply = await target.reply(['STORE', 'ALTER', name, ...words]);
  if (reply instanceof RespError) return reply.message;
  reporter.warn(`The store ${name} now has the prefixes of the backup. To undo that, run ${prefixCommand(existing)}`);
  return undefined;
}

function prefixCommand({ name, together }: StoreFields): string {
  return together.length === 0 ? `STORE ALTER ${name} NOTOGETHER` : togetherCommand(name, together);
}

/** {@link restoreStore} has left the store without indexes, so one exists only if its command was repeated. */
export async function restoreIndexes(target: Connection, { name: store, indexes = [] }: StoreFields): Promise<void> {
  for (const text of indexes) {
    const { name, aliases, definition } = JSON.parse(text) as TableIndex;
    for (const words of [
      ['FT.CREATE', name, ...definition],
      ...aliases.map((alias) => ['FT.ALIASUPDATE', alias, name]),
    ]) {
      const reply = await target.reply(
        words.map((word) => Buffer.from(word, 'latin1')),
        { store, database: 0 },
      );
      if (reply instanceof RespError && reply.message !== INDEX_EXISTS)
        throw target.failure(`${words[0]} ${name}: ${reply.message}`);
    }
  }
}

/** Creates or drops a store. After an unknown outcome, the repeated command fails although the change was made. */
async function change(target: Connection, words: readonly string[], shouldExist: boolean): Promise<void> {
  const reply = await target.reply(words);
  if (!(reply instanceof RespError)) return;
  // Release 0.8.0 has no KEEPUSERS, and always keeps them.
  if (words[3] === 'KEEPUSERS' && reply.message.includes('wrong number of arguments'))
    return change(target, words.slice(0, 3), shouldExist);
  // Nor has it NOTOGETHER for a new store, which gets no prefix there.
  if (reply.message.includes("unknown option 'NOTOGETHER'")) return change(target, words.slice(0, -1), shouldExist);
  if ((await listStores(target)).some(({ name }) => name === words[2]) === shouldExist) return;
  throw target.failure(`${words.slice(0, 3).join(' ')}: ${reply.message}`);
}

/**
 * Returns the lines of the users that the target has afterwards. An existing user is replaced only on request, because
 * a backup could otherwise remove the password of `default`.
 */
export async function restoreUsers(
  target: Connection,
  lines: readonly string[],
  replacesUsers: boolean,
  reporter: Reporter,
): Promise<string[]> {
  if (lines.length === 0) return [];
  const nameOf = (line: string): string => line.split(' ')[1];
  const existing = new Map(
    listOf(await target.call(['ACL', 'LIST'])).map((line) => [nameOf(textOf(line)), textOf(line)]),
  );
  const self = textOf(await target.call(['ACL', 'WHOAMI']));
  const restored: string[] = [];
  // The user of this connection comes last, because the change can take away its rights.
  for (const line of lines.toSorted((a, b) => Number(nameOf(a) === self) - Number(nameOf(b) === self))) {
    const [, name, ...rules] = line.split(' ');
    if (existing.has(name) && existing.get(name) !== line && !replacesUsers) {
      reporter.warn(`The user ${name} exists with other passwords or rules and was kept; --replace-users replaces it.`);
      continue;
    }
    // Only a server that has listed a rule for databases is known to accept one.
    const allDatabases = / (?:db=|resetdbs)/.test(existing.get(name) ?? '') ? ['alldbs'] : [];
    const words = [name, ...CLEARING_RULES, ...allDatabases, ...rules].map((word) => Buffer.from(word, 'latin1'));
    if (existing.get(name) !== line) await target.call(['ACL', 'SETUSER', ...words], undefined, `ACL SETUSER ${name}`);
    restored.push(line);
  }
  return restored;
}
