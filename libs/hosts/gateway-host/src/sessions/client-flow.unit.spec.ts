import { ClientFlow } from './client-flow.js';

function flowWithDeferred(count: number) {
  const flow = new ClientFlow({}, {});
  for (let ordinal = count - 1; ordinal >= 0; ordinal--) flow.defer({ record: new Uint8Array(1), ordinal });
  const nextRound = () => {
    flow.peek(0);
    return flow.takeRound(0, Infinity, () => true);
  };
  return { flow, nextRound };
}

const ordinalsOf = (round) => round.map(({ ordinal }) => ordinal);

describe('the rounds of a flow', () => {
  it('send a short pipeline again at once, so that no operation waits for the timeout of another', () => {
    expect(ordinalsOf(flowWithDeferred(6).nextRound())).toEqual([0, 1, 2, 3, 4, 5]);
  });

  it('begin with a part of a long pipeline, and double while everything is executed', () => {
    const { nextRound } = flowWithDeferred(1_000);
    expect([nextRound().length, nextRound().length, nextRound().length]).toEqual([64, 128, 256]);
  });

  it('shrink to what the node has executed', () => {
    const { flow, nextRound } = flowWithDeferred(100);
    for (const operation of nextRound().slice(2)) flow.defer(operation);
    expect(ordinalsOf(nextRound())).toEqual([2, 3, 4]);
  });
});
