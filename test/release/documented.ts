// Reduces a surface to the names that the user docs of its release show. Only those are promises to users.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Surface } from './surface.js';

export type Surfaces = Record<'tables' | 'cli' | 'library' | 'endpoints', Surface>;

/** The docs show the members of these types without naming the types. */
const UNNAMED_TYPES = /(?:Config|Options|Stats|^EmbeddedServer)$/;

function userDocsOf(checkout: string): string {
  const pages = readdirSync(join(checkout, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.md') && !path.startsWith('internals'))
    .map((path) => join('docs', path));
  return ['README.md', 'libs/cache/README.md', ...pages]
    .map((path) => readFileSync(join(checkout, path), 'utf8'))
    .join('\n');
}

/** Matches the whole name. Its placeholders, such as `$1` and `{store}`, match any word of the docs. */
function patternOf(name: string): RegExp {
  const parts = name.split(/\$\d|\{\w+\}/).map((part) => part.replace(/[^\w ]/g, '\\$&'));
  return new RegExp(`(?<![\\w-])${parts.join('(?:<[^>]+>|\\{\\w+\\})')}(?![\\w-])`);
}

function filtered(surface: Surface, isKept: (item: string, group: string) => boolean): Surface {
  return Object.fromEntries(
    Object.entries(surface).map(([group, items]) => [group, items.filter((item) => isKept(item, group))]),
  );
}

export function documented(checkout: string, { tables, cli, library, endpoints }: Surfaces): Surfaces {
  const docs = userDocsOf(checkout);
  const shows = (name: string): boolean => patternOf(name).test(docs);
  const lastWord = (item: string): string => item.split(' ').at(-1)!;
  const byGroup: Record<string, (item: string) => boolean> = {
    commands: (name) => shows(name.replace('|', ' ').toUpperCase()),
    settings: (item) => item.split(' ').every(shows),
    // The docs usually omit the common prefixes of subjects and routes.
    subjects: (subject) => shows(subject.replace('hc.CLUSTER.v1.', '')),
    routes: (route) => shows(lastWord(route).replace('/api/v1', '')) || shows(`…/${basename(route)}`),
    adminRoutes: (route) => shows(lastWord(route)),
    npmScripts: (name) => shows(`npm run ${name}`) || shows(`npm ${name}`),
    // A histogram has a sample for each suffix.
    metrics: (item) => shows(/hypercache_\w+/.exec(item)![0].replace(/_(?:bucket|sum|count)$/, '')),
  };
  const isInTable = (item: string, group: string): boolean => byGroup[group](item);
  // The docs often name a subcommand without the program.
  const showsCommand = (line: string): boolean => shows(line) || docs.includes(`\`${line.replace('hypercache ', '')}`);
  const isInLibrary = (item: string, group: string): boolean => {
    if (group === 'hypercache') return shows(join(group, item));
    const [name, member] = item.replaceAll("'", '').split(' ');
    if (member === '(type)' || member === '(value)') return shows(name);
    return shows(member) && (shows(name) || UNNAMED_TYPES.test(name));
  };
  return {
    tables: filtered(tables, isInTable),
    cli: filtered(Object.fromEntries(Object.entries(cli).filter(([line]) => showsCommand(line))), shows),
    library: filtered(library, isInLibrary),
    endpoints: filtered(endpoints, isInTable),
  };
}
