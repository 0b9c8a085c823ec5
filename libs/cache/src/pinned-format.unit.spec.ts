import { readText } from '../../../test/support/source-tree.js';

it.each(['package.json', 'libs/cache/package.json'])('%s pins devalue, because its output is stored', (file) => {
  const { version } = JSON.parse(readText('package-lock.json')).packages['node_modules/devalue'];
  expect(JSON.parse(readText(file)).dependencies.devalue).toBe(version);
});
