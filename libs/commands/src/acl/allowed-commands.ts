/** The commands that a selector's command rules allow, resolved against a command table. */
import { argumentIs, type Request } from '../arguments/request.js';
import type { CommandDirectory } from '../table/command-directory.js';
import { aclCategories } from '../table/acl-categories.js';
import type { CommandRow } from '../table/command-row.js';

export class AllowedCommands {
  private readonly ids = new Set<number>();
  /** By command id, the first arguments with which a command that is otherwise refused may run, as in `+select|0`. */
  private readonly firstArguments = new Map<number, readonly string[]>();

  /** A rule that names nothing in the table is skipped. It is for a command of Redis or of a later release. */
  constructor(
    rules: readonly string[],
    private readonly table: CommandDirectory,
  ) {
    for (const rule of rules) this.apply(rule.slice(1), rule.startsWith('+'));
  }

  allows(command: CommandRow, request: Request): boolean {
    if (this.ids.has(command.id) || command.flags.includes('no_auth')) return true;
    const words = this.firstArguments.get(command.id);
    return words !== undefined && request.count > 1 && words.some((word) => argumentIs(request, 1, word));
  }

  allowsSomeCall({ id }: CommandRow): boolean {
    return this.ids.has(id) || this.firstArguments.has(id);
  }

  private apply(name: string, isAllowed: boolean): void {
    const { table } = this;
    if (name.startsWith('@')) {
      const category = name.slice(1);
      for (const row of table.all()) {
        if (category === 'all' || aclCategories(row).some((each) => each === category)) this.set(row, isAllowed);
      }
      return;
    }
    const row = table.byName(name);
    if (row !== undefined) return this.set(row, isAllowed);
    const bar = name.indexOf('|');
    const parent = bar < 0 ? undefined : table.byName(name.slice(0, bar));
    if (parent === undefined || !isAllowed) return;
    this.firstArguments.set(parent.id, [...(this.firstArguments.get(parent.id) ?? []), name.slice(bar + 1)]);
  }

  private set(row: CommandRow, isAllowed: boolean): void {
    for (const { id } of [row, ...this.table.subcommands(row)]) {
      this.firstArguments.delete(id);
      if (isAllowed) this.ids.add(id);
      else this.ids.delete(id);
    }
  }
}
