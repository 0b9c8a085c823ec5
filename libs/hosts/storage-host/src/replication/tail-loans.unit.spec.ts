import type { TailLoan } from '#libs/durability/ownership';
import { GroupPositions } from '#libs/durability/replication';
import { TailLoans } from './tail-loans.js';

const GROUP = 2;

describe('records that a candidate borrows', () => {
  const request = { partition: GROUP, epoch: 5, from: 'a', upTo: { epoch: 4, sequence: 10 }, attempt: 2 };

  it('come from the owner alone that was asked last, until a later epoch is known', () => {
    const loans = new TailLoans(new GroupPositions(1));
    expect(loans.mayBring(GROUP, 'c', 5)).toBe(true);
    loans.want(request);
    expect(['a', 'c'].map((peer) => loans.mayBring(GROUP, peer, 5))).toEqual([true, false]);
    expect(loans.mayBring(GROUP, 'c', 6)).toBe(true);
    loans.forget(GROUP);
    expect(loans.mayBring(GROUP, 'c', 5)).toBe(true);
  });

  it('are asked of another owner where they find no room', () => {
    const loans = new TailLoans(new GroupPositions(1));
    const told: string[] = [];
    const candidate = {
      onTail: (...[group, epoch, attempt, isWhole]: readonly unknown[]) =>
        told.push([group, epoch, attempt, isWhole].join()),
      onTailProgress: () => told.push('goes on'),
    };
    loans.want(request);
    loans.onCopied(GROUP, true, candidate, 0);
    loans.onCopied(GROUP, false, candidate, 0);
    expect(told).toEqual(['goes on', `${GROUP},5,2,false`]);
  });
});

describe('records that an owner lends to a candidate', () => {
  const loan = (epoch: number, to: string): TailLoan => ({
    partition: GROUP,
    epoch,
    to,
    upTo: { epoch: 4, sequence: 10 },
  });

  function lender(): TailLoans {
    const positions = new GroupPositions(1);
    positions.set(GROUP, 4, 10);
    return new TailLoans(positions);
  }

  it('are given back once the candidate has them', () => {
    const loans = lender();
    expect(loans.lend(loan(5, 'b'))).toBe(true);
    loans.onAcknowledged(GROUP, 'b', 9);
    expect(loans.takeEnded(() => 5)).toEqual([]);
    loans.onAcknowledged(GROUP, 'b', 10);
    expect(loans.takeEnded(() => 5)).toEqual([loan(5, 'b')]);
    expect(loans.takeEnded(() => 5)).toEqual([]);
  });

  it('are not lent any more once a later epoch is known, of which the lender may have records soon', () => {
    const loans = lender();
    loans.lend(loan(5, 'b'));
    expect(loans.takeEnded(() => 6)).toEqual([loan(5, 'b')]);
  });

  it('go to the last one who has asked for them', () => {
    const loans = lender();
    loans.lend(loan(5, 'b'));
    loans.lend(loan(6, 'c'));
    expect(loans.takeEnded(() => 6)).toEqual([loan(5, 'b')]);
    loans.lend(loan(7, 'c'));
    expect(loans.takeEnded(() => 7)).toEqual([]);
  });

  it('leave the links alone that the lender needs as a primary', () => {
    const loans = lender();
    loans.lend(loan(5, 'b'));
    loans.lend(loan(6, 'c'));
    loans.end(GROUP);
    expect(loans.takeEnded(() => 7)).toEqual([]);
  });
});
