// The repository's own files, as tests about style and structure see them.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));

export interface SourceFile {
  /** Relative to the root, with "/" between its parts. */
  readonly path: string;
  readonly text: string;
  readonly lines: readonly string[];
}

const GENERATED = /(^|\/)(generated|node_modules|dist)\//;

export function readText(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

/** Returns all files below the folders that have one of the endings, except generated files. */
export function sourceFiles(folders: readonly string[], endings: readonly string[] = ['.ts']): SourceFile[] {
  const entries = folders
    .filter((folder) => existsSync(join(ROOT, folder)))
    .flatMap((folder) => readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true }));
  return entries
    .filter((entry) => entry.isFile() && endings.some((ending) => entry.name.endsWith(ending)))
    .map((entry) => relative(ROOT, join(entry.parentPath, entry.name)).replaceAll('\\', '/'))
    .filter((path) => !GENERATED.test(path))
    .map((path) => {
      const text = readText(path);
      return { path, text, lines: text.trimEnd().split('\n') };
    });
}

export function folderNames(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => entry.name);
}

/** The arguments with which Node builds the checkout in its folder. `scripts/build.mjs` would first install dependencies and choose a Node. */
export const RUN_BUILD = [
  '--input-type=module',
  '--eval',
  "await (await import('./scripts/lib/build.mjs')).build({ quiet: true })",
];
