// Two ways from TypeScript to dist. SWC takes a second or two and leaves types alone, which CI checks. Its program is an optional
// package: where that is missing, as in the images' build, tsc does the same in half a minute.
import { createRequire } from 'node:module';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { run } from './child.mjs';
import { inRoot } from './paths.mjs';

const require = createRequire(import.meta.url);

function loadSwc() {
  try {
    return require('@swc/core');
  } catch {
    return undefined;
  }
}

/** Rejects with the first error, which names file and line. */
async function compileWithSwc(swc, sources, outputOf) {
  await Promise.all(
    sources.map(async (source) => {
      const output = outputOf(source);
      const sourceFileName = relative(dirname(output), inRoot(source));
      const { code, map } = await swc.transformFile(inRoot(source), {
        cwd: inRoot(''),
        sourceMaps: true,
        sourceFileName,
      });
      mkdirSync(dirname(output), { recursive: true });
      writeFileSync(`${output}.map`, map);
      writeFileSync(output, `${code}//# sourceMappingURL=${basename(output)}.map\n`);
    }),
  );
}

async function compileWithTsc(sources, outputOf, dist) {
  // The incremental compiler believes its own record, and would not write an output that someone deleted.
  const isWhole = sources.every((source) => existsSync(outputOf(source)));
  if (!isWhole) rmSync(join(dist, 'tsconfig.build.tsbuildinfo'), { force: true });
  const result = await run(process.execPath, [inRoot('node_modules/typescript/bin/tsc'), '-p', 'tsconfig.build.json']);
  if (!result.ok) throw new Error(result.output.trimEnd());
}

/**
 * @param {string[]} sources paths from the project's root
 * @param {(source: string) => string} outputOf where a source's JavaScript belongs
 * @param {string} dist the folder of all outputs
 * @throws {Error} with the compiler's output
 */
export async function compileSources(sources, outputOf, dist) {
  const swc = loadSwc();
  await (swc === undefined ? compileWithTsc(sources, outputOf, dist) : compileWithSwc(swc, sources, outputOf));
}
