/** Opens files read-only and reports the condition of each. Nothing takes the folder's lock, so its node may be running. */
import { closeSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { DecodeError, UnsupportedVersionError } from '#libs/foundation/kernel';
import type { Line, Printer } from '../printer.js';

/** Whether each status means that a node could not read all of its data. */
const IS_FAILURE = {
  ok: false,
  /** The file ends in data that is being written, or was when its process stopped. */
  unfinished: false,
  /** The node deleted the file during the inspection. */
  removed: false,
  /** An earlier recovery skipped the file. */
  'set-aside': false,
  damaged: true,
  missing: true,
  /** A later release wrote the file. */
  unsupported: true,
  unreadable: true,
} as const;

export interface Verdict {
  readonly status: keyof typeof IS_FAILURE;
  readonly offset?: number | undefined;
  readonly problem?: string | undefined;
}

export const OK: Verdict = { status: 'ok' };
const PIECE_BYTES = 256 * 1024;

export class FileReport {
  files = 0;
  failures = 0;

  constructor(
    readonly printer: Printer,
    /** Whether records print too, and not only one line per file. */
    readonly showsRecords: boolean,
  ) {}

  add(type: string, file: string, verdict: Verdict, fields: object = {}): void {
    this.files++;
    if (IS_FAILURE[verdict.status]) this.failures++;
    this.printer.print({ type, fields: { file, ...verdict, ...fields } });
  }

  /** Decodes the records even if they do not print, because that verifies them. Returns their number. */
  records(lines: Iterable<Line>): number {
    let count = 0;
    for (const line of lines) {
      count++;
      if (this.showsRecords) this.printer.print(line);
    }
    return count;
  }

  /** Reports a small file with the fields that `describe` returns. */
  addWhole(type: string, file: string, describe: (bytes: Uint8Array) => object): void {
    try {
      this.add(type, file, OK, describe(readFileSync(file)));
    } catch (error) {
      this.add(type, file, verdictOf(error));
    }
  }

  /** Passes a range of a file to `take` until that returns false. It waits for the output's reader between pieces. */
  async read(file: string, from: number, to: number, take: (piece: Uint8Array) => boolean): Promise<void> {
    const descriptor = openSync(file, 'r');
    try {
      for (let at = from; at < to;) {
        const piece = readAt(descriptor, at, Math.min(PIECE_BYTES, to - at));
        if (piece.length === 0 || !take(piece)) return;
        at += piece.length;
        await this.printer.drained();
      }
    } finally {
      closeSync(descriptor);
    }
  }
}

export function readStart(file: string, length: number): Uint8Array {
  const descriptor = openSync(file, 'r');
  try {
    return readAt(descriptor, 0, length);
  } finally {
    closeSync(descriptor);
  }
}

function readAt(descriptor: number, position: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  return bytes.subarray(0, readSync(descriptor, bytes, 0, length, position));
}

/** Returns the sorted names in a folder, or none if it does not exist. */
export function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** Returns undefined if the file is absent, unreadable or invalid. */
export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof DecodeError || (error as NodeJS.ErrnoException).syscall !== undefined) return undefined;
    throw error;
  }
}

/** Classifies an error of a decoder or of the file system. Rethrows any other error. */
export function verdictOf(error: unknown, offset?: number): Verdict {
  if (error instanceof DecodeError) {
    return {
      status: error instanceof UnsupportedVersionError ? 'unsupported' : 'damaged',
      offset,
      problem: error.message,
    };
  }
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (syscall === undefined) throw error;
  return code === 'ENOENT' ? { status: 'removed' } : { status: 'unreadable', problem: code };
}
