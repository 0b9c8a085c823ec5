import { QueueLedger } from './queue-ledger.js';
import { elementNamed } from './queue-types.js';

const [A, B] = [1, 2].map(elementNamed);

describe('the ledger of a queue', () => {
  it.each([
    ['ok', [['ok', [A]]], [B], []],
    ['ok', [['unknown', []]], [B], []],
    ['unknown', [], [A], []],
    ['ok', [['failed', []]], [B], ['q: 1 elements are lost, but unanswered pops took at most 0']],
    ['ok', [['ok', [A]]], [A, B], ['q: e1 was popped, but remains']],
    ['ok', [['ok', [A, A]]], [B], ['q: e1 was popped twice']],
    ['ok', [], [A, B, B], ['q: e2 remains twice']],
    ['failed', [], [A], ['q: e1 was never pushed']],
  ] as const)('checks a push that was %s against the pops and the rest (case %#)', (push, pops, rest, expected) => {
    const findings: string[] = [];
    const ledger = new QueueLedger('q', (finding) => findings.push(finding));
    ledger.push([A, B])(push);
    for (const [outcome, elements] of pops) ledger.pop(1)(outcome, elements);
    ledger.verify(rest);
    expect(findings).toEqual(expected);
  });

  it('expects a stream to keep what it has delivered', () => {
    const findings: string[] = [];
    const ledger = new QueueLedger('q', (finding) => findings.push(finding));
    ledger.push([A, B])('ok');
    ledger.pop(1)('ok', [A]);
    ledger.verifyKept([A, B]);
    ledger.verifyKept([B, B]);
    expect(findings).toEqual(['q: an element remains twice', 'q: e1 is lost']);
  });
});
