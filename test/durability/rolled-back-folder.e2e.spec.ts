// Services restart from old copies of their data folders.
import { execFile } from 'node:child_process';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { type HyperCacheCluster, startCluster, startStandalone } from '../support/hypercache.js';
import type { ServiceProcess } from '../support/service-process.js';
import { rotated } from '../support/rotation.js';
import { eventually, until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';

fileNeeds('nats-server');

const KEYS = 300;
const MAIN = join(import.meta.dirname, '../../dist/apps/cli/src/main.js');

describe('a storage node with an old copy of its data folder', () => {
  let cluster: HyperCacheCluster;
  afterAll(() => cluster?.stop());

  /** Sends one command per key in a pipeline, and returns the replies. */
  const forAllKeys = (command: (key: string) => string[]): Promise<unknown[]> =>
    withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      const replies: unknown[] = [];
      for (let i = 0; i < KEYS; i++) raw.send(...command(`key${i}`));
      for (let i = 0; i < KEYS; i++) replies.push(await raw.next());
      return replies;
    });

  /** Returns the number of keys that have their value. No key may read nil. */
  const countValues = async (): Promise<number> => {
    const replies = await forAllKeys((key) => ['GET', key]);
    nils += replies.filter((reply) => reply === null).length;
    return replies.filter((reply, i) => reply === `key${i}`).length;
  };
  let nils = 0;

  const hasLogged = (service: ServiceProcess, text: string): boolean =>
    service.log().some(({ message }) => message.includes(text));

  it('forms no majority with a node that missed the writes, and catches up from the third', async () => {
    // Reads must fail while there is no majority, instead of waiting for one.
    const environment = { HC_CLUSTER_REPLICATION_FACTOR: '3', HC_LIMITS_MAX_PAUSE_MS: '0' };
    cluster = await startCluster({ storageNodes: 3, environment });
    await cluster.whenReady();
    const [first, second, third] = cluster.storageNodes;
    await withRaw(cluster.gateways[0].ports.respPort, async (raw) => {
      expect(await raw.run('STORE', 'ALTER', 'default', 'CONSISTENCY', 'quorum')).toBe('OK');
    });
    await eventually('every partition is served', async () => {
      expect(new Set(await forAllKeys((key) => ['GET', key]))).toEqual(new Set([null]));
    });

    const copy = `${first.dataFolder}.copy`;
    first.signal('SIGSTOP');
    cpSync(first.dataFolder, copy, { recursive: true });
    first.signal('SIGCONT');
    await third.kill();
    await eventually('all keys are written', async () => {
      expect(new Set(await forAllKeys((key) => ['SET', key, key]))).toEqual(new Set(['OK']));
    });
    second.signal('SIGSTOP');
    await first.kill();
    rmSync(first.dataFolder, { recursive: true });
    renameSync(copy, first.dataFolder);
    await Promise.all([first.start(), third.start()]);

    expect(hasLogged(first, 'is older than what the node had acknowledged')).toBe(true);
    expect((await first.admin('/readyz')).body).toContain('catching up from other owners');
    await until('a promotion has failed', () => hasLogged(cluster.coordinator, 'a candidate could not begin'));
    expect(await countValues()).toBe(0);

    second.signal('SIGCONT');
    await eventually('all keys are back', async () => expect(await countValues()).toBe(KEYS));
    await until('the node has caught up', () => hasLogged(first, 'has caught up'));
    expect(nils).toBe(0);
    expect(hasLogged(third, 'is older than')).toBe(false);
  }, 120_000);
});

describe('a standalone server whose coordinator has forgotten a store', () => {
  let standalone: Awaited<ReturnType<typeof startStandalone>>;
  afterEach(() => standalone?.stop());

  const run = (...lines: string[]): Promise<unknown[]> =>
    withRaw(standalone.service.ports.respPort, async (raw) => {
      const replies: unknown[] = [];
      for (const line of lines) replies.push(await raw.run(...line.split(' ')));
      return replies;
    });

  async function problems(): Promise<string[]> {
    const args = [MAIN, 'doctor', '--json', '--gateways', `127.0.0.1:${standalone.service.ports.respPort}`];
    const output = await new Promise<string>((resolve) => execFile(process.execPath, args, (_, text) => resolve(text)));
    return JSON.parse(output).findings.map(({ code }) => code);
  }

  async function restart(meanwhile = (): void => undefined): Promise<void> {
    await standalone.service.terminate();
    meanwhile();
    await standalone.service.start();
  }

  it.each(rotated('folders of a coordinator', ['an old copy of its folder', 'an empty folder'], { turns: 2 }))(
    'is reported by doctor, and does not show its keys in a new store, with %s',
    async (kind) => {
      standalone = await startStandalone();
      const folder = join(standalone.service.dataFolder, 'coordinator');
      await restart(() => cpSync(folder, `${folder}.copy`, { recursive: true }));
      expect(await run('SET kept 1', 'STORE CREATE orders', 'SELECT orders', 'SET secret 1')).toEqual(
        Array(4).fill('OK'),
      );
      await restart(() => {
        rmSync(folder, { recursive: true });
        if (kind === 'an empty folder') standalone.service.configure({ HC_PERSISTENCE_ACCEPT_LOSS: 'yes' });
        else renameSync(`${folder}.copy`, folder);
      });
      await restart(() => standalone.service.configure({ HC_PERSISTENCE_ACCEPT_LOSS: 'no' }));
      await eventually('doctor reports the loss', async () => expect(await problems()).toContain('stores-lost'));
      expect(await run('STORE CREATE fresh', 'SELECT fresh', 'SET own 1')).toEqual(Array(3).fill('OK'));
      expect(await problems()).not.toContain('stores-lost');
      await restart();
      expect(await run('GET kept', 'SELECT fresh', 'KEYS *')).toEqual(['1', 'OK', ['own']]);
    },
    120_000,
  );
});
