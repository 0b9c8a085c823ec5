// npm's "prepare" step: builds dist for `npm pack` and for an install from a git URL. It runs on the Node that called it and
// never downloads another one.
import { existsSync } from 'node:fs';
import { build } from './lib/build.mjs';
import { buildCacheLibrary } from './lib/cache-library.mjs';
import { install, SKIP_PREPARE } from './lib/install.mjs';
import { buildPackageRoot } from './lib/package-root.mjs';
import { inRoot } from './lib/paths.mjs';

const isPacking = ['pack', 'publish'].includes(process.env.npm_command);
const hasBuildTools = existsSync(inRoot('node_modules', 'esbuild'));

// An install with --omit=dev has no build tools, and is not an error.
if (process.env[SKIP_PREPARE] === undefined && (hasBuildTools || isPacking)) {
  try {
    if (!hasBuildTools) await install();
    await build();
    await buildCacheLibrary(inRoot('dist', 'cache'));
    await buildPackageRoot(inRoot('dist', 'embedded'));
  } catch (error) {
    console.error(error.message);
    process.exit(1);
  }
}
