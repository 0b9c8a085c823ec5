/**
 * Finds and removes the damaged parts of a database. LevelDB verifies no checksum of a table, and aborts the process on some altered
 * keys. Its own repair does both too, and it discards every file that it cannot read or copy, as on a full disk.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type LevelFolder, logName, tableName } from './files/level-folder.js';
import type { Manifest, Table } from './files/manifest-file.js';
import { type CheckDepth, encodeTable, intactBlocks, isIntactTable } from './files/table-file.js';

/** A larger database is checked in the background, after it has been opened. */
const MAX_CHECKED_FIRST_BYTES = 256 * 1024 * 1024;
const BACKGROUND_BYTES_PER_MS = 64 * 1024;
/** Exists during that check. If a process leaves it behind, damage may have ended it, so the next one checks first. */
const UNCHECKED = 'UNCHECKED';
/** Where LevelDB's repair, which releases up to 0.5.0 used, has left files. */
const LOST = 'lost';

export class Salvage {
  /** The numbers of the tables that the next repair rewrites. */
  private readonly damaged = new Set<number>();
  private isStopped = false;

  constructor(
    private readonly folder: LevelFolder,
    private readonly onRepaired?: () => void,
  ) {}

  /** Call this before the first opening. If it returns false, call {@link checkInBackground} afterwards. */
  async checkFirst(hasCrashed = false): Promise<boolean> {
    const { folder } = this;
    await folder.remove(LOST);
    if (
      !hasCrashed &&
      (await folder.bytes()) > MAX_CHECKED_FIRST_BYTES &&
      (await folder.read(UNCHECKED)) === undefined
    ) {
      await folder.replace(UNCHECKED, '');
      return false;
    }
    const isDamaged = (await this.findsDamage('checksums')) || (hasCrashed && (await this.findsDamage('keys')));
    if (!isDamaged) await folder.remove(UNCHECKED);
    return true;
  }

  /** Returns whether a repair is needed. */
  async checkInBackground(): Promise<boolean> {
    const isDamaged = await this.findsDamage('checksums', true);
    if (!isDamaged && !this.isStopped) await this.folder.remove(UNCHECKED);
    return isDamaged;
  }

  /** Reads the tables, unless damage is already known. The database may be open. A table that cannot be read now is not damaged. */
  async findsDamage(depth: CheckDepth, isPaced = false): Promise<boolean> {
    const { folder, damaged } = this;
    if (damaged.size > 0) return true;
    const suspects = new Set<number>();
    for (const { number, bytes } of (await folder.manifest())?.tables ?? []) {
      if (this.isStopped) return false;
      const file = await folder.read(tableName(number)).catch(() => null);
      if (file === undefined || (file !== null && !(await isIntactTable(file, depth)))) suspects.add(number);
      if (isPaced) await sleep(bytes / BACKGROUND_BYTES_PER_MS, undefined, { ref: false });
    }
    // A compaction may have deleted tables meanwhile.
    for (const { number } of (await folder.manifest())?.tables ?? []) if (suspects.has(number)) damaged.add(number);
    return damaged.size > 0;
  }

  /**
   * Makes the manifest list exactly the usable tables. Call this before each opening, because LevelDB deletes the tables that are
   * not listed. An error loses nothing, and the repair can be repeated.
   */
  async repair(distrustsManifest = false): Promise<void> {
    const { folder, damaged } = this;
    const sizes = await folder.sizes();
    const found = distrustsManifest ? undefined : await folder.manifest();
    if (!sizes.has('CURRENT') && ![...sizes.keys()].some((name) => /\.(ldb|log)$/.test(name))) return;
    const present = [...sizes.keys()].filter((name) => /^\d+\.ldb$/.test(name)).map((name) => parseInt(name, 10));
    if (found === undefined || lacksEdits(found, present, sizes)) {
      // Only the tables of level 0 may overlap.
      await this.rebuild(
        { log: 0, lastSequence: 0, tables: [] },
        present.map((number) => ({ number, level: 0 })),
      );
    } else {
      const isSound = ({ number, bytes }: Table): boolean =>
        !damaged.has(number) && sizes.get(tableName(number)) === bytes;
      const suspects = found.tables.filter((table) => !isSound(table));
      if (suspects.length > 0) await this.rebuild({ ...found, tables: found.tables.filter(isSound) }, suspects);
    }
    damaged.clear();
  }

  /** Ends the running checks. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await this.folder.remove(UNCHECKED);
  }

  /** Writes a manifest with the sound tables, and with what is intact of the others. */
  private async rebuild(sound: Manifest, others: readonly Pick<Table, 'number' | 'level'>[]): Promise<void> {
    const { folder } = this;
    const tables = [...sound.tables];
    let { lastSequence } = sound;
    for (const { number, level } of others) {
      let file = (await folder.read(tableName(number))) ?? Buffer.alloc(0);
      const blocks = await intactBlocks(file);
      if (blocks.length === 0) continue;
      if (!(await isIntactTable(file, 'keys'))) await folder.replace(tableName(number), (file = encodeTable(blocks)));
      for (const block of blocks) lastSequence = Math.max(lastSequence, block.lastSequence);
      const [{ smallest }, { largest }] = [blocks[0], blocks[blocks.length - 1]];
      tables.push({ number, level, bytes: file.length, smallest, largest });
    }
    await folder.replaceManifest({ log: sound.log, lastSequence, tables });
    this.onRepaired?.();
  }
}

/** A manifest whose end is lost still names files that were deleted, and does not list the tables that replaced them. */
function lacksEdits(
  { log, tables }: Manifest,
  present: readonly number[],
  sizes: ReadonlyMap<string, number>,
): boolean {
  const listed = new Set(tables.map(({ number }) => number));
  const needed = [logName(log), ...Array.from(listed, tableName)];
  return needed.some((name) => !sizes.has(name)) && present.some((number) => !listed.has(number));
}
