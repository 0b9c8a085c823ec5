/** Merges the file, the environment and the flags, and applies the Redis directives that depend on each other. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DATABASES_PATH } from '#libs/control/cluster';
import { DEFAULT_DATABASES, MAX_DATABASES, OUTPUT_LIMIT_PATHS, parseClassLimits } from '#libs/foundation/kernel';
import type { Directive } from './conf-lines.js';
import { applyDefaultStore } from './default-store.js';
import { Merge, type Sources } from './merge.js';
import { isIgnored, USED_AT_START } from './names.js';
import { redisFilesOf } from './redis-files.js';
import { directiveVerdict } from './run-time-directives.js';
import { applySocket } from './socket.js';
import { applyTls } from './tls.js';
import { applyUsers } from './users.js';

export function combineSources(sources: Sources): Merge {
  const merge = new Merge(sources);
  applyPersistence(merge);
  applyDefaultStore(merge);
  applyTls(merge);
  applyUsers(merge);
  checkWriteGuard(merge);
  applySocket(merge);
  applyDatabases(merge);
  warnOfRedisData(merge);
  applyOutputLimits(merge);
  applyUsedAtStart(merge);
  noteSavePoints(merge);
  noteIgnored(merge);
  return merge;
}

/** The directive promises that a write needs replicas. A store's consistency decides that here, and can change at any time. */
function checkWriteGuard(merge: Merge): void {
  const valueOf = (option: string): Directive | undefined =>
    merge.directives.findLast(({ name }) => name === `min-replicas-${option}` || name === `min-slaves-${option}`);
  const guard = valueOf('to-write');
  // Redis turns the check off if the lag is 0.
  if (guard === undefined || valueOf('max-lag')?.words[0] === '0') return;
  const verdict = directiveVerdict(guard.name, guard.words.join(' '));
  if (verdict?.kind === 'refused')
    merge.errors.push(`${guard.name}: ${verdict.reason}; then remove the directive (${guard.origin})`);
}

function applyUsedAtStart(merge: Merge): void {
  const apply = (name: string, pattern: RegExp, path: string, value?: unknown): void => {
    const directive = merge.last(name);
    const text = directive?.words.join(' ') ?? '';
    if (directive !== undefined && pattern.test(text)) merge.set(path, value ?? text, directive);
  };
  apply('cluster-enabled', /^yes$/i, 'protocols.redis_mode', 'cluster');
  apply('cluster-announce-ip', /./, 'cluster.advertise_host');
  apply('cluster-announce-port', /^[1-9]/, 'cluster.advertise_resp_port');
  apply('hide-user-data-from-log', /^yes$/i, 'logging.include_keys', false);
  // A standalone server is quiet by default, for the sake of the terminal.
  if (!merge.layer.has('logging.level')) apply('logfile', /./, 'logging.level', 'INFO');
  const daemonize = merge.last('daemonize');
  if (daemonize !== undefined && !/^(?:yes|no)$/i.test(daemonize.words.join(' ')))
    merge.errors.push(`daemonize: use yes or no (${daemonize.origin})`);
}

/** As in Redis, the lines of a file add up, and an empty one removes those before it. */
function noteSavePoints(merge: Merge): void {
  const { file, flags } = merge.sources;
  for (const { directives } of [file, flags]) {
    const lines = directives.filter(({ name }) => name === 'save').map(({ words }) => words.join(' ').trim());
    if (lines.length > 0) merge.givenDirectives.set('save', lines.slice(lines.lastIndexOf('') + 1).join(' '));
  }
}

function noteIgnored(merge: Merge): void {
  const given = new Map(
    merge.directives.filter(({ name }) => isIgnored(name)).map(({ name, words }) => [name, words.join(' ')]),
  );
  const ignored = [...given.keys()].filter((name) => !USED_AT_START.includes(name));
  if (ignored.length > 0) merge.warnings.push(`these Redis directives are ignored: ${ignored.join(', ')}`);
  for (const [name, value] of given) {
    if (USED_AT_START.includes(name) || directiveVerdict(name, value)?.kind === 'ignored')
      merge.givenDirectives.set(name, value);
  }
}

function applyOutputLimits(merge: Merge): void {
  for (const directive of merge.directives.filter(({ name }) => name === 'client-output-buffer-limit')) {
    for (const [name, limit] of parseClassLimits(directive.words.join(' ')) ?? []) {
      if (name === 'slave') merge.givenDirectives.set(directive.name, limit);
      else merge.set(OUTPUT_LIMIT_PATHS[name], limit, directive);
    }
  }
}

/** The log replaces both Redis's snapshots and its append-only file, so it is off only if Redis would write neither. */
function applyPersistence(merge: Merge): void {
  const appendOnly = merge.last('appendonly');
  const save = merge.last('save');
  const path = 'persistence.enabled';
  if (appendOnly?.words[0].toLowerCase() === 'yes') merge.set(path, true, appendOnly);
  else if (save !== undefined) {
    const hasSavePoints = save.words.join('') !== '';
    merge.set(path, hasSavePoints, hasSavePoints || appendOnly === undefined ? save : merge.later(save, appendOnly));
  } else if (appendOnly !== undefined) {
    merge.warnings.push(
      `appendonly no: does not turn persistence off, because Redis would still write snapshots; add save "" (${appendOnly.origin})`,
    );
  }
}

/** Valkey's `cluster-databases` is 1 by default, so it counts only if it asks for more. */
function applyDatabases(merge: Merge): void {
  const given = merge.layer.get(DATABASES_PATH);
  const isSetting = given?.origin !== merge.last('databases')?.origin;
  for (const directive of ['databases', 'cluster-databases'].flatMap((each) => merge.last(each) ?? [])) {
    const { name, words, origin } = directive;
    const count = Number(words[0]);
    if (name !== 'databases' && !isSetting && count > Number(given?.value ?? DEFAULT_DATABASES))
      merge.layer.set(DATABASES_PATH, { value: Math.min(count, MAX_DATABASES), origin });
    if (!(count > MAX_DATABASES)) continue;
    merge.promisedDatabases = Math.max(count, merge.promisedDatabases ?? 0);
    merge.warnings.push(
      `${name}: ${MAX_DATABASES} is the most, and is used; a client that selects a higher database cannot read or write (${origin})`,
    );
  }
}

function warnOfRedisData(merge: Merge): void {
  const dir = merge.last('dir');
  if (dir === undefined) return;
  const { rdbFile, aofFolder, aofFile } = redisFilesOf(merge);
  const found = [rdbFile, aofFolder, aofFile].filter((name) => existsSync(join(dir.words[0], name)));
  if (found.length > 0)
    merge.warnings.push(
      `dir: Redis's data (${found.join(', ')}) is loaded only at the first start of a standalone server (${dir.origin})`,
    );
}
