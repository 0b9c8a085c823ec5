// npm run sanity [-- flags]: `hypercache sanity` from the checkout. Flags: npm run sanity -- --help.
import { ensureReady } from './lib/bootstrap.mjs';
import { runCli } from './lib/run-built.mjs';

await ensureReady({ build: true });
await runCli('sanity', ['sanity']);
