// Joins the modules of services and of their packages, some 2,000 files, in a few: a service starts in two thirds of the time.
// The bundler's program is an optional package: where that is missing, services load their modules one by one.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { bindConstants } from './bind-constants.mjs';
import { writeAssets } from './bundle-assets.mjs';
import { STANDALONE, writeEmbeddedScript } from './embedded-script.mjs';
import { inRoot } from './paths.mjs';
import { restoreConstants } from './restore-constants.mjs';

const require = createRequire(import.meta.url);

const DIST = inRoot('dist');
/** Its folder for what several services use. */
const SHARED = 'shared';
/** Bundled on its own: code shared with the services would split their chunks further and slow their start. */
const CLI = join(DIST, 'apps', 'cli', 'src', 'main.js');
/** Bundled on its own, so that its thread loads only the code that it uses. */
const BUSY_REPORTER = join(DIST, 'apps', 'busy-reporter', 'src', 'main.js');
const TRACE_EXPORTER = join(DIST, 'apps', 'trace-exporter', 'src', 'main.js');
const LEVEL_PROCESS = join(DIST, 'apps', 'level-process', 'src', 'main.js');
const FOLDER_ORDER = join(DIST, 'apps', 'folder-order', 'src', 'main.js');

/**
 * Packages that stay files of their own: of class-validator only what `libs/server/validation` names is loaded,
 * reflect-metadata has to run before all that is joined, and zstd-wasm reads a file beside its own.
 */
const APART = ['class-validator', 'reflect-metadata', '@bokuweb/zstd-wasm'];

/** CommonJS packages ask for modules of Node by `require`, which ES modules do not have. */
const BANNER = "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);";

/** The folder of the installed package that contains `folder`, or '' for the project's own code. */
const packageOf = (folder) => /^.*node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(folder)?.[0] ?? '';

/** Nest names packages that it loads only where they are installed. */
const absentPackages = {
  name: 'absent-packages',
  setup({ onResolve, resolve }) {
    // Each call of `resolve` reads the folders again, so a path is looked up once for each package that imports it.
    const lookups = new Map();
    onResolve({ filter: /^[^./#]/ }, async ({ path, pluginData, ...from }) => {
      if (pluginData === 'asked' || isBuiltin(path)) return undefined;
      const lookUp = async () => (await resolve(path, { ...from, pluginData: 'asked' })).errors.length === 0;
      const key = `${path} ${from.kind} ${packageOf(from.resolveDir)}`;
      if (!lookups.has(key)) lookups.set(key, lookUp());
      return (await lookups.get(key)) ? undefined : { path, external: true };
    });
  },
};

/** An `import` of node:http reads all its getters, which loads Node's WebSocket client. A `require` does not. */
const requiredHttp = {
  name: 'required-http',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^(node:)?http$/ }, ({ kind }) =>
      kind === 'import-statement' ? { path: 'http', namespace: 'required' } : undefined,
    );
    onLoad({ filter: /^http$/, namespace: 'required' }, () => ({ contents: "module.exports = require('node:http');" }));
  },
};

/** Nest's console loggers create date formatters when they load. That maps 7 MB of locale data, although services never use them. */
const lazyDateFormatters = {
  name: 'lazy-date-formatters',
  setup({ onLoad }) {
    onLoad({ filter: /@nestjs[\\/]common[\\/]services[\\/](console-)?logger\.service\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace(
        /(?<=^const dateTimeFormatter = )new Intl\.DateTimeFormat\([^)]*\)/m,
        '{ format: (time) => $&.format(time) }',
      ),
    }));
  },
};

function loadBundler() {
  try {
    return require('esbuild');
  } catch {
    return undefined;
  }
}

/**
 * @param {string[]} programs compiled files, each of which its bundle replaces
 * @throws {Error} with the bundler's messages
 */
export async function bundle(programs) {
  const entryPoints = programs.filter((program) => existsSync(program));
  const bundler = loadBundler();
  if (bundler === undefined || entryPoints.length === 0) return;
  rmSync(join(DIST, SHARED), { recursive: true, force: true });
  const apart = [CLI, BUSY_REPORTER, TRACE_EXPORTER, LEVEL_PROCESS, FOLDER_ORDER].filter((program) =>
    entryPoints.includes(program),
  );
  const groups = [entryPoints.filter((program) => !apart.includes(program)), ...apart.map((program) => [program])];
  const prefixes = { [CLI]: 'cli-', [TRACE_EXPORTER]: 'exporter-' };
  const inputs = await Promise.all(groups.map((group) => bundleGroup(bundler, group, prefixes[group[0]] ?? '')));
  writeAssets(bundler, inputs.flat(), packageOf);
  if (entryPoints.includes(STANDALONE)) await writeEmbeddedScript(bundler);
}

async function bundleGroup(bundler, entryPoints, chunkPrefix) {
  const { outputFiles, metafile } = await bundler.build({
    entryPoints,
    absWorkingDir: inRoot(),
    write: false,
    metafile: true,
    outdir: DIST,
    outbase: DIST,
    allowOverwrite: true,
    bundle: true,
    // What services have in common is written once.
    splitting: true,
    chunkNames: `${SHARED}/${chunkPrefix}[name]-[hash]`,
    platform: 'node',
    format: 'esm',
    target: 'node20.19',
    // Nest names providers, and errors name themselves, by their classes.
    keepNames: true,
    sourcemap: true,
    sourcesContent: false,
    external: APART,
    // The package's main file is CommonJS, from which the unused hash functions could not be removed.
    alias: { 'hash-wasm': 'hash-wasm/dist/index.esm.js' },
    banner: { js: BANNER },
    plugins: [requiredHttp, lazyDateFormatters, absentPackages],
    logLevel: 'silent',
  });
  const scripts = outputFiles.filter(({ path }) => path.endsWith('.js'));
  const chunks = bindConstants(
    new Map(scripts.map(({ path, text }) => [path, restoreConstants(text, ownSource)])),
    isOwn,
  );
  for (const { path, text } of outputFiles) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, chunks.has(path) ? asLatin1(withoutArrowNames(chunks.get(path))) : text);
  }
  return Object.keys(metafile.inputs).filter((path) => existsSync(inRoot(path)));
}

/** V8 keeps a module's text in memory, at two bytes per character if one is outside Latin-1. The bundler leaves such ones in comments. */
function asLatin1(text) {
  return text.replace(/[\u0100-\uffff]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** The bundler restores the name of every function that it may have renamed, which costs a runtime call for each new closure. */
function withoutArrowNames(text) {
  return text.replace(/^var __name = \(target, value\) => /m, '$&target.prototype === void 0 ? target : ');
}

function isOwn(path) {
  return path.startsWith('dist/libs/');
}

function ownSource(path) {
  return isOwn(path) ? readFileSync(inRoot(path), 'utf8') : undefined;
}
