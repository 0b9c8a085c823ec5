import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { useWindowsFiles } from '../../../../../test/support/windows-files.js';
import { writeOutputFile } from './output-file.js';

describe('under the rules of Windows', () => {
  useWindowsFiles();

  it('a backup is written, and replaces an earlier one', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hc-output-'));
    const path = join(folder, 'backup');
    try {
      for (const text of ['old', 'new']) await writeOutputFile(path, Readable.from([Buffer.from(text)]));
      expect(readFileSync(path, 'utf8')).toBe('new');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
