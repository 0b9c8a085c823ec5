// Entries survive their processes: every write that was acknowledged before a kill -9 is present afterwards.
import { readdirSync } from 'node:fs';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, type Standalone, startCluster, startStandalone } from '../support/hypercache.js';
import { explorationSize } from '../support/long-run.js';
import { encoded, RawConnection } from '../support/raw-connection.js';
import { valuesOf } from '../support/read-values.js';
import { rotated, takeTurns } from '../support/rotation.js';
import type { ServiceProcess } from '../support/service-process.js';
import { eventually } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const inTurn = takeTurns('ends of a server', ['SHUTDOWN', 'killed cluster']);

/** The second kill shows that a recovered log can be continued. */
const KILLS = explorationSize({ short: 2, long: 3 });
const SYNC_MODES = [
  ['everysec', {}],
  ['always', { HC_APPENDFSYNC: 'always' }],
  ['everysec, with checkpoints', { HC_PERSISTENCE_CHECKPOINT_BYTES: '64kb', HC_PERSISTENCE_SEGMENT_BYTES: '64kb' }],
];
const BATCH = 50;
const BATCHES_BEFORE_THE_KILL = 40;

/** Writes consecutive batches of keys until the server exits. Returns how many were acknowledged. */
async function writeUntilKilled(port: number, round: number, kill: () => Promise<unknown>): Promise<number> {
  const raw = await RawConnection.open(port);
  let acknowledged = 0;
  let killed: Promise<unknown> | undefined;
  try {
    for (let batch = 0; ; batch++) {
      const keys = Array.from({ length: BATCH }, (_, i) => batch * BATCH + i);
      raw.write(Buffer.concat(keys.map((i) => encoded(['SET', `${round}:${i}`, valueOf(round, i)]))));
      // The last batches are in flight when the process dies.
      if (batch === BATCHES_BEFORE_THE_KILL) killed = kill();
      for (const reply of await raw.replies(BATCH)) {
        expect(Buffer.from(reply).toString()).toBe('+OK\r\n');
        acknowledged++;
      }
    }
  } catch {
    await killed;
    return acknowledged;
  }
}

function valueOf(round: number, i: number): string {
  return `${round}:${i}:${'x'.repeat(i % 200)}`;
}

async function expectRounds(port: number, counts: readonly number[]): Promise<void> {
  await withRaw(port, async (raw) => {
    for (const [round, count] of counts.entries()) {
      for (let i = 0; i < count; i++) raw.send('GET', `${round}:${i}`);
      for (let i = 0; i < count; i++) expect(await raw.next()).toBe(valueOf(round, i));
    }
  });
}

