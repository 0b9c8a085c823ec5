// The format check. Prettier defines the format, but needs more than a minute for all sources. oxfmt formats nearly every file in
// the same way within two seconds, so Prettier checks only the sources that oxfmt would change, and the other kinds of files.
import { existsSync } from 'node:fs';
import { inRoot } from './paths.mjs';

const SOURCES = '**/*.{ts,tsx,mjs}';
/** With more suspect files than this, Prettier checks everything, which keeps its command line short. */
const MAX_LISTED_FILES = 200;

/** @param {(script: string, ...args: string[]) => Promise<{ ok: boolean, output: string }>} runTool runs a package's script */
export async function checkFormat(runTool) {
  const prettier = (...paths) => runTool('prettier/bin/prettier.cjs', '--log-level', 'warn', '--check', ...paths);
  if (process.env.TEST_LONG === '1') return prettier('.');
  const { ok, output } = await runTool('oxfmt/bin/oxfmt', '--config', '.prettierrc.json', '--list-different', SOURCES);
  const suspects = output.split('\n').filter((line) => line !== '');
  // Any other output means that oxfmt itself failed.
  const isList = (ok || suspects.length > 0) && suspects.every((path) => existsSync(inRoot(path)));
  if (!isList || suspects.length > MAX_LISTED_FILES) return prettier('.');
  const results = [await prettier('.', `!${SOURCES}`)];
  if (suspects.length > 0) results.push(await prettier(...suspects));
  return { ok: results.every((result) => result.ok), output: results.map((result) => result.output).join('') };
}
