/** The first phase of an attempt: runs groups of steps on the drafts of their partitions, which locks their keys. */
import type { Step, Steps } from '#libs/commands';
import { errorText, shortLivedCopy } from '#libs/foundation/kernel';
import { replyLength } from '#libs/protocol/resp';
import type { TransactionItem, TransactionReply, WatchItem } from '#libs/protocol/wire';
import type { DraftCall, Drafts } from './drafts.js';
import type { Rewinds } from '../program/rewinds.js';
import { AWAIT_LUA } from '../program/script-replay.js';
import type { CrossPartitionRequest } from './transaction-request.js';
import { errorReply, type TransactionFields } from '../requests/transaction-sender.js';

/** Further replies to one guessed group are dropped. */
const MAX_GUESSED_REPLY_BYTES = 16 * 1_024 ** 2;

export interface ExecutionParts {
  readonly drafts: Drafts;
  readonly rewinds: Rewinds;
  readonly fields: TransactionFields;
  readonly members: CrossPartitionRequest['members'];
  /** True if a script may keep the replies for long. */
  readonly keepsReplies: boolean;
  /** The watch items that have not been checked, by partition. The execution removes them. */
  readonly watches: Map<number, WatchItem[]>;
  /** Counts bytes that are kept until the attempt ends. */
  hold(bytes: number): void;
  /** Calls back when the gateway has time for Lua again. */
  awaitLua(done: () => void): void;
  /** Returns the reason why the attempt may not continue, if there is one. */
  refusal(): TransactionReply | undefined;
}

/** The items of one `run`, and the positions of their replies in the group. */
interface Batch {
  readonly partition: number;
  readonly items: TransactionItem[];
  readonly positions: number[];
  readonly author: TransactionFields['author'];
}

export class Execution {
  private guessedReplyBytes = 0;

  constructor(private readonly parts: ExecutionParts) {}

  /** Runs the steps of one partition before any other. The attempt has no locks yet, so it may wait for theirs. */
  runAlone(steps: readonly Step[], onEnd: () => void): void {
    this.send(this.batchesOf(steps), [], false, onEnd);
  }

  /** Calls back with the generator's result, or with undefined if the drafts have a failure. */
  run<Result>(program: Steps<Result>, onEnd: (result: Result | undefined) => void): void {
    const { drafts, rewinds } = this.parts;
    const resume = (replies: readonly Uint8Array[]): void => {
      for (let last = replies; this.mayContinue(); last = []) {
        const next = program.next(last);
        if (next.done === true) return this.rewindAll(() => onEnd(next.value));
        if (next.value === AWAIT_LUA) return drafts.suspend(this.parts.awaitLua, () => resume([]));
        const batches = this.withWatches(this.batchesOf(next.value));
        if (batches.length === 0) continue;
        const received = new Array<Uint8Array>(next.value.length).fill(undefined as never);
        return this.send(batches, received, rewinds.isGuessed(next.value), () => resume(received));
      }
      onEnd(undefined);
    };
    if (drafts.failure === undefined) resume([]);
    else onEnd(undefined);
  }

  private rewindAll(onEnd: () => void): void {
    const partitions = [...this.parts.rewinds.pending.keys()];
    if (partitions.length === 0 || this.parts.drafts.failure !== undefined) return onEnd();
    this.send(
      partitions.map((partition) => this.beginBatch(partition)),
      [],
      false,
      onEnd,
    );
  }

  private mayContinue(): boolean {
    const { drafts, refusal } = this.parts;
    const failure = drafts.failure ?? refusal();
    if (failure !== undefined) drafts.fail(failure);
    return failure === undefined;
  }

  /** An item with imports must be the last of its `run`, and all items of a `run` have one author. */
  private batchesOf(steps: readonly Step[]): Batch[] {
    const batches: Batch[] = [];
    const open = new Map<number, Batch>();
    steps.forEach(({ partition, item }, position) => {
      let batch = open.get(partition);
      const author = this.authorOf(item);
      if (batch === undefined || batch.author !== author) {
        batch = this.beginBatch(partition, author);
        batches.push(batch);
        open.set(partition, batch);
      }
      batch.items.push(item);
      batch.positions.push(position);
      if (item.kind === 'command' && item.imports !== undefined) open.delete(partition);
    });
    return batches;
  }

  private authorOf(item: Step['item']): TransactionFields['author'] {
    const { members, fields } = this.parts;
    return item.kind === 'command' && item.change !== undefined ? members?.[item.change - 1].author : fields.author;
  }

  private beginBatch(partition: number, author = this.parts.fields.author): Batch {
    const { watches } = this.parts;
    const items = watches.get(partition) ?? [];
    watches.delete(partition);
    return { partition, items, positions: [], author };
  }

  /** Adds the partitions that have only watched keys. */
  private withWatches(batches: readonly Batch[]): Batch[] {
    return [...batches, ...[...this.parts.watches.keys()].map((partition) => this.beginBatch(partition))];
  }

  private send(batches: readonly Batch[], replies: Uint8Array[], isGuessed: boolean, onSettled: () => void): void {
    const { drafts, rewinds, fields } = this.parts;
    const holdsNoLocks = drafts.byPartition.size === 0 && batches.length === 1;
    const rewound = new Set<number>();
    const calls = batches.map((batch): DraftCall => {
      const { partition, items, author } = batch;
      const keptCommands = rewound.has(partition) ? undefined : rewinds.pending.get(partition);
      if (keptCommands !== undefined) rewound.add(partition);
      return {
        partition,
        fields: author === fields.author ? fields : { ...fields, author },
        request: { kind: 'run', holdsNoLocks, items, keptCommands },
        isGuessed,
        onDone: (reply) => this.onReplies(batch, reply.replies, replies, isGuessed),
      };
    });
    this.guessedReplyBytes = 0;
    drafts.send(calls, onSettled);
  }

  /** The script counts the bytes of those guessed replies that it keeps. */
  private onReplies(
    { partition, positions }: Batch,
    bytes: Uint8Array,
    out: Uint8Array[],
    isGuessed: boolean,
  ): TransactionReply | undefined {
    const { rewinds, hold, refusal } = this.parts;
    rewinds.pending.delete(partition);
    if (isGuessed) {
      rewinds.onExecuted(partition, positions);
      this.guessedReplyBytes += bytes.length;
      if (this.guessedReplyBytes > MAX_GUESSED_REPLY_BYTES) return undefined;
    } else hold(bytes.length);
    const copy = this.parts.keepsReplies ? new Uint8Array(bytes) : shortLivedCopy(bytes, 0, bytes.length);
    return distribute(copy, positions, out) ? refusal() : errorReply(errorText('INTERNAL'));
  }
}

/** Puts the replies of a `run` at their positions. Returns false if one is missing. */
function distribute(copy: Uint8Array, positions: readonly number[], out: Uint8Array[]): boolean {
  let at = 0;
  for (const position of positions) {
    const length = replyLength(copy, at, copy.length);
    if (length <= 0) return false;
    out[position] = length === copy.length ? copy : copy.subarray(at, at + length);
    at += length;
  }
  return true;
}
