/**
 * The generated logins of a local cluster's nats-server. Each password is in a file of the data folder that only its owner can
 * read, and stays the same across restarts. Processes are given the file's path, never the password.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** `services` has all rights. `changes` is for subscribers of the change feeds. */
export type NatsUser = 'services' | 'changes';

const PASSWORD_BYTES = 24;
/** These characters need no escaping in the server's configuration or in a URL. */
const PASSWORD = /^[\w-]{16,512}$/;

export const natsPasswordFile = (dataDir: string, user: NatsUser): string => join(dataDir, `nats-${user}.password`);

/** Replaces the file atomically. It is never readable by others, even if its predecessor was. */
export function writePrivateFile(path: string, text: string): void {
  const temporary = `${path}.tmp`;
  rmSync(temporary, { force: true });
  writeFileSync(temporary, text, { mode: 0o600, flag: 'wx', flush: true });
  renameSync(temporary, path);
}

/** Returns the user's password, which is generated if the folder has none. */
export function ensureNatsPassword(dataDir: string, user: NatsUser): string {
  const file = natsPasswordFile(dataDir, user);
  if (!existsSync(file)) writePrivateFile(file, `${randomBytes(PASSWORD_BYTES).toString('hex')}\n`);
  const password = readFileSync(file, 'utf8').replace(/\r?\n$/, '');
  if (PASSWORD.test(password)) return password;
  throw new Error(`${file}: use 16 to 512 letters, digits, "-" and "_", or delete the file to get a new password`);
}

/** The variables with which a service or a tool logs in as `services`. They replace other NATS credentials. */
export function natsLoginEnvironment(dataDir: string): NodeJS.ProcessEnv {
  return {
    HC_NATS_USER: 'services',
    HC_NATS_PASSWORD: '',
    HC_NATS_PASSWORD_FILE: natsPasswordFile(dataDir, 'services'),
    HC_NATS_GATEWAY_USER: 'services',
    HC_NATS_GATEWAY_PASSWORD: '',
    HC_NATS_GATEWAY_PASSWORD_FILE: natsPasswordFile(dataDir, 'services'),
    HC_NATS_TOKEN: '',
    HC_NATS_TOKEN_FILE: '',
    HC_NATS_CREDS_FILE: '',
    HC_NATS_NKEY_SEED_FILE: '',
  };
}

/** The `authorization` block of the server's configuration. */
export function natsAuthorization(dataDir: string, cluster: string, hasStream: boolean): string {
  const login = (user: NatsUser): object => ({ user, password: ensureNatsPassword(dataDir, user) });
  const users = [login('services'), { ...login('changes'), permissions: subscriberPermissions(cluster, hasStream) }];
  // The default of 2 s for a login is too short while all services start on a small machine.
  return `authorization: ${JSON.stringify({ timeout: 30, users }, null, 2)}\n`;
}

/**
 * Reading from JetStream takes requests, so a subscriber may manage consumers of the stream. NATS does not check the subjects to
 * which it sends replies and deliveries, so without a stream the subscriber may publish nothing.
 */
function subscriberPermissions(cluster: string, hasStream: boolean): object {
  const stream = `HC_${cluster}_changes`;
  const subscribe = [`hc.${cluster}.v1.changes.>`, '_INBOX.>'];
  if (!hasStream) return { subscribe, publish: { deny: ['>'] } };
  return {
    subscribe,
    publish: [
      '$JS.API.INFO',
      '$JS.API.STREAM.NAMES',
      `$JS.API.STREAM.INFO.${stream}`,
      `$JS.API.STREAM.MSG.GET.${stream}`,
      `$JS.API.CONSUMER.*.${stream}`,
      `$JS.API.CONSUMER.*.${stream}.>`,
      `$JS.API.CONSUMER.DURABLE.CREATE.${stream}.*`,
      `$JS.API.CONSUMER.MSG.NEXT.${stream}.*`,
      '$JS.ACK.>',
      '$JS.FC.>',
    ],
  };
}
