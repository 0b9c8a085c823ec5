/** `rename-command NAME ""` turns a command off. */
import { ALL_COMMANDS, isForeignName } from '#libs/commands';
import type { Directive } from './conf-lines.js';

/** Never quotes the new name, which is a secret. */
export function renameProblem([name = '', ...rest]: readonly string[]): string | undefined {
  if (rest.length !== 1) return 'rename-command: use a command and ""';
  if (rest[0] !== '')
    return 'rename-command: a new name is not supported and cannot be ignored safely; use "" to turn the command off, or deny it with ACL rules';
  const command = name.toLowerCase();
  const isKnown = ALL_COMMANDS.some((row) => row.name === command) || isForeignName(command);
  return isKnown && !/[|@]/.test(command) ? undefined : 'rename-command: no such command';
}

export function turnedOffCommands(directives: readonly Directive[]): string[] {
  return directives.filter(({ name }) => name === 'rename-command').map(({ words }) => words[0].toLowerCase());
}
