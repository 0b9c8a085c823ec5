import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { buildSync } from 'esbuild';

/** Runs in its own process, because flags cannot be unset. It discards buffers as a log reader does, and frees them on its own thread. */
const PROGRAM = `
  import { tuneRuntime } from './tune-runtime.ts';
  tuneRuntime();
  let peakBytes = 0;
  for (let i = 0; i < 200; i++) {
    globalThis.piece = new Uint8Array(2 ** 20);
    peakBytes = Math.max(peakBytes, process.memoryUsage().arrayBuffers);
  }
  console.log(peakBytes / 2 ** 20);
`;

describe('tuneRuntime', () => {
  it('keeps discarded buffers from piling up, with flags that this release of Node has', () => {
    const stdin = { contents: PROGRAM, resolveDir: resolve('libs/adapters/runtime-node/src') };
    const options = { stdin, bundle: true, platform: 'node', format: 'esm' } as const;
    const input = buildSync({ ...options, conditions: ['hc-src'], external: ['@node-rs/crc32'], write: false })
      .outputFiles[0].text;
    const args = ['--no-concurrent-array-buffer-sweeping', '--input-type=module'];
    const { stdout, stderr } = spawnSync(process.execPath, args, { input, encoding: 'utf8' });
    expect(stderr).toBe('');
    // Other releases have no flag for this, and a lower default.
    expect(Number.parseFloat(stdout)).toBeLessThan(process.versions.node.startsWith('24.') ? 24 : 80);
  });
});
