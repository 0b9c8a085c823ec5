import type { RaftPlan, RaftStep } from './raft-plan.js';
import { drawPlan } from './raft-plan.js';
import { simulateRaft, type RaftRunResult } from './raft-run.js';
import { RAFT_MUTANTS } from './mutants.js';
import { kindOf, shrink } from '../runs/shrink.js';
import { RAFT_SUITE } from './raft-suite.js';

const RESULT = { seed: 1, committed: 0, reads: 0, terms: 0, snapshots: 0, damaged: 0, rejoined: 0 };
const compact = (atMs: number, machine: number): RaftStep => ({ atMs, kind: 'compact', machine, keep: 0 });

/** Returns a fake run that fails at the last of the given steps if the plan contains all of them. */
function failingAt(...machines: readonly number[]): (plan: RaftPlan) => RaftRunResult {
  return ({ steps }) => {
    const found = machines.map((machine) => steps.find((step) => step.kind === 'compact' && step.machine === machine));
    const atMs = Math.max(...found.map((step) => step?.atMs ?? Infinity));
    return atMs === Infinity
      ? { ...RESULT, problem: undefined, atMs: 1e6 }
      : { ...RESULT, problem: `broken at ${atMs}`, atMs };
  };
}

describe('shrinking', () => {
  const steps = Array.from({ length: 300 }, (_, i) => compact(i * 100, i));
  const plan: RaftPlan = { seed: 1, founders: 5, machines: 6, oneByOne: false, steps };

  it('keeps only the relevant steps, close together and on as few machines as possible', () => {
    const execute = failingAt(17, 120, 263);
    const { plan: short, result, runs } = shrink(RAFT_SUITE, plan, execute(plan), execute);
    expect(short.steps.map((step) => step.kind === 'compact' && step.machine)).toEqual([17, 120, 263]);
    expect(short).toMatchObject({ machines: 3, founders: 3 });
    expect(result.atMs).toBeLessThanOrEqual(3 * 60);
    expect(runs).toBeLessThanOrEqual(400);
  });

  it('does not mistake a different violation for the original one', () => {
    const execute = (candidate: RaftPlan): RaftRunResult =>
      candidate.steps.length < 300
        ? { ...RESULT, problem: 'another', atMs: 29_900 }
        : { ...RESULT, problem: 'broken', atMs: 29_900 };
    expect(shrink(RAFT_SUITE, plan, execute(plan), execute).plan.steps).toHaveLength(300);
    expect(kindOf('1: entry 5 of term 3')).toBe(kindOf('12: entry 7 of term 11'));
  });

  it('gives up after a bounded number of runs', () => {
    let runs = 0;
    const execute = (candidate: RaftPlan): RaftRunResult => {
      runs++;
      return { ...RESULT, problem: candidate.steps.length % 2 === 0 ? 'broken' : undefined, atMs: 1e9 };
    };
    shrink(
      RAFT_SUITE,
      { ...plan, steps: Array.from({ length: 1_000 }, (_, i) => compact(i, i)) },
      execute(plan),
      execute,
    );
    expect(runs).toBeLessThanOrEqual(401);
  });

  it('finds a short history of a real failure', () => {
    const mutant = RAFT_MUTANTS.find(({ name }) => name === 'votes-for-shorter-log')!;
    const execute = (candidate: RaftPlan): RaftRunResult => simulateRaft(candidate, { mutation: mutant });
    const drawn = drawPlan(2);
    const { plan: short, result } = shrink(RAFT_SUITE, drawn, execute(drawn), execute);
    expect(short.steps.length).toBeLessThan(drawn.steps.length / 20);
    expect(result.problem).toContain('leader completeness');
    expect(execute(short)).toEqual(result);
  });
});
