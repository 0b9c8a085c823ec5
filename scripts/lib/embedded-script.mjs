// @ts-check
// Joins the bundled standalone server into one script for cached-start.ts. Node 20 can cache the compiled code of a
// script, but not that of an ES module.
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { inRoot } from './paths.mjs';

export const STANDALONE = inRoot('dist/apps/standalone/src/main.js');

/**
 * Each file keeps its own URL, and the program's last statement is not awaited.
 * @type {import('esbuild').Plugin}
 */
const asScript = {
  name: 'as-script',
  setup({ onLoad }) {
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      const inPackage = JSON.stringify(relative(inRoot(), path).replaceAll('\\', '/'));
      const text = readFileSync(path, 'utf8').replaceAll('import.meta.url', `urlInPackage(${inPackage})`);
      return { contents: path === STANDALONE ? text.replace(/^await (?=runService)/m, '') : text };
    });
  },
};

/** @param {typeof import('esbuild')} bundler */
export async function writeEmbeddedScript(bundler) {
  await bundler.build({
    entryPoints: [STANDALONE],
    outfile: inRoot('dist/shared/embedded-script.js'),
    absWorkingDir: inRoot(),
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'cjs',
    target: 'node20.19',
    supported: { 'dynamic-import': false },
    minifyWhitespace: true,
    lineLimit: 200,
    banner: { js: "(function (require, urlInPackage) { 'use strict';" },
    footer: { js: '})' },
    plugins: [asScript],
    logLevel: 'silent',
    logOverride: { 'empty-import-meta': 'error' },
  });
}
