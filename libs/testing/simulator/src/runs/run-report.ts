/** Formats the output of runs: their speed, their failures, and the shortest history of a failure. */
import type { RunKind } from './run-job.js';
import type { RunRecord } from './run-results.js';
import type { AnyPlan, RunSuite } from './run-suite.js';
import { shrink } from './shrink.js';

/** Only this many final lines of a history are printed. The file has all of them. */
const PRINTED_LINES = 150;

export class RunTotals {
  runs = 0;
  failed = 0;
  simulatedMs = 0;
  cpuMs = 0;
  private readonly sums = new Map<string, number>();

  /** `counts` maps the counters in results to their labels. */
  constructor(
    private readonly counts: Readonly<Record<string, string>>,
    private readonly shares: Readonly<Record<string, string>> = {},
  ) {}

  add(record: RunRecord): void {
    this.runs++;
    if (record.problem !== undefined) this.failed++;
    this.simulatedMs += record.atMs;
    this.cpuMs += record.cpuMs;
    for (const key of Object.keys(this.counts)) {
      this.sums.set(key, (this.sums.get(key) ?? 0) + Number(Reflect.get(record, key) ?? 0));
    }
  }

  progress(all: number, elapsedMs: number): string {
    return `${this.runs} of ${all} runs, ${this.failed} failed, ${this.pace(elapsedMs)}`;
  }

  summary(elapsedMs: number): string {
    const what = Object.entries(this.counts).map(
      ([key, name]) => `${this.sums.get(key) ?? 0} ${name}${this.shareOf(key)}`,
    );
    const verdict = this.failed === 0 ? 'nothing found' : `${this.failed} failed`;
    return `${this.runs} runs, ${verdict}; ${what.join(', ')}; ${this.pace(elapsedMs)}`;
  }

  private shareOf(key: string): string {
    const whole = this.sums.get(this.shares[key]) ?? 0;
    return whole === 0 ? '' : ` (${((100 * (this.sums.get(key) ?? 0)) / whole).toFixed(0)} %)`;
  }

  private pace(elapsedMs: number): string {
    const simulated = (this.simulatedMs / 1000).toFixed(0);
    const speed = (this.simulatedMs / Math.max(1, this.cpuMs)).toFixed(0);
    const overall = (this.simulatedMs / Math.max(1, elapsedMs)).toFixed(0);
    return `${simulated} simulated s in ${(elapsedMs / 1000).toFixed(1)} s; ${speed} x real time on one core, ${overall} x by the clock`;
  }
}

/** Returns everything that happens in a run, one line per event. */
export function transcriptOf<P extends AnyPlan>(suite: RunSuite<P>, plan: P, mutant: string): readonly string[] {
  const lines: string[] = [];
  suite.execute(plan, mutant, (line) => lines.push(line));
  return lines;
}

export interface FailureReport {
  readonly printed: string;
  readonly history: string;
}

/** Reports a failure, with the shortest history that the shrinker finds. */
export function reportFailure<P extends AnyPlan>(
  suite: RunSuite<P>,
  record: RunRecord,
  { seconds, copies, mutant }: Pick<RunKind, 'seconds' | 'copies' | 'mutant'>,
): FailureReport {
  const drawn = suite.draw(record.seed, { seconds, copies });
  const { plan, runs, result } = shrink(suite, drawn, record, (candidate) => suite.execute(candidate, mutant));
  const transcript = transcriptOf(suite, plan, mutant);
  const duration = seconds === suite.defaultSeconds ? '' : ` --seconds ${seconds}`;
  const copied = copies === 0 ? '' : ` --copies ${copies}`;
  const flags = `${duration}${copied}${mutant === '' ? '' : ` --mutant ${mutant}`}`;
  const found = `${plan.steps.length} of ${drawn.steps.length} steps, ${suite.sizeOf(plan)}`;
  const head = [
    `FAILED seed ${record.seed} at ${record.atMs.toFixed(1)} ms: ${record.problem}`,
    `  shortest history found: ${found}, ${result.atMs.toFixed(1)} ms (${runs} runs tried)`,
    ...plan.steps.map(({ atMs, kind, ...rest }) => `  ${String(atMs).padStart(9)} ms  ${kind} ${JSON.stringify(rest)}`),
    '  what happens in it (ms, from -> to, message):',
  ];
  const left = transcript.length - PRINTED_LINES;
  const shown = left > 0 ? [`(${left} lines before these)`, ...transcript.slice(left)] : transcript;
  const replay = `replay of the whole run: npm run sim -- --suite ${suite.name} --seed ${record.seed} --trace${flags}`;
  return {
    printed: [...head, ...shown.map((line) => `  ${line}`), replay].join('\n'),
    history: [...head, ...transcript, replay, ''].join('\n'),
  };
}
