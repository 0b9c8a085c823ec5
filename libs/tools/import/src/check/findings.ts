/** Collects what a check finds. Equal problems are counted, and keep a few examples. */
import { counted, ToolError } from '#libs/tools/client';
import type { Reporter } from '#libs/tools/keys';

const MAX_EXAMPLES = 3;
/** Further kinds of problems are counted together. */
const MAX_KINDS = 200;

export class Findings {
  private readonly lines = new Set<string>();
  private readonly tallies = new Map<string, { count: number; noun: string; examples: Set<string> }>();
  private readonly notes = new Set<string>();

  /** Something would be lost or would stop working. */
  problem(text: string): void {
    this.lines.add(text);
  }

  /** The problem concerns `count` more keys or calls. */
  tally(problem: string, noun: 'key' | 'call', example: string | undefined, count = 1): void {
    const text = this.tallies.has(problem) || this.tallies.size < MAX_KINDS ? problem : `other ${noun}s have problems`;
    const tally = this.tallies.get(text) ?? { count: 0, noun, examples: new Set() };
    this.tallies.set(text, tally);
    tally.count += count;
    if (example !== undefined && tally.examples.size < MAX_EXAMPLES) tally.examples.add(example);
  }

  note(text: string): void {
    this.notes.add(text);
  }

  /** Runs one of the import's own checks, and takes its refusal as a problem. */
  async attempt<Result>(check: () => Result | Promise<Result>): Promise<Result | undefined> {
    try {
      return await check();
    } catch (error) {
      if (!(error instanceof ToolError)) throw error;
      return void this.problem(error.message);
    }
  }

  /** Throws if there is a problem. */
  report(reporter: Reporter): void {
    const tallied = [...this.tallies].map(([text, { count, noun, examples }]) => {
      const shown = examples.size === 0 ? '' : `, such as ${[...examples].join(', ')}`;
      return `${text}: ${counted(count, noun)}${shown}`;
    });
    const problems = [...tallied, ...this.lines];
    for (const text of problems) reporter.result(`Problem: ${text}`);
    for (const text of this.notes) reporter.result(`Note: ${text}`);
    if (problems.length > 0) throw new ToolError(`the check has found ${counted(problems.length, 'problem')}`);
    reporter.result('The check has found no problem.');
  }
}
