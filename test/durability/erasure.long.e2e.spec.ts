// After an erasure, no real file has the value: no dictionary, and no table of the history or the disk tier.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { compressible } from '../support/values.js';
import { until } from '../support/until.js';

const noise = (text: string, length: number): string =>
  createHash('shake128', { outputLength: length / 2 })
    .update(text)
    .digest('hex');
const SECRET = noise('secret', 40);

function foldersWithSecret(dataFolder: string): ReadonlySet<string> {
  const files = readdirSync(dataFolder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  const leaking = files.filter(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(SECRET));
  return new Set(leaking.map(({ parentPath }) => relative(dataFolder, parentPath)));
}

describe('HISTORY-FORGET', () => {
  let standalone: Standalone | undefined;
  afterEach(() => standalone?.stop());

  it('leaves the value in no file of a compressed store, a history or a disk tier', async () => {
    standalone = await startStandalone({ HC_PERSISTENCE_RETENTION_BYTES: '0', HC_PARTITIONS: '4' });
    const { service } = standalone;
    const stores = {
      small: { options: 'MAXMEMORY 1mb POLICY noeviction', count: 1_500, valueOf: compressible },
      past: { options: 'HISTORY 1h', count: 20, valueOf: (i: number) => noise(`${i}`, 100) },
      tiered: {
        options: 'ENGINE tiered MAXMEMORY 2mb POLICY noeviction',
        count: 500,
        valueOf: (i: number) => noise(`${i}`, 8_000),
      },
    };
    await withRaw(service.ports.respPort, async (raw) => {
      for (const [name, { options, count, valueOf }] of Object.entries(stores)) {
        expect(await raw.run('STORE', 'CREATE', name, ...options.split(' '))).toBe('OK');
        await raw.run('SELECT', name);
        for (let i = 0; i < count; i++)
          expect(await raw.run('SET', i % 2 ? `u:kept${i}` : `u:leaked${i}`, (i % 2 ? '' : SECRET) + valueOf(i))).toBe(
            'OK',
          );
      }
      await raw.run('SAVE');
      const leaking = ['events/checkpoint', 'events/log', 'history', 'values'];
      await until('all folders have the secret', () =>
        leaking.every((each) => foldersWithSecret(service.dataFolder).has(each)),
      );

      for (const [name, { count }] of Object.entries(stores)) {
        await raw.run('SELECT', name);
        await raw.run('DEL', ...Array.from({ length: count / 2 }, (_, i) => `u:leaked${2 * i}`));
        expect(await raw.run('HISTORY-FORGET', 'MATCH', 'u:leaked*')).toContain('forgotten');
      }
      for (const name of Object.keys(stores)) {
        const hasEnded = async (): Promise<boolean> => {
          const info = await raw.run('STORE', 'INFO', name);
          return info[info.indexOf('erasing_nodes') + 1] === 0;
        };
        await until(`the erasure in ${name} has ended`, hasEnded, 150_000);
      }
    });
    await service.terminate();
    expect(foldersWithSecret(service.dataFolder)).toEqual(new Set());
    await service.start();
    await withRaw(service.ports.respPort, async (raw) => {
      for (const [name, { valueOf }] of Object.entries(stores)) {
        await raw.run('SELECT', name);
        expect(await raw.run('GET', 'u:kept1')).toBe(valueOf(1));
      }
    });
  }, 240_000);
});
