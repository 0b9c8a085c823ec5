/** Finds the command that a line starts with, and the words that can complete the line. */
import type { CommandDescription } from '../api/replies.js';

const MAX_COMPLETIONS = 8;

export interface Completion {
  readonly label: string;
  readonly detail: string;
  /** The whole line after the completion. */
  readonly line: string;
  /** An option may be meant as a key or a value, so it is not highlighted until the user chooses it. */
  readonly isOption: boolean;
}

const normalized = (line: string): string => line.trimStart().replace(/\s+/g, ' ').toUpperCase();

/** Whether the completion adds more than a space to the line. */
export const addsText = (completion: Completion, line: string): boolean =>
  normalized(completion.line) !== `${normalized(line)} `;

export function commandOf(line: string, commands: readonly CommandDescription[]): CommandDescription | undefined {
  const typed = `${normalized(line)} `;
  // The commands are ordered by name, so a subcommand follows its command.
  return commands.findLast(({ name }) => typed.startsWith(`${name} `));
}

/** Offers the commands that the user can run here, and then the options of the command that has been typed. */
export function completionsOf(line: string, commands: readonly CommandDescription[]): readonly Completion[] {
  const typed = normalized(line);
  if (typed === '') return [];
  const names = commands.filter((each) => each.allowed && !each.needs_connection && each.name.startsWith(typed));
  if (names.length > 0) {
    return names
      .slice(0, MAX_COMPLETIONS)
      .map(({ name, summary }) => ({ label: name, detail: summary, line: `${name} `, isOption: false }));
  }
  const command = commandOf(line, commands);
  const word = typed.slice(typed.lastIndexOf(' ') + 1);
  if (command === undefined || !/^[A-Z][A-Z_-]*$/.test(word) || typed === command.name) return [];
  const options = new Set(command.syntax.slice(command.name.length).match(/\b[A-Z][A-Z_-]+\b/g));
  return [...options]
    .filter((option) => option.startsWith(word))
    .slice(0, MAX_COMPLETIONS)
    .map((option) => ({ label: option, detail: '', line: `${line.slice(0, -word.length)}${option} `, isOption: true }));
}
