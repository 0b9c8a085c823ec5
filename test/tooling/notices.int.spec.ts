import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { checkConsoleNotices, licenceOf } from '../../scripts/lib/bundle-assets.mjs';
import { ROOT } from '../support/source-tree.js';

describe('the notice of a bundled package', () => {
  it.each([
    ['@bufbuild/protobuf', 'Google Inc.', 'Buf Technologies'],
    ['@bokuweb/zstd-wasm', 'Meta Platforms', 'Zstandard'],
    ['@orama/stemmers', 'Dr Martin Porter', 'OramaSearch'],
  ])('of %s has the BSD text of %s', (name, ...owners) => {
    const notice = licenceOf(`node_modules/${name}`);
    for (const text of [...owners, 'Redistributions in binary form', 'SUCH DAMAGE.']) expect(notice).toContain(text);
  });

  it('must not be missing or empty', () => {
    const folder = mkdtempSync(join(tmpdir(), 'hc-notice-'));
    const notice = () => licenceOf(relative(ROOT, folder));
    try {
      writeFileSync(join(folder, 'package.json'), '{ "name": "bare", "version": "1.0.0", "license": "MIT" }');
      expect(notice).toThrow('bare has no licence text');
      writeFileSync(join(folder, 'LICENSE'), '\n');
      expect(notice).toThrow('bare has no licence text');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('must not be empty in the console', () => {
    const [full, bare] = ['## full - 1.0.0 (MIT)\n\n## MIT License\n\nText\n\n', '## bare - 1.0.0 (MIT)\n\n'];
    expect(() => checkConsoleNotices(full + full)).not.toThrow();
    for (const text of [full + bare, bare + full])
      expect(() => checkConsoleNotices(text)).toThrow('bare has no licence text');
  });
});
