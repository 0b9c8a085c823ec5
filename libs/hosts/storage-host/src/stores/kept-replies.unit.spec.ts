import { BOUNDS } from '#libs/foundation/kernel';
import { KeptReplies } from './kept-replies.js';

const kept = (fields = {}) => ({
  partition: 0,
  incarnation: 1,
  slot: 0,
  number: 1,
  keptAtMs: 0,
  reply: Uint8Array.of(1),
  ...fields,
});

describe('KeptReplies', () => {
  it("keeps the latest attempt of each slot, even if an earlier one's record is applied again", () => {
    const replies = new KeptReplies();
    for (const number of [1, 3, 2]) replies.add(kept({ number }));
    expect(replies.inPartition(0)).toEqual([kept({ number: 3 })]);
  });

  it('discards replies by age and with their partition', () => {
    const replies = new KeptReplies();
    for (const partition of [0, 1, 2]) replies.add(kept({ partition, keptAtMs: partition }));
    replies.expire(BOUNDS.keptReplyMs);
    replies.clear(2);
    expect([0, 1, 2].map((partition) => replies.inPartition(partition).length)).toEqual([0, 1, 0]);
  });

  it('discards the oldest replies when it is full', () => {
    const replies = new KeptReplies();
    const reply = new Uint8Array(BOUNDS.maxKeptReplyBytes);
    for (let slot = 0; slot < 100; slot++) replies.add(kept({ slot, reply }));
    expect(replies.size).toBe(BOUNDS.maxKeptRepliesBytes / reply.length - 1);
    expect([0, 99].map((slot) => replies.find(kept({ slot })) !== undefined)).toEqual([false, true]);
  });
});
