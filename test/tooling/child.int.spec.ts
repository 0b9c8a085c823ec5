import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../../scripts/lib/child.mjs';
import { useWindowsFiles } from '../support/windows-files.js';

describe('a program that a script runs on Windows', () => {
  let folder: string;
  useWindowsFiles();
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'hc program files '));
    // Node takes the shell from this variable. Like cmd.exe, sh splits at spaces outside double quotes.
    process.env['comspec'] = '/bin/sh';
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it('may have spaces in its path and its arguments', async () => {
    const node = join(folder, 'node');
    symlinkSync(process.execPath, node);
    expect(await run(node, ['-p', 'process.argv[1]', 'a b'])).toMatchObject({ ok: true, output: 'a b\n' });
  });

  it('may be npm, whose arguments pass through the shell', async () => {
    writeFileSync(join(folder, 'npm'), '#!/bin/sh\nprintf "[%s]" "$@"\n', { mode: 0o755 });
    const { output } = await run('npm', ['--prefix', 'a b (x86) & c'], { env: { PATH: folder } });
    expect(output).toBe('[--prefix][a b (x86) & c]');
  });
});
