/** Implements CONFIG REWRITE: writes settings that were changed at run time to a YAML file. */
import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import type { TableSetting } from '#libs/control/cluster';
import { changeOf, rewriteText, sourceAt } from './rewrite.js';

export class SettingsFile {
  /** What the file said of the settings that were written into it, before; undefined: nothing. */
  private readonly before = new Map<string, string | undefined>();

  constructor(private readonly name: string) {}

  /**
   * Writes the settings. A setting that an earlier call wrote and that is now absent was reset, so its original value
   * is restored. Throws if the file cannot be read, is not a mapping or cannot be written.
   */
  rewrite(settings: readonly TableSetting[]): void {
    const file = realpathSync(this.name);
    const text = readFileSync(file, 'utf8');
    const isKept = (path: string): boolean => settings.some((setting) => setting.path === path);
    const takenBack = [...this.before].filter(([path]) => !isKept(path)).map(([path, source]) => ({ path, source }));
    const rewritten = rewriteText(text, [...takenBack, ...settings.map(changeOf)]);
    if (rewritten !== text) replaceFile(file, rewritten, statSync(file).mode);
    for (const { path } of takenBack) this.before.delete(path);
    for (const { path } of settings) if (!this.before.has(path)) this.before.set(path, sourceAt(text, path));
  }
}

/** For a file that stays as it is, such as the one that comes with a release: the settings go into a copy of it. */
export class SettingsCopy {
  constructor(
    private readonly original: string,
    private readonly copy: string,
  ) {}

  /** Writes the original with the settings in place of an earlier copy. Throws as {@link SettingsFile.rewrite} does. */
  rewrite(settings: readonly TableSetting[]): void {
    const text = rewriteText(readFileSync(this.original, 'utf8'), settings.map(changeOf));
    mkdirSync(dirname(this.copy), { recursive: true });
    replaceFile(this.copy, text, statSync(this.original).mode);
  }
}

/** Writes beside the file, syncs and renames, so that a crash leaves the old file or the new one. */
function replaceFile(file: string, text: string, mode: number): void {
  const temporary = `${file}.${process.pid}.tmp`;
  try {
    writeSynced(temporary, text, mode);
    renameSync(temporary, file);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  syncFolder(dirname(file));
}

function writeSynced(file: string, text: string, mode: number): void {
  const descriptor = openSync(file, 'w', mode);
  try {
    const bytes = Buffer.from(text);
    for (let written = 0; written < bytes.length;) written += writeSync(descriptor, bytes, written);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function syncFolder(folder: string): void {
  const descriptor = openSync(folder, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
