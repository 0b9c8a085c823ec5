/** Runs a command of the route `split`, such as MSET, as one step for each of its partitions. */
import {
  ALWAYS_ACCEPTED_BYTES,
  isErrorReply,
  type Request,
  type SpanningContext,
  type Step,
  type Steps,
  type StorageCommand,
} from '#libs/commands';
import { BOUNDS, shortLivedCopy } from '#libs/foundation/kernel';
import { ReplyWriter } from '#libs/protocol/resp';
import type { CommandItem } from '#libs/protocol/wire';
import { Gather } from '../../routing/gather.js';
import { KeyGroups } from '../../routing/key-groups.js';
import { writeSubRequest } from '../../routing/sub-request-writer.js';

const GROUPS = new KeyGroups();
const WRITER = new ReplyWriter(4_096);

/** What the steps take over from the command's item. */
export type ItemOptions = Pick<CommandItem, 'database' | 'isResp3' | 'change' | 'isPlain'>;

/** Whether a command's steps can run at once. Otherwise a node may refuse a value as too long, and that step must run first. */
export function hasOneRound(command: StorageCommand, request: Request): boolean {
  return riskiestOf(command, request) < 0;
}

/** The request is not used after the call. The steps of a plain command run at once, because its error aborts the transaction. */
export function splitSteps(
  command: StorageCommand,
  request: Request,
  partitionOf: SpanningContext['partitionOf'],
  { database, isResp3, change, isPlain }: ItemOptions,
): Steps {
  const { buffer, offsets, lengths } = request;
  const { step } = command.keys;
  const count = (request.count - 1) / step;
  GROUPS.clear();
  for (let i = 0; i < count; i++)
    GROUPS.addToPartition(partitionOf(buffer, offsets[1 + i * step], lengths[1 + i * step]), i);
  const merged = new MergedReply(command, isResp3, count, 0);
  const ends = new Array<number>(GROUPS.count);
  WRITER.reset();
  for (let group = 0; group < GROUPS.count; group++) {
    writeSubRequest(WRITER, request, step, GROUPS.elements[group]);
    ends[group] = WRITER.length;
    merged.gather.addPart(GROUPS.elements[group]);
  }
  const bytes = shortLivedCopy(WRITER.buffer, 0, WRITER.length);
  const steps = ends.map((end, group): Step => {
    const share = bytes.subarray(group === 0 ? 0 : ends[group - 1], end);
    return {
      partition: GROUPS.ids[group],
      item: { kind: 'command', database, isResp3, command: share, change, isPlain },
    };
  });
  const riskiest = isPlain === true || steps.length === 1 ? -1 : riskiestOf(command, request);
  return runSteps(steps, merged, riskiest < 0 ? -1 : GROUPS.elements.findIndex((each) => each.includes(riskiest)));
}

function* runSteps(steps: readonly Step[], merged: MergedReply, first: number): Steps {
  const early = first < 0 ? undefined : (yield [steps[first]])[0];
  if (early !== undefined && isErrorReply(early)) return early;
  const replies = early === undefined ? yield steps : (yield steps.toSpliced(first, 1)).toSpliced(first, 0, early);
  const { item } = steps[0];
  return (item.kind === 'command' && item.isPlain === true && replies.find(isErrorReply)) || merged.of(replies);
}

/** Returns the index of the key with the longest value, or -1 if every node accepts all values. */
function riskiestOf({ keys: { step } }: StorageCommand, { lengths, count }: Request): number {
  let longest = 2;
  for (let i = 2; step > 1 && i < count; i += step) if (lengths[i] > lengths[longest]) longest = i;
  return step > 1 && lengths[longest] > ALWAYS_ACCEPTED_BYTES ? (longest - 2) / step : -1;
}

/** Combines the replies of a command's steps as those of its operations are combined. Each step is a part of the gather. */
export class MergedReply {
  readonly gather: Gather;
  private whole: Uint8Array | undefined = undefined;

  constructor(command: StorageCommand, isResp3: boolean, elementCount: number, randomU32: number) {
    this.gather = new Gather(command, isResp3 ? 3 : 2, this, 0, elementCount, randomU32);
  }

  of(replies: readonly Uint8Array[]): Uint8Array {
    for (let i = 0; i < replies.length; i++) this.gather.onReply(i, replies[i], 0, replies[i].length);
    this.gather.seal();
    return this.whole as Uint8Array;
  }

  onReply(_position: number, buffer: Uint8Array, offset: number, length: number): void {
    const end = offset + length;
    this.whole = length > BOUNDS.largeBytes ? buffer.subarray(offset, end) : buffer.slice(offset, end);
  }
}
