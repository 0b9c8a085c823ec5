/** `hypercache import --check`: reads the whole source as an import does, writes nothing, and lists all that is in the way. */
import { CLUSTER_LIMITS } from '#libs/control/cluster';
import { BOUNDS, DEFAULT_DATABASES, MAX_DATABASES } from '#libs/foundation/kernel';
import { fieldsOf, textOf } from '#libs/protocol/rdb';
import { Connection, counted, type Server } from '#libs/tools/client';
import {
  checkLibraries,
  checkPolicy,
  type Job,
  rdbSourceOf,
  readStatistics,
  type Source,
  totalKeys,
} from '#libs/tools/keys';
import { openAofFiles } from '../aof/aof-files.js';
import { checkCommands } from '../aof/run-aof-import.js';
import type { ImportOptions } from '../copy/run-import.js';
import { type ServerAt, Topology } from '../follow/topology.js';
import { Scope } from '../replay/scope.js';
import { countKeys } from '../replay/target-keys.js';
import { DataCheck } from './data-check.js';
import { Findings } from './findings.js';
import { checkHiddenLibraries, checkSettings, checkUsedCommands, type DirectiveCheck } from './server-check.js';

const MIB = 1024 * 1024;

export interface SourceHooks {
  readonly warn: (text: string) => void;
  readonly onIndexes: (text: string) => void;
}

export interface CheckOptions extends Omit<ImportOptions, 'sourceName' | 'openSource'> {
  /** The paths of append-only files, or the function that opens any other source. */
  readonly source: readonly string[] | ((hooks: SourceHooks) => Promise<Source>);
  /** Set if the source is Redis or Valkey. */
  readonly server?: { readonly seed: Server; readonly at: ServerAt; readonly checkDirectives: DirectiveCheck };
  /** Without a target, the limits are the defaults, and the job's server is not contacted. */
  readonly hasTarget: boolean;
}

type Survey = Pick<Source, 'libraries' | 'policy'>;

export async function runImportCheck(job: Job, options: CheckOptions): Promise<void> {
  const findings = new Findings();
  const target = options.hasTarget ? await Connection.open(job.server, job) : undefined;
  try {
    await checkServer(job, options, findings);
    const data = new DataCheck(findings, (target && (await maxValueBytesOf(target))) ?? BOUNDS.maxValueBytes);
    const survey = await readSource(job, options, data, findings);
    const later = data.commands > 0 ? `, without the effect of ${counted(data.commands, 'later command')}` : '';
    const memory = `about ${memoryText(data.bytes)} in each replica before compression`;
    findings.note(`${counted(data.keys, 'key')} can be imported, with ${memory}${later}.`);
    const libraries = options.skipFunctions === true ? [] : survey.libraries;
    if (libraries.reduce((sum, code) => sum + code.length, 0) > CLUSTER_LIMITS.maxLibrariesBytes)
      findings.problem(`the function libraries may have at most ${counted(CLUSTER_LIMITS.maxLibrariesBytes, 'byte')}`);
    if (target === undefined) checkDefaults(data, options, findings);
    else await checkTarget(target, { ...survey, libraries, data }, options, findings);
  } finally {
    target?.close();
  }
  findings.report(job.reporter);
}

async function checkServer(job: Job, { server, skipFunctions }: CheckOptions, findings: Findings): Promise<void> {
  if (server === undefined)
    return findings.note(
      'Only a running Redis or Valkey tells its settings, its users and the commands of its clients.',
    );
  const topology = await Topology.discover(server.seed, server.at);
  const options = { retryMs: job.retryMs, signal: job.signal, interruption: job.interruption };
  for (const share of topology.shares) {
    await Connection.use(topology.primaryOf(share), options, async (node) => {
      await checkUsedCommands(node, findings);
      if (share.index > 0) return;
      await checkSettings(node, server.checkDirectives, findings);
      if (skipFunctions !== true) await checkHiddenLibraries(node, findings);
    });
  }
}

