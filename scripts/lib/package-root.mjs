// Builds what `import 'hypercache'` loads. The code is CommonJS, because Jest cannot require an ES module.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inRoot } from './paths.mjs';

const SOURCE = inRoot('libs/server/embedded/src/index.ts');

/** @param {string} folder the output folder */
export async function buildPackageRoot(folder) {
  const { build } = await import('esbuild');
  const { default: typescript } = await import('typescript');
  await build({
    entryPoints: [SOURCE],
    outfile: join(folder, 'index.cjs'),
    bundle: true,
    conditions: ['hc-src'],
    platform: 'node',
    format: 'cjs',
    target: 'node20.19',
    define: { 'import.meta.url': 'moduleUrl' },
    banner: { js: "'use strict';\nconst moduleUrl = require('node:url').pathToFileURL(__filename).href;" },
  });
  const { outputText } = typescript.transpileDeclaration(readFileSync(SOURCE, 'utf8'), {});
  writeFileSync(join(folder, 'index.d.cts'), `/// <reference lib="esnext.disposable" />\n${outputText}`);
}
