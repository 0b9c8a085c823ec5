/** The file behind ACL LOAD and ACL SAVE. */
import { isUtf8 } from 'node:buffer';
import { existsSync, realpathSync, statSync } from 'node:fs';
import { aclLine } from '#libs/commands';
import type { ClusterUser } from '#libs/control/cluster';
import { ConfigError } from '../schema/config-error.js';
import type { ConfigOrigin } from '../sections/hypercache-config.js';
import { type ConfiguredUsers, configuredUsers } from '../sections/user-logins.js';
import { readFileText } from '../sources/file-text.js';
import { reasonOf } from '../sources/system-error.js';
import { replaceFile } from './settings-file.js';

const PRIVATE_MODE = 0o600;

/** Both methods return all configured users as they are with the file's new content, or the reason why nothing has changed. */
export class AclFile {
  constructor(private readonly file: NonNullable<ConfigOrigin['aclFile']>) {}

  load(): ConfiguredUsers | string {
    const { path, securityWith } = this.file;
    try {
      return configuredUsers(securityWith(readFileText(path).text));
    } catch (error) {
      return `${path} was not loaded, and the users are unchanged: ${oneLine(error)}`;
    }
  }

  /** Omits the users that are defined elsewhere in the configuration. Writes only a text that the next start accepts. */
  save(users: readonly ClusterUser[]): ConfiguredUsers | string {
    const { path, securityWith } = this.file;
    try {
      const elsewhere = new Set(securityWith('').users.map(({ name }) => name));
      const lines = users.filter(({ name }) => !elsewhere.has(name)).map(lineBytes);
      const bytes = Buffer.concat(lines);
      if (!isUtf8(bytes)) throw new Error('a pattern in the rules is not valid UTF-8');
      const saved = configuredUsers(securityWith(bytes.toString()));
      if (existsSync(path)) replaceFile(realpathSync(path), bytes, statSync(path).mode);
      else replaceFile(path, bytes, PRIVATE_MODE);
      return saved;
    } catch (error) {
      return `${path} was not saved: ${oneLine(error)}`;
    }
  }
}

/** The name of a configured user is text, and rules have one character per byte. */
function lineBytes(user: ClusterUser): Buffer {
  return Buffer.from(`${aclLine({ ...user, name: Buffer.from(user.name).toString('latin1') })}\n`, 'latin1');
}

function oneLine(error: unknown): string {
  return (error instanceof ConfigError ? error.lines.join('; ') : reasonOf(error)).replaceAll(/[\r\n]/g, ' ');
}
