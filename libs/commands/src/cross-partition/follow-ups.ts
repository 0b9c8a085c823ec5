/**
 * A follow-up is a command on another key that must take effect together with the command that asks for it, such as a
 * compaction. Its key is its first argument. A handler asks for follow-ups only in a transaction, by replying with a push:
 * the commands, and then its own reply. The runner of the transaction executes them, and forwards that reply.
 */
import { encodeCommand, ReplyReader, type ReplyWriter } from '#libs/protocol/resp';
import type { Words } from '../blocking/blocking-form.js';
import { isErrorReply, type SpanningContext, type Step, type Steps } from './cross-partition-form.js';

const PUSH = 0x3e;

export interface FollowUpContext extends Pick<SpanningContext, 'partitionOf'> {
  /** Receives the error reply of a follow-up. The transaction must then be aborted. */
  readonly onFailure: (reply: Uint8Array) => void;
}

/** The command's own reply must follow. */
export function beginFollowUps(reply: ReplyWriter, commands: readonly Words[]): void {
  if (commands.length === 0) return;
  reply.latin1(`>${commands.length + 1}\r\n`);
  for (const words of commands) reply.raw(encodeCommand(words));
}

export function hasFollowUps(reply: Uint8Array | undefined, offset = 0): boolean {
  return reply?.[offset] === PUSH;
}

/** Runs the follow-ups of each group of steps before the next group. */
export function* withFollowUps<Result>(steps: Steps<Result>, context: FollowUpContext): Steps<Result> {
  let next = steps.next([]);
  while (next.done !== true) next = steps.next(yield* followUp(next.value, yield next.value, context));
  return next.value;
}

/** Runs the follow-ups in the replies of steps, and returns the steps' own replies. */
export function* followUp(
  steps: readonly Pick<Step, 'item'>[],
  replies: readonly Uint8Array[],
  context: FollowUpContext,
): Steps<readonly Uint8Array[]> {
  if (!replies.some((reply) => hasFollowUps(reply))) return replies;
  const further: Step[] = [];
  const own = replies.map((reply, nth) => {
    const { item } = steps[nth];
    if (!hasFollowUps(reply) || item.kind !== 'command') return reply;
    const { database, change } = item;
    const commands = elementsOf(reply);
    for (const command of commands.slice(0, -1)) {
      const key = new ReplyReader();
      const [, bulk] = elementsOf(command);
      key.open(bulk, 0, bulk.length);
      const partition = context.partitionOf(bulk, key.contentOffset, key.contentLength);
      further.push({ partition, item: { kind: 'command', database, isResp3: false, command, change } });
    }
    return commands.at(-1)!;
  });
  const error = (yield* followUp(further, yield further, context)).find(isErrorReply);
  if (error !== undefined) context.onFailure(error);
  return own;
}

export function elementsOf(reply: Uint8Array): Uint8Array[] {
  const reader = new ReplyReader();
  const elements: Uint8Array[] = [];
  for (reader.open(reply, 0, reply.length); reader.next();)
    elements.push(reply.subarray(reader.elementOffset, reader.elementOffset + reader.elementLength));
  return elements;
}
