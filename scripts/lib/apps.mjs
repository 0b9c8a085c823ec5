// @ts-check
import { existsSync, readFileSync } from 'node:fs';
import { inRoot } from './paths.mjs';

/**
 * @returns {string[]} the entry file of each application in nest-cli.json, relative to the root
 * @throws {Error} if one does not exist
 */
export function appEntries() {
  /** @type {{ projects: Record<string, { type: string, sourceRoot: string, entryFile: string }> }} */
  const { projects } = JSON.parse(readFileSync(inRoot('nest-cli.json'), 'utf8'));
  const entries = Object.values(projects)
    .filter(({ type }) => type === 'application')
    .map(({ sourceRoot, entryFile }) => `${sourceRoot}/${entryFile}.ts`);
  const missing = entries.find((entry) => !existsSync(inRoot(entry)));
  if (missing !== undefined) throw new Error(`nest-cli.json names ${missing}, which does not exist`);
  return entries.toSorted();
}
