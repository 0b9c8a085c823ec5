/** `hypercache import`: copies a source into HyperCache, records its position, and verifies the result on request. */
import { Connection, counted, ToolError, withSentence } from '#libs/tools/client';
import {
  checkLibraries,
  checkPolicy,
  hasLostKeys,
  type Job,
  KeyCopy,
  loadLibraries,
  type Source,
  StoreEvicts,
  totalKeys,
  verifyKeys,
} from '#libs/tools/keys';
import { Scope, type ScopeOptions } from '../replay/scope.js';
import { countKeys, flushPlaces } from '../replay/target-keys.js';
import { type ImportState, readState, writeState } from './import-state.js';

const STATE_INTERVAL_MS = 1_000;

export interface ImportOptions extends ScopeOptions {
  /** The path or address of the source, without credentials. */
  readonly sourceName: string;
  readonly openSource: () => Promise<Source>;
  /** Keeps the number of the source's only database in a named store. */
  readonly allDatabases?: boolean;
  /** Without it, the import cannot resume. */
  readonly stateFile?: string;
  readonly resume?: boolean;
  /** Deletes the target's keys first, unless the import resumes. */
  readonly overwrite?: boolean;
  /** Keeps the target's keys, except those that the source has too. */
  readonly merge?: boolean;
  readonly verify?: boolean;
  readonly verifyOnly?: boolean;
  readonly skipUnsupported?: boolean;
  readonly skipFunctions?: boolean;
  readonly allowEviction?: boolean;
}

interface Ends {
  readonly source: Source;
  readonly target: Connection;
  readonly scope: Scope;
}

export async function runImport(job: Job, options: ImportOptions): Promise<void> {
  let target: Connection | undefined;
  let source: Source | undefined;
  let isWriting = false;
  try {
    target = await Connection.open(job.server, job);
    let scope = await Scope.open(target, options);
    source = await options.openSource();
    const database = movedDatabase(source, options);
    if (database !== undefined) {
      scope = await Scope.open(target, { ...options, database });
      job.reporter.warn(`Database ${database} becomes database 0 of the store; --all-databases keeps its number.`);
    }
    const ends = { source: placed(source, scope), target, scope };
    if (options.database !== undefined && totalKeys(ends.source) === 0) {
      job.reporter.warn(`The source has no keys in database ${options.database}.`);
    }
    if (options.verifyOnly !== true) {
      if (options.allowEviction !== true) checkPolicy(scope.definition, source.policy);
      const start = await startOf(job, ends, options);
      if (options.skipFunctions !== true) await loadLibraries(target, source.libraries);
      isWriting = true;
      if (options.overwrite === true && start.position === undefined) await flushPlaces(target, scope.places);
      await importKeys(job, ends, start, options);
    }
    if (options.verify === true || options.verifyOnly === true)
      await verifyKeys(ends.source, target, [scope.definition], job);
  } catch (error) {
    throw isWriting || options.verifyOnly === true ? error : withSentence(error, 'No keys were imported.');
  } finally {
    target?.close();
    await source?.close();
  }
}

/** A source's only database becomes database 0 of a named store, where `SELECT <store>` finds it. */
function movedDatabase({ sizes }: Source, options: ImportOptions): number | undefined {
  const { store, database, isOwnStore = false, allDatabases = false } = options;
  if (store === 'default' || database !== undefined || isOwnStore || allDatabases) return undefined;
  const [first = 0, ...others] = new Set(sizes.map(({ place }) => place.database));
  return first > 0 && others.length === 0 ? first : undefined;
}

/** Returns the chosen keys of the source, with their places in the target. */
export function placed(source: Source, scope: Scope): Source {
  return {
    ...source,
    // The highest database comes first, so that an error names the number that the target needs.
    sizes: source.sizes
      .toSorted((a, b) => b.place.database - a.place.database)
      .filter(({ place }) => scope.placeOf(place.database) !== undefined),
    async *batches(position) {
      for await (const batch of source.batches(position)) {
        const place = scope.placeOf(batch.place.database);
        if (place !== undefined) yield { ...batch, place };
      }
    },
  };
}

