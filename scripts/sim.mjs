// npm run sim [-- flags]: the deterministic simulation of the hosts. Flags: npm run sim -- --help.
import { ensureReady } from './lib/bootstrap.mjs';
import { runBuilt } from './lib/run-built.mjs';

await ensureReady({ build: true });
const { LuaScripts } = await import('#libs/adapters/scripts-lua');
const { useScripts } = await import('#libs/testing/simulator');
useScripts(new LuaScripts());
await runBuilt('libs/testing/simulator/src/main.js', process.argv.slice(2));
