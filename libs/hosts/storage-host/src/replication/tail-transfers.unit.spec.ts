import type { TailTransfer } from '#libs/durability/ownership';
import { GroupPositions } from '#libs/durability/replication';
import { TailTransfers } from './tail-transfers.js';

const GROUP = 2;

describe('records that a candidate borrows', () => {
  const request = { partition: GROUP, epoch: 5, from: 'a', upTo: { epoch: 4, sequence: 10 }, attempt: 2 };

  it('come from the owner alone that was asked last, until a later epoch is known', () => {
    const transfers = new TailTransfers(new GroupPositions(1));
    expect(transfers.mayBring(GROUP, 'c', 5)).toBe(true);
    transfers.want(request);
    expect(['a', 'c'].map((peer) => transfers.mayBring(GROUP, peer, 5))).toEqual([true, false]);
    expect(transfers.mayBring(GROUP, 'c', 6)).toBe(true);
    transfers.forget(GROUP);
    expect(transfers.mayBring(GROUP, 'c', 5)).toBe(true);
  });

  it('are asked of another owner where they find no room', () => {
    const transfers = new TailTransfers(new GroupPositions(1));
    const reported: string[] = [];
    const candidate = {
      onTail: (...[group, epoch, attempt, isWhole]: readonly unknown[]) =>
        reported.push([group, epoch, attempt, isWhole].join()),
      onTailProgress: () => reported.push('goes on'),
    };
    transfers.want(request);
    transfers.onCopied(GROUP, true, candidate, 0);
    transfers.onCopied(GROUP, false, candidate, 0);
    expect(reported).toEqual(['goes on', `${GROUP},5,2,false`]);
  });
});

describe('records that an owner lends to a candidate', () => {
  const transfer = (epoch: number, to: string): TailTransfer => ({
    partition: GROUP,
    epoch,
    to,
    upTo: { epoch: 4, sequence: 10 },
  });

  function sender(): TailTransfers {
    const positions = new GroupPositions(1);
    positions.set(GROUP, 4, 10);
    return new TailTransfers(positions);
  }

  it('are given back once the candidate has them', () => {
    const transfers = sender();
    expect(transfers.startTransfer(transfer(5, 'b'))).toBe(true);
    transfers.onAcknowledged(GROUP, 'b', 9);
    expect(transfers.takeEnded(() => 5)).toEqual([]);
    transfers.onAcknowledged(GROUP, 'b', 10);
    expect(transfers.takeEnded(() => 5)).toEqual([transfer(5, 'b')]);
    expect(transfers.takeEnded(() => 5)).toEqual([]);
  });

  it('are not lent any more once a later epoch is known, of which the lender may have records soon', () => {
    const transfers = sender();
    transfers.startTransfer(transfer(5, 'b'));
    expect(transfers.takeEnded(() => 6)).toEqual([transfer(5, 'b')]);
  });

  it('go to the last one who has asked for them', () => {
    const transfers = sender();
    transfers.startTransfer(transfer(5, 'b'));
    transfers.startTransfer(transfer(6, 'c'));
    expect(transfers.takeEnded(() => 6)).toEqual([transfer(5, 'b')]);
    transfers.startTransfer(transfer(7, 'c'));
    expect(transfers.takeEnded(() => 7)).toEqual([]);
  });

  it('leave the links alone that the lender needs as a primary', () => {
    const transfers = sender();
    transfers.startTransfer(transfer(5, 'b'));
    transfers.startTransfer(transfer(6, 'c'));
    transfers.end(GROUP);
    expect(transfers.takeEnded(() => 7)).toEqual([]);
  });
});
