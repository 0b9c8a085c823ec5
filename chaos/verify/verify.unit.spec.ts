import { addLine, History, SIMULATED_LOAD, simulateHistory } from '#libs/testing/linearizability';
import { SimRng } from '#libs/testing/simulator';
import type { Fault } from '../nemesis/fault.js';
import { Journal } from '../nemesis/journal.js';
import { verify } from './verify.js';

const KILL: Fault = { kind: 'kill', targets: ['storage-1'], delayMs: 0, lastsMs: 100 };

function historyOf(...operations: readonly object[]): History {
  const history = new History();
  for (const operation of operations) addLine(history, JSON.stringify({ client: 0, outcome: 'ok', ...operation }));
  return history;
}

/** A journal with one kill between two times. */
function killedBetween(fromMs: number, untilMs: number): Journal {
  let nowMs = fromMs;
  const journal = new Journal(() => nowMs);
  const entry = journal.begin(KILL);
  nowMs = untilMs;
  journal.healed(entry);
  return journal;
}

const quiet = new Journal(() => 0);
const write = (argument: string, invoked: number, completed: number): object =>
  ({ kind: 'write', key: 'r0', argument, invoked, completed }); // oxfmt-ignore
const read = (result: string | null, invoked: number, completed: number): object =>
  ({ kind: 'read', key: 'r0', result, invoked, completed }); // oxfmt-ignore

describe('judge', () => {
  it('accepts a correct history', () => {
    const history = historyOf(write('r0.1.0', 1, 2), read('r0.1.0', 3, 4), write('r0.2.0', 5, 6), read('r0.2.0', 7, 8));
    expect(verify(history, quiet)).toEqual({
      keys: 1,
      findings: [],
      acknowledged: 2,
      lost: 0,
      repeated: 0,
      violatedKeys: 0,
    });
  });

  it.each([
    ['ok', '1', { lost: 1, repeated: 0, violatedKeys: 1 }],
    ['unknown', '1', { lost: 0, repeated: 0, violatedKeys: 0 }],
    ['unknown', '2', { lost: 0, repeated: 0, violatedKeys: 0 }],
    ['unknown', '4', { lost: 0, repeated: 2, violatedKeys: 1 }],
    ['failed', '2', { lost: 0, repeated: 1, violatedKeys: 1 }],
  ])(
    'counts lost and repeated increments if the second is %s and the counter ends at %s',
    (outcome, result, counts) => {
      const increment = { kind: 'increment', key: 'c3', argument: 1 };
      const history = historyOf(
        { ...increment, invoked: 1, completed: 2, result: 1 },
        { ...increment, client: 1, invoked: 3, completed: 4, outcome, ...(outcome === 'ok' ? { result: 2 } : {}) },
        { kind: 'read', key: 'c3', invoked: 5, completed: 6, result },
      );
      expect(verify(history, quiet)).toMatchObject(counts);
    },
  );

  it('accepts simulated histories, whichever operations were unanswered', () => {
    for (let seed = 0; seed < 20; seed++) {
      const rng = new SimRng(seed);
      const kinds = ['read', 'write', 'delete', 'set-if-absent'] as const;
      const load = { ...SIMULATED_LOAD, operations: 300, keys: 5, kinds, unanswered: 0.1, dropped: 0.05 };
      const { findings } = verify(
        simulateHistory(load, () => rng.fraction()),
        quiet,
      );
      // Simulated histories have no final reads, and their clients continue while an unanswered operation may still
      // take effect.
      expect(findings.filter((text) => !/were not read in the end|Without the order/.test(text))).toEqual([]);
    }
  });

  it('lets a write with an unknown outcome take effect at once, late or never', () => {
    const unknown = { client: 1, kind: 'write', key: 'r0', argument: 'r0.2.0', invoked: 3, outcome: 'unknown' };
    const first = write('r0.1.0', 1, 2);
    expect(verify(historyOf(first, unknown, read('r0.1.0', 5, 6)), quiet).findings).toEqual([]);
    expect(verify(historyOf(first, unknown, read('r0.2.0', 5, 6)), quiet).findings).toEqual([]);
    expect(verify(historyOf(first, unknown, read('r0.1.0', 5, 6), read('r0.2.0', 7, 8)), quiet).findings).toEqual([]);
  });

  it('detects a lost acknowledged write, and names the fault', () => {
    const history = historyOf(write('r0.1.0', 1, 2), write('r0.2.0', 3, 4), read('r0.1.0', 50, 51));
    const { findings } = verify(history, killedBetween(10, 20));
    expect(findings).toHaveLength(2);
    expect(findings[0]).toMatch(/^key "r0" is not linearizable/);
    expect(findings[0]).toMatch(/kill storage-1/);
    expect(findings[1]).toBe('acknowledged writes are lost: 1 of r0');
  });

  it('reports that no fault explains a violation', () => {
    const { findings } = verify(historyOf(write('r0.1.0', 1, 2), read(null, 3, 4)), killedBetween(10, 20));
    expect(findings[0]).toMatch(/No fault overlaps that time/);
  });

  it('detects a write that took effect although it was refused', () => {
    const refused = { ...write('r0.1.0', 1, 2), outcome: 'failed' };
    expect(verify(historyOf(refused, read('r0.1.0', 3, 4)), quiet).findings[0]).toMatch(/not linearizable/);
  });

  it('finds lost and doubled increments', () => {
    const increment = (result: number, at: number): object =>
      ({ kind: 'increment', key: 'c1', argument: 1, invoked: at, completed: at + 1, result }); // oxfmt-ignore
    const counter = (result: string): object => ({ ...read(result, 9, 10), key: 'c1' });
    expect(verify(historyOf(increment(1, 1), increment(2, 3), counter('2')), quiet).findings).toEqual([]);
    expect(verify(historyOf(increment(1, 1), increment(1, 3), counter('1')), quiet).findings).not.toEqual([]);
    expect(verify(historyOf(increment(1, 1), increment(3, 3), counter('3')), quiet).findings).not.toEqual([]);
  });

  it('finds values of other keys, and broken ones', () => {
    const others = historyOf(write('r0.1.0', 1, 2), read('r9.4.0', 3, 4), read('r0.1.0', 5, 6));
    expect(verify(others, quiet).findings).toContain('#1 read "r9.4.0" from r0: that was written to r9');
    const broken = historyOf(write('r0.1.0', 1, 2), read('broken: x', 3, 4), read('r0.1.0', 5, 6));
    expect(verify(broken, quiet).findings).toContain('#1 read "broken: x" from r0: nobody wrote that');
  });

  it('requires pipelines to keep their order', () => {
    const history = historyOf(write('r0.1.0', 1, 9), write('r0.2.0', 2, 10), read('r0.1.0', 11, 12));
    const { findings } = verify(history, quiet);
    expect(findings[0]).toMatch(/Without the order of pipelined operations it would be linearizable/);
  });

  it('requires a final read of every key', () => {
    const { findings } = verify(historyOf(write('r0.1.0', 1, 2)), quiet);
    expect(findings).toEqual(['1 keys were not read in the end, so nobody knows what they hold']);
  });
});
