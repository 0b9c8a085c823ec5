import { rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import {
  checkDiskPath,
  type DiskCallback,
  DiskError,
  failWith,
  type OrderedOpenOptions,
  type OrderedStore,
  type OrderedStores,
} from '#libs/foundation/ports';
import { LevelFolder } from './files/level-folder.js';
import { IsolatedStore } from './isolation/isolated-store.js';
import { type Isolation, StoreProcess } from './isolation/store-process.js';
import { isCorruption, levelErrorOf } from './level-errors.js';
import { LevelOrderedStore } from './level-ordered-store.js';
import type { Level } from './load-level.js';
import { preventMapping } from './mapping-ballast.js';
import { Salvage } from './salvage.js';

/** The memory of each store: LevelDB's block cache, and its write buffer, of which there may be two. */
const CACHE_BYTES = 8 * 1024 * 1024;
const WRITE_BUFFER_BYTES = 8 * 1024 * 1024;
/** One merge can rewrite more than ten files. It needs their space twice, and a purge must wait for it. */
const FILE_BYTES = 4 * 1024 * 1024;
const MAX_OPEN_FILES = 512;
/**
 * An open table keeps its index in memory, under 1 % of its size, and a read of another table must load that index.
 * A table is as large as the write buffer until it is merged.
 */
const SMALL_TABLE_BYTES = 4 * 1024 * 1024;
const SAVING_MEMORY = {
  writeBufferSize: SMALL_TABLE_BYTES,
  maxFileSize: SMALL_TABLE_BYTES,
  blockSize: 8 * 1024,
  maxOpenFiles: 1_200,
};
/** If tables are mapped, this bounds them to about 128 MiB: LevelDB keeps at least 64 open, besides 10 other files. */
const SAVING_MAPPED_MEMORY = {
  writeBufferSize: SMALL_TABLE_BYTES / 2,
  maxFileSize: SMALL_TABLE_BYTES / 2,
  maxOpenFiles: 74,
};
const BALLAST_FOLDER = 'ballast.tmp';

export interface LevelOpenOptions extends OrderedOpenOptions {
  /** Damage may have ended the last process that used the store, so its files are checked in depth first. */
  readonly hasCrashed?: boolean;
}

/** Ordered stores as LevelDB databases (LSM trees with Bloom filters), each in its own folder under one root. */
export class LevelOrderedStores implements OrderedStores {
  private readonly root: string;
  private readonly opened = new Map<string, LevelOrderedStore | IsolatedStore>();
  private readonly processes = new Map<string, StoreProcess>();

  constructor(
    private readonly Level: Level,
    rootFolder: string,
    /** Called when a store is opened. */
    private readonly onOpen?: () => void,
    /** Without it, isolated stores are opened in this process. */
    private readonly isolation?: Isolation,
  ) {
    this.root = resolve(rootFolder);
  }

  open(name: string, done: DiskCallback<OrderedStore>, options: LevelOpenOptions = {}): void {
    const { Level, isolation } = this;
    this.onOpen?.();
    if (options.isIsolated === true && isolation !== undefined)
      return this.attempt(name, done, () => this.openIsolated(name, options, isolation));
    this.attempt(name, done, async (folder) => {
      // Each process needs a ballast of its own.
      const ballast = `${options.isIsolated === true ? `${folder}-` : `${this.root}/`}${BALLAST_FOLDER}`;
      const isUnmapped = await preventMapping(Level, ballast);
      const salvage = options.salvages === true ? new Salvage(new LevelFolder(folder), options.onSalvaged) : undefined;
      const isChecked = await salvage?.checkFirst(options.hasCrashed);
      await salvage?.repair();
      const level = new Level<Uint8Array, Uint8Array>(folder, {
        keyEncoding: 'view',
        valueEncoding: 'view',
        cacheSize: CACHE_BYTES,
        writeBufferSize: WRITE_BUFFER_BYTES,
        maxFileSize: FILE_BYTES,
        maxOpenFiles: MAX_OPEN_FILES,
        ...(options.savesMemory === true && (isUnmapped ? SAVING_MEMORY : SAVING_MAPPED_MEMORY)),
      });
      await level.open().catch(async (error: unknown) => {
        if (salvage === undefined || !isCorruption(error)) throw error;
        await salvage.repair(true);
        await level.open();
      });
      const store = new LevelOrderedStore(name, level, salvage);
      this.opened.set(name, store);
      if (isChecked === false) store.checkInBackground();
      return store;
    });
  }

  remove(name: string, done: DiskCallback): void {
    this.attempt(name, done, async (folder) => {
      await this.processes.get(name)?.end();
      await this.destroy(folder);
    });
  }

  /** Closes all stores that are still open. */
  async close(): Promise<void> {
    const closed = [...this.opened.values()].map(
      (store) => new Promise<void>((resolve) => store.close(() => resolve())),
    );
    this.opened.clear();
    await Promise.all(closed);
    await Promise.all(Array.from(this.processes.values(), (process) => process.end()));
  }

  private async openIsolated(name: string, options: OrderedOpenOptions, isolation: Isolation): Promise<OrderedStore> {
    const process = this.processes.get(name) ?? new StoreProcess(isolation, this.root, name);
    this.processes.set(name, process);
    await process.whenOpen(options);
    const store = new IsolatedStore(name, process);
    this.opened.set(name, store);
    return store;
  }

  /** LevelDB's own removal needs space for a lock file, and leaves the files that it does not know. */
  private destroy(folder: string): Promise<void> {
    return rm(folder, { recursive: true, force: true });
  }

  private attempt<T>(name: string, done: DiskCallback<T>, run: (folder: string) => Promise<T>): void {
    const isOpen = this.opened.get(name)?.isClosed === false;
    const invalid = isOpen ? new DiskError('io', name, `${name} is open`) : checkDiskPath(name);
    const outcome = invalid ? Promise.reject(invalid) : run(`${this.root}/${name}`);
    outcome.then(
      (value) => done(undefined, value),
      (error: unknown) => failWith(done, openingErrorOf(error, name)),
    );
  }
}

/** A store that fails to open is not reported as `closed`. */
function openingErrorOf(error: unknown, name: string): DiskError {
  if (error instanceof DiskError) return error;
  const found = levelErrorOf(error, name);
  return found.code === 'closed' ? new DiskError('io', name, found.message, { cause: error }) : found;
}