async function readSource(job: Job, options: CheckOptions, data: DataCheck, findings: Findings): Promise<Survey> {
  const hooks: SourceHooks = { warn: (text) => findings.note(text), onIndexes: (text) => findings.problem(text) };
  const isChosen = (database: number): boolean => (options.database ?? database) === database;
  const readKeys = async (source: Source): Promise<Survey> => {
    job.reporter.begin('Checking', totalKeys(source));
    for await (const { place, keys } of source.batches()) {
      job.signal.throwIfAborted();
      if (isChosen(place.database)) for (const key of keys) data.addKey(place.database, key);
      job.reporter.advance(keys.length);
    }
    return source;
  };
  if (typeof options.source === 'function') {
    const source = await options.source(hooks);
    return readKeys(source).finally(() => source.close());
  }
  const surveys: Survey[] = [];
  for (const path of options.source) {
    const files = await openAofFiles(path);
    try {
      const base = { ...files[0], bytes: files[0].snapshotBytes };
      const survey = { ...hooks, needsAllKeys: () => false, allowsSlotImport: true, signal: job.signal };
      if (base.bytes > 0) surveys.push(await readKeys(await rdbSourceOf(base, survey)));
      for (const file of files)
        await checkCommands(
          job,
          file,
          file === files.at(-1),
          (each) => isChosen(each.database) && data.addCommand(each),
        );
    } finally {
      await Promise.all(files.map(({ handle }) => handle.close()));
    }
  }
  return surveys.at(0) ?? { libraries: [] };
}

function checkDefaults({ databases }: DataCheck, options: CheckOptions, findings: Findings): void {
  findings.note('The limits are the default ones. With --gateways, the check uses those of the target.');
  const last = options.database !== undefined && options.store !== 'default' ? 0 : Math.max(0, ...databases);
  const use = `the source uses database ${last}`;
  if (last >= MAX_DATABASES) findings.problem(`${use}, but the setting databases allows at most ${MAX_DATABASES}`);
  else if (last >= DEFAULT_DATABASES) findings.note(`The target needs the setting databases ${last + 1}: ${use}.`);
}

async function checkTarget(
  target: Connection,
  { data, libraries, policy }: Survey & { readonly data: DataCheck },
  options: CheckOptions,
  findings: Findings,
): Promise<void> {
  const scope = await findings.attempt(() => Scope.open(target, options));
  if (scope === undefined) return;
  const { definition: store } = scope;
  await findings.attempt(() => scope.placeOf(Math.max(0, ...data.databases)));
  if (options.allowEviction !== true) await findings.attempt(() => checkPolicy(store, policy));
  if (options.overwrite !== true && options.merge !== true) {
    const keys = await countKeys(target, scope.places);
    if (keys > 0) findings.problem(`${scope.describeKeys(keys)}; the import needs --overwrite or --merge`);
    await findings.attempt(() => checkLibraries(target, libraries));
  }
  const statistic = await readStatistics(target, store.name);
  const freeBytes = statistic('limit_bytes') - (options.overwrite === true ? 0 : statistic('used_bytes'));
  const neededBytes = data.bytes * store.replicas;
  if (store.engine === 'tiered' || statistic('limit_bytes') === 0 || neededBytes <= freeBytes) return;
  const need = `${counted(store.replicas, 'replica')} would need about ${memoryText(neededBytes)} before compression`;
  findings.problem(`the store ${store.name} has ${memoryText(Math.max(0, freeBytes))} free, but ${need}`);
}

/** Undefined if the user may not read the setting. */
async function maxValueBytesOf(target: Connection): Promise<number | undefined> {
  const reply = await target.reply(['CONFIG', 'GET', 'proto-max-bulk-len']);
  const value = Array.isArray(reply) ? fieldsOf(reply).get('proto-max-bulk-len') : undefined;
  return value === undefined ? undefined : Number(textOf(value));
}

function memoryText(bytes: number): string {
  return `${(Math.ceil((10 * bytes) / MIB) / 10).toLocaleString('en-US')} MiB`;
}
