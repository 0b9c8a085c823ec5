// Each kind of file in a data folder gets a flipped bit, loses its end, or is removed. TEST_SEED repeats a run.
import { createHash } from 'node:crypto';
import { cpSync, rmSync } from 'node:fs';
import { SeededRng } from '#libs/testing/test-ports';
import { type Damage, damageFile, DAMAGES, filesIn } from '../support/file-damage.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { explorationSeed } from '../support/long-run.js';
import { LONG_DEADLINES, PATIENCE_MS } from '../support/patience.js';
import { pipeline } from '../support/pipelines.js';
import { fieldsOf, type Printable } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually, until } from '../support/until.js';

export const SEED = explorationSeed();
export const ENVIRONMENT = { ...LONG_DEADLINES, HC_PARTITIONS: '8', HC_HISTORY: '24h' };
/** The files of a group are read independently of each other, so one start tests them all. */
export const STORAGE_FILES = [
  ['history/*.ldb', 'values/*.ldb', 'events/MANIFEST'],
  ['events/log/*.log'],
  ['stores.table'],
  ['history/*.log', 'values/*.log', 'time.txt'],
  ['history/MANIFEST-*', 'values/MANIFEST-*', 'ballast'],
  ['history/CURRENT', 'values/CURRENT', 'generation.txt'],
  ['events/checkpoint/*.ckp'],
];
export const COORDINATOR_FILES = ['raft/log-*.seg', 'raft/hard-state.bin', 'raft/snapshot-*.bin', 'identity.bin'];
const KEYS = Array.from({ length: 80 }, (_, i) => `key:${i}`);
/** Their values take twice the memory of their store. */
const TIERED_KEYS = Array.from({ length: 500 }, (_, i) => `key:${i}`);
const REPORT = /damaged|corrupt|missing|has lost|cannot be read/i;
export const ALL_RIGHT = { wrong: [], missing: [], failed: [] };
const WAITS = /this node waits: .*Lost coordinator folders|the leader refuses this coordinator/;

const isError = (reply: Printable): boolean => typeof reply === 'string' && reply.startsWith('-');
const noise = (text: string, length: number) =>
  createHash('shake128', { outputLength: length / 2 })
    .update(text)
    .digest('hex');

interface DamageCase {
  readonly files: readonly string[];
  readonly how: Damage;
  /** The position of the group of files. */
  readonly index: number;
  readonly seed: number;
}

export const casesOf = (groups: readonly string[][]): DamageCase[] =>
  groups.flatMap((files, i) => DAMAGES.map((how, j) => ({ files, how, index: i, seed: SEED + 3 * i + j })));

const standaloneCases = casesOf([...STORAGE_FILES, ...COORDINATOR_FILES.map((file) => [file])]);
const isBasic = ({ files, how }: DamageCase): boolean => files[0] === 'events/log/*.log' && how === 'flipped';

/** A flipped bit in the log. */
export const BASIC_STANDALONE_CASES = standaloneCases.filter(isBasic);
export const FURTHER_STANDALONE_CASES = standaloneCases.filter((each) => !isBasic(each));

/** What clients have written: values with a history, and values in a tiered store. */
export class Contents {
  private readonly expected = { default: new Map<string, string>(), tiered: new Map<string, string>() };
  private rounds = 0;

  constructor(private readonly port: number) {}

  async create(replicas: number): Promise<void> {
    await this.run([`STORE CREATE tiered ENGINE tiered MAXMEMORY 2mb POLICY noeviction REPLICAS ${replicas}`]);
    await until('the history has begun', async () => Number((await this.info()).history_since_ms) > 0);
    await this.set('tiered', TIERED_KEYS, 8_000);
    await this.change();
  }

  /** Leaves data both in a checkpoint and in the log after it. */
  async change(): Promise<void> {
    for (const isSaved of [true, false]) {
      await this.set(
        'tiered',
        TIERED_KEYS.filter((_, i) => i % 20 === this.rounds % 20),
        8_000,
      );
      await this.set('default', KEYS, 200);
      // The clocks of the nodes may be a little ahead or behind.
      const atMs = Date.now() + 100;
      for (const key of KEYS)
        this.expected.default.set(`GETAT ${key} ${atMs}`, this.expected.default.get(`GET ${key}`)!);
      await until('that time has passed', () => Date.now() > atMs + 100);
      if (isSaved) await this.run(['SAVE']);
    }
  }

