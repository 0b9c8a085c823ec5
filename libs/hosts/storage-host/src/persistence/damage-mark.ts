/**
 * A file beside the log that says that the log was damaged and has been cut there. As long as it is there the node knows that it may lack what it
 * has acknowledged, whatever it finds in the log: it is written before the log is changed, and goes once all has been copied anew.
 */
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';

const MARK_FILE = 'damaged.log.txt';

export class DamageMark {
  /** What was damaged; undefined where nothing is. */
  problem: string | undefined;
  private isGoing = false;

  constructor(private readonly disk: Disk) {}

  load(done: (error: Error | undefined) => void): void {
    this.disk.readFile(MARK_FILE, (error, bytes) => {
      if (error === undefined) this.problem = utf8Text(bytes);
      done(error?.code === 'not-found' ? undefined : error);
    });
  }

  set(problem: string, done: (error: Error | undefined) => void): void {
    this.problem = problem;
    this.disk.writeFileAtomic(MARK_FILE, utf8Bytes(`${problem}\n`), done);
  }

  /** Where the disk does not take it, the next call tries again. */
  clear(done: () => void): void {
    if (this.isGoing || this.problem === undefined) return;
    this.isGoing = true;
    this.disk.remove(MARK_FILE, (error) => {
      this.isGoing = false;
      if (error !== undefined) return;
      this.problem = undefined;
      done();
    });
  }
}
