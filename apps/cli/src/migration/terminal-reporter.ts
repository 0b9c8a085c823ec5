/** Shows progress as a bar on a terminal and as plain lines elsewhere, and prints messages with control characters escaped. */
import type { Writable } from 'node:stream';
import { Presets, SingleBar } from 'cli-progress';
import { counted } from '#libs/tools/client';
import type { Reporter } from '#libs/tools/keys';
import { terminalText } from '../terminal-text.js';

const LINE_INTERVAL_MS = 5_000;
const TERMINAL_INTERVAL_MS = 200;
const CLEAR_LINE = '\r\x1b[K';

export class TerminalReporter implements Reporter {
  private bar: SingleBar | undefined;
  private phase = { title: '', total: 0, shownAtMs: 0 };
  private count = 0;
  private lastStatus = { kind: '', shownAtMs: -Infinity };
  /** Whether the terminal's current line is a status. */
  private hasStatus = false;

  /** Results go to `output`. Progress, warnings and errors go to `errors`. */
  constructor(
    private readonly output: Writable,
    private readonly errors: Writable & { readonly isTTY?: boolean },
  ) {
    // Ctrl-C also ends a reader such as `tee`, and a terminal can hang up. The job must still run its last steps.
    for (const stream of [output, errors]) stream.on('error', () => undefined);
  }

  begin(title: string, total: number, count = 0): void {
    this.end();
    this.phase = { title, total, shownAtMs: performance.now() };
    this.count = count;
    if (this.errors.isTTY === true) this.showBar();
    else this.errors.write(`${title}: ${count.toLocaleString('en-US')} of ${counted(total, 'key')}\n`);
  }

  advance(keys: number): void {
    const { phase, bar } = this;
    this.count += keys;
    phase.total = Math.max(phase.total, this.count);
    bar?.setTotal(phase.total);
    bar?.update(this.count);
    if (bar !== undefined || performance.now() - phase.shownAtMs < LINE_INTERVAL_MS) return;
    this.begin(phase.title, phase.total, this.count);
  }

  /**
   * Shows a state, unless a bar is shown. A terminal shows it in place of the previous one. Elsewhere it is a line
   * every few seconds, and whenever `kind` changes.
   */
  status(text: string, kind = ''): void {
    const { errors, lastStatus } = this;
    const isTerminal = errors.isTTY === true;
    const intervalMs = isTerminal ? TERMINAL_INTERVAL_MS : LINE_INTERVAL_MS;
    if (this.bar !== undefined) return;
    if (kind === lastStatus.kind && performance.now() - lastStatus.shownAtMs < intervalMs) return;
    this.lastStatus = { kind, shownAtMs: performance.now() };
    this.hasStatus = isTerminal;
    errors.write(isTerminal ? `${CLEAR_LINE}${terminalText(text)}` : `${terminalText(text)}\n`);
  }

  end(): void {
    if (this.hasStatus) this.errors.write(CLEAR_LINE);
    this.hasStatus = false;
    this.bar?.stop();
    this.bar = undefined;
  }

  result(text: string): void {
    this.end();
    this.output.write(`${terminalText(text)}\n`);
  }

  warn(text: string): void {
    const hadBar = this.bar !== undefined;
    this.end();
    this.errors.write(`${terminalText(text)}\n`);
    if (hadBar) this.showBar();
  }

  private showBar(): void {
    const { title, total } = this.phase;
    const format = `${title} {bar} {percentage}% | {value} of {total} keys | {eta_formatted} left`;
    // `linewrap` leaves the terminal's settings alone, which a killed process could not restore.
    const options = { format, stream: this.errors, barsize: 24, clearOnComplete: true, linewrap: true };
    this.bar = new SingleBar(options, Presets.shades_classic);
    this.bar.start(total, this.count);
  }
}
