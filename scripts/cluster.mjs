// npm run cluster [-- flags]: `hypercache cluster` from the checkout. Flags: npm run cluster -- --help.
import { ensureReady } from './lib/bootstrap.mjs';
import { runCli } from './lib/run-built.mjs';

await ensureReady({ build: true });
await runCli('cluster', ['cluster']);
