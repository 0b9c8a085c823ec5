/**
 * The declared work of a process, in memory that two threads share. The main thread writes it through {@link LongWork},
 * and the busy reporter reads it. The reporter may read a mix of two consecutive states, which at worst misnames the work
 * in one report.
 */
import { BUSY_WORK, type BusyWork } from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';
import type { LongWork, ScriptKind, WorkKind } from '#libs/foundation/ports';

/** The indexes of the cells. `script` is the running script's token, or 0. `killed` is the token of the one to stop. */
const CELLS = {
  ticks: 0,
  work: 1,
  command: 2,
  script: 3,
  killed: 4,
  incarnationHigh: 5,
  incarnationLow: 6,
  disk: 7,
  isQuiet: 8,
} as const;
const U32_RANGE = 2 ** 32;
const MAX_DISK_TOKEN = 2 ** 29;

const WORK_CODES = Object.fromEntries(BUSY_WORK.map((work, code) => [work, code])) as Record<BusyWork, number>;

/** A script's token is its serial number followed by the code of its kind. */
const KIND_BITS = 3;

const CELL_BYTES = Object.keys(CELLS).length * Uint32Array.BYTES_PER_ELEMENT;
/** The script's name and its user follow the cells, padded with zeros. Both must fit a report. */
const NAME_BYTES = 64;

export const SHARED_WORK_BYTES = CELL_BYTES + 2 * NAME_BYTES;

export class SharedWork implements LongWork {
  private readonly cells: Uint32Array;
  private readonly names: Uint8Array;
  private readonly written = ['', ''];
  private depth = 0;
  private scripts = 0;
  private diskWaits = 0;

  /** Each thread creates its own instance over the same `SharedArrayBuffer` of {@link SHARED_WORK_BYTES}. */
  constructor(memory: ArrayBufferLike = new ArrayBuffer(SHARED_WORK_BYTES)) {
    this.cells = new Uint32Array(memory);
    this.names = new Uint8Array(memory, CELL_BYTES);
  }

  enableReports(incarnation: number): void {
    this.cells[CELLS.incarnationHigh] = Math.floor(incarnation / U32_RANGE);
    this.cells[CELLS.incarnationLow] = incarnation % U32_RANGE;
  }

  onTick(isQuiet = false): void {
    this.cells[CELLS.isQuiet] = isQuiet ? 1 : 0;
    this.cells[CELLS.ticks]++;
  }

  begin(kind: WorkKind): void {
    if (this.depth++ > 0) return;
    // The last tick of a quiet host may be long ago, and says nothing about the length of this work.
    if (this.cells[CELLS.isQuiet] !== 0) this.cells[CELLS.ticks]++;
    this.cells[CELLS.work] = WORK_CODES[kind];
  }

  end(): void {
    if (--this.depth > 0) return;
    this.cells[CELLS.work] = 0;
    this.cells[CELLS.command] = 0;
  }

  beginDiskWait(): void {
    this.diskWaits = (this.diskWaits % MAX_DISK_TOKEN) + 1;
    this.cells[CELLS.disk] = this.diskWaits;
  }

  endDiskWait(): void {
    this.cells[CELLS.disk] = 0;
  }

  setCommand(commandId: number): void {
    this.cells[CELLS.command] = commandId;
  }

  beginScript(kind: ScriptKind, name = '', user = ''): void {
    this.writeName(0, name);
    this.writeName(1, user);
    this.scripts = (this.scripts + 1) | 0;
    this.cells[CELLS.script] = (this.scripts << KIND_BITS) | WORK_CODES[kind];
  }

  endScript(): void {
    this.cells[CELLS.script] = 0;
  }

  get isKillRequested(): boolean {
    const script = this.cells[CELLS.script];
    return script !== 0 && Atomics.load(this.cells, CELLS.killed) === script;
  }

  /** The incarnation to report, or 0 while reports are not enabled. */
  get incarnation(): number {
    const { cells } = this;
    return Atomics.load(cells, CELLS.incarnationHigh) * U32_RANGE + Atomics.load(cells, CELLS.incarnationLow);
  }

  get isQuiet(): boolean {
    return Atomics.load(this.cells, CELLS.isQuiet) !== 0;
  }

  /** A number that changes while the event loop runs. */
  get ticks(): number {
    return Atomics.load(this.cells, CELLS.ticks);
  }

  /** The work in progress, or undefined if none is declared. */
  get work(): BusyWork | undefined {
    const code = this.scriptToken % 2 ** KIND_BITS || Atomics.load(this.cells, CELLS.work);
    return code === 0 ? undefined : BUSY_WORK[code];
  }

  get commandId(): number {
    return Atomics.load(this.cells, CELLS.command);
  }

  /** Identifies the disk call that blocks the main thread. 0 if there is none. */
  get diskToken(): number {
    return Atomics.load(this.cells, CELLS.disk);
  }

  /** Identifies the run of the current script. 0 if no script is running. */
  get scriptToken(): number {
    return Atomics.load(this.cells, CELLS.script);
  }

  /** The name and the user of the script that began last. */
  get script(): string {
    return [0, NAME_BYTES].map((at) => latin1Text(this.names.slice(at), 0, NAME_BYTES).split('\0')[0]).join(' ');
  }

  private writeName(index: number, name: string): void {
    if (name === this.written[index]) return;
    this.written[index] = name;
    for (let i = 0; i < NAME_BYTES; i++) this.names[index * NAME_BYTES + i] = i < name.length ? name.charCodeAt(i) : 0;
  }

  /** Asks the script with this token to stop. It has no effect on a later script. */
  kill(scriptToken: number): void {
    Atomics.store(this.cells, CELLS.killed, scriptToken);
  }
}
