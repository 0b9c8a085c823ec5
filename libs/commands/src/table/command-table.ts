import { assert, latin1Bytes } from '#libs/foundation/kernel';
import type { CommandRow } from './command-row.js';
import type { Command, StorageCommand } from './command.js';
import type { CommandDirectory } from './command-directory.js';
import type { Request } from '../arguments/request.js';
import { hcTx } from '../transaction/hc-tx.js';
import { ShortNames } from './short-names.js';

/**
 * Finds commands by name and by id.
 *
 * A lookup by name allocates nothing: it hashes the case-folded bytes of the request, probes an open-addressing table
 * and compares the bytes. A subcommand's hash continues from its container's hash and its slot records the container,
 * so `client|id` as a single argument matches nothing. Most names are found earlier, in {@link ShortNames}.
 */
export class CommandTable implements CommandDirectory {
  /** Number of rows, subcommands included. */
  readonly size: number;
  readonly maxId: number;
  private readonly rows: readonly Command[];
  private topRows: readonly Command[];
  private readonly subRows: readonly (readonly Command[])[];
  /** For each row, the index of its container's row, or -1. */
  private readonly parents: Int32Array;
  /** For each row, the last word of its name: `setname` for `client|setname`. */
  private readonly words: readonly string[];
  /** The same words as bytes, and where each begins. The last element is the end of the last word. */
  private readonly wordBytes: Uint8Array;
  private readonly wordStarts: Int32Array;
  /** For each row, its command if argument 0 alone selects it. */
  private readonly plainRows: readonly (Command | undefined)[];
  private readonly variants: readonly StorageCommand['gatewayVariant'][];
  private readonly rowOfId: Int32Array;
  private readonly slots: Int32Array;
  private readonly mask: number;
  private readonly shortNames: ShortNames;
  /** The rows of the commands that are turned off, without their subcommands. */
  private readonly offRows = new Set<number>();

  constructor(commands: readonly Command[]) {
    this.rows = commands.toSorted((a, b) => a.id - b.id);
    this.size = this.rows.length;
    this.maxId = Math.max(this.rows.at(-1)?.id ?? 0, hcTx.id);
    this.rowOfId = new Int32Array(this.maxId + 1).fill(-1);
    this.parents = new Int32Array(this.size).fill(-1);
    this.words = this.rows.map((row) => row.name.slice(row.name.indexOf('|') + 1));
    this.wordBytes = latin1Bytes(this.words.join(''));
    this.wordStarts = new Int32Array(this.size + 1);
    this.words.forEach((word, at) => (this.wordStarts[at + 1] = this.wordStarts[at] + word.length));
    this.variants = this.rows.map((row) => (row.route === 'gateway' ? undefined : row.gatewayVariant));
    this.mask = tableSize(this.size) - 1;
    this.slots = new Int32Array(this.mask + 1).fill(-1);
    this.topRows = this.rows.filter((row) => !row.name.includes('|'));
    for (const row of this.topRows) this.insert(row, -1);
    for (const row of this.rows) if (row.name.includes('|')) this.insert(row, this.parentRow(row));
    const subRows = this.rows.map((): Command[] => []);
    this.rows.forEach((row, at) => this.parents[at] >= 0 && subRows[this.parents[at]].push(row));
    this.subRows = subRows;
    this.plainRows = this.rows.map((row, at) =>
      this.subRows[at].length === 0 && this.variants[at] === undefined ? row : undefined,
    );
    this.shortNames = new ShortNames(this.plainRows.filter((row) => row !== undefined));
  }

  /**
   * Returns the command that a request names. For a container, returns the subcommand in argument 1, undefined if that
   * is unknown, or the container itself if there is no argument 1. Returns a storage command's gateway variant if
   * the request selects it.
   */
  lookup(request: Request): Command | undefined {
    if (request.count === 0) return undefined;
    return this.shortNames.find(request.buffer, request.offsets[0], request.lengths[0]) ?? this.lookupAny(request);
  }

  /** Hides commands from clients and scripts. {@link lookup} still finds them, because other commands are built on them. */
  turnOff(names: readonly string[]): void {
    for (const row of this.topRows) if (names.includes(row.name)) this.offRows.add(this.rowOfId[row.id]);
    this.topRows = this.topRows.filter((row) => !this.isOff(row));
  }

  isOff({ id }: CommandRow): boolean {
    const row = this.rowOfId[id];
    return this.offRows.has(row) || this.offRows.has(this.parents[row]);
  }

  /** Like {@link lookup}, for a request of a client or a script. A command that is turned off is unknown. */
  lookupOffered(request: Request): Command | undefined {
    const command = this.lookup(request);
    if (this.offRows.size === 0 || command === undefined) return command;
    return this.offRows.has(this.firstRowOf(request)) ? undefined : command;
  }

