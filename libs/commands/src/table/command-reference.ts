import type { ArgumentDoc, CommandGroup, CommandRoute, CommandRow } from './command-row.js';
import type { CommandTable } from './command-table.js';

/** Generates the Markdown command reference from the command table. */

const GROUP_TITLES: Readonly<Record<CommandGroup, string>> = {
  string: 'Strings',
  hash: 'Hashes',
  list: 'Lists',
  set: 'Sets',
  'sorted-set': 'Sorted sets',
  bitmap: 'Bitmaps',
  hyperloglog: 'HyperLogLog',
  geo: 'Geospatial indexes',
  module: 'Module types',
  generic: 'Keys',
  connection: 'Connections',
  server: 'Server',
  cluster: 'Cluster',
  pubsub: 'Pub/sub',
  stream: 'Streams and change feeds',
  transactions: 'Transactions',
  scripting: 'Scripts and functions',
  store: 'Stores',
  hypercache: 'HyperCache',
};

const ROUTE_NOTES: Readonly<Record<CommandRoute, string>> = {
  gateway: 'gateway',
  key: 'primary',
  split: 'split by key',
  all: 'every primary',
  cursor: 'one partition at a time',
};

const LEGEND = `Each entry gives the release that introduced the command, where it runs, and its complexity. A *primary* is that of the command's key.
Several keys may be in any partitions. A command that is *split by key* is atomic across partitions, except at the consistency level ONE.`;

export function renderCommandReference(table: CommandTable): string {
  const rows = table.all().filter((row) => !('container' in row));
  const groups = (Object.keys(GROUP_TITLES) as CommandGroup[]).filter((group) =>
    rows.some((row) => row.group === group),
  );
  const sections = groups.map((group) => renderGroup(group, rows));
  const intro = `${rows.length} commands. This file is generated from the command table.`;
  return `# Commands\n\n${intro}\n\n${LEGEND}\n\n${sections.join('\n')}`;
}

function renderGroup(group: CommandGroup, rows: readonly CommandRow[]): string {
  const entries = rows.filter((row) => row.group === group).map(renderCommand);
  return `## ${GROUP_TITLES[group]}\n\n${entries.join('\n')}`;
}

function renderCommand(row: CommandRow): string {
  const since = row.since === 'hypercache' ? 'HyperCache' : `Redis ${row.since}`;
  const facts = [`- ${since}; ${routeNote(row)}; ${row.complexity}`];
  if (row.differences !== undefined) facts.push(`- differs from Redis: ${row.differences}`);
  if (row.deprecated) facts.push(`- deprecated since Redis ${row.deprecated.since}: use ${row.deprecated.replacedBy}`);
  return `### ${spokenName(row)}\n\n\`${commandSyntax(row)}\`\n\n${row.summary}\n\n${facts.join('\n')}\n`;
}

/** Returns the name as users type it, such as `CLIENT LIST`. */
export function spokenName(row: CommandRow): string {
  return row.name.replace('|', ' ').toUpperCase();
}

export function commandSyntax(row: CommandRow): string {
  return [spokenName(row), ...row.arguments.map(argumentSyntax)].join(' ');
}

function argumentSyntax(argument: ArgumentDoc): string {
  const inner = argument.token === undefined ? bareSyntax(argument) : tokenSyntax(argument, argument.token);
  const repeated = argument.multiple ? `${inner} [${inner} ...]` : inner;
  return argument.optional ? `[${repeated}]` : repeated;
}

function tokenSyntax(argument: ArgumentDoc, token: string): string {
  return argument.type === 'pure-token' ? token : `${token} ${bareSyntax(argument)}`;
}

function bareSyntax(argument: ArgumentDoc): string {
  const parts = (argument.arguments ?? []).map(argumentSyntax);
  if (argument.type === 'oneof') return `<${parts.join(' | ')}>`;
  if (argument.type === 'block') return parts.join(' ');
  return argument.name;
}

function routeNote({ needsStandalone, readsSlot, route, keys }: CommandRow): string {
  if (readsSlot !== undefined) return 'its slot’s primary';
  if (needsStandalone) return 'standalone mode only';
  return route === 'key' && !keys.isSingleKey ? 'its keys’ primaries' : ROUTE_NOTES[route];
}
