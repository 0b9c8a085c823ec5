import { spawnSync } from 'node:child_process';
import { ROOT } from '../../../../../test/support/source-tree.js';

it('has the kernels that their source assembles to', () => {
  const result = spawnSync(process.execPath, ['scripts/kernels.mjs', '--check'], { cwd: ROOT, encoding: 'utf8' });
  expect(result).toMatchObject({ status: 0 });
});
