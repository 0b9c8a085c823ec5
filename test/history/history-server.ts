// A standalone server with a history, and the folder of its files.
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { filesWith } from '../support/file-damage.js';
import { temporaryFolder } from '../support/hypercache.js';
import { LONG_DEADLINES } from '../support/patience.js';
import { pipeline } from '../support/pipelines.js';
import { fieldsOf, type Word } from '../support/raw-connection.js';
import { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';

export const KEYS = Array.from({ length: 600 }, (_, i) => `key:${i}`);

/** Compression may join the ends of a value with its neighbours. */
export const middleOf = (value: Buffer) => value.subarray(100, 132);

export class HistoryServer {
  readonly root = temporaryFolder();
  readonly service = new ServiceProcess('standalone', 'standalone-1', this.root, {
    ...LONG_DEADLINES,
    HC_PARTITIONS: '8',
  });
  readonly folder = join(this.service.dataFolder, 'history');

  all(commands: Word[][], store?: string) {
    return pipeline(this.service.ports.respPort, commands, store);
  }

  async run(...words: Word[]) {
    return (await this.all([words]))[0];
  }

  async info(store = 'default') {
    return fieldsOf(await this.run('STORE', 'INFO', store));
  }

  untilBegun(store?: string): Promise<void> {
    return until('the history has begun', async () => Number((await this.info(store)).history_since_ms) > 0);
  }

  untilGone(value: Buffer): Promise<void> {
    return until('no file has the value', () => filesWith(this.folder, middleOf(value)).length === 0);
  }

  async start(retention: string): Promise<void> {
    await this.service.start();
    expect(await this.run('STORE', 'ALTER', 'default', 'HISTORY', retention)).toBe('OK');
    await this.untilBegun();
  }

  /** Returns the values once the history has them. */
  async fill(bytes: number, store?: string): Promise<Buffer[]> {
    const values = KEYS.map(() => randomBytes(bytes));
    expect(
      new Set(
        await this.all(
          KEYS.map((key, i) => ['SET', key, values[i]]),
          store,
        ),
      ),
    ).toEqual(new Set(['OK']));
    await this.all([['HISTORY', KEYS[0]]], store);
    expect(filesWith(this.folder, middleOf(values[0]))).not.toEqual([]);
    return values;
  }

  async remove(): Promise<void> {
    await this.service.kill();
    rmSync(this.root, { recursive: true, force: true });
  }
}