  private lookupAny(request: Request): Command | undefined {
    const { buffer, offsets, lengths } = request;
    const hash = foldedHash(HASH_START, buffer, offsets[0], lengths[0]);
    const row = this.find(hash, -1, buffer, offsets[0], lengths[0]);
    return row < 0 ? undefined : (this.plainRows[row] ?? this.select(row, hash, request));
  }

  private select(row: number, hash: number, request: Request): Command | undefined {
    const { buffer, offsets, lengths } = request;
    if (request.count === 1 || this.subRows[row].length === 0) return this.variantOf(row, request);
    const subHash = foldedHash(hash, buffer, offsets[1], lengths[1]);
    const subRow = this.find(subHash, row, buffer, offsets[1], lengths[1]);
    return subRow < 0 ? undefined : this.variantOf(subRow, request);
  }

  /** Finds a command by its row name, such as `client|setname`, ignoring case. */
  byName(name: string): Command | undefined {
    const lowerCaseName = name.toLowerCase();
    return this.rows.find((row) => row.name === lowerCaseName);
  }

  /** Also finds the internal command HC.TX, which no other method returns. */
  byId(id: number): Command | undefined {
    if (id >= 0 && id <= this.maxId && this.rowOfId[id] >= 0) return this.rows[this.rowOfId[id]];
    return id === hcTx.id ? hcTx : undefined;
  }

  /** Returns all rows, ordered by id. */
  all(): readonly Command[] {
    return this.rows;
  }

  /** Returns all rows except subcommands and the commands that are turned off, ordered by id. */
  topLevel(): readonly Command[] {
    return this.topRows;
  }

  subcommands(command: CommandRow): readonly Command[] {
    return this.subRows[this.rowOfId[command.id]];
  }

  /** Whether argument 0 names a command that has subcommands. */
  namesContainer(request: Request): boolean {
    const row = this.firstRowOf(request);
    return row >= 0 && this.subRows[row].length > 0 && !this.offRows.has(row);
  }

  private firstRowOf({ buffer, offsets, lengths }: Request): number {
    return this.find(foldedHash(HASH_START, buffer, offsets[0], lengths[0]), -1, buffer, offsets[0], lengths[0]);
  }

  private variantOf(row: number, request: Request): Command {
    return this.variants[row]?.(request) ?? this.rows[row];
  }

  private parentRow(row: Command): number {
    const name = row.name.slice(0, row.name.indexOf('|'));
    const parent = this.rows.findIndex((candidate) => candidate.name === name);
    assert(parent >= 0, `${row.name}: its container is missing`);
    return parent;
  }

  private insert(row: Command, parent: number): void {
    const at = this.rows.indexOf(row);
    const word = this.words[at];
    assert(this.rowOfId[row.id] < 0, `${row.name}: the id ${row.id} is taken`);
    this.rowOfId[row.id] = at;
    this.parents[at] = parent;
    const bytes = latin1Bytes(word);
    const start = parent < 0 ? HASH_START : wordHash(HASH_START, this.words[parent]);
    const hash = foldedHash(start, bytes, 0, bytes.length);
    assert(this.find(hash, parent, bytes, 0, bytes.length) < 0, `${row.name}: the name is taken`);
    let slot = hash & this.mask;
    while (this.slots[slot] >= 0) slot = (slot + 1) & this.mask;
    this.slots[slot] = at;
  }

  private find(hash: number, parent: number, buffer: Uint8Array, offset: number, length: number): number {
    for (let slot = hash & this.mask; this.slots[slot] >= 0; slot = (slot + 1) & this.mask) {
      const row = this.slots[slot];
      if (this.parents[row] === parent && this.hasWord(row, buffer, offset, length)) return row;
    }
    return -1;
  }

  private hasWord(row: number, buffer: Uint8Array, offset: number, length: number): boolean {
    const { wordBytes, wordStarts } = this;
    const start = wordStarts[row];
    if (wordStarts[row + 1] - start !== length) return false;
    for (let i = 0; i < length; i++) {
      const byte = buffer[offset + i];
      if (((byte - UPPER_A) >>> 0 < LETTERS ? byte | CASE_BIT : byte) !== wordBytes[start + i]) return false;
    }
    return true;
  }
}

/** Keeps the table at most a quarter full, so that probe sequences stay short. */
function tableSize(rows: number): number {
  let size = 16;
  while (size < rows * 4) size *= 2;
  return size;
}

const UPPER_A = 0x41;
const LETTERS = 26;
const CASE_BIT = 0x20;
const HASH_START = 0x811c9dc5 | 0;

/**
 * FNV-1a with bit 5 of each byte set, which folds letter case. Other bytes may collide too, so lookups compare them.
 */
function foldedHash(start: number, buffer: Uint8Array, offset: number, length: number): number {
  let hash = start | 0;
  for (let i = offset | 0; i < offset + length; i++) hash = Math.imul(hash ^ (buffer[i] | CASE_BIT), 0x01000193);
  return hash ^ (hash >>> 15);
}

function wordHash(start: number, word: string): number {
  const bytes = latin1Bytes(word);
  return foldedHash(start, bytes, 0, bytes.length);
}
