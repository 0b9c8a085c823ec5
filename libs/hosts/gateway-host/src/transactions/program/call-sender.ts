/** Turns the calls of one script into steps: a single call, or a batch of guessed calls in one group. */
import {
  type CommandTable,
  hasFollowUps,
  type Request,
  SpanningRequest,
  type Step,
  type Steps,
  type StorageCommand,
} from '#libs/commands';
import { assert, BOUNDS, latin1Text } from '#libs/foundation/kernel';
import { RequestScanner } from '#libs/protocol/resp';
import type { CommandItem } from '#libs/protocol/wire';
import { withLargerPages } from './larger-pages.js';
import { type AcrossContext, isOneGroup, partitionOfCommand, runAcross } from '../multi-key/run-across.js';
import type { Rewinds } from './rewinds.js';

const OOM_PREFIX = '-OOM ';

export interface CallSenderParts {
  readonly commands: CommandTable;
  readonly rewinds: Rewinds;
  /** Collects the partitions of the calls that are not taken back. */
  readonly calledPartitions: Set<number>;
  contextOf(item: CommandItem): AcrossContext;
  /** Adds the follow-ups that the steps ask for. */
  followed(steps: Steps): Steps;
  /** As on a storage node, a script may write to a full store if it has `allow-oom` or has begun to write. */
  allowsOom(hasRunWrite: boolean): boolean;
}

export class CallSender {
  private readonly scanner = new RequestScanner();
  /** For each call of the last batch, the position of its first step. */
  private starts: number[] = [];
  private batchSteps: readonly Step[] = [];
  /** The position of the first write command in the last batch. */
  private firstWrite = Infinity;
  private hasRunWrite = false;

  constructor(private readonly parts: CallSenderParts) {}

  /** Whether a call needs only one group of steps. */
  isBatchable(command: StorageCommand, request: Request, item: CommandItem): boolean {
    return isOneGroup(command, request, this.parts.contextOf(item));
  }

  /**
   * OOM is the reply of a call that is a single step. A call of several steps must not be applied in part, so a refused step
   * aborts the transaction. If a full store would refuse such a call, its partitions are therefore asked first.
   */
  *send(call: CommandItem): Steps {
    const { scanner } = this;
    const command = this.scan(call);
    const context = this.parts.contextOf(call);
    let allowsOom = this.parts.allowsOom(this.hasRunWrite);
    const repliesOom = partitionOfCommand(command, scanner, context) !== undefined;
    if (!allowsOom && !repliesOom && command.flags.includes('denyoom')) {
      const refusal = (yield memoryProbes(new SpanningRequest(command, scanner, context))).find(isOutOfMemory);
      if (refusal !== undefined) return refusal;
      allowsOom = true;
    }
    const steps = this.parts.followed(runAcross(command, scanner, context));
    let next = steps.next([]);
    while (next.done !== true) {
      for (const { partition } of next.value) this.parts.calledPartitions.add(partition);
      next = steps.next(yield next.value.map((step) => flagged(step, allowsOom, repliesOom)));
    }
    this.hasRunWrite ||= command.flags.includes('write') && !isOutOfMemory(next.value);
    return next.value;
  }

  /**
   * Returns the replies up to the first call that a node has refused, or that has follow-ups. A full store refuses the whole `run`, because OOM
   * might not be the right reply after the calls before it. {@link keep} must follow.
   */
  *sendBatch(calls: readonly CommandItem[]): Steps<Uint8Array[]> {
    const allowsOom = this.parts.allowsOom(this.hasRunWrite);
    const group: Step[] = [];
    const starts = [0];
    this.firstWrite = Infinity;
    const begun = calls.map((call, nth) => {
      const command = this.scan(call);
      if (nth < this.firstWrite && command.flags.includes('write')) this.firstWrite = nth;
      const steps = runAcross(command, this.scanner, this.parts.contextOf(call));
      const first = steps.next([]);
      if (first.done !== true) for (const step of first.value) group.push(flagged(step, allowsOom, false));
      starts.push(group.length);
      return { steps, first };
    });
    this.starts = starts;
    this.batchSteps = group;
    const received: readonly (Uint8Array | undefined)[] = yield this.parts.rewinds.guess(group);
    const replies: Uint8Array[] = [];
    for (const [nth, { steps, first }] of begun.entries()) {
      const own = received.slice(starts[nth], starts[nth + 1]);
      if (own.some((reply) => reply === undefined || hasFollowUps(reply))) break;
      const last = first.done === true ? first : steps.next(own as Uint8Array[]);
      assert(last.done === true, 'a call in a batch is one group of steps');
      replies.push(last.value);
    }
    return replies;
  }

  /** Takes back all but the first calls of the last batch. */
  keep(calls: number): void {
    this.parts.rewinds.keepBefore(this.starts[calls]);
    this.hasRunWrite ||= this.firstWrite < calls;
    for (let i = 0; i < this.starts[calls]; i++) this.parts.calledPartitions.add(this.batchSteps[i].partition);
  }

  private scan({ command: bytes }: CommandItem): StorageCommand {
    const { scanner } = this;
    const command = scanner.scan(bytes, 0, bytes.length) > 0 ? this.parts.commands.lookup(scanner) : undefined;
    assert(command !== undefined && command.route !== 'gateway', 'a call holds a storage command');
    const paged = withLargerPages(command, scanner);
    if (paged !== undefined) scanner.scan(paged, 0, paged.length);
    return command;
  }
}

/** Returns a step for each partition of the keys. It has an invalid expiry, so it gets either OOM or another error, and changes nothing. */
function memoryProbes(request: SpanningRequest): Step[] {
  const { keys, words } = request;
  if (keys.some((index) => words[index].length > BOUNDS.maxKeyBytes)) return [];
  return Array.from(request.keysByPartition().values(), ([index]) =>
    flagged(request.silentStep(index, ['SETEX', words[index], '0', '']), false, true),
  );
}

function isOutOfMemory(reply: Uint8Array): boolean {
  return latin1Text(reply, 0, Math.min(reply.length, OOM_PREFIX.length)) === OOM_PREFIX;
}

function flagged(step: Step, allowsOom: boolean, repliesOom: boolean): Step {
  const { partition, item } = step;
  if (item.kind !== 'command') return step;
  return {
    partition,
    item: { ...item, isInScript: true, allowsOom: allowsOom || item.allowsOom === true, repliesOom },
  };
}
