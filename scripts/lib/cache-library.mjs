// Compiles the cache library as it is packed: JavaScript and type declarations, without the server. The ordinary build does
// not do this, because declarations need tsc, which is slower than SWC. CI checks the types, so this step does not.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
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
  addCommonJsDeclarations(folder);
}

/**
 * Under `module: node16`, a CommonJS file cannot import the declarations of an ES module, although Node can require the module.
 * The declarations therefore become `.d.cts` files, which the `.d.ts` files re-export: two copies of a class with private
 * fields would be different types. Only the integrations are copied, because they import packages that may be ES modules.
 *
 * @param {string} folder
 */
function addCommonJsDeclarations(folder) {
  for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!path.endsWith('.d.ts')) continue;
    const file = join(folder, path);
    const text = readFileSync(file, 'utf8').replace(/(['"]\.\.?\/[\w./-]+)\.js(['"])/g, '$1.cjs$2');
    writeFileSync(file.replace(/ts$/, 'cts'), text);
    if (dirname(path) === '.') writeFileSync(file, `export * from './${basename(path, '.d.ts')}.cjs';\n`);
    else if (dirname(path) !== 'integrations') rmSync(file);
  }
}
