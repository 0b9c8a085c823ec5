import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RawConnection } from '../../../test/support/raw-connection.js';
import { eventually } from '../../../test/support/until.js';
import { startInProcess } from './in-process.support.spec.js';

const [KEYS, VALUE_BYTES] = [100, 20_000];

it("reports what compression saves, and sizes a history by the values' plain bytes", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hc-saving-'));
  const service = await startInProcess({ HC_DATA_DIR: folder });
  const client = await RawConnection.open(service.report.respPort);
  const field = async (name: string): Promise<unknown> => {
    const reply = (await client.run('STORE', 'INFO', 'small')) as unknown[];
    return reply[reply.indexOf(name) + 1];
  };
  try {
    await client.run('STORE', 'CREATE', 'small', 'MAXMEMORY', '1mb', 'HISTORY', '1h');
    await client.run('SELECT', 'small');
    expect([await field('compressed_items'), await field('compression_saved_bytes')]).toEqual([0, 0]);
    for (let i = 0; i < KEYS; i++)
      expect(await client.run('SET', `k${i}`, `value ${i} `.padEnd(VALUE_BYTES, 'abc'))).toBe('OK');
    expect(await field('compressed_items')).toBeGreaterThan(KEYS / 3);
    expect(await field('compression_saved_bytes')).toBeGreaterThan(KEYS * VALUE_BYTES - 2 ** 20);
    await eventually('the metric and the estimate', async () => {
      const metrics = await (await fetch(`http://127.0.0.1:${service.report.adminPort}/metrics`)).text();
      const [, savedBytes] = /^hypercache_compression_saved_bytes\{store="small".* (\d+)$/m.exec(metrics)!;
      expect(Number(savedBytes)).toBe(await field('compression_saved_bytes'));
      expect(await field('history_needed_bytes')).toBeGreaterThan(KEYS * VALUE_BYTES);
    });
  } finally {
    client.close();
    await service.stop();
    rmSync(folder, { recursive: true });
  }
}, 60_000);