describe('a standalone HyperCache', () => {
  let standalone: Standalone;
  afterEach(() => standalone?.stop());

  it.each(rotated('sync modes', SYNC_MODES, { turns: 3 }))(
    'keeps every write that it acknowledged before each kill -9 (%s)',
    async (_, environment) => {
      standalone = await startStandalone(environment);
      const { service } = standalone;
      const counts: number[] = [];
      for (let round = 0; round < KILLS; round++) {
        counts.push(await writeUntilKilled(service.ports.respPort, round, () => service.kill()));
        expect(counts[round]).toBeGreaterThanOrEqual(BATCHES_BEFORE_THE_KILL * BATCH);
        await service.start();
        await expectRounds(service.ports.respPort, counts);
      }
    },
    120_000,
  );

  it('starts empty if persistence is disabled', async () => {
    standalone = await startStandalone({ HC_PERSISTENCE: 'false' });
    const { service } = standalone;
    await withRaw(service.ports.respPort, (raw) => raw.run('SET', 'a', '1'));
    await service.kill();
    await service.start();
    expect(await withRaw(service.ports.respPort, (raw) => raw.run('GET', 'a'))).toBeNull();
  }, 60_000);

  inTurn('SHUTDOWN', it.each(['NOSAVE', 'SAVE']))(
    'exits with code 0 at SHUTDOWN %s, and keeps the writes before it but none after it',
    async (option) => {
      standalone = await startStandalone();
      const { service } = standalone;
      const exited = service.whenExited();
      await withRaw(service.ports.respPort, async (raw) => {
        raw.write(`SET a 1\r\nSHUTDOWN ${option}\r\nSET a 2\r\n`);
        expect(await raw.untilEnd()).toBe('+OK\r\n');
      });
      expect(await exited).toEqual({ code: 0, signal: null });
      const files = readdirSync(service.dataFolder, { recursive: true });
      expect(files.some((name) => name.endsWith('.ckp'))).toBe(option === 'SAVE');
      await service.start();
      expect(await withRaw(service.ports.respPort, (raw) => raw.run('GET', 'a'))).toBe('1');
    },
    60_000,
  );

  inTurn('SHUTDOWN', it)(
    'needs FORCE for SHUTDOWN SAVE without persistence, and stops during a pause',
    async () => {
      standalone = await startStandalone({ HC_PERSISTENCE: 'false' });
      const { service } = standalone;
      const exited = service.whenExited();
      await withRaw(service.ports.respPort, async (raw) => {
        expect(await raw.run('SHUTDOWN', 'SAVE')).toMatch(/^-ERR Errors trying to SHUTDOWN/);
        expect(await raw.run('CLIENT', 'PAUSE', '600000', 'WRITE')).toBe('OK');
        await withRaw(service.ports.respPort, async (writer) => {
          writer.send('SET', 'a', '1');
          await eventually('the write is held', async () =>
            expect(await raw.run('INFO')).toContain('blocked_clients:1'),
          );
          raw.send('SHUTDOWN', 'SAVE', 'FORCE');
          expect(await writer.untilEnd()).toMatch(/^-TRYAGAIN/);
        });
      });
      expect(await exited).toEqual({ code: 0, signal: null });
    },
    60_000,
  );

  it('reports and changes the sync mode of its log', async () => {
    standalone = await startStandalone();
    await withRaw(standalone.service.ports.respPort, async (raw) => {
      expect(await raw.run('CONFIG', 'GET', 'append*')).toEqual([
        'appenddirname',
        'appendonlydir',
        'appendfilename',
        'appendonly.aof',
        'appendfsync',
        'everysec',
        'appendonly',
        'yes',
      ]);
      expect(await raw.run('CONFIG', 'SET', 'appendfsync', 'always')).toBe('OK');
      expect(await raw.run('SET', 'a', '1')).toBe('OK');
      expect(await raw.run('CONFIG', 'GET', 'appendfsync')).toEqual(['appendfsync', 'always']);
      expect(await raw.run('CONFIG', 'SET', 'appendfsync', 'sometimes')).toMatch(/^-ERR .*always, everysec, no/);
      expect(await raw.run('CONFIG', 'SET', 'appendonly', 'no')).toMatch(/^-ERR /);
    });
  }, 60_000);
});

inTurn('killed cluster', describe)('a storage node of a cluster', () => {
  let cluster: HyperCacheCluster;
  afterEach(() => cluster?.stop());

  it('restarts with its entries, whether it or the whole cluster was killed', async () => {
    cluster = await startCluster({ storageNodes: 2 });
    await cluster.whenReady();
    const port = (): number => cluster.gateways[0].ports.respPort;
    const keys = Array.from({ length: 400 }, (_, i) => i);
    await withRaw(port(), async (raw) => {
      for (const i of keys) raw.send('SET', `0:${i}`, valueOf(0, i));
      for (let i = 0; i < keys.length; i++) expect(await raw.next()).toBe('OK');
    });
    const names = keys.map((i) => `0:${i}`);
    const expectAll = async () => expect(await valuesOf(port(), names, 30_000)).toEqual(keys.map((i) => valueOf(0, i)));
    const again = async (services: readonly ServiceProcess[]): Promise<void> => {
      await Promise.all(services.map((service) => service.kill()));
      await Promise.all(services.map((service) => service.start()));
      await expectAll();
    };
    await again([cluster.storageNodes[0]]);
    await again(cluster.services);
    await again([cluster.storageNodes[1]]);
  }, 180_000);
});
