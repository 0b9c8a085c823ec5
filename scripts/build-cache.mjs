// Builds libs/cache/dist, for `npm pack` of that folder and for the examples. In a fresh clone it first installs the
// repository's locked dependencies, which include the compiler.
import { existsSync } from 'node:fs';
import { buildCacheLibrary } from './lib/cache-library.mjs';
import { install } from './lib/install.mjs';
import { inRoot } from './lib/paths.mjs';

try {
  if (!existsSync(inRoot('node_modules', 'typescript'))) await install();
  await buildCacheLibrary(inRoot('libs', 'cache', 'dist'));
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
