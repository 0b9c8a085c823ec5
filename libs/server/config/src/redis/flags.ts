/** Separates redis-server's flags from HyperCache's. A Redis flag takes every word up to the next flag. */
import type { Directive } from './conf-lines.js';
import { isDirective, MULTI_WORD } from './names.js';
import { splitWords } from './words.js';

export interface SplitFlags {
  /** The arguments that are not Redis flags or their values. */
  readonly rest: readonly string[];
  readonly directives: readonly Directive[];
  /** All flags in the order given, with their dashes. */
  readonly order: readonly string[];
}

export const REDIS_FLAG_HELP: readonly (readonly [flags: string, description: string])[] = [
  ['--port <port>', 'Same as --resp-port.'],
  ['--bind <address...>', 'Same as --host.'],
  ['--dir <folder>', 'Same as --data-dir.'],
  ['--requirepass <password>', 'Same as --password.'],
  ['--maxmemory <size>', 'Memory limit of the store default.'],
  ['--maxmemory-policy <policy>', 'Eviction policy of the store default.'],
  ['--appendonly <yes|no>', 'With yes, persistence is on.'],
  ['--save <seconds changes...>', 'With "" and without --appendonly yes, persistence is off.'],
  ['--daemonize <yes|no>', 'With yes, runs in the background.'],
  ['--pidfile <file>', 'Writes the process id to this file.'],
  ['--logfile <file>', 'Appends the log to this file.'],
];

/** A name in `ownFlags` keeps its HyperCache meaning and takes exactly one value. */
export function splitRedisFlags(argv: readonly string[], ownFlags: ReadonlySet<string>): SplitFlags {
  const rest: string[] = [];
  const directives: Directive[] = [];
  const order: string[] = [];
  for (let at = 0; at < argv.length;) {
    const argument = argv[at++];
    const [, name = '', separator, attached] = /^--([\w-]+)(?:([= ])(.*))?$/s.exec(argument) ?? [];
    order.push(`--${name}`);
    if (ownFlags.has(name) || !isDirective(name)) {
      rest.push(argument);
      if (ownFlags.has(name) && separator === undefined && at < argv.length) rest.push(argv[at++]);
      continue;
    }
    const words = separator === '=' ? [attached] : separator === ' ' ? (splitWords(attached) ?? []) : [];
    // As in Redis, a password may start with dashes.
    if (name === 'requirepass' && separator === undefined && at < argv.length) words.push(argv[at++]);
    while (at < argv.length && !argv[at].startsWith('--') && argv[at] !== '-h') words.push(argv[at++]);
    const isJoined = words.length === 1 && MULTI_WORD.includes(name);
    directives.push({ name, words: isJoined ? words[0].trim().split(/\s+/) : words, origin: `--${name}` });
  }
  return { rest, directives, order };
}
