// A standalone server restarts with an old copy of its coordinator's folder, or with an empty one.
import { execFile } from 'node:child_process';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { startStandalone } from '../support/hypercache.js';
import { eventually } from '../support/until.js';

const MAIN = join(import.meta.dirname, '../../dist/apps/cli/src/main.js');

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

  it.each(['an old copy of its folder', 'an empty folder'])(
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
