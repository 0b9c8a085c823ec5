/** Turns the calls of one script into steps: a single call, or a batch of guessed calls in one group. */
import {
  type CommandTable,
  hasFollowUps,
  type Request,
  type Step,
  type Steps,
  type StorageCommand,
} from '#libs/commands';
import { assert } from '#libs/foundation/kernel';
import { RequestScanner } from '#libs/protocol/resp';
import type { CommandItem } from '#libs/protocol/wire';
import { withLargerPages } from './larger-pages.js';
import { type AcrossContext, isOneGroup, partitionOfCommand, runAcross } from '../multi-key/run-across.js';
import type { Rewinds } from './rewinds.js';

export interface CallSenderParts {
  readonly commands: CommandTable;
  readonly rewinds: Rewinds;
  /** Collects the partitions of the calls that are not taken back. */
  readonly calledPartitions: Set<number>;
  contextOf(item: CommandItem): AcrossContext;
  /** Adds the follow-ups that the steps ask for. */
  followed(steps: Steps): Steps;
  /** As on a storage node, a script may write to a full store if it has `allow-oom` or has changed something. */
  allowsOom(): boolean;
}

export class CallSender {
  private readonly scanner = new RequestScanner();
  /** For each call of the last batch, the position of its first step. */
  private starts: number[] = [];
  private batchSteps: readonly Step[] = [];

  constructor(private readonly parts: CallSenderParts) {}

  /** Whether a call needs only one group of steps. */
  isBatchable(command: StorageCommand, request: Request, item: CommandItem): boolean {
    return isOneGroup(command, request, this.parts.contextOf(item));
  }

  /** OOM is the reply of a call that is a single step. It aborts a call of several steps, which must not be applied in part. */
  *send(call: CommandItem): Steps {
    const { scanner } = this;
    const command = this.scan(call);
    const context = this.parts.contextOf(call);
    const allowsOom = this.parts.allowsOom();
    const repliesOom = partitionOfCommand(command, scanner, context) !== undefined;
    const steps = this.parts.followed(runAcross(command, scanner, context));
    let next = steps.next([]);
    while (next.done !== true) {
      for (const { partition } of next.value) this.parts.calledPartitions.add(partition);
      next = steps.next(yield next.value.map((step) => flagged(step, allowsOom, repliesOom)));
    }
    return next.value;
  }

  /**
   * Returns the replies up to the first call that a node has refused, or that has follow-ups. A full store refuses the whole `run`, because OOM
   * might not be the right reply after the calls before it. {@link keep} must follow.
   */
  *sendBatch(calls: readonly CommandItem[]): Steps<Uint8Array[]> {
    const allowsOom = this.parts.allowsOom();
    const group: Step[] = [];
    const starts = [0];
    const begun = calls.map((call) => {
      const steps = runAcross(this.scan(call), this.scanner, this.parts.contextOf(call));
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

function flagged(step: Step, allowsOom: boolean, repliesOom: boolean): Step {
  const { partition, item } = step;
  if (item.kind !== 'command') return step;
  return {
    partition,
    item: { ...item, isInScript: true, allowsOom: allowsOom || item.allowsOom === true, repliesOom },
  };
}
