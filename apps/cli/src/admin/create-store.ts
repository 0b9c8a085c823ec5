/** `hypercache stores create`: creates a store and, for a team, a user that is confined to it. */
import { randomBytes } from 'node:crypto';
import { confiningStore, NO_RIGHTS, passwordHash, type UserRules, withRule } from '#libs/control/cluster';
import { listOf, textOf } from '#libs/protocol/rdb';
import { NO_CLUSTER_SUPPORT } from '#libs/tools/client';
import type { AdminContext } from './admin-context.js';
import { AdminError, EXIT_CODES, failureOf, isTransient, unlessRefused } from './failures.js';
import type { Gateway } from './gateway-session.js';

export interface NewStore {
  readonly store: string;
  /** The options of STORE CREATE. */
  readonly options: readonly string[];
  readonly user: string | undefined;
}

const PASSWORD_BYTES = 20;
/** Without `@admin`, the user can change neither its limits nor its rules. MIGRATE connects to any address. */
const TEAM_RULES = ['~*', '&*', 'privatechannels', '+@all', '-@admin', '-migrate'];
/** Libraries, dashboards and `redis-cli --rdb` use these commands of `@admin`. They show a confined user nothing of other stores. */
const TEAM_EXCEPTIONS = ['+client|list', '+config|get', '+role', '+sync', '+replconf'];
/** With these, a team looks after its store. Below {@link UPKEEP_LEVEL}, a gateway may let it raise its limits with them. */
const UPKEEP_RULES = `+slowlog +hotkeys +store|advice +store|alter
  +hc.backup|begin +hc.backup|logs +hc.backup|renew +hc.backup|end`.split(/\s+/);
const UPKEEP_LEVEL = 10;

export async function createStore(context: AdminContext, { store, options, user }: NewStore): Promise<number> {
  const { gateway, output } = context;
  const create = (): Promise<unknown> => gateway.run('STORE', 'CREATE', store, ...options);
  const listing = gateway.run('ACL', 'LIST');
  const lines = await (user === undefined ? unlessRefused(listing, /^NOPERM/) : listing);
  checkUsers(listOf(lines ?? []).map(textOf), store, user !== undefined);
  if (user === undefined) {
    output.result({ store }, [String(await create())]);
    return EXIT_CODES.ok;
  }
  const password = randomBytes(PASSWORD_BYTES).toString('hex');
  const login = ['new', 'on', `#${passwordHash(Buffer.from(password))}`];
  const { isCluster, hasUpkeep } = await serverOf(gateway);
  const rules = [`store=${store}`, ...TEAM_RULES, ...TEAM_EXCEPTIONS, ...(hasUpkeep ? UPKEEP_RULES : [])];
  // The user comes first, because removing it again loses nothing: nobody knows its password yet.
  await gateway.run('ACL', 'SETUSER', user, ...login, ...rules).catch((error: unknown) => {
    throw withAdvice(error, isTransient(error) && `If the user ${user} was created, remove it with ACL DELUSER.`);
  });
  const reply = await create().catch(async (error: unknown) => {
    const isRemoved = (await gateway.run('ACL', 'DELUSER', user).catch(() => undefined)) !== undefined;
    throw withAdvice(
      error,
      isRemoved ? 'No user was created.' : `Remove the new user with ACL DELUSER ${user}.`,
      isTransient(error) && `If the store ${store} was created, remove it with STORE DROP.`,
    );
  });
  const url = gateway.urlOf(user, password);
  output.result({ store, user, password, url }, [url]);
  output.note(`Created the store ${store} and the user ${user}. Keep the URL: its password cannot be shown again.`);
  if (isCluster)
    output.note(
      "The URL names one gateway. Clients need a load balancer in front of the gateways to survive that one's restart.",
    );
  if (!hasUpkeep)
    output.note(
      `The user cannot back up or change its store yet. Once the server is at feature level ${UPKEEP_LEVEL}, ` +
        `run ACL SETUSER ${user} ${UPKEEP_RULES.join(' ')}`,
    );
  if (reply !== 'OK') output.note(String(reply).replace(/^OK /, ''));
  return EXIT_CODES.ok;
}

/** A cluster reports its feature level, and a standalone server its release. If the operator may not ask, the level is unknown. */
async function serverOf(gateway: Gateway): Promise<{ readonly isCluster: boolean; readonly hasUpkeep: boolean }> {
  const ask = async (name: string, word: string): Promise<string> =>
    String(await unlessRefused(gateway.run(name, word), /^NOPERM/));
  const health = await unlessRefused(ask('CLUSTER', 'HEALTH'), NO_CLUSTER_SUPPORT);
  if (health === undefined)
    return { isCluster: false, hasUpkeep: /^hypercache_version:(?!0\.8\.)/m.test(await ask('INFO', 'server')) };
  return { isCluster: true, hasUpkeep: Number(/^hypercache_feature_level:(\d+)/m.exec(health)?.[1]) >= UPKEEP_LEVEL };
}

/** Throws if others could use the new store. `lines` are those of ACL LIST. */
function checkUsers(lines: readonly string[], store: string, isForTeam: boolean): void {
  const enabled = lines.map((line) => line.match(/\(.*?\)(?= \(|$)|\S+/g) ?? []).filter((words) => words[2] === 'on');
  if (isForTeam && enabled.some(([, name, , login]) => name === 'default' && login === 'nopass')) {
    throw new AdminError(
      'problem',
      'Nothing was created, because the user default needs no password, so anyone could read and drop the store. ' +
        'Set one with "redis-cli CONFIG SET requirepass PASSWORD", and give it to this command in HC_PASSWORD.',
    );
  }
  const rulesOf = (words: readonly string[]): UserRules =>
    words.slice(3).reduce((rules, word) => withRule(rules, word) ?? rules, NO_RIGHTS);
  const names = enabled.filter((words) => confiningStore(rulesOf(words)) === store).map(([, name]) => name);
  if (names.length === 0) return;
  throw new AdminError(
    'problem',
    `Nothing was created, because these users are confined to the name ${store}: ${names.join(', ')}. ` +
      'Choose another name, or remove them with ACL DELUSER. To create the store for them, use STORE CREATE.',
  );
}

function withAdvice(error: unknown, ...advice: readonly (string | false)[]): AdminError {
  const { kind, message } = failureOf(error);
  return new AdminError(kind, [message.replace(/\.?$/, '.'), ...advice.filter(Boolean)].join(' '));
}
