// Compiles TypeScript for Jest with SWC. Where coverage is collected, SWC's plugin puts counters in; V8's own make a tight loop
// ten times slower.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import swc from '@swc/jest';
import istanbul from 'istanbul-lib-instrument/src/constants.js';
import { CACHE_DIR } from './paths.mjs';

/** In addition to .swcrc. */
const transformer = swc.createTransformer({
  jsc: { experimental: { cacheRoot: CACHE_DIR } },
  experimental: { customCoverageInstrumentation: { enabled: true } },
});

/**
 * The plugin's counters of statements are calls (`cov_1().s[2]++`), and it counts functions and branches too. Lines need a mark at
 * each statement and no more, which costs next to nothing. Each replacement is as long as what it replaces: source maps hold.
 */
function lighten(code) {
  const counters = /^function (cov_\d+)\(\)/m.exec(code)?.[1];
  if (counters === undefined) return code;
  const marks = `${counters}_s`;
  const light = code
    .replace(/cov_\d+\(\)\.s\[(\d+)\]\+\+/g, (counter, id) => `${marks}[${id}]=1`.padEnd(counter.length))
    .replace(/cov_\d+\(\)\.(f|b\[\d+\])\[\d+\]\+\+/g, (counter) => '0'.padEnd(counter.length))
    // By this value Jest finds the statements of files that no test loads; the plugin writes one of its own.
    .replace(/(?<=_coverageSchema: ")\d+(?=")/, istanbul.MAGIC_VALUE);
  // V8 compiles a store into a constant typed array with its own buffer to almost nothing.
  const array = `new Uint8Array(new ArrayBuffer(Object.keys(${counters}().statementMap).length))`;
  return `const ${marks}=${counters}().s=${array};${light}`;
}

const lightened = ({ code, map }) => ({ code: lighten(code), map });

/** Part of the cache key, because a change to this file changes the output. */
const VERSION = createHash('sha1')
  .update(readFileSync(import.meta.filename))
  .digest('hex')
  .slice(0, 8);

export default {
  ...transformer,
  getCacheKey: (...source) => transformer.getCacheKey(...source) + VERSION,
  process: (...source) => lightened(transformer.process(...source)),
  processAsync: async (...source) => lightened(await transformer.processAsync(...source)),
};
