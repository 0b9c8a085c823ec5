/** The handlers of the blocking sorted set commands. */
import { formatScore, type RespValue } from '#libs/protocol/resp';
import type { Words } from '../blocking/blocking-form.js';
import { blockingPop, type Handlers } from '../blocking/blocking-pops.js';
import { ZSET_TYPE } from '../context/collections.js';
import { takeMembers } from './pop-members.js';

export function blockingMemberPop(isHighest: boolean): Handlers {
  return blockingPop({
    type: ZSET_TYPE,
    isFromEnd: isHighest,
    replyLength: 3,
    pop: (context, source) => takeMembers(context, source, 1, false),
    undo: (_request, reply) => {
      const [key, ...pair] = reply as RespValue[];
      return restoreMembers(key, [pair]);
    },
  });
}

/** Returns the ZADD for pairs of a member and its score. A member that was added again keeps its new score. */
export function restoreMembers(key: RespValue, pairs: readonly RespValue[]): Words {
  const members = (pairs as [Uint8Array, Uint8Array | number][]).flatMap(([member, score]) => [
    typeof score === 'number' ? formatScore(score) : score,
    member,
  ]);
  return ['zadd', key as Uint8Array, 'nx', ...members];
}
