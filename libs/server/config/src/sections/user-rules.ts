/** The ACL rules of configured users. */
import { ALL_COMMANDS, CommandTable, parseConfiguredRules } from '#libs/commands';
import type { UserRules } from '#libs/control/cluster';
import type { UserConfig } from './security-config.js';

export interface ConfiguredRules {
  /** By user name. A user without rules is not listed. */
  readonly rules: ReadonlyMap<string, UserRules>;
  readonly errors: readonly string[];
}

export function configuredRules(
  users: readonly UserConfig[],
  originOf?: (path: string) => string | undefined,
): ConfiguredRules {
  const rules = new Map<string, UserRules>();
  const errors: string[] = [];
  let table: CommandTable | undefined;
  users.forEach((user, index) => {
    if (user.rules === '') return;
    const parsed = parseConfiguredRules(user.rules, (table ??= new CommandTable(ALL_COMMANDS)));
    if (!('fault' in parsed)) return void rules.set(user.name, parsed);
    const path = `security.users[${index}].rules`;
    const origin = originOf?.(path);
    errors.push(`${path}: ${parsed.fault}${origin === undefined ? '' : ` (${origin})`}`);
  });
  return { rules, errors };
}
