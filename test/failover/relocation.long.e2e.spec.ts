// Processes are killed or frozen while BullMQ's prefix is gathered and spread. The tests run in order on one cluster.
import { setTimeout as sleep } from 'node:timers/promises';
import { PROGRAM_PREREQUISITES, PYTHON } from '../programs/program-cases.js';
import { Program } from '../programs/program.js';
import { ensureBuilt } from '../support/hypercache.js';
import { PATIENCE_MS } from '../support/patience.js';
import { describeWith, fileNeeds } from '../support/prerequisites.js';
import { QUEUE_PREFIX } from '../support/queue-load.js';
import type { Printable } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';
import { BALLAST, GATHERED, RelocationRig, SPREAD, timed, TIMEOUT_MS } from './relocation-rig.js';

fileNeeds('nats-server');

ensureBuilt();

const UNCHANGED = /^-ERR the prefixes were not changed/;

const rig = new RelocationRig();
let queuePartition: number;

beforeAll(async () => {
  await rig.start(3);
  await rig.addBallast();
  await rig.relocate(GATHERED);
  const fields = (await rig.run(`EXPLAIN LLEN ${BALLAST.key}`)) as Printable[];
  queuePartition = Number(fields[fields.indexOf('partition') + 1]);
}, TIMEOUT_MS);
afterAll(() => rig.stop(), TIMEOUT_MS);

const serviceOf = (name: string): ServiceProcess => rig.cluster.services.find(({ id }) => id === name)!;
const queuePrimary = async () => serviceOf((await rig.get('cluster/partitions')).partitions[queuePartition].primary);

timed('clients get no error from changes without a fault', async () => {
  await rig.relocate(SPREAD);
  await rig.relocate(GATHERED);
  expect(rig.load.errors).toEqual([]);
});

timed('a kill of the source aborts the spreading', async () => {
  await rig.startWith(GATHERED);
  expect(await rig.killDuring(SPREAD, [await queuePrimary()])).toMatch(UNCHANGED);
  await rig.expectIntact(GATHERED);
});

timed('the spreading outlasts a kill of the leading coordinator', async () => {
  await rig.startWith(GATHERED);
  expect(await rig.killDuring(SPREAD, [serviceOf((await rig.get('cluster/leader')).id)])).toBe('OK');
  await rig.expectIntact(SPREAD);
});

timed('a kill of the target aborts the gathering', async () => {
  await rig.startWith(SPREAD);
  expect(await rig.killDuring(GATHERED, [await queuePrimary()])).toMatch(UNCHANGED);
  await rig.expectIntact(SPREAD);
});

timed('a kill of the driving gateway aborts the gathering', async () => {
  await rig.startWith(SPREAD);
  expect(await rig.killDuring(GATHERED, [rig.driver])).toBe('no reply');
  await rig.expectIntact(SPREAD);
});

timed('a gateway that is frozen across the switch loses no acknowledged write', async () => {
  await rig.startWith(SPREAD);
  rig.driver.signal('SIGSTOP');
  try {
    expect(await rig.alter(GATHERED, 'FORCE', rig.other)).toBe('OK');
  } finally {
    rig.driver.signal('SIGCONT');
  }
  await rig.expectIntact(GATHERED);
  await rig.whenSettled();
});

timed('a restart of everything halfway loses no acknowledged write', async () => {
  await rig.startWith(GATHERED);
  // If the reply that hands a job to the worker is lost, BullMQ leaves the job until its lock expires.
  await rig.load.worker.pause();
  expect(await rig.killDuring(SPREAD, rig.cluster.services)).toBe('no reply');
  await rig.load.worker.resume();
  await rig.expectIntact(GATHERED);
  await rig.relocate(SPREAD);
});

/** Only the driver gathers, so it leads the change. A setting that is changed at run time would apply to both gateways. */
async function gatherAtDriver(value: 'yes' | 'no'): Promise<void> {
  await rig.driver.kill();
  rig.driver.configure({ HC_CLUSTER_GATHER_QUEUES: value });
  await rig.driver.start(2 * PATIENCE_MS);
}

const gathered = async (): Promise<string[]> => ((await rig.get('stores/default')).gathered ?? []).toSorted();

/** The victim is killed during the automatic change, or just after it if that was too quick. */
async function gatherWithKill(victimOf: () => Promise<ServiceProcess>): Promise<void> {
  await rig.startWith(SPREAD);
  expect(await rig.run(`DEL ${BALLAST.key}`)).toBe(1);
  rig.load.isQueueOnly = true;
  await gatherAtDriver('yes');
  let info: Printable[] = [];
  for (const endMs = Date.now() + PATIENCE_MS; !info.includes('relocation_ms') && !info.includes('gathered');) {
    expect(Date.now()).toBeLessThan(endMs);
    info = (await rig.run('STORE INFO default', rig.other)) as Printable[];
  }
  const victim = await victimOf();
  await victim.kill();
  await victim.start(2 * PATIENCE_MS);
  await until('the queue is gathered', async () => String(await gathered()) === QUEUE_PREFIX, 2 * PATIENCE_MS);
  rig.load.isQueueOnly = false;
  await rig.load.check();
}

/** Leaves the cluster as the other tests expect it. */
async function endGathering(): Promise<void> {
  await gatherAtDriver('no');
  await rig.whenSettled();
  // Naming a gathered prefix makes it the operator's, so that it can be gathered again later.
  for (const prefixes of [await gathered(), SPREAD]) expect(await rig.alter(prefixes, 'FORCE')).toBe('OK');
  await rig.run(`DEL ${BALLAST.key}`);
  await rig.addBallast();
}

const gathering = (title: string, test: () => Promise<void>): void =>
  describe('without a command', () => {
    afterEach(endGathering, TIMEOUT_MS);
    timed(title, test);
  });

gathering('BullMQ is gathered, although a storage node is killed', () => gatherWithKill(queuePrimary));

gathering('BullMQ is gathered, although the leading gateway is killed', () => gatherWithKill(async () => rig.driver));

describeWith(PROGRAM_PREREQUISITES, 'programs in other languages', () => {
  gathering('RQ, Sidekiq and Celery are gathered, and django-redis is not', async () => {
    const start = (...words: string[]) =>
      new Program([PYTHON, ...words], { REDIS_URL: `redis://127.0.0.1:${rig.driver.ports.respPort}` });
    await rig.startWith(GATHERED);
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
