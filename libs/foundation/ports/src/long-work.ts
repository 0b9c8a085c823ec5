/**
 * The work that the main thread declares before it starts. A reporter on another thread reads the declaration, and
 * reports the process as busy while such work blocks the event loop. A stall outside of declared work is not reported,
 * so the process then counts as frozen. No method allocates or blocks.
 */

/**
 * `records` is a primary's records being applied or logged, `move` is a partition being transferred, and `garbage` is a
 * collection that the process has started itself.
 */
export type WorkKind = 'command' | 'records' | 'move' | 'expiry' | 'garbage';

/** The two kinds of Lua code, which `SCRIPT KILL` and `FUNCTION KILL` stop. */
export type ScriptKind = 'script' | 'function';

export interface LongScript {
  /** Its SHA1 or function name, a space, and its user. */
  readonly script: string;
  /** The last monotonic time at which it was known to run. */
  readonly atMs: number;
}

export interface LongWork {
  /** Starts the reports for this incarnation of the process. Call it once all members understand them. */
  enableReports(incarnation: number): void;
  /** Shows that the event loop is running. Call it at least every 50 ms, unless the last call said `isQuiet`. */
  onTick(isQuiet?: boolean): void;
  /** Declares work until the matching {@link end}. Calls may nest; the outermost kind is reported. */
  begin(kind: WorkKind): void;
  end(): void;
  /**
   * Declares a disk call that blocks this thread, until {@link endDiskWait}. It is not work: the coordinators fail the
   * process over if it lasts. Waits do not nest.
   */
  beginDiskWait(): void;
  endDiskWait(): void;
  /** Names the command that the declared work is executing. */
  setCommand(commandId: number): void;
  /** Declares that a script runs until {@link endScript}. This is declared work by itself. Scripts do not nest. */
  beginScript(kind: ScriptKind, name?: string, user?: string): void;
  endScript(): void;
  /** Only in a process whose scripts no reporter names. */
  lastLongScript?(): LongScript | undefined;
  /** Whether a client has asked to stop the running script. The script should poll this. */
  readonly isKillRequested: boolean;
}

/** For a process without a reporter. */
export const NO_LONG_WORK: LongWork = {
  enableReports: () => undefined,
  onTick: () => undefined,
  begin: () => undefined,
  end: () => undefined,
  beginDiskWait: () => undefined,
  endDiskWait: () => undefined,
  setCommand: () => undefined,
  beginScript: () => undefined,
  endScript: () => undefined,
  isKillRequested: false,
};

/** Runs an action as declared work. The caller's closure may allocate, so use this once per turn at most. */
export function asLongWork(work: LongWork, kind: WorkKind, action: () => void): void {
  work.begin(kind);
  try {
    action();
  } finally {
    work.end();
  }
}
