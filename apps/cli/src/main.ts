#!/usr/bin/env node
import { unsupportedNodeMessage } from './node-version.js';

const unsupported = unsupportedNodeMessage(process.versions.node);
if (unsupported === undefined) {
  // Loaded after the check, because an older Node may be unable to parse it.
  const { runProgram } = await import('./program.js');
  process.on('exit', (await import('#libs/server/service-process')).lostTerminalCloser());
  const npmScript = process.env['HYPERCACHE_NPM_SCRIPT'];
  delete process.env['HYPERCACHE_NPM_SCRIPT'];
  process.exitCode = await runProgram(process.argv.slice(2), npmScript);
} else {
  console.error(unsupported);
  process.exitCode = 1;
}
