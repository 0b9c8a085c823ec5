// npm run sim [-- flags]: the deterministic simulation of the hosts. Flags: npm run sim -- --help.
import { setEnvironmentData } from 'node:worker_threads';
import { ensureReady } from './lib/bootstrap.mjs';
import { runBuilt } from './lib/run-built.mjs';

await ensureReady({ build: true });
const setup = new URL('./lib/sim-setup.mjs', import.meta.url).href;
setEnvironmentData('sim-setup', setup);
await import(setup);
await runBuilt('libs/testing/simulator/src/main.js', process.argv.slice(2));
