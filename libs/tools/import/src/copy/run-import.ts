/** `hypercache import`: copies a source into HyperCache, records its position, and verifies the result on request. */
import { DATABASE_COUNT } from '#libs/foundation/kernel';
import { Connection, counted, type Place, ToolError, withSentence } from '#libs/tools/client';
import {
  checkLibraries,
  checkPolicy,
  checkStoreNames,
  hasLostKeys,
  type Job,
  KeyCopy,
  listStores,
  loadLibraries,
  type Source,
  StoreEvicts,
  type StoreFields,
  totalKeys,
  verifyKeys,
} from '#libs/tools/keys';
import { Scope } from '../replay/scope.js';
import { countKeys } from '../replay/target-keys.js';
import { type ImportState, readState, writeState } from './import-state.js';

const STATE_INTERVAL_MS = 1_000;

export interface ImportOptions {
  /** The path or address of the source, without credentials. */
  readonly sourceName: string;
  readonly openSource: () => Promise<Source>;
  /** Imports only this database. */
  readonly database?: number | undefined;
  readonly store: string;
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
  readonly stores: readonly StoreFields[];
}

export async function runImport(job: Job, options: ImportOptions): Promise<void> {
  let target: Connection | undefined;
  let source: Source | undefined;
  let isWriting = false;
  try {
    target = await Connection.open(job.server, job);
    const stores = await listStores(target);
    checkStoreNames([options.store], stores, job.server.name);
    source = await options.openSource();
    const ends = { source: placed(source, options), target, stores };
    if (options.database !== undefined && totalKeys(ends.source) === 0) {
      job.reporter.warn(`The source has no keys in database ${options.database}.`);
    }
    if (options.verifyOnly !== true) {
      const store = stores.find(({ name }) => name === options.store)!;
      if (options.allowEviction !== true) checkPolicy(store, source.policy);
      const start = await startOf(job, ends, options);
      if (options.skipFunctions !== true) await loadLibraries(target, source.libraries);
      isWriting = true;
      if (options.overwrite === true && start.position === undefined)
        for (const place of new Scope(store.name, options.database).places) await target.call(['FLUSHDB'], place);
      await importKeys(job, ends, start, options);
    }
    if (options.verify === true || options.verifyOnly === true) await verifyKeys(ends.source, target, stores, job);
  } catch (error) {
    throw isWriting || options.verifyOnly === true ? error : withSentence(error, 'No keys were imported.');
  } finally {
    target?.close();
    await source?.close();
  }
}

/** Returns the chosen keys of the source, with their places in the target. */
export function placed(source: Source, { database, store }: Pick<ImportOptions, 'database' | 'store'>): Source {
  const isChosen = (place: Place): boolean => database === undefined || place.database === database;
  const targetOf = (place: Place): Place => (store === 'default' ? place : { store, database: 0 });
  const sizes = source.sizes.filter(({ place }) => isChosen(place));
  const databases = [...new Set(sizes.map(({ place }) => place.database))];
  if (store !== 'default' && databases.length > 1) {
    throw new ToolError(
      `the source has the databases ${databases.join(', ')}; choose one for the store with --database`,
    );
  }
  const excess = databases.find((index) => store === 'default' && index >= DATABASE_COUNT);
  if (excess !== undefined) {
    const advice = 'import each with --database, and this one into a named store with --store';
    throw new ToolError(`the source has database ${excess}, but HyperCache has 0 to ${DATABASE_COUNT - 1}; ${advice}`);
  }
  return {
    ...source,
    sizes,
    async *batches(position) {
      for await (const batch of source.batches(position)) {
        if (isChosen(batch.place)) yield { ...batch, place: targetOf(batch.place) };
      }
    },
  };
}

type Start = Omit<ImportState, 'position'> & { readonly position?: string };

async function startOf({ server, reporter }: Job, { source, target }: Ends, options: ImportOptions): Promise<Start> {
  const { identity } = source;
  const { sourceName, database, store, stateFile } = options;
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
    await checkEmpty(target, options, saved !== undefined);
    if (options.skipFunctions !== true) await checkLibraries(target, source.libraries);
  }
  await writeState(stateFile, undefined);
  return { subject, identity, keys: 0 };
}

/** The target's keys may be newer than the source's. */
async function checkEmpty(target: Connection, options: ImportOptions, isRepeated: boolean): Promise<void> {
  const scope = new Scope(options.store, options.database);
  const keys = await countKeys(target, scope.places);
  if (keys === 0) return;
  const origin = isRepeated ? ', and an earlier run of this import has not finished' : '';
  const resume = isRepeated && options.resume !== true ? '--resume continues that run, ' : '';
  const choices = '--overwrite deletes the keys, and --merge replaces only those that the source has too';
  throw target.failure(`${scope.describeKeys(keys)}${origin}; ${resume}${choices}`);
}

async function importKeys(
  job: Job,
  { source, target, stores }: Ends,
  start: Start,
  options: ImportOptions,
): Promise<void> {
  const { stateFile } = options;
  let state = start.position === undefined ? undefined : { ...start, position: start.position };
  let savedAtMs = -Infinity;
  const copy: KeyCopy = new KeyCopy(target, stores, job, {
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
