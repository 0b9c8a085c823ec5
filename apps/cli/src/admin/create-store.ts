/** `hypercache stores create`: creates a store and, for a team, a user that is confined to it. */
import { randomBytes } from 'node:crypto';
import { passwordHash } from '#libs/control/cluster';
import { accessFindings, readOwnInfo } from './access-findings.js';
import type { AdminContext } from './admin-context.js';
import { AdminError, EXIT_CODES, failureOf, isTransient } from './failures.js';

export interface NewStore {
  readonly store: string;
  /** The options of STORE CREATE. */
  readonly options: readonly string[];
  readonly user: string | undefined;
}

const PASSWORD_BYTES = 20;
/** Without `@admin`, the user can change neither its store nor its rules. MIGRATE connects to any address. */
const TEAM_RULES = ['~*', '&*', 'privatechannels', '+@all', '-@admin', '-migrate'];
/** Libraries, dashboards and `redis-cli --rdb` use these commands of `@admin`. They show a confined user nothing of other stores. */
const TEAM_EXCEPTIONS = ['+client|list', '+config|get', '+role', '+sync', '+replconf'];

export async function createStore(context: AdminContext, { store, options, user }: NewStore): Promise<number> {
  const { gateway, output } = context;
  const create = (): Promise<unknown> => gateway.run('STORE', 'CREATE', store, ...options);
  if (user === undefined) {
    output.result({ store }, [String(await create())]);
    return EXIT_CODES.ok;
  }
  const password = randomBytes(PASSWORD_BYTES).toString('hex');
  const login = ['new', 'on', `#${passwordHash(Buffer.from(password))}`];
  const rules = [`store=${store}`, ...TEAM_RULES, ...TEAM_EXCEPTIONS];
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
  if (reply !== 'OK') output.note(String(reply).replace(/^OK /, ''));
  const open = accessFindings(await readOwnInfo(gateway).catch(() => '')).find(
    ({ code }) => code === 'default-user-open',
  );
  if (open !== undefined) output.note(`Warning: ${open.problem} ${open.action}`);
  return EXIT_CODES.ok;
}

function withAdvice(error: unknown, ...advice: readonly (string | false)[]): AdminError {
  const { kind, message } = failureOf(error);
  return new AdminError(kind, [message.replace(/\.?$/, '.'), ...advice.filter(Boolean)].join(' '));
}
