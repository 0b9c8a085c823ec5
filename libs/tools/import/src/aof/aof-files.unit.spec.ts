import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { openAofFiles } from './aof-files.js';

describe('the parts of an append-only file', () => {
  it('stay readable after a rewrite has deleted them', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hc-aof-'));
    writeFileSync(join(folder, 'a.1.base.aof'), 'base');
    writeFileSync(join(folder, 'a.1.incr.aof'), 'increment');
    writeFileSync(join(folder, 'a.manifest'), 'file a.1.incr.aof seq 1 type i\nfile a.1.base.aof seq 1 type b');
    const files = await openAofFiles(folder).finally(() => rmSync(folder, { recursive: true }));
    const read = await Promise.all(
      files.map(async ({ path, handle }) => [
        basename(path),
        await handle.readFile('latin1').finally(() => handle.close()),
      ]),
    );
    expect(read).toEqual([
      ['a.1.base.aof', 'base'],
      ['a.1.incr.aof', 'increment'],
    ]);
  });
});
