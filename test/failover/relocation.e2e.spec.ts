// BullMQ runs on a durable store while its prefix is gathered and spread. The tests run in order on one cluster.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withRaw } from '../client-cases/target.js';
import { PROGRAM_PREREQUISITES, PYTHON } from '../programs/program-cases.js';
import { Program } from '../programs/program.js';
import { ensureBuilt, type HyperCacheCluster, startCluster } from '../support/hypercache.js';
import { downAfter, LONG_DEADLINES, NO_SLOW_NODES, PATIENCE_MS } from '../support/patience.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { runProgram } from '../support/programs.js';
import { fillOtherQueues, QUEUE_PREFIX, QueueLoad } from '../support/queue-load.js';
import { type Printable, printable } from '../support/raw-connection.js';
import { rest } from '../support/rest-client.js';
import { takeTurns } from '../support/rotation.js';
import type { ServiceProcess } from '../support/service-process.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

fileNeeds('nats-server');

const inTurn = takeTurns('faults in a change of prefixes', ['source and leader', 'target', 'gateway', 'everything']);
ensureBuilt();

const TIMEOUT_MS = 4 * PATIENCE_MS;
const GATHERED = [QUEUE_PREFIX];
const SPREAD: string[] = [];
/** This list is copied in many pieces, one after the other, so a relocation can be stopped in the middle. */
const BALLAST = { key: `${QUEUE_PREFIX}ballast`, elements: 6_000, elementBytes: 1_000 };
/** What the list's new primary sends to its two replicas. */
const COPY_BYTES = 2 * BALLAST.elements * BALLAST.elementBytes;
const STEP_MS = 25;
const UNCHANGED = /^-ERR the prefixes were not changed/;

let cluster: HyperCacheCluster;
let load: QueueLoad;
/** The driver runs the relocations and serves the producer. The other gateway serves the worker. */
let driver: ServiceProcess, other: ServiceProcess;
let queuePartition: number;

const timed = (title: string, test: () => Promise<void>): void => it(title, test, TIMEOUT_MS);

const run = (command: string, gateway = driver): Promise<Printable> =>
  withRaw(gateway.ports.respPort, async (raw) => {
    raw.send(...command.split(' '));
    return printable(await raw.reply(PATIENCE_MS));
  });

const alter = (prefixes: string[], word: 'DRYRUN' | 'FORCE', gateway = driver) =>
  run(`STORE ALTER default ${prefixes.length > 0 ? `TOGETHER ${prefixes.join(' ')}` : 'NOTOGETHER'} ${word}`, gateway);

const get = async (path: string) => JSON.parse((await rest(other.ports.httpPort, 'GET', path)).body);

