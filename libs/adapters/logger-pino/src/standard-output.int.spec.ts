import { spawnSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Lets a child process import the sources directly, by resolving `./x.js` to `./x.ts`. */
const HOOKS = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from 'node:module';
  registerHooks({
    resolve(specifier, context, next) {
      try { return next(specifier, context); } catch { return next(specifier.replace(/\\.js$/, '.ts'), context); }
    },
  });`)}`;

/** Runs a script that has a `logger`, and writes into `output`. No file can grow, as on a full disk. */
function run(script: string, output: number | 'pipe' = 'pipe') {
  const source = `
    import { createLogger } from ${JSON.stringify(new URL('./pino-logger.ts', import.meta.url).href)};
    const logger = createLogger({ level: 'INFO', bindings: { nodeId: 'n1' } });
    ${script}`;
  const flags = ['--no-warnings', '--experimental-transform-types', '--conditions=hc-src', '--import', HOOKS];
  const command = [process.execPath, ...flags, '--input-type=module', '-e', source];
  return spawnSync('sh', ['-c', 'ulimit -f 0 && exec "$@"', 'sh', ...command], {
    encoding: 'utf8',
    stdio: ['ignore', output, 'pipe'],
    timeout: 20_000,
    maxBuffer: 16 * 1024 * 1024,
  });
}

describe('standard output', () => {
  it('has every line when the process exits at once', () => {
    const child = run(`
      for (let i = 0; i < 20000; i++) logger.log('INFO', 'LIFECYCLE', 'line ' + i);
      process.exit(3);`);
    expect(child.stderr).toBe('');
    expect(child.status).toBe(3);
    const lines = child.stdout.trim().split('\n');
    expect(lines).toHaveLength(20_000);
    expect(JSON.parse(lines[19_999])).toMatchObject({ message: 'line 19999', nodeId: 'n1' });
  });

  it('may be a file that cannot grow: the process keeps running, and exits normally', () => {
    const folder = mkdtempSync(join(tmpdir(), 'hc-output-'));
    const full = openSync(join(folder, 'log'), 'w');
    const child = run(
      `for (let i = 0; i < 3; i++) {
        logger.log('INFO', 'LIFECYCLE', 'line ' + i);
        await logger.flush().catch((error) => console.error(error.code));
      }
      process.exit(3);`,
      full,
    );
    closeSync(full);
    rmSync(folder, { recursive: true });
    expect(child.stderr).toBe('EFBIG\n'.repeat(3));
    expect(child.status).toBe(3);
  });
});
