/** Turns the commands and scripts of a transaction into groups of steps, with as few round trips as their order allows. */
import {
  type CommandTable,
  holdsFor,
  keyIndexes,
  type Step,
  type Steps,
  type StorageCommand,
  withFollowUps,
} from '#libs/commands';
import { assert, ByteWriter, latin1Text } from '#libs/foundation/kernel';
import { allowsOom, declaredKeys } from '#libs/hosts/script-host';
import { encodeCommand, replyLength, RequestScanner } from '#libs/protocol/resp';
import { type CommandItem, failedItemText, type ScriptItem, type TransactionItem } from '#libs/protocol/wire';
import { CallSender } from './call-sender.js';
import { type AcrossContext, partitionOfCommand, runAcross } from '../multi-key/run-across.js';
import { hasOneRound, splitSteps } from '../multi-key/split-steps.js';
import type { Rewinds } from './rewinds.js';
import type { ScriptReplay } from './script-replay.js';
import { Wave } from './wave.js';

/** The keys of one EXISTS that takes locks. */
const MAX_KEYS_PER_LOCK_STEP = 1_024;
const MINUS = 0x2d;

type Role = 'follows-up' | 'uses-values';

export type Placement = Omit<AcrossContext, 'database' | 'isResp3'>;

export interface DatabaseKey {
  readonly database: number;
  readonly key: Uint8Array;
}

export class Program {
  /** One RESP reply per command and script. */
  readonly replies = new ByteWriter();
  readonly afterCommit = new ByteWriter();
  /** The commands that have not run yet. */
  private wave = new Wave();
  /** The first error of a plain write or a follow-up. The rest of its command may have succeeded. */
  private plainError: Uint8Array | undefined = undefined;
  /** That of the last command which has one. */
  private role: Role | undefined = undefined;
  private keyScanner: RequestScanner | undefined;
  private readonly calledPartitions = new Set<number>();

  constructor(
    private readonly commands: CommandTable,
    private readonly placement: Placement,
    private readonly scripts: ScriptReplay,
    private readonly drafts: { readonly hasChanges: boolean },
    private readonly rewinds: Rewinds,
  ) {}

  /** The partition of the scripts' commands, if there is exactly one. Keys that were only declared do not count. */
  get onlyPartition(): number | undefined {
    return this.calledPartitions.size === 1 ? [...this.calledPartitions][0] : undefined;
  }

  /** Returns a RESP error if the transaction must be aborted. */
  *run(items: readonly TransactionItem[]): Steps<Uint8Array | undefined> {
    const scanner = new RequestScanner();
    for (const item of items) {
      if (item.kind === 'command') yield* this.runCommand(item, scanner);
      const error = item.kind === 'script' ? yield* this.runScript(item) : undefined;
      if (error !== undefined) return error;
    }
    yield* this.flush();
    return this.plainError;
  }

  /** After {@link run}, returns an error text that names the first item with an error reply, if there is one. */
  failedItem(): string | undefined {
    const { buffer, length: end } = this.replies;
    for (let at = 0, ordinal = 1; at < end; ordinal++) {
      const length = replyLength(buffer, at, end);
      assert(length > 0, 'each item has a whole reply');
      if (buffer[at] === MINUS) return failedItemText(ordinal, latin1Text(buffer, at + 1, length - 3));
      at += length;
    }
    return undefined;
  }

  /** Returns steps that lock the keys and change nothing. */
  lockSteps(keys: readonly DatabaseKey[]): Step[] {
    const groups = new Map<string, { partition: number; database: number; keys: Uint8Array[] }>();
    for (const { database, key } of keys) {
      const partition = this.placement.partitionOf(key, 0, key.length);
      const group = groups.get(`${partition} ${database}`) ?? { partition, database, keys: [] };
      groups.set(`${partition} ${database}`, group);
      group.keys.push(key);
    }
    const steps: Step[] = [];
    for (const { partition, database, keys: grouped } of groups.values()) {
      for (let at = 0; at < grouped.length; at += MAX_KEYS_PER_LOCK_STEP) {
        const command = encodeCommand(['EXISTS', ...grouped.slice(at, at + MAX_KEYS_PER_LOCK_STEP)]);
        steps.push({ partition, item: { kind: 'command', database, isResp3: false, command, isSilent: true } });
      }
    }
    return steps;
  }

