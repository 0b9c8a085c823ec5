import { emptyList } from '#libs/foundation/kernel';
import { DiskError, type DiskCallback, type Turns } from '#libs/foundation/ports';
import { diskErrorOf } from './disk-errors.js';
import type { FileSystemCalls } from './file-system-calls.js';

/**
 * Appends with a synchronous write(2). Writing a few KiB to the page cache takes a few microseconds, while a round trip
 * through the thread pool takes about fifty. The callbacks of one turn run together after it. The file
 * ensures that no other operation is in progress that could block such a write.
 */
export class InlineWriter {
  private answers: DiskCallback[] = [];
  private errors: (DiskError | undefined)[] = [];
  private spareAnswers: DiskCallback[] = [];
  private spareErrors: (DiskError | undefined)[] = [];

  constructor(
    private readonly fd: number,
    private readonly path: string,
    private readonly calls: FileSystemCalls,
    private readonly turns: Pick<Turns, 'soon'>,
  ) {}

  write(bytes: Uint8Array, done: DiskCallback): void {
    if (this.answers.length === 0) this.turns.soon(this.answerAll);
    this.errors.push(this.writeWhole(bytes));
    this.answers.push(done);
  }

  private writeWhole(bytes: Uint8Array): DiskError | undefined {
    const { fd, path, calls } = this;
    try {
      for (let from = 0; from < bytes.length;) {
        const written = calls.writeSync(fd, bytes, from, bytes.length - from);
        if (written === 0) return new DiskError('io', path, `write of ${path} failed: nothing was taken`);
        from += written;
      }
      return undefined;
    } catch (error) {
      return diskErrorOf(error as NodeJS.ErrnoException, path);
    }
  }

  private readonly answerAll = (): void => {
    const { answers, errors } = this;
    this.answers = this.spareAnswers;
    this.errors = this.spareErrors;
    for (let i = 0; i < answers.length; i++) answers[i](errors[i]);
    emptyList(answers);
    emptyList(errors);
    this.spareAnswers = answers;
    this.spareErrors = errors;
  };
}
