/**
 * The node's time in a file beside the log: where the clock is set back while the node is down, its next process goes on from there. The log
 * alone does not tell, since it has times of other nodes as well, whose clocks may be wrong. Who deletes the file has the node begin by its clock.
 */
import { latin1Text, utf8Bytes } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';

const TIME_FILE = 'time.txt';
/** While there is something to log. */
const SAVE_EVERY_MS = 10_000;
/** A time is in the file so long after it was taken, at the latest, unless the disk is ill. */
const SAVED_WITHIN_MS = 1_000;

export class KeptTime {
  private savedMs = 0;
  private nextMs = 0;
  private isSaving = false;

  constructor(private readonly disk: Disk) {}

  /** Without the file, or with one that is no time, the clock alone counts. */
  load(done: () => void): void {
    this.disk.readFile(TIME_FILE, (error, bytes) => {
      const text = error === undefined ? latin1Text(bytes, 0, bytes.length).trim() : '';
      if (/^\d{1,15}$/.test(text)) this.savedMs = Number(text);
      done();
    });
  }

  /** The latest time that this node may have written at; `loggedMs` is the latest in its log, whoever wrote that. */
  latestMs(loggedMs: number): number {
    return Math.min(loggedMs, this.savedMs + SAVE_EVERY_MS);
  }

  /**
   * Readers of changes may have been told that there are none up to then; so those of the next process have to be later, where its
   * clock does not see to that.
   */
  get reportedMs(): number {
    return this.savedMs + SAVE_EVERY_MS + SAVED_WITHIN_MS;
  }

  /** To be called several times a second with the node's time: a leap forwards is in the file at once. */
  tick(nowMs: number, loggedMs: number): void {
    if (this.isSaving || nowMs < this.nextMs || loggedMs <= this.savedMs) return;
    this.isSaving = true;
    this.nextMs = nowMs + SAVE_EVERY_MS;
    this.disk.writeFileAtomic(TIME_FILE, utf8Bytes(`${nowMs}\n`), (error) => {
      this.isSaving = false;
      if (error === undefined) this.savedMs = nowMs;
    });
  }
}
