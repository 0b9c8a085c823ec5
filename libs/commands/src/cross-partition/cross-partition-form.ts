/**
 * How a command runs if its keys are in several partitions. A form is a generator inside a transaction: it yields steps,
 * receives their RESP replies in the same order, and returns the command's reply. A step locks its keys until the
 * transaction ends. A form that returns an error must have changed nothing.
 */
import { encodePair } from '#libs/data/events';
import { latin1Bytes } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import type { CommandItem, ExportItem } from '#libs/protocol/wire';
import type { Request } from '../arguments/request.js';
import { type Words, wordsOf } from '../blocking/blocking-form.js';
import { keyIndexes } from '../table/command-keys.js';
import type { CommandRow } from '../table/command-row.js';

const LINE_FEED = 0x0a;

export interface Step {
  readonly partition: number;
  readonly item: CommandItem | ExportItem;
}

export type Steps<Result = Uint8Array> = Generator<readonly Step[], Result, readonly Uint8Array[]>;
export type CrossPartitionForm = (request: SpanningRequest) => Steps;

export interface SpanningContext {
  /** Whether the store's history records which keys an element has moved between. */
  readonly namesMoves?: boolean;
  readonly database: number;
  readonly isResp3: boolean;
  /** Returns the partition of a key in the transaction's store. */
  readonly partitionOf: (buffer: Uint8Array, offset: number, length: number) => number;
  /** A command without keys needs a step for each of this many partitions. */
  readonly partitionCount: number;
  /** The limit on the values that one command copies between partitions. */
  readonly maxBytes: number;
}

/** A client's request, and the steps that can be made from it. The request must not change while its form runs. */
export class SpanningRequest {
  readonly words: readonly Uint8Array[];
  /** The indexes of the key arguments. */
  readonly keys: readonly number[];

  constructor(
    readonly command: CommandRow,
    readonly request: Request,
    readonly context: SpanningContext,
  ) {
    const indexes = new Int32Array(request.count);
    this.words = wordsOf(request);
    this.keys = [...indexes.subarray(0, keyIndexes(command, request, indexes))];
  }

  partitionOf(key: Uint8Array): number {
    return this.context.partitionOf(key, 0, key.length);
  }

  /** Returns the key indexes by partition, each list in the order of the request. */
  keysByPartition(): Map<number, number[]> {
    const groups = new Map<number, number[]>();
    for (const index of this.keys) {
      const partition = this.partitionOf(this.words[index]);
      const group = groups.get(partition);
      if (group === undefined) groups.set(partition, [index]);
      else group.push(index);
    }
    return groups;
  }

  /** A command on the partition of the key in argument `keyIndex`. */
  step(
    keyIndex: number,
    words: Words,
    options?: Partial<Pick<CommandItem, 'isResp3' | 'isSilent' | 'isInScript' | 'imports' | 'pair' | 'result'>>,
  ): Step {
    return { partition: this.partitionOf(this.words[keyIndex]), item: { ...this.itemOf(words), ...options } };
  }

  /** A command on a key that the request does not name. */
  otherStep(key: Uint8Array, words: Words): Step {
    return { partition: this.partitionOf(key), item: this.itemOf(words) };
  }

  /** A command without keys, on every partition. */
  stepsOnAll(words: Words): Step[] {
    const item = this.itemOf(words);
    return Array.from({ length: this.context.partitionCount }, (_, partition) => ({ partition, item }));
  }

  /** One half of the move of an element from key 1 to key 2. UNDO keeps the halves together. */
  movingStep(keyIndex: number, words: Words): Step {
    const { database, namesMoves } = this.context;
    const [source, target] = this.words.slice(1, 3).map((key) => ({ database, key }));
    return this.step(keyIndex, words, namesMoves === true ? { pair: encodePair(source, target) } : {});
  }

  /** The request on the partition of its destination, with the reply of the step that has computed the result. */
  storingStep(keyIndex: number, computed: Uint8Array): Step {
    const result = computed.subarray(computed.indexOf(LINE_FEED) + 1, -2);
    return this.step(keyIndex, this.words, { imports: [], result });
  }

  /** A step that the client did not ask for, and which therefore sends no keyspace notifications. */
  silentStep(keyIndex: number, words: Words): Step {
    return this.step(keyIndex, words, { isSilent: true });
  }

  private itemOf(words: Words): CommandItem {
    const { database, isResp3 } = this.context;
    return { kind: 'command', database, isResp3, command: encodeCommand(words) };
  }
}

/** For a step with the flag `denyoom` in a command without it. */
export function allowedWhenFull({ partition, item }: Step): Step {
  return { partition, item: item.kind === 'command' ? { ...item, allowsOom: true } : item };
}

export function isErrorReply(reply: Uint8Array): boolean {
  return reply[0] === 0x2d;
}

/** Whether the reply is `_`, `$-1` or `*-1`. */
export function isNilReply(reply: Uint8Array): boolean {
  return reply[0] === 0x5f || (reply[1] === 0x2d && (reply[0] === 0x24 || reply[0] === 0x2a));
}

export function isZeroReply(reply: Uint8Array): boolean {
  return reply[0] === 0x3a && reply[1] === 0x30;
}

export function errorReply(text: string): Uint8Array {
  return latin1Bytes(`-${text}\r\n`);
}

export function integerReply(value: number): Uint8Array {
  return latin1Bytes(`:${value}\r\n`);
}
