/** Checks what only a running server tells: the commands that its clients use, its settings and its users. */
import { fieldsOf, listOf, textOf, type Words } from '#libs/protocol/rdb';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { type Connection, counted } from '#libs/tools/client';
import { hasCommand } from '../replay/share.js';
import type { Findings } from './findings.js';

/** Judges the directives of a redis.conf, each a name and its words, as the start of a server does. */
export type DirectiveCheck = (directives: readonly (readonly string[])[]) => {
  readonly errors: readonly string[];
  readonly unknown: readonly string[];
};

/** They describe the source's place in its deployment. ACL LIST has the users of the file. */
const LOCAL_DIRECTIVES = ['port', 'bind', 'replicaof', 'slaveof', 'aclfile', 'include'];

/** Call it for each primary. */
export async function checkUsedCommands(node: Connection, findings: Findings): Promise<void> {
  const stats = await ask(node, ['INFO', 'commandstats'], findings);
  for (const [, name, calls] of textOf(stats ?? '').matchAll(/^cmdstat_([^:]+):calls=([1-9]\d*)/gm)) {
    if (hasCommand(name)) continue;
    const lack = `HyperCache lacks the command ${name.toUpperCase().replace('|', ' ')}`;
    if (await isAdministrative(node, name)) findings.note(`${lack}, which only operators and other servers use.`);
    else findings.tally(lack, 'call', undefined, Number(calls));
  }
}

export async function checkSettings(node: Connection, check: DirectiveCheck, findings: Findings): Promise<void> {
  const settings = fieldsOf((await ask(node, ['CONFIG', 'GET', '*'], findings)) ?? []);
  const users = listOf((await ask(node, ['ACL', 'LIST'], findings)) ?? []);
  const { errors, unknown } = check([
    ...[...settings].filter(([name]) => !LOCAL_DIRECTIVES.includes(name)).map(([name, value]) => [name, utf8(value)]),
    ...users.map((line) => utf8(line).split(' ')),
  ]);
  for (const error of errors) findings.problem(error);
  if (unknown.length > 0) findings.note(`HyperCache does not know these directives: ${unknown.toSorted().join(', ')}.`);
}

/** An import only warns if it may not list the libraries. INFO tells whether there are any. */
export async function checkHiddenLibraries(node: Connection, findings: Findings): Promise<void> {
  const reply = await node.reply(['FUNCTION', 'LIST']);
  if (!(reply instanceof RespError)) return;
  const memory = textOf((await ask(node, ['INFO', 'memory'], findings)) ?? '');
  const count = Number(/^number_of_libraries:(\d+)/m.exec(memory)?.[1] ?? 0);
  if (count === 0) return;
  const libraries = counted(count, 'function library', 'function libraries');
  findings.problem(`${libraries} would be left out; allow FUNCTION LIST, or pass --skip-functions`);
}

/** Hosted services and restricted users refuse some commands. */
async function ask(node: Connection, words: Words, findings: Findings): Promise<RespValue | undefined> {
  const reply = await node.reply(words);
  if (!(reply instanceof RespError)) return reply;
  return void findings.note(`${words.join(' ')} was not checked: ${reply.message}`);
}

async function isAdministrative(node: Connection, name: string): Promise<boolean> {
  const reply = await node.reply(['COMMAND', 'INFO', name]);
  const [info] = reply instanceof RespError ? [] : listOf(reply);
  return Array.isArray(info) && listOf(info[2]).map(textOf).includes('admin');
}

function utf8(value: RespValue): string {
  return Buffer.from(textOf(value ?? ''), 'latin1').toString();
}
