import { GroupPositions } from '#libs/durability/replication';
import { GroupLeadership } from './group-leadership.js';

it('ends an epoch before it starts the next, although the seal has been saved in advance', () => {
  const positions = new GroupPositions(1);
  const calls: string[] = [];
  let [isAwaited, nowMs] = [false, 0];
  const startEpoch = (group: number, epoch: number): void => {
    positions.epochs[group] = epoch;
    positions.sequences[group]++;
  };
  const leadership = new GroupLeadership({
    nodeId: 'a',
    stores: { positions, startEpoch, leases: { revoke: () => true } },
    seals: { stored: new Uint32Array(positions.groupCount), save: (_, done) => done(undefined) },
    lostAfterMs: 1_000,
    nowMs: () => nowMs,
    extensionFor: () => 0,
    isUp: () => true,
    holds: () => true,
    abstains: () => false,
    isStalled: () => false,
    isAwaited: () => isAwaited,
    onSealsSaved: () => undefined,
    onStart: (_, epoch) => calls.push(`start ${epoch}`),
    onServe: (_, epoch) => calls.push(`serve ${epoch}`),
    onFinish: () => calls.push('finish'),
    onStop: (_, epoch) => calls.push(`stop ${epoch}`),
  });
  const assign = (epoch: number): void => {
    leadership.node.assign({ partition: 0, epoch, candidate: 'a', owners: ['a'], outgoing: [] }, nowMs);
    leadership.advance();
  };
  const commit = (): void => {
    leadership.acknowledged(0, 'a', positions.sequences[0]);
    leadership.advance();
    leadership.advance();
  };
  nowMs = 10_000;
  assign(1);
  commit();
  leadership.node.onSealsSaved([{ partition: 0, epoch: 2 }], nowMs);
  isAwaited = true;
  assign(2);
  isAwaited = false;
  leadership.advance();
  commit();
  expect(calls).toEqual(['start 1', 'serve 1', 'finish', 'stop 1', 'start 2', 'serve 2']);
});