  /** Repeats the reads that fail, unless the error is `final`. Returns the reads with a wrong result, and those with such an error. */
  async read(final?: RegExp): Promise<{ wrong: string[]; missing: string[]; failed: string[] }> {
    const found = { wrong: [] as string[], missing: [] as string[], failed: [] as string[] };
    for (const [store, expected] of Object.entries(this.expected)) {
      const left = new Set(expected.keys());
      await eventually(`the store ${store} is served`, async () => {
        const commands = [...left];
        const replies = await pipeline(
          this.port,
          commands.map((each) => each.split(' ')),
          store,
        );
        for (const [i, reply] of replies.entries()) {
          if (isError(reply) && final?.test(reply as string) !== true) continue;
          left.delete(commands[i]);
          const kind = isError(reply) ? 'failed' : reply === null ? 'missing' : 'wrong';
          if (reply !== expected.get(commands[i])) found[kind].push(`${store}: ${commands[i]}`);
        }
        if (left.size > 0) throw new Error([...new Set(replies.filter(isError))].join('\n'));
      });
    }
    return found;
  }

  async info(): Promise<Record<string, Printable>> {
    const [reply] = await pipeline(this.port, [['STORE', 'INFO', 'default']]);
    return isError(reply) ? {} : fieldsOf(reply);
  }

  run(commands: readonly string[], store?: string): Promise<void> {
    return eventually('the commands succeed', async () => {
      const replies = await pipeline(
        this.port,
        commands.map((each) => each.split(' ')),
        store,
      );
      expect([...new Set(replies.filter(isError))]).toEqual([]);
    });
  }

  private async set(store: 'default' | 'tiered', keys: readonly string[], length: number): Promise<void> {
    const round = this.rounds++;
    const values = keys.map((key) => noise(`${key} ${round}`, length));
    const commands = keys.map((key, i) => `CONSISTENCY ALL SET ${key} ${values[i]}`);
    while (commands.length > 0) await this.run(commands.splice(0, 40), store);
    keys.forEach((key, i) => this.expected[store].set(`GET ${key}`, values[i]));
  }
}

function copyFolder(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true });
}

export const save = ({ dataFolder }: ServiceProcess) => copyFolder(dataFolder, `${dataFolder}.saved`);
export const restore = ({ dataFolder }: ServiceProcess) => copyFolder(`${dataFolder}.saved`, dataFolder);
export const warningsOf = (service: ServiceProcess) =>
  `${JSON.stringify(service.log().filter(({ level }) => level !== 'INFO'))} ${service.stderr}`;

/** A service may refuse to start, if it says why. */
export async function startDamaged(
  service: ServiceProcess,
  files: readonly string[],
  how: Damage,
  seed: number,
): Promise<void> {
  const rng = new SeededRng(seed);
  for (const file of files) {
    const paths = filesIn(service.dataFolder, new RegExp(`/${file.replace('*', '\\w+')}$`));
    expect({ file, paths }).not.toEqual({ file, paths: [] });
    damageFile(paths[rng.nextU32() % paths.length], how, rng);
  }
  let isDecided = false;
  const started = service
    .start()
    .then(
      () => undefined,
      (error: Error) => error,
    )
    .finally(() => (isDecided = true));
  await until('the start is decided', () => isDecided || WAITS.test(service.stdout), 2 * PATIENCE_MS);
  if (!isDecided) await service.kill();
  const error = await started;
  if (error === undefined) return;
  if (service.running || files.some((file) => /^(history|values)/.test(file))) throw error;
  if (!WAITS.test(service.stdout))
    expect(warningsOf(service)).toMatch(/stores\.table|seals\.bin|events\/|coordinator\/|damaged/);
}

export function describeStandalone(cases: readonly DamageCase[]): void {
  describe(`a standalone server (seed ${SEED})`, () => {
    let standalone: Standalone;
    let contents: Contents;
    afterAll(() => standalone?.stop());
    afterEach(() => standalone.service.kill());

    beforeAll(async () => {
      standalone = await startStandalone(ENVIRONMENT);
      const { service } = standalone;
      contents = new Contents(service.ports.respPort);
      await contents.create(1);
      // A start turns LevelDB's log into a table.
      await service.terminate();
      await service.start();
      await contents.change();
      expect(await contents.read()).toEqual(ALL_RIGHT);
      await service.terminate();
      expect(warningsOf(service)).not.toMatch(REPORT);
      save(service);
    });

    it.each(cases)('is right or reports it: $how $files', async ({ files, how, seed }) => {
      const { service } = standalone;
      restore(service);
      await startDamaged(service, files, how, seed);
      if (!service.running) return;
      const found = await contents.read(/^-(TRIMMED|IOERR)/);
      expect({ ...found, failed: [] }).toEqual(ALL_RIGHT);
      if (found.failed.length > 0)
        await eventually('the log reports it', async () => expect(warningsOf(service)).toMatch(REPORT));
      await contents.run(['SET another 1', 'GETAT another -0s']);
    });
  });
}