type Start = Omit<ImportState, 'position'> & { readonly position?: string };

async function startOf({ server, reporter }: Job, ends: Ends, options: ImportOptions): Promise<Start> {
  const { source, target } = ends;
  const { identity } = source;
  const { database, store } = ends.scope;
  const { sourceName, stateFile } = options;
  const chosen = database === undefined ? sourceName : `database ${database} of ${sourceName}`;
  const subject = `${chosen} into the store ${store} at ${server.name}`;
  const saved = await readState(stateFile);
  if (saved !== undefined && saved.subject !== subject) {
    throw new ToolError(`${stateFile} belongs to the import of ${saved.subject}; delete it, or pass --state-file`);
  }
  if (options.resume === true) {
    let reason: string;
    if (saved === undefined) reason = `${stateFile} does not exist`;
    else if (saved.identity !== identity) reason = 'The source has changed or restarted';
    else if (await hasLostKeys(source, target, saved.keys)) reason = 'The target lacks keys that were imported earlier';
    else return saved;
    reporter.warn(`${reason}, so the import must start from the beginning.`);
  }
  if (options.overwrite !== true && options.merge !== true) {
    await checkEmpty(ends, options, saved !== undefined);
    if (options.skipFunctions !== true) await checkLibraries(target, source.libraries);
  }
  await writeState(stateFile, undefined);
  return { subject, identity, keys: 0 };
}

/** The target's keys may be newer than the source's. */
async function checkEmpty({ target, scope }: Ends, options: ImportOptions, isRepeated: boolean): Promise<void> {
  const keys = await countKeys(target, scope.places);
  if (keys === 0) return;
  const origin = isRepeated ? ', and an earlier run of this import has not finished' : '';
  const resume = isRepeated && options.resume !== true ? '--resume continues that run, ' : '';
  const choices = '--overwrite deletes the keys, and --merge replaces only those that the source has too';
  throw target.failure(`${scope.describeKeys(keys)}${origin}; ${resume}${choices}`);
}

async function importKeys(
  job: Job,
  { source, target, scope }: Ends,
  start: Start,
  options: ImportOptions,
): Promise<void> {
  const { stateFile } = options;
  let state = start.position === undefined ? undefined : { ...start, position: start.position };
  let savedAtMs = -Infinity;
  const copy: KeyCopy = new KeyCopy(target, [scope.definition], job, {
    skipsUnsupported: options.skipUnsupported === true,
    allowsEviction: options.allowEviction === true,
    onPosition: async (position) => {
      state = { ...start, position, keys: start.keys + copy.written };
      if (performance.now() - savedAtMs < STATE_INTERVAL_MS) return;
      savedAtMs = performance.now();
      await writeState(stateFile, state);
    },
  });
  const imported = (): string => `Imported ${counted(start.keys + copy.written, 'key')}`;
  job.reporter.begin('Importing', totalKeys(source), start.keys);
  try {
    await copy.copy(source.batches(start.position));
  } catch (error) {
    // Evicted keys can be anywhere before the position.
    if (error instanceof StoreEvicts) state = undefined;
    const isResumable = await writeState(stateFile, state)
      .then(() => state !== undefined)
      .catch(() => false);
    const restart = `Repeat the command with ${options.merge === true ? '--merge' : '--overwrite'} to start again`;
    const advice = isResumable ? 'Repeat the command with --resume to continue' : restart;
    throw withSentence(error, `${imported()} before that. ${advice}.`);
  }
  await writeState(stateFile, undefined);
  const libraries = options.skipFunctions === true ? 0 : source.libraries.length;
  job.reporter.result(
    `${imported()} and ${counted(libraries, 'function library', 'function libraries')}.${copy.leftOut}`,
  );
}
