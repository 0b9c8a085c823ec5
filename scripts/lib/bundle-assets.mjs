// @ts-check
// Writes dist/assets: the files that bundled packages read at run time, and the licences of those packages. An installed
// HyperCache has the bundles and this folder, but not the packages themselves.
import { copyFileSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { inRoot } from './paths.mjs';

const ASSETS = inRoot('dist', 'assets');
const FILES_OF_PACKAGE = {
  'node_modules/lua-redis-wasm': ['dist/redis_lua.wasm'],
  'node_modules/swagger-ui-dist': ['favicon-32x32.png', 'swagger-ui.css', 'swagger-ui-bundle.js'],
};
const STEMMERS = 'node_modules/@orama/stemmers';
/** It is not bundled, but the images contain it, and it has no licence file. */
const ZSTD = 'node_modules/@bokuweb/zstd-wasm';
const LEVEL = 'node_modules/classic-level';
/** The libraries that are compiled into its binaries. */
const LICENCES_OF_LEVEL = {
  'leveldb-licence.txt': 'deps/leveldb/leveldb-1.20/LICENSE',
  'snappy-licence.txt': 'deps/snappy/snappy/COPYING',
};
/** The packages of the AWS SDK have one licence, but some omit its file. */
const AWS_LICENCE = 'node_modules/@aws-sdk/client-s3/LICENSE';
/** Texts that a package does not ship as a licence file: the headers of protobuf's sources, Snowball's COPYING and zstd's LICENSE. */
const ADDED_LICENCES = new Map([
  ['@bufbuild/protobuf', 'scripts/licences/protobuf.txt'],
  ['@bokuweb/zstd-wasm', 'scripts/licences/zstd.txt'],
  ['@orama/stemmers', 'scripts/licences/snowball.txt'],
  ['@aws-sdk/credential-provider-http', AWS_LICENCE],
  ['@aws-sdk/credential-provider-login', AWS_LICENCE],
  ['@aws-sdk/nested-clients', AWS_LICENCE],
]);
const LICENCE_FILE = /^(licen[cs]e|notice|third_party_notices)\b|-ui-bundle\.js\.LICENSE\.txt$/i;

/**
 * @param {string} folder the folder of an installed package, relative to the root
 * @returns {string}
 * @throws {Error} if the package has no licence text
 */
export function licenceOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(inRoot(folder, 'package.json'), 'utf8'));
  const files = readdirSync(inRoot(folder), { withFileTypes: true })
    .filter((entry) => entry.isFile() && LICENCE_FILE.test(entry.name))
    .map((entry) => inRoot(folder, entry.name));
  const added = ADDED_LICENCES.get(name);
  if (added !== undefined) files.push(inRoot(added));
  const texts = files.map((file) => readFileSync(file, 'utf8').trim()).filter(Boolean);
  if (texts.length === 0)
    throw new Error(`${name} has no licence text; add one to ADDED_LICENCES in scripts/lib/bundle-assets.mjs`);
  return [`===== ${name} ${version} (${license})`, ...texts].join('\n\n');
}

/**
 * @param {string} notices the licence file that Vite writes
 * @returns {void}
 * @throws {Error} if a package has only a heading
 */
export function checkConsoleNotices(notices) {
  const name = /\n## (\S+) - \d.*\s*(?:\n## \S+ - \d|$)/.exec(`\n${notices}`)?.[1];
  if (name !== undefined) throw new Error(`the build of the console failed: ${name} has no licence text`);
}

/**
 * Copies classic-level with its prebuilt binaries. As a dependency it would run an install script, which pnpm refuses, and
 * which needs a compiler where no binary fits.
 * @param {typeof import('esbuild')} bundler
 * @returns {string[]} the bundled files, relative to the root
 */
function copyLevel(bundler) {
  const folder = join(ASSETS, 'level');
  const { metafile } = bundler.buildSync({
    entryPoints: [inRoot(LEVEL, 'index.js')],
    outfile: join(folder, 'index.cjs'),
    absWorkingDir: inRoot(),
    bundle: true,
    metafile: true,
    platform: 'node',
    target: 'node20.19',
    logLevel: 'silent',
  });
  cpSync(inRoot(LEVEL, 'prebuilds'), join(folder, 'prebuilds'), { recursive: true });
  for (const [name, file] of Object.entries(LICENCES_OF_LEVEL)) copyFileSync(inRoot(LEVEL, file), join(folder, name));
  return Object.keys(metafile.inputs);
}

/** Each language stays a file of its own, which a storage node loads when it is needed. */
function copyStemmers() {
  const { exports } = JSON.parse(readFileSync(inRoot(STEMMERS, 'package.json'), 'utf8'));
  mkdirSync(join(ASSETS, 'stemmers'));
  for (const [language, files] of Object.entries(exports))
    copyFileSync(inRoot(STEMMERS, files.require), join(ASSETS, 'stemmers', `${language}.cjs`));
}

/**
 * @param {typeof import('esbuild')} bundler
 * @param {readonly string[]} bundledFiles the inputs of the programs' bundles, relative to the root
 * @param {(file: string) => string} packageOf returns the folder of a file's package, or ''
 * @returns {void}
 */
export function writeAssets(bundler, bundledFiles, packageOf) {
  rmSync(ASSETS, { recursive: true, force: true });
  mkdirSync(ASSETS, { recursive: true });
  const bundledPackages = [...bundledFiles, ...copyLevel(bundler)].map(packageOf).filter(Boolean);
  for (const [folder, files] of Object.entries(FILES_OF_PACKAGE)) {
    for (const file of files) copyFileSync(inRoot(folder, file), join(ASSETS, basename(file)));
  }
  copyStemmers();
  const folders = [...new Set([...bundledPackages, ...Object.keys(FILES_OF_PACKAGE), STEMMERS, ZSTD])].toSorted();
  writeFileSync(join(ASSETS, 'third-party-licences.txt'), `${folders.map(licenceOf).join('\n\n')}\n`);
}
