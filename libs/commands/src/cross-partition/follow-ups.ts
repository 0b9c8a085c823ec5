/**
 * A follow-up is a command on another key that must take effect together with the command that asks for it, such as a
 * compaction. Its key is its first argument. A handler asks for follow-ups only in a transaction, by replying with a push:
 * the commands, and then its own reply. The runner of the transaction executes them, and forwards that reply.
 */
import { textOf } from '#libs/protocol/rdb';
import { decodeReply, encodeCommand, ReplyReader, type ReplyWriter } from '#libs/protocol/resp';
import type { CommandItem } from '#libs/protocol/wire';
import type { Words } from '../blocking/blocking-form.js';
import { isErrorReply, type SpanningContext, type Step, type Steps } from './cross-partition-form.js';

const PUSH = 0x3e;

interface FollowUp {
  readonly item: Omit<CommandItem, 'command'>;
  readonly words: readonly Uint8Array[];
}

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

/** Runs the steps, and then their follow-ups. */
export function* withFollowUps<Result>(steps: Steps<Result>, context: FollowUpContext): Steps<Result> {
  const asked: FollowUp[] = [];
  let next = steps.next([]);
  while (next.done !== true) {
    const group = next.value;
    next = steps.next((yield group).map((reply, nth) => takeFollowUps(group[nth].item, reply, asked)));
  }
  yield* runFollowUps(asked, context);
  return next.value;
}

/** Runs the follow-ups in the reply of a command that has run already, and returns its own reply. */
export function* followUp(item: CommandItem, reply: Uint8Array, context: FollowUpContext): Steps {
  const asked: FollowUp[] = [];
  const own = takeFollowUps(item, reply, asked);
  yield* runFollowUps(asked, context);
  return own;
}

/** Adds the follow-ups in a reply to `asked`, and returns the command's own reply. */
function takeFollowUps(item: Step['item'], reply: Uint8Array, asked: FollowUp[]): Uint8Array {
  if (!hasFollowUps(reply) || item.kind !== 'command') return reply;
  const { kind, database, change, imports } = item;
  const commands = elementsOf(reply);
  // With an empty list of imports, a command repeats what it has done on another partition, as in `renameAcross`.
  for (const command of imports?.length === 0 ? [] : commands.slice(0, -1))
    asked.push({ item: { kind, database, change, isResp3: false }, words: decodeReply(command) as Uint8Array[] });
  return commands.at(-1)!;
}

function* runFollowUps(asked: readonly FollowUp[], context: FollowUpContext): Steps<void> {
  if (asked.length === 0) return;
  // Both ends of a rule may have been renamed, so each follow-up goes to the last name of its key.
  const names = new Map<string, Uint8Array>();
  for (const { item, words } of asked.toReversed()) {
    const [, , task, from, to] = words;
    if (textOf(task) !== 'relink' || to === undefined) continue;
    names.set(`${item.database} ${textOf(from)}`, names.get(`${item.database} ${textOf(to)}`) ?? to);
  }
  const steps = asked.map(({ item, words }): Step => {
    const key = names.get(`${item.database} ${textOf(words[1])}`) ?? words[1];
    const command = encodeCommand(words.with(1, key));
    return { partition: context.partitionOf(key, 0, key.length), item: { ...item, command } };
  });
  const further: FollowUp[] = [];
  const error = (yield steps).map((reply, nth) => takeFollowUps(steps[nth].item, reply, further)).find(isErrorReply);
  if (error !== undefined) context.onFailure(error);
  yield* runFollowUps(further, context);
}

export function elementsOf(reply: Uint8Array): Uint8Array[] {
  const reader = new ReplyReader();
  const elements: Uint8Array[] = [];
  for (reader.open(reply, 0, reply.length); reader.next();)
    elements.push(reply.subarray(reader.elementOffset, reader.elementOffset + reader.elementLength));
  return elements;
}
