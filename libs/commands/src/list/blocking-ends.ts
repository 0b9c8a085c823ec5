/** The handlers of the blocking list commands. */
import type { Request } from '../arguments/request.js';
import { errorText } from '#libs/foundation/kernel';
import { wordsOf } from '../blocking/blocking-form.js';
import { awaitingElements, blockingPop, type Handlers, timeoutArgument } from '../blocking/blocking-pops.js';
import { LIST_TYPE } from '../context/collections.js';
import { failWith } from '../context/replies.js';
import { type ListEnd, moveElement, moveElementAcross, takeElements } from './list-ends.js';
import { type CrossPartitionForm, errorReply } from '../cross-partition/cross-partition-form.js';

export function blockingListPop(end: ListEnd): Handlers {
  return blockingPop({
    type: LIST_TYPE,
    isFromEnd: end === 'right',
    replyLength: 2,
    pop: (context, { keyIndex, collection }) => takeElements(context, keyIndex, collection, end, 1),
    undo: (_request, reply) => [end === 'left' ? 'lpush' : 'rpush', ...(reply as Uint8Array[])],
  });
}

type Ends = readonly [from: ListEnd | undefined, to: ListEnd | undefined];

/** A move has no undo: its element is in the destination, where a consumer of a reliable queue looks for it. */
export function blockingMove(endsOf: (request: Request) => Ends): Handlers & { crossPartition: CrossPartitionForm } {
  const parse = (request: Request): { from: ListEnd; to: ListEnd; timeoutMs: number } | string => {
    const [from, to] = endsOf(request);
    if (from === undefined || to === undefined) return errorText('SYNTAX');
    const timeoutMs = timeoutArgument(request, request.count - 1);
    return typeof timeoutMs === 'string' ? timeoutMs : { from, to, timeoutMs };
  };
  return {
    execute: (context) => {
      const move = parse(context.request);
      return typeof move === 'string' ? failWith(context, move) : moveElement(context, move.from, move.to);
    },
    *crossPartition(spanning) {
      const move = parse(spanning.request);
      return typeof move === 'string' ? errorReply(move) : yield* moveElementAcross(spanning, move.from, move.to);
    },
    blocking: {
      ...awaitingElements(LIST_TYPE, 1, () => 1),
      plan: (request) => {
        const move = parse(request);
        if (typeof move === 'string') return move;
        const words = wordsOf(request);
        const spanning = { watches: [words.with(2, words[1])], runsWhenEmpty: false };
        return { timeoutMs: move.timeoutMs, requests: [words], spanning };
      },
    },
  };
}
