// Compiles the cache library as it is packed: JavaScript and type declarations, without the server. The ordinary build does
// not do this, because declarations need tsc, which is slower than SWC. `npm test` checks the types, so this step does not.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './child.mjs';
import { inRoot } from './paths.mjs';

/** The declarations use `Buffer` and `node:tls`, and a project may not load Node's types by itself. */
const NODE_TYPES = '/// <reference types="node" />\n';

/**
 * @param {string} folder the output folder, which is replaced
 * @throws {Error} with the compiler's output
 */
export async function buildCacheLibrary(folder) {
  rmSync(folder, { recursive: true, force: true });
  const args = ['--project', inRoot('libs/cache/tsconfig.build.json'), '--outDir', folder];
  const result = await run(process.execPath, [inRoot('node_modules/typescript/bin/tsc'), ...args]);
  if (!result.ok) throw new Error(`the build of the cache library failed:\n${result.output.trimEnd()}`);
  // The declarations of every entry point import this file.
  const options = join(folder, 'options.d.ts');
  writeFileSync(options, NODE_TYPES + readFileSync(options, 'utf8'));
}
