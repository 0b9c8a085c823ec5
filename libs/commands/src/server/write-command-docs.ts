import type { ReplyWriter } from '#libs/protocol/resp';
import { flagSet, type ReplyData, writeData } from '../context/reply-data.js';
import type { ArgumentDoc, CommandRow } from '../table/command-row.js';
import type { CommandDirectory } from '../table/command-directory.js';

/** Writes one command's name and documentation for COMMAND DOCS, as a key and a value of a map. */
export function writeCommandDocs(reply: ReplyWriter, table: CommandDirectory, command: CommandRow): void {
  reply.bulkText(command.name);
  writeData(reply, commandDocs(table, command));
}

function commandDocs(table: CommandDirectory, command: CommandRow): ReplyData {
  const { deprecated } = command;
  const subcommands = table.subcommands(command).map((each) => [each.name, commandDocs(table, each)] as const);
  return {
    summary: command.summary,
    since: command.since,
    group: command.group,
    complexity: command.complexity,
    doc_flags: deprecated && flagSet(['deprecated']),
    deprecated_since: deprecated?.since,
    replaced_by: deprecated?.replacedBy,
    arguments: command.arguments.length > 0 ? command.arguments.map(argumentDocs) : undefined,
    subcommands: subcommands.length > 0 ? Object.fromEntries(subcommands) : undefined,
  };
}

function argumentDocs(argument: ArgumentDoc): ReplyData {
  const flags = [...(argument.optional ? ['optional'] : []), ...(argument.multiple ? ['multiple'] : [])];
  if (argument.repeatsToken) flags.push('multiple_token');
  return {
    name: argument.name,
    type: argument.type,
    key_spec_index: argument.keySpec ?? (argument.type === 'key' ? 0 : undefined),
    token: argument.token,
    since: argument.since,
    flags: flags.length > 0 ? flagSet(flags) : undefined,
    arguments: argument.arguments?.map(argumentDocs),
  };
}
