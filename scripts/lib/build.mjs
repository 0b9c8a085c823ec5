// Builds dist, when it does not mirror the sources yet. The stamp in dist holds two hashes: one of sizes and times,
// which costs a few milliseconds, and one of contents, which is asked only when the first differs (a fresh checkout changes
// times alone). Outputs whose source is gone are removed: a stale file in dist would still resolve as an import.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { appEntries } from './apps.mjs';
import { buildConsole, isConsoleBuilt } from './build-console.mjs';
import { bundle } from './bundle.mjs';
import { compileSources } from './compilers.mjs';
import { withLock } from './lock.mjs';
import { inRoot, ROOT } from './paths.mjs';
import { withProgress } from './progress.mjs';

const DIST = inRoot('dist');
const STAMP = join(DIST, '.build-stamp.json');
const SOURCE_FOLDERS = ['apps', 'libs', 'bench', 'chaos'];
const SETTINGS = ['tsconfig.json', 'tsconfig.build.json', '.swcrc', 'package.json', 'nest-cli.json'].filter((file) =>
  existsSync(inRoot(file)),
);
const isSource = (file) => file.endsWith('.ts') && !/\.(spec|contract|d)\.ts$/.test(file);

function* filesBelow(folder) {
  if (!existsSync(folder)) return;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      if (entry.name !== 'node_modules') yield* filesBelow(path);
    } else {
      yield path;
    }
  }
}

function sources() {
  const files = SOURCE_FOLDERS.flatMap((folder) => [...filesBelow(inRoot(folder))].filter(isSource));
  return files.map((file) => relative(ROOT, file)).sort();
}

function hashOf(files, describe) {
  const hash = createHash('sha256');
  for (const file of files)
    hash
      .update(file)
      .update('\0')
      .update(describe(inRoot(file)))
      .update('\0');
  return hash.digest('hex');
}

const timesHash = (files) =>
  hashOf([...files, ...SETTINGS], (path) => {
    const { size, mtimeMs } = statSync(path);
    return `${size} ${mtimeMs}`;
  });
const contentHash = (files) => hashOf([...files, ...SETTINGS], (path) => readFileSync(path));

const outputOf = (source) => join(DIST, source.replace(/\.ts$/, '.js'));
const outputsExist = (files) => files.every((file) => existsSync(outputOf(file)));

function readStamp() {
  try {
    return JSON.parse(readFileSync(STAMP, 'utf8'));
  } catch {
    return {};
  }
}

function writeStamp(stamp) {
  mkdirSync(DIST, { recursive: true });
  writeFileSync(STAMP, JSON.stringify(stamp));
}

/** True when dist mirrors the sources. */
export function isBuilt() {
  return isCompiled() && isConsoleBuilt();
}

function isCompiled() {
  const files = sources();
  if (!outputsExist(files)) return false;
  const stamp = readStamp();
  const times = timesHash(files);
  if (stamp.times === times) return true;
  if (stamp.content === undefined || stamp.content !== contentHash(files)) return false;
  writeStamp({ ...stamp, times });
  return true;
}

function removeStaleOutputs(files) {
  const wanted = new Set(files.map(outputOf));
  for (const folder of SOURCE_FOLDERS) {
    for (const path of filesBelow(join(DIST, folder))) {
      const compiled = path.replace(/\.map$/, '');
      if (compiled.endsWith('.js') && !wanted.has(compiled)) rmSync(path);
    }
  }
}

/**
 * Compiles apps, libs, bench, chaos and the console into dist, unless dist is up to date.
 * @param {{ clean?: boolean, quiet?: boolean }} [options] clean: start from an empty dist
 * @returns {Promise<boolean>} whether there was something to do
 * @throws {Error} with the compiler's output
 */
export async function build(options = {}) {
  if (!options.clean && isBuilt()) return false;
  return withLock('build', async () => {
    if (options.clean) rmSync(DIST, { recursive: true, force: true });
    if (isBuilt()) return false;
    await (options.quiet ? buildStale() : withProgress({ begins: 'building', ended: 'built' }, buildStale));
    return true;
  });
}

/** Both builds run to their end, so that neither writes to dist after the lock is released. */
async function buildStale() {
  const results = await Promise.allSettled([buildConsole(), isCompiled() ? undefined : compile()]);
  const failed = results.find(({ status }) => status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

async function compile() {
  const files = sources();
  // Taken before the compiler reads the files: what is edited meanwhile is built by the next run.
  const stamp = { times: timesHash(files), content: contentHash(files) };
  rmSync(STAMP, { force: true });
  try {
    await compileSources(files, outputOf, DIST);
    await bundle(appEntries().map(outputOf));
  } catch (error) {
    throw new Error(`the build failed:\n${error.message}`, { cause: error });
  } finally {
    removeStaleOutputs(files);
  }
  writeStamp(stamp);
}
