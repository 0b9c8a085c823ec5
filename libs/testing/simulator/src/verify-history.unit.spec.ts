import type { Answer, KeyAction, OperationOutcome } from './history.js';
import { History } from './history.js';
import { verifyHistory } from './verify-history.js';

type Step = readonly [action: KeyAction, window: readonly [number, number], answer: Answer, connection?: number];

function historyOf(steps: readonly Step[], outcome: OperationOutcome = 'ok'): History {
  const history = new History();
  for (const [action, [invokeMs, returnMs], answer, connection = history.operations.length] of steps) {
    const window = { invokeMs, returnMs };
    history.operations.push({
      id: history.takeId(),
      connection,
      key: 'k',
      action,
      ...window,
      outcome,
      answer,
      level: 'ONE',
      tableVersion: 1,
    });
  }
  return history;
}

const set = (value: string): KeyAction => ({ kind: 'set', value });
const get: KeyAction = { kind: 'get' };

describe('the verdict on histories of simulated clients', () => {
  it('accepts the replies of each kind of command', () => {
    const history = historyOf([
      [set('a'), [0, 1], 'OK'],
      [get, [2, 3], 'a'],
      [{ kind: 'delete' }, [4, 5], 1],
      [{ kind: 'delete' }, [6, 7], 0],
      [get, [8, 9], null],
      [{ kind: 'increment' }, [10, 11], 1],
      [{ kind: 'append', value: 'x' }, [12, 13], 2],
      [get, [14, 15], '1x'],
    ]);
    expect(verifyHistory(history)).toEqual({ violations: [], undecidedKeys: [] });
  });

  it('shows the few operations that prove a stale read', () => {
    const others = Array.from({ length: 20 }, (_, i): Step => [set(`v${i}`), [i, i + 0.5], 'OK']);
    const { violations } = verifyHistory(historyOf([...others, [set('new'), [30, 31], 'OK'], [get, [40, 41], 'v3']]));
    expect(violations).toHaveLength(1);
    expect(violations[0]).toContain('key "k" is not linearizable');
    expect(violations[0]).toContain('<- no place');
    expect(violations[0].split('\n').length).toBeLessThan(10);
  });

  it('keeps the order of a pipeline', () => {
    const steps = (connections: readonly [number, number]): Step[] => [
      [set('a'), [0, 10], 'OK', connections[0]],
      [set('b'), [0, 10], 'OK', connections[1]],
      [get, [11, 12], 'a'],
    ];
    expect(verifyHistory(historyOf(steps([1, 2]))).violations).toEqual([]);
    expect(verifyHistory(historyOf(steps([1, 1]))).violations).toHaveLength(1);
  });

  it('lets a crash lose a key only at the time of the crash, and treats failed operations as having no effect', () => {
    const steps: Step[] = [
      [set('a'), [0, 1], 'OK'],
      [get, [6, 7], null],
    ];
    const lost = historyOf(steps);
    lost.lose('k', 5);
    expect(verifyHistory(lost).violations).toEqual([]);
    const late = historyOf(steps);
    late.lose('k', 8);
    expect(verifyHistory(late).violations).toHaveLength(1);
    expect(verifyHistory(historyOf([[set('a'), [0, Infinity], null]], 'failed')).violations).toEqual([]);
  });

  it('lets gateways serve a crashed owner’s value during their lease, until anyone has seen the loss', () => {
    const violations = (leaseMs: number, ...steps: Step[]): number => {
      const history = historyOf([[set('a'), [0, 1], 'OK'], ...steps]);
      history.lose('k', 5, leaseMs);
      return verifyHistory(history).violations.length;
    };
    expect(violations(400, [get, [300, 301], 'a'], [get, [310, 450], null])).toBe(0);
    expect(violations(0, [get, [300, 301], 'a'], [get, [310, 450], null])).toBe(1);
    expect(violations(400, [get, [410, 411], 'a'], [get, [420, 450], null])).toBe(1);
    expect(violations(400, [get, [100, 101], null], [get, [300, 301], 'a'])).toBe(1);
    expect(violations(400, [get, [3, 101], null], [get, [300, 301], 'a'])).toBe(1);
    expect(violations(400, [set('b'), [100, 101], 'OK'], [get, [300, 301], 'a'])).toBe(1);
    expect(violations(400, [set('b'), [100, 101], 'OK'], [get, [300, 301], 'b'], [get, [310, 311], null])).toBe(1);
  });

  it('discounts the replies for a key while it has two primaries', () => {
    const steps: Step[] = [
      [set('a'), [0, 1], 'OK'],
      [set('lost'), [6, 7], 'OK'],
      [get, [7, 8], 'lost'],
      [get, [10, 11], 'a'],
    ];
    const verify = (fromMs: number, untilMs: number, tableVersion = 2, split = 'k'): number => {
      const history = historyOf(steps);
      history.splits.push({ fromMs, untilMs, tableVersion, concerns: (key) => key === split });
      return verifyHistory(history).violations.length;
    };
    expect(verify(5, 9)).toBe(0);
    expect(verify(5, 9, 2, 'another')).toBe(1);
    // The clients' gateways already knew the new primary.
    expect(verify(5, 9, 1)).toBe(1);
    expect(verify(5, 6.5)).toBe(1);
    expect(verify(9, 12)).toBe(0);
    expect(verify(12, Infinity)).toBe(1);
  });
});
