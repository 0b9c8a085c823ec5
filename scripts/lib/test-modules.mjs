// Lets Node import the TypeScript of this repository as it lies there: `./x.js` is `./x.ts`, `#libs/x` the sources of that lib, and
// Jest's transformer compiles them, with its cache.
import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { asSharedWork } from './test-times.mjs';

/** The condition in package.json under which `#libs/x` is a source. */
const SOURCES = 'hc-src';

/** Where the source map of a compiled file lies, by the URL that stack traces name. */
export const sourceMaps = new Map();
let transformer;
let options;

/** Jest makes a transformer for each spec file. */
export function useTransformer(current, coverageOptions) {
  transformer = current;
  options = { supportsStaticESM: true, supportsDynamicImport: true, supportsTopLevelAwait: true, ...coverageOptions };
}

const isTypeScript = (url) => /\.ts(\?|$)/.test(url);

function resolve(specifier, context, nextResolve) {
  if (/^\.{1,2}\/.*\.js$/.test(specifier) && isTypeScript(context.parentURL)) {
    const source = new URL(specifier.replace(/\.js$/, '.ts'), context.parentURL);
    if (existsSync(source)) return { url: source.href, format: 'module', shortCircuit: true };
  }
  return nextResolve(specifier, { ...context, conditions: [SOURCES, ...context.conditions] });
}

function load(url, context, nextLoad) {
  if (!isTypeScript(url)) return nextLoad(url, context);
  const { code, sourceMapPath } = asSharedWork(() => transformer.transform(fileURLToPath(url), options));
  sourceMaps.set(url, sourceMapPath);
  return { format: 'module', source: code, shortCircuit: true };
}

registerHooks({ resolve, load });
