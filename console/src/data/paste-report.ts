/** Sums up the lines of a paste, because the transcript keeps only the last ones. */
import { shown, utf8 } from './bytes.js';
import { counted, formatCount } from './format.js';

const MAX_NAMED_FAILURES = 20;
const MAX_QUOTED_CHARS = 200;

const quoted = (text: string): string =>
  shown(utf8(text.length > MAX_QUOTED_CHARS ? `${text.slice(0, MAX_QUOTED_CHARS)}…` : text)).text;

/** Receives the result of each command, in their order. */
export class PasteReport {
  private succeeded = 0;
  private failed = 0;
  private skipped = 0;
  private readonly details: string[] = [];

  constructor(readonly total: number) {}

  get ended(): number {
    return this.succeeded + this.failed + this.skipped;
  }

  get hasProblems(): boolean {
    return this.failed + this.skipped > 0;
  }

  get headline(): string {
    const [succeeded, failed, skipped] = [this.succeeded, this.failed, this.skipped].map(formatCount);
    return `${counted(this.total, 'command')}: ${succeeded} succeeded, ${failed} failed, ${skipped} not run.`;
  }

  get text(): string {
    return [this.headline, ...this.details].join('\n');
  }

  succeed(): void {
    this.succeeded++;
  }

  fail(line: string, error: string): void {
    this.failed++;
    if (this.failed <= MAX_NAMED_FAILURES)
      this.details.push(`Command ${this.ended} failed: ${quoted(line)}\n  ${quoted(error)}`);
    else if (this.failed === MAX_NAMED_FAILURES + 1) this.details.push('Further failures are not listed.');
  }

  /** All later commands of the paste are skipped too. */
  skip(line: string): void {
    if (++this.skipped === 1) this.details.push(`Not run from command ${this.ended} on: ${quoted(line)}`);
  }
}
