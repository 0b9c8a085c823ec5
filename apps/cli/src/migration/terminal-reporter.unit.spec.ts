import { PassThrough } from 'node:stream';
import { TerminalReporter } from './terminal-reporter.js';

function report(isTTY: boolean): string {
  const stream = Object.assign(new PassThrough(), { isTTY, columns: 120 });
  const reporter = new TerminalReporter(stream, stream);
  reporter.begin('Importing', 2_000);
  reporter.advance(1_000);
  reporter.warn('a reply with \u001b]0;title\u0007');
  reporter.result('Done.');
  return String(stream.read());
}

describe('the progress of a job', () => {
  it('is a bar on a terminal, which continues after a warning', () => {
    expect(report(true)).toMatch(/\\u001b\]0;title\\u0007\n.*50% \| 1000 of 2000 keys/);
  });

  it('is plain lines elsewhere', () => {
    expect(report(false)).toBe('Importing: 0 of 2,000 keys\na reply with \\u001b]0;title\\u0007\nDone.\n');
  });
});
