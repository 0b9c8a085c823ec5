// npm run config:check [-- FILE]: `hypercache config check` from the checkout.
import { ensureReady } from './lib/bootstrap.mjs';
import { runCli } from './lib/run-built.mjs';

await ensureReady({ build: true });
await runCli('config:check', ['config', 'check']);
