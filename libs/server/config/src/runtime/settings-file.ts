/** Implements CONFIG REWRITE: writes settings that were changed at run time to the configuration file. */
import { mkdirSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { syncFolder } from '#libs/adapters/disk-files';
import type { TableSetting } from '#libs/control/cluster';
import { formatOf, type FileFormat } from '../sources/file-format.js';
import { readFileText } from '../sources/file-text.js';
import type { FileChange } from './rewrite.js';
import { SETTINGS_BY_PATH } from '../schema/schema.js';

export class SettingsFile {
  /** The file's original text for each setting that was written into it; undefined if it had none. */
  private readonly before = new Map<string, string | undefined>();

  constructor(private readonly name: string) {}

  /**
   * Writes the settings. A setting that an earlier call wrote and that is now absent was reset, so its original value
   * is restored. Throws if the file cannot be read, parsed or written.
   */
  rewrite(settings: readonly TableSetting[], defaultStore: ReadonlyMap<string, string> = new Map()): void {
    const file = realpathSync(this.name);
    const { text, encode } = readFileText(file);
    const format = formatOf(text, this.name);
    const isKept = (path: string): boolean => settings.some((setting) => setting.path === path);
    const reset = [...this.before].filter(([path]) => !isKept(path)).map(([path, source]) => ({ path, source }));
    const changes = changesOf(format, settings);
    const rewritten = format.rewriteStore(edited(format, text, [...reset, ...changes]), defaultStore);
    if (rewritten !== text) replaceFile(file, encode(rewritten), statSync(file).mode);
    for (const { path } of reset) this.before.delete(path);
    for (const { path } of changes) if (!this.before.has(path)) this.before.set(path, format.sourceAt(text, path));
  }
}

/** Writes the settings into a copy of a file that must not change, such as the one that ships with a release. */
export class SettingsCopy {
  constructor(
    private readonly original: string,
    private readonly copy: string,
  ) {}

  /** Replaces any earlier copy with the original plus the settings. Throws as {@link SettingsFile.rewrite} does. */
  rewrite(settings: readonly TableSetting[]): void {
    const { text, encode } = readFileText(this.original);
    const format = formatOf(text, this.original);
    const rewritten = edited(format, text, changesOf(format, settings));
    mkdirSync(dirname(this.copy), { recursive: true });
    replaceFile(this.copy, encode(rewritten), statSync(this.original).mode);
  }
}

/** Omits secrets, and the settings and values of other releases, which would stop this release from loading the file. */
function changesOf(format: FileFormat, settings: readonly TableSetting[]): FileChange[] {
  const isWritten = ({ path, value }: TableSetting): boolean => {
    const setting = SETTINGS_BY_PATH.get(path)?.setting;
    return setting?.notes.secret !== true && setting?.parse?.(value) !== undefined;
  };
  return settings.filter(isWritten).map(format.changeOf);
}

/** Applies the changes, and throws if that would alter any other setting. */
function edited(format: FileFormat, text: string, changes: readonly FileChange[]): string {
  const others = (source: string): Map<string, unknown> => {
    const values = new Map([...format.read(source, '').layer].map(([path, { value }]) => [path, value]));
    for (const { path } of changes) values.delete(path);
    return values;
  };
  const result = format.rewrite(text, changes);
  if (!isDeepStrictEqual(others(result), others(text))) throw new Error('the edit would change other settings');
  return result;
}

/** Writes a temporary file, syncs it and renames it, so that a crash leaves either the old file or the new one. */
export function replaceFile(file: string, bytes: Buffer, mode: number): void {
  const temporary = `${file}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, bytes, { mode, flush: true });
    renameSync(temporary, file);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  syncFolder(dirname(file));
}
