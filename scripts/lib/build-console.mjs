// Builds the web console into dist/console with Vite, unless its sources are unchanged since the last build.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkConsoleNotices } from './bundle-assets.mjs';
import { run } from './child.mjs';
import { inRoot } from './paths.mjs';

const SOURCES = inRoot('console');
const OUTPUT = inRoot('dist', 'console');
const STAMP = inRoot('dist', '.console-stamp');
const VITE = inRoot('node_modules', 'vite', 'bin', 'vite.js');
/** The files of the server that the console imports in `console/src/data/shared.ts`. */
const SHARED = [
  'libs/control/cluster/src/table/drain-warning.ts',
  'libs/data/history/src/times.ts',
  'libs/foundation/kernel/src/byte-size.ts',
];
/** The packages whose code is in the output, or that produce it. */
const PACKAGES = ['react', 'react-dom', 'uplot', 'vite'];

/** Vite's bundler is an optional package. Without it, the services are built without the console. */
function canBuild() {
  const scope = inRoot('node_modules', '@rolldown');
  return existsSync(SOURCES) && existsSync(scope) && readdirSync(scope).some((name) => name.startsWith('binding-'));
}

function sourcesHash() {
  const hash = createHash('sha256');
  for (const name of readdirSync(SOURCES, { recursive: true }).sort()) {
    const path = join(SOURCES, name);
    if (!name.endsWith('.spec.ts') && statSync(path).isFile()) hash.update(`${name}\0`).update(readFileSync(path));
  }
  for (const path of SHARED) hash.update(readFileSync(inRoot(path)));
  for (const name of PACKAGES) hash.update(readFileSync(inRoot('node_modules', name, 'package.json')));
  return hash.digest('hex');
}

/** True if dist/console mirrors the sources, or cannot be built. */
export function isConsoleBuilt() {
  if (!canBuild()) return true;
  return existsSync(join(OUTPUT, 'index.html')) && existsSync(STAMP) && readFileSync(STAMP, 'utf8') === sourcesHash();
}

/** @throws {Error} with Vite's output */
export async function buildConsole() {
  if (isConsoleBuilt()) return;
  const stamp = sourcesHash();
  rmSync(STAMP, { force: true });
  // With another NODE_ENV, such as the one that jest sets, Vite would bundle React's development build.
  const env = { ...process.env, NODE_ENV: 'production' };
  const result = await run(process.execPath, [VITE, 'build', SOURCES, '--configLoader', 'native'], { env });
  if (!result.ok) throw new Error(`the build of the console failed:\n${result.output.trimEnd()}`);
  checkConsoleNotices(readFileSync(join(OUTPUT, 'licenses.txt'), 'utf8'));
  writeFileSync(STAMP, stamp);
}