  /** Returns the keys that the items of a `run` name in its partition, each with its command. */
  keysOf(
    items: readonly TransactionItem[],
    partition: number,
  ): (DatabaseKey & { readonly command?: StorageCommand })[] {
    const scanner = (this.keyScanner ??= new RequestScanner());
    return items
      .flatMap((item) => {
        const { database } = item;
        if (item.kind !== 'command') return item.kind === 'script' ? [] : [{ database, key: item.key }];
        const command = this.scan(item, scanner);
        return keyArguments(command, scanner).map((key) => ({ database, key, command }));
      })
      .filter(({ key }) => this.placement.partitionOf(key, 0, key.length) === partition);
  }

  private *runCommand(item: CommandItem, scanner: RequestScanner): Steps<void> {
    const command = this.scan(item, scanner);
    const { placement } = this;
    const role = roleOf(command);
    if (role !== undefined && role !== (this.role ?? role)) yield* this.flush();
    this.role = role ?? this.role;
    const partition = partitionOfCommand(command, scanner, placement);
    if (
      partition !== undefined ||
      (command.route === 'split' && (item.isPlain === true || hasOneRound(command, scanner)))
    ) {
      if (this.wave.hasForms && this.wave.uses(keyArguments(command, scanner))) yield* this.flush();
      if (partition !== undefined) return this.wave.addStep({ partition, item });
      const steps = splitSteps(command, scanner, placement.partitionOf, item);
      return this.wave.addRound(item.isPlain === true && command.flags.includes('write') ? this.whole(steps) : steps);
    }
    const keys = keyArguments(command, scanner);
    const usesAnyKey = keys.length === 0 || holdsFor(command.readsOtherKeys, scanner);
    if (usesAnyKey || this.wave.isFull || this.wave.uses(keys)) yield* this.flush();
    // The form keeps its request while the next commands are scanned.
    const request = new RequestScanner();
    this.wave.addForm(runAcross(this.scan(item, request), request, this.contextOf(item)), keys, item.change);
    if (usesAnyKey) yield* this.flush();
  }

  private *whole(steps: Steps): Steps {
    const reply = yield* steps;
    if (reply[0] === MINUS) this.plainError ??= reply;
    return reply;
  }

  /** The declared keys are locked first, so that the script rarely has to wait or to start again. */
  private *runScript(item: ScriptItem): Steps<Uint8Array | undefined> {
    yield* this.flush(this.lockSteps(declaredKeys(item).map((key) => ({ database: item.database, key }))));
    const sender = new CallSender({
      commands: this.commands,
      rewinds: this.rewinds,
      calledPartitions: this.calledPartitions,
      contextOf: (call) => this.contextOf(call),
      followed: (steps) => this.followed(steps),
      allowsOom: (hasRunWrite) => allowsOom(item, hasRunWrite) || this.drafts.hasChanges,
    });
    const { isStopped, reply, afterCommit } = yield* this.scripts.run(item, sender);
    if (isStopped) return reply;
    this.replies.bytes(reply);
    this.afterCommit.bytes(afterCommit);
    return undefined;
  }

  /** Runs the wave, together with steps whose replies are not needed. */
  private *flush(locks: readonly Step[] = []): Steps<void> {
    const { wave } = this;
    this.wave = new Wave();
    for (const reply of yield* this.followed(wave.run(locks))) this.replies.bytes(reply);
  }

  private followed<Result>(steps: Steps<Result>): Steps<Result> {
    const { partitionOf } = this.placement;
    return withFollowUps(steps, { partitionOf, onFailure: (reply) => (this.plainError ??= reply) });
  }

  private scan({ command: bytes }: CommandItem, scanner: RequestScanner): StorageCommand {
    const command = scanner.scan(bytes, 0, bytes.length) > 0 ? this.commands.lookup(scanner) : undefined;
    assert(command !== undefined && command.route !== 'gateway', 'a command item holds a storage command');
    return command;
  }

  private contextOf({ database, isResp3 }: CommandItem): AcrossContext {
    return { ...this.placement, database, isResp3 };
  }
}

/** Follow-ups run after the whole wave, so a command that could see or disturb their results needs another wave. */
function roleOf({ followsUp, group, ignoresValue }: StorageCommand): Role | undefined {
  if (followsUp === true) return 'follows-up';
  return group === 'module' || (group === 'generic' && ignoresValue !== true) ? 'uses-values' : undefined;
}

function keyArguments(command: StorageCommand, request: RequestScanner): Uint8Array[] {
  const { buffer, offsets, lengths, count } = request;
  const indexes = new Int32Array(count);
  const found = indexes.subarray(0, keyIndexes(command, request, indexes));
  return Array.from(found, (index) => buffer.subarray(offsets[index], offsets[index] + lengths[index]));
}