async function metricSum(services: ServiceProcess[], name: string, label = ''): Promise<number> {
  const pages = await Promise.all(services.map((service) => service.admin('/metrics')));
  const lines = pages.flatMap(({ body }) => body.split('\n'));
  const series = lines.filter((line) => line.startsWith(`hypercache_${name}{`) && line.includes(label));
  return series.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

async function doctor(): Promise<string> {
  const cli = [process.execPath, join(ROOT, 'dist/apps/cli/src/main.js')];
  return (await runProgram([...cli, 'doctor', '--gateways', `127.0.0.1:${driver.ports.respPort}`], cluster.folder))
    .stdout;
}

const serviceOf = (name: string): ServiceProcess => cluster.services.find(({ id }) => id === name)!;
const queuePrimary = async () => serviceOf((await get('cluster/partitions')).partitions[queuePartition].primary);

/** Waits until a relocation can begin, and no return of a primary will abort it. */
async function whenSettled(): Promise<void> {
  await eventually('the cluster has settled', async () => {
    const primaries = (await get('cluster/ring')).nodes.map((node: { primaries: number }) => node.primaries);
    expect(Math.max(...primaries) - Math.min(...primaries)).toBeLessThanOrEqual(1);
    expect(await alter(SPREAD, 'DRYRUN')).toContain('pause_ms');
  });
}

async function expectIntact(prefixes: string[]): Promise<void> {
  await load.check();
  expect((await get('stores/default')).together).toEqual(prefixes);
  expect(await run(`LLEN ${BALLAST.key}`)).toBe(BALLAST.elements);
}

async function relocate(prefixes: string[]): Promise<void> {
  expect(await alter(prefixes, 'FORCE')).toBe('OK');
  await expectIntact(prefixes);
  await whenSettled();
}

async function startWith(prefixes: string[]): Promise<void> {
  if (String((await get('stores/default')).together) !== String(prefixes)) await relocate(prefixes);
}

/**
 * Kills the victims when a part of the keys has been copied, and restarts them after the relocation's reply, which it returns.
 * The driver runs in short steps until then, and is frozen during the kill, so it cannot finish first.
 */
async function killDuring(prefixes: string[], victims: readonly ServiceProcess[]): Promise<Printable> {
  const sentBytes = () => metricSum(cluster.storageNodes, 'replication_sent_bytes_total');
  const before = await sentBytes();
  let reply: Printable | undefined;
  const ended = alter(prefixes, 'FORCE')
    .catch(() => 'no reply')
    .then((value) => (reply = value));
  try {
    await until('a part of the keys is copied', async () => {
      expect(reply).toBeUndefined();
      driver.signal('SIGCONT');
      await sleep(STEP_MS);
      driver.signal('SIGSTOP');
      return (await sentBytes()) - before > COPY_BYTES / 6;
    });
    expect(await alter(prefixes, 'DRYRUN', other)).toMatch(/another change of prefixes is in progress/);
    expect((await sentBytes()) - before).toBeLessThan(COPY_BYTES);
    await Promise.all(victims.map((victim) => victim.kill()));
  } finally {
    driver.signal('SIGCONT');
  }
  await ended;
  await Promise.all(victims.map((victim) => victim.start(2 * PATIENCE_MS)));
  await whenSettled();
  return ended;
}

async function addBallast(): Promise<void> {
  const elements = ` ${'x'.repeat(BALLAST.elementBytes)}`.repeat(BALLAST.elements);
  expect(await run(`RPUSH ${BALLAST.key}${elements}`)).toBe(BALLAST.elements);
}

beforeAll(async () => {
  const elections = { HC_RAFT_ELECTION_TIMEOUT_MIN_MS: '1500', HC_RAFT_ELECTION_TIMEOUT_MAX_MS: '2500' };
  const shape = { HC_PARTITIONS: '8', HC_CLUSTER_REPLICATION_FACTOR: '3' };
  const environment = { ...LONG_DEADLINES, ...NO_SLOW_NODES, ...downAfter(), ...elections, ...shape };
  cluster = await startCluster({ coordinators: 3, gateways: 2, environment });
  [driver, other] = cluster.gateways;
  expect(await run('STORE ALTER default DURABLE yes')).toBe('OK');
  await whenSettled();
  await addBallast();
  load = new QueueLoad({ producer: driver.ports.respPort, worker: other.ports.respPort });
}, TIMEOUT_MS);

afterAll(async () => {
  try {
    await load?.stop();
  } finally {
    await cluster?.stop();
  }
}, TIMEOUT_MS);

timed("doctor's command keeps BullMQ's scripts in one partition", async () => {
  const crossings = () => metricSum(cluster.gateways, 'transactions_total', 'scope="cross_partition"');
  await fillOtherQueues(driver.ports.respPort, { queues: 64, jobsEach: 5 });
  const command = String(/STORE ALTER .*/.exec(await doctor()));
  expect(command).toBe('STORE ALTER default TOGETHER bull: TOGETHER shop:');
  expect(await run(command)).toBe('OK');
  await load.check();
  const before = await crossings();
  expect(before).toBeGreaterThan(0);
  await load.check();
  expect(await crossings()).toBe(before);
  expect(await doctor()).toContain('No problems found');
});

timed('clients get no error from changes without a fault', async () => {
  await relocate(SPREAD);
  await relocate(GATHERED);
  const fields = (await run(`EXPLAIN LLEN ${BALLAST.key}`)) as Printable[];
  queuePartition = Number(fields[fields.indexOf('partition') + 1]);
  expect(load.errors).toEqual([]);
});

inTurn('source and leader', timed)('a kill of the source aborts the spreading', async () => {
  await startWith(GATHERED);
  expect(await killDuring(SPREAD, [await queuePrimary()])).toMatch(UNCHANGED);
  await expectIntact(GATHERED);
});

inTurn('source and leader', timed)('the spreading outlasts a kill of the leading coordinator', async () => {
  await startWith(GATHERED);
  expect(await killDuring(SPREAD, [serviceOf((await get('cluster/leader')).id)])).toBe('OK');
  await expectIntact(SPREAD);
});

inTurn('target', timed)('a kill of the target aborts the gathering', async () => {
  await startWith(SPREAD);
  expect(await killDuring(GATHERED, [await queuePrimary()])).toMatch(UNCHANGED);
  await expectIntact(SPREAD);
});

inTurn('gateway', timed)('a kill of the driving gateway aborts the gathering', async () => {
  await startWith(SPREAD);
  expect(await killDuring(GATHERED, [driver])).toBe('no reply');
  await expectIntact(SPREAD);
});

inTurn('gateway', timed)('a gateway that is frozen across the switch loses no acknowledged write', async () => {
  await startWith(SPREAD);
  driver.signal('SIGSTOP');
  try {
    expect(await alter(GATHERED, 'FORCE', other)).toBe('OK');
  } finally {
    driver.signal('SIGCONT');
  }
  await expectIntact(GATHERED);
  await whenSettled();
});

inTurn('everything', timed)('a restart of everything halfway loses no acknowledged write', async () => {
  await startWith(GATHERED);
  // If the reply that hands a job to the worker is lost, BullMQ leaves the job until its lock expires.
  await load.worker.pause();
  expect(await killDuring(SPREAD, cluster.services)).toBe('no reply');
  await load.worker.resume();
  await expectIntact(GATHERED);
  await relocate(SPREAD);
});

/** Only the driver gathers, so it leads the change. A setting that is changed at run time would apply to both gateways. */
async function gatherAtDriver(value: 'yes' | 'no'): Promise<void> {
  await driver.kill();
  driver.configure({ HC_CLUSTER_GATHER_QUEUES: value });
  await driver.start(2 * PATIENCE_MS);
}

const gathered = async (): Promise<string[]> => ((await get('stores/default')).gathered ?? []).toSorted();

/** The victim is killed during the automatic change, or just after it if that was too quick. */
async function gatherWithKill(victimOf: () => Promise<ServiceProcess>): Promise<void> {
  await startWith(SPREAD);
  expect(await run(`DEL ${BALLAST.key}`)).toBe(1);
  load.isQueueOnly = true;
  await gatherAtDriver('yes');
  let info: Printable[] = [];
  for (const endMs = Date.now() + PATIENCE_MS; !info.includes('relocation_ms') && !info.includes('gathered');) {
    expect(Date.now()).toBeLessThan(endMs);
    info = (await run('STORE INFO default', other)) as Printable[];
  }
  const victim = await victimOf();
  await victim.kill();
  await victim.start(2 * PATIENCE_MS);
  await until('the queue is gathered', async () => String(await gathered()) === QUEUE_PREFIX, 2 * PATIENCE_MS);
  load.isQueueOnly = false;
  await load.check();
}

/** Leaves the cluster as the other tests expect it. */
async function endGathering(): Promise<void> {
  await gatherAtDriver('no');
  await whenSettled();
  // Naming a gathered prefix makes it the operator's, so that it can be gathered again later.
  for (const prefixes of [await gathered(), SPREAD]) expect(await alter(prefixes, 'FORCE')).toBe('OK');
  await run(`DEL ${BALLAST.key}`);
  await addBallast();
}

const gathering = (title: string, test: () => Promise<void>): void =>
  describe('without a command', () => {
    afterEach(endGathering, TIMEOUT_MS);
    timed(title, test);
  });

inTurn('target', gathering)('BullMQ is gathered, although a storage node is killed', () =>
  gatherWithKill(queuePrimary),
);

inTurn('gateway', gathering)('BullMQ is gathered, although the leading gateway is killed', () =>
  gatherWithKill(async () => driver),
);

describeWith(PROGRAM_PREREQUISITES, 'programs in other languages', () => {
  inTurn('source and leader', gathering)('RQ, Sidekiq and Celery are gathered, and django-redis is not', async () => {
    const start = (...words: string[]) =>
      new Program([PYTHON, ...words], { REDIS_URL: `redis://127.0.0.1:${driver.ports.respPort}` });
    await startWith(GATHERED);
    await gatherAtDriver('yes');
    const programs = [start('-m', 'celery', '--app', 'celery_app', 'worker', '--pool', 'solo'), start('queues_app.py')];
    try {
      await until(
        'three prefixes are gathered',
        async () => {
          for (const { isRunning, output } of programs) expect(isRunning || output).toBe(true);
          await sleep(500);
          return (await gathered()).length >= 3;
        },
        2 * PATIENCE_MS,
      );
    } finally {
      await Promise.all(programs.map((program) => program.stop()));
    }
    expect(await gathered()).toEqual(['queue', 'rq:', 'unacked']);
  });
});
