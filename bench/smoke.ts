// A 20-second run of resp: checks that everything starts, keeps writes and handles load; not for measurements
import { parseArgs } from 'node:util';
import { runSuite } from './lib/suite.js';
import { SMOKE } from './resp/options.js';
import { runResp } from './resp/run-resp.js';

const USAGE = `usage: npm run bench -- smoke

A short run of resp over all targets; exit code 1 when one of them fails. The figures are too noisy to compare.`;

await runSuite(USAGE, async (args, resources) => {
  parseArgs({ args, options: {} });
  await runResp(SMOKE, resources);
  return 0;
});
