/**
 * Runs the commands, scripts and exports of a transaction request in an open workspace, and writes their replies. It
 * stops at the first interruption; the caller then undoes the workspace.
 */
import {
  ABSENT,
  argumentBytes,
  arityMatches,
  type CommandTable,
  followUp,
  hasFollowUps,
  hasKeys,
  holdsFor,
  KeyIndexes,
  type Outcome,
  type Request,
  requestOfWords,
  SpanningRequest,
  type Steps,
  type StorageCommand,
} from '#libs/commands';
import { isUsed } from '#libs/control/cluster';
import { assert, assertNever, ByteWriter, DecodeError, latin1Text, NO_BYTES } from '#libs/foundation/kernel';
import type { Clock, ScriptReply } from '#libs/foundation/ports';
import {
  allowsOom,
  declaredKeys,
  encodeTimeReport,
  ExecutionDeadline,
  runLimits,
  type ScriptEnvironment,
  type ScriptRunner,
  sourceAmong,
} from '#libs/hosts/script-host';
import { type ReplyWriter, RequestScanner, type RespVersion } from '#libs/protocol/resp';
import {
  type ExportItem,
  failedItemText,
  type ReceivedCommand,
  type ReceivedItem,
  type ScriptItem,
} from '#libs/protocol/wire';
import type { TransactionOptions } from '../context/options.js';
import { MIN_REPORTED_MS, timedCommands } from '../context/timed-commands.js';
import type { StorageKeyspace } from '../keyspace/keyspace.js';
import { NO_CELL } from '../leases/key-leases.js';
import { MIN_AWAITED_BYTES } from '../memory/memory-waiters.js';
import type { NodeStores } from '../node/node-stores.js';
import { keyName } from '../stores/key-name.js';
import type { DraftApplier } from './draft-applier.js';
import type { StoreShards } from '../stores/store-shards.js';
import { awaitingLease, type Interruption, outOfMemory, withError, withStatus } from './interruption.js';
import { type CallAdmission, partitionRefusal, type TransactionSite } from './call-admission.js';
import type { Workspace } from './workspace.js';

/** The journal may hold this many times `maxBytes`, because deleting an entry logs less than it saves. */
const JOURNAL_FACTOR = 4;
/** The size limit of a shared commit in one partition. Beyond it, its members run singly, and may then need no copies. */
const MAX_SHARED_BYTES = 1024 * 1024;
const MINUS = 0x2d;
/** The replies of a transaction that cannot be undone replace an interruption with this error. */
const CANNOT_WAIT = 'ERR this command cannot run in a transaction that flushes or swaps databases';

/** No time of a script's command is reported once the reports and messages of a transaction have this size. */
const MAX_TIME_REPORT_BYTES = 64 * 1024;

/** Calls a command's handler, once the keyspace is bound to its request. */
export interface CommandHandlers {
  /** A script's call has no item. */
  runInTransaction(command: StorageCommand, item: ReceivedCommand | undefined): Outcome;
  /** Called for a key that is read for a command in another partition. */
  onExported(storeId: number, key: Uint8Array): void;
  /** Takes the time of each command and script of an `execute` that has several. They are numbered from 1. */
  onItemTimed(ordinal: number, ms: number): void;
}

export interface ItemRunnerParts {
  readonly commands: CommandTable;
  readonly scanner: RequestScanner;
  readonly scripts: ScriptRunner;
  readonly keyspace: StorageKeyspace;
  readonly reply: ReplyWriter;
  readonly clock: Clock;
  readonly options: TransactionOptions;
  readonly isStandalone: boolean;
  readonly stores: NodeStores;
  readonly workspace: Workspace;
  readonly admission: CallAdmission;
  readonly drafts: DraftApplier;
  featureLevel(): number;
}

/** What a run of items needs to know about its request. */
export interface ItemExecution extends TransactionSite {
  readonly handlers: CommandHandlers;
  readonly gatewayId: string;
  /** The monotonic time from which the time limit counts. */
  readonly startedMs: number;
  /** The commands run this long after `nowMs`. What cannot be undone, such as freeing memory, uses `nowMs`. */
  readonly aheadMs: number;
  /** The store had no free memory at the start, and none could be freed. */
  readonly isOutOfMemory: boolean;
  /** An error reply interrupts the run. */
  readonly abortsOnError: boolean;
}

export class ItemRunner implements ScriptEnvironment {
  /** The commands that scripts have left for the gateway. */
  readonly commandsAfterCommit = new ByteWriter();
  private run!: ItemExecution;
  private readonly deadline: ExecutionDeadline;
  /** True once a confined user's script has shortened the deadline. */
  private isShortened = false;
  private items: readonly ReceivedItem[] = [];
  private repliesAt = 0;
  private maxBytes = 0;
  private readonly keys = new KeyIndexes();
  /** The current script, and what has made it stop. */
  private script: ScriptItem | undefined;
  private interruption: Interruption | undefined;
  private scriptReplyAt = 0;
  /** Before a script's first command, its polls check the time often enough. */
  private hasCalled = false;
  /** True once the script has run a write command in a full store. */
  private hasRunWrite = false;
  /** True once a command of the run has used a key. */
  private hasUsedKey = false;
  /** The reply to the script's last command. */
  private readonly callReply: { -readonly [Field in keyof ScriptReply]: ScriptReply[Field] };
  /** Whether the run's commands need no admission. Nothing that decides this changes while its items run. */
  private isClear = false;
  private readonly isTimed: Uint8Array;

  constructor(private readonly parts: ItemRunnerParts) {
    this.deadline = new ExecutionDeadline(parts.clock);
    this.isTimed = timedCommands(parts.commands);
    this.callReply = { buffer: parts.reply.buffer, offset: 0, length: 0 };
  }

  get nowMs(): number {
    return this.run.nowMs + this.run.aheadMs;
  }

  get gatewayId(): string {
    return this.run.gatewayId;
  }

  /** Returns undefined if all items have run. Calls back after each item that has a reply. Throws DecodeError. */
  runAll(run: ItemExecution, items: readonly ReceivedItem[], onReplied?: () => void): Interruption | undefined {
    const { options, workspace } = this.parts;
    this.begin(run);
    this.items = items;
    const isShared = run.step !== undefined && sharesCommit(items);
    this.maxBytes = isShared ? Math.min(options.maxBytes, MAX_SHARED_BYTES) : options.maxBytes;
    this.deadline.begin(runLimits(options).runMs, run.startedMs);
    this.isShortened = false;
    this.repliesAt = this.parts.reply.length;
    if (this.afterCommitBytes > 0) this.commandsAfterCommit.reset();
    const { leases } = run.store;
    leases.contested = NO_CELL;
    const isTimed = run.step === undefined && items.length > 1;
    for (let i = 0, ordinal = 0, beganMs = run.startedMs; i < items.length; i++) {
      const item = items[i];
      const replyAt = this.parts.reply.length;
      const interruption =
        (i > 0 ? this.checkTime(isTimed ? beganMs : undefined) : undefined) ??
        this.runItem(item) ??
        this.checkSize() ??
        (run.abortsOnError ? this.checkReply(i, replyAt) : undefined);
      if (isTimed) {
        const endMs = this.parts.clock.monotonicMs();
        if (item.kind !== 'watch') run.handlers.onItemTimed(++ordinal, endMs - beganMs);
        beganMs = endMs;
      }
      if (interruption === undefined) {
        if (item.kind !== 'watch') onReplied?.();
        continue;
      }
      if (workspace.isReversible) return interruption;
      this.parts.reply.truncate(replyAt);
      this.parts.reply.error(interruption.kind === 'error' ? interruption.text : CANNOT_WAIT);
    }
    // The items have run to their end, so that all their keys are revoked in one round.
    return leases.contested === NO_CELL ? undefined : awaitingLease(leases.contested);
  }

  private checkReply(index: number, replyAt: number): Interruption | undefined {
    const { buffer, length } = this.parts.reply;
    if (length === replyAt || buffer[replyAt] !== MINUS) return undefined;
    const ordinal = this.items.slice(0, index + 1).filter(({ kind }) => kind !== 'watch').length;
    return { kind: 'error', text: failedItemText(ordinal, latin1Text(buffer, replyAt + 1, length - replyAt - 3)) };
  }

  /** Whether the items have a command that changes whole shards, and no script that could make undoing it necessary. */
  isBulkChange(items: readonly ReceivedItem[]): boolean {
    let isBulk = false;
    for (let i = 0; i < items.length; i++) {
      const item = items[i];
      if (item.kind === 'script') return false;
      isBulk ||= item.kind === 'command' && changesShards(this.open(item));
    }
    return isBulk;
  }

  /** Whether the items have a command that a full store refuses. */
  needsMemory(items: readonly ReceivedItem[]): boolean {
    return items.some(
      (item) => item.kind === 'command' && item.result !== 'wanted' && this.open(item).flags.includes('denyoom'),
    );
  }

  hasPlainWrite(items: readonly ReceivedItem[]): boolean {
    return items.some(
      (item) => item.kind === 'command' && item.isPlain === true && this.open(item).flags.includes('write'),
    );
  }

  /** Whether a full store refuses the whole request. */
  failsForMemory(run: ItemExecution, items: readonly ReceivedItem[]): boolean {
    return items.some((item) => item.kind === 'command' && item.repliesOom !== true && this.refusesItem(run, item));
  }

  /** Lets a request that lacks memory wait, if compression is still freeing some. */
  awaitCompression(store: StoreShards): Interruption | undefined {
    const { pressured } = this.parts.stores;
    if (!pressured.awaitsCompression(store)) return undefined;
    const name = `compression of ${store.definition.id}`;
    pressured.awaited.add(name, store, MIN_AWAITED_BYTES);
    return { kind: 'wait', outcome: 'wait-memory', names: [name] };
  }

  /** Admits the keys of all commands in advance, for a transaction that cannot be undone. */
  admitAll(run: ItemExecution, items: readonly ReceivedItem[]): Interruption | undefined {
    this.begin(run);
    for (const item of items) {
      if (item.kind !== 'command') continue;
      const interruption = this.admit(this.open(item), this.parts.scanner, item.database, false);
      if (interruption !== undefined) return interruption;
    }
    return undefined;
  }

  /** Returns the names of the keys that the items declare. */
  keyNames(storeId: number, items: readonly ReceivedItem[]): string[] {
    return items.flatMap((item) => this.keysOf(item).map((key) => keyName(storeId, item.database, key, 0, key.length)));
  }

  /** Returns the keys that commands and exports use, or `all` if they may use keys that they do not name. */
  usedKeys(items: readonly ReceivedItem[]): Uint8Array[] | 'all' {
    const { scanner } = this.parts;
    const keys: Uint8Array[] = [];
    for (const item of items) {
      const command = item.kind === 'command' ? this.open(item) : undefined;
      if (command !== undefined && (isShardWide(command) || holdsFor(command.readsOtherKeys, scanner))) return 'all';
      for (const key of command === undefined ? this.keysOf(item) : this.keyArguments(command, scanner)) keys.push(key);
    }
    return keys;
  }

  /** Loads the declared keys of a transaction on a tiered store. Only those in the first item's database are loaded together. */
  preload(run: ItemExecution, items: readonly ReceivedItem[]): Interruption | undefined {
    if (run.store.tier === undefined || items.length === 0) return undefined;
    const [{ database }] = items;
    const keys = items
      .filter((item) => item.database === database && this.loads(item))
      .flatMap((item) => this.keysOf(item));
    return this.parts.admission.preload(run, database, keys);
  }

  private loads(item: ReceivedItem): boolean {
    const command = item.kind === 'command' && item.isPlain === true ? this.open(item) : undefined;
    return command === undefined || !(command.ignoresValue === true || deletesKeys(command));
  }

  /** Runs a command of the current script. */
  call(command: StorageCommand, request: Request, database: number, version: RespVersion): ScriptReply | undefined {
    const { reply } = this.parts;
    const { scriptReplyAt } = this;
    reply.truncate(scriptReplyAt);
    if (this.refusesForMemory(command) && !this.beginsElsewhere(command, request)) {
      // The script's own changes would give compression new work at every attempt.
      if (this.parts.workspace.recordBytes === 0) this.interruption = this.awaitCompression(this.run.store);
      reply.error(this.run.store.outOfMemoryText);
    } else {
      reply.version = version;
      this.interruption =
        (this.hasCalled ? this.checkTime() : undefined) ??
        this.runScriptCommand(command, request, database) ??
        this.checkSize();
      this.hasCalled = true;
      this.hasRunWrite ||= this.run.isOutOfMemory && command.flags.includes('write');
    }
    if (this.interruption !== undefined) return undefined;
    const { callReply } = this;
    if (callReply.buffer !== reply.buffer) callReply.buffer = reply.buffer;
    callReply.offset = scriptReplyAt;
    callReply.length = reply.length - scriptReplyAt;
    return callReply;
  }

  /** Reports a costly command for the slow log, unless the report might make the transaction too large. */
  private runScriptCommand(command: StorageCommand, request: Request, database: number): Interruption | undefined {
    if (this.isTimed[command.id] === 0) return this.runCommand(command, request, database, undefined);
    const { clock } = this.parts;
    const beganMs = clock.monotonicMs();
    const interruption = this.runCommand(command, request, database, undefined);
    const ms = clock.monotonicMs() - beganMs;
    if (ms < MIN_REPORTED_MS || !isUsed('timedScriptCalls', this.parts.featureLevel())) return interruption;
    const report = encodeTimeReport(ms, request);
    if (this.afterCommitBytes + report.length <= Math.min(MAX_TIME_REPORT_BYTES, this.maxBytes / 2))
      this.afterCommit(report);
    return interruption;
  }

  /** Without a gateway in this process, the client's gateway has to run the script. */
  askGateway(
    _command: Uint8Array,
    _version: RespVersion,
    answer: (() => Uint8Array) | undefined,
  ): Uint8Array | undefined {
    this.interruption = answer === undefined ? withStatus('spans') : this.checkTime();
    return this.interruption === undefined ? answer?.() : undefined;
  }

  findSource(sha: string): Uint8Array | undefined {
    const source = sourceAmong(this.items, sha);
    if (source === undefined) this.interruption = withStatus('unknown-script');
    return source;
  }

  get afterCommitBytes(): number {
    return this.commandsAfterCommit.length;
  }

  mayContinue(): boolean {
    this.interruption = this.checkTime();
    return this.interruption === undefined;
  }

  onConfinedUser(): void {
    const { confined } = runLimits(this.parts.options);
    if (confined === undefined || this.isShortened) return;
    this.isShortened = true;
    this.deadline.shorten(confined.runMs);
  }

  afterCommit(command: Uint8Array): void {
    const { commandsAfterCommit } = this;
    if (commandsAfterCommit.length <= this.parts.options.maxBytes) commandsAfterCommit.bytes(command);
  }

  private begin(run: ItemExecution): void {
    this.run = run;
    this.hasUsedKey = false;
    this.isClear = run.step === undefined && this.parts.admission.isClear(run.store);
  }

  private runItem(item: ReceivedItem): Interruption | undefined {
    switch (item.kind) {
      case 'command':
        this.parts.reply.version = item.isResp3 ? 3 : 2;
        if (item.repliesOom === true && this.refusesItem(this.run, item))
          return void this.parts.reply.error(this.run.store.outOfMemoryText);
        return this.import(item) ?? this.runCommand(this.open(item), this.parts.scanner, item.database, item);
      case 'script':
        return this.runScript(item);
      case 'export':
        return this.export(item);
      case 'watch':
        return undefined;
      default:
        return assertNever(item);
    }
  }

  private open({ buffer, offset, length }: ReceivedCommand): StorageCommand {
    const { scanner, commands } = this.parts;
    const command = scanner.scan(buffer, offset, offset + length) === length ? commands.lookup(scanner) : undefined;
    if (command === undefined || command.route === 'gateway' || !arityMatches(command, scanner.count)) {
      throw new DecodeError('a transaction item does not hold one storage command');
    }
    return command;
  }

  private runScript(item: ScriptItem): Interruption | undefined {
    const { reply, scripts } = this.parts;
    if (this.run.step !== undefined) throw new DecodeError('a script cannot run on a draft');
    this.script = item;
    this.hasCalled = this.hasRunWrite = false;
    this.interruption = undefined;
    this.scriptReplyAt = reply.length;
    const result = scripts.run(item, this);
    this.script = undefined;
    reply.truncate(this.scriptReplyAt);
    if (result.outcome === 'abandoned') return this.interruption;
    const { buffer, offset, length } = result.reply;
    // The text is between the minus sign and CRLF.
    if (result.outcome === 'stopped') return { kind: 'error', text: latin1Text(buffer, offset + 1, length - 3) };
    reply.bytes(buffer, offset, length);
    return undefined;
  }

  /** As in Redis, a script that has begun to write may continue in a full store, though only by a bounded amount. */
  private refusesForMemory(command: StorageCommand): boolean {
    if (!this.run.isOutOfMemory || !command.flags.includes('denyoom')) return false;
    if (this.isOverHardLimit(this.run)) return true;
    return this.parts.workspace.recordBytes === 0 && !allowsOom(this.script as ScriptItem, this.hasRunWrite);
  }

  /** Whether the command has the run's first key, and that is in another partition. This node's memory then does not matter. */
  private beginsElsewhere(command: StorageCommand, request: Request): boolean {
    const { run, keys } = this;
    if (run.spansAll || this.hasUsedKey || keys.find(command, request) === 0) return false;
    const key = keys.at(0);
    return run.store.partitionOf(request.buffer, request.offsets[key], request.lengths[key]) !== run.partition;
  }

  private refusesItem(run: ItemExecution, item: ReceivedCommand): boolean {
    if (!run.isOutOfMemory || item.result === 'wanted' || !this.open(item).flags.includes('denyoom')) return false;
    return item.allowsOom !== true || this.isOverHardLimit(run);
  }

  private isOverHardLimit({ store }: ItemExecution): boolean {
    const { stores, options } = this.parts;
    return store.engine.usedBytes > stores.memory.overdraftBase(store) + options.maxBytes;
  }

  private runCommand(
    command: StorageCommand,
    request: Request,
    database: number,
    item: ReceivedCommand | undefined,
  ): Interruption | undefined {
    const { keyspace, workspace, reply } = this.parts;
    const { store, handlers } = this.run;
    const hasImports = item?.imports !== undefined;
    const onlyRecords = item?.isPlain === true && item === this.items.at(-1) && this.deletesEachOnce(command, request);
    const usesValues = item?.isPlain !== true || !(onlyRecords || command.ignoresValue === true);
    const interruption =
      this.admit(command, request, database, hasImports, usesValues) ?? this.widen(command, request, hasImports);
    if (interruption !== undefined) return interruption;
    keyspace.scope.hasImports = hasImports;
    keyspace.scope.isInDraft = this.run.step !== undefined;
    keyspace.scope.spareBytes = workspace.isReversible ? this.maxBytes - workspace.recordBytes : Infinity;
    if (this.run.step !== undefined) workspace.signAs(item);
    const { heldBytes } = store;
    this.parts.stores.remover.onlyRecords = onlyRecords;
    const replyAt = reply.length;
    const outcome = handlers.runInTransaction(command, item);
    keyspace.scope.hasImports = false;
    if (keyspace.scope.isTooLarge) return withError('TRANSACTION_TOO_LARGE');
    if (store.heldBytes > heldBytes && this.lacksMemory(hasImports)) return outOfMemory(store);
    if (outcome === 'needs-transaction') return this.runForm(command, request, database);
    if (outcome === 'done' && !keyspace.awaitsMemory) {
      // The gateway runs the follow-ups of a draft.
      const follows = reply.length > replyAt && hasFollowUps(reply.buffer, replyAt) && this.run.step === undefined;
      return follows ? this.runFollowUps(replyAt, database) : undefined;
    }
    const names = this.namesOf(store.definition.id, command, request, database);
    return { kind: 'wait', outcome: outcome === 'done' ? 'wait-memory' : outcome, names };
  }

  private runForm(command: StorageCommand, request: Request, database: number): Interruption | undefined {
    const { reply, options } = this.parts;
    const { store, step } = this.run;
    if (step !== undefined || command.crossPartition === undefined) throw new DecodeError('a draft cannot run a form');
    const partitionOf = store.partitionOf.bind(store);
    // Here, one step without keys covers all partitions.
    const context = {
      database,
      isResp3: reply.version === 3,
      partitionOf,
      partitionCount: 1,
      maxBytes: options.maxBytes,
    };
    return this.runSteps(command.crossPartition(new SpanningRequest(command, request, context)));
  }

  /** Replaces the reply at `at` with the command's own. */
  private runFollowUps(at: number, database: number): Interruption | undefined {
    const { reply } = this.parts;
    const { store } = this.run;
    const asked = new Uint8Array(reply.buffer.subarray(at, reply.length));
    reply.truncate(at);
    let failure: Interruption | undefined;
    const onFailure = (error: Uint8Array): void =>
      void (failure ??= { kind: 'error', text: latin1Text(error, 1, error.length - 3) });
    const item = { kind: 'command', database, isResp3: false, command: NO_BYTES } as const;
    return this.runSteps(followUp(item, asked, { partitionOf: store.partitionOf.bind(store), onFailure })) ?? failure;
  }

  /** Runs steps that a gateway would send to their partitions, and writes their result. */
  private runSteps(steps: Steps): Interruption | undefined {
    const { reply, commands, isStandalone } = this.parts;
    const { run } = this;
    const { length: at } = reply;
    const request = new RequestScanner();
    if (isStandalone) this.run = { ...run, spansAll: true };
    try {
      for (let next = steps.next([]), replies: Uint8Array[] = []; ; next = steps.next(replies), replies = []) {
        if (next.done === true) return void reply.bytes(next.value);
        for (const { item } of next.value) {
          assert(item.kind === 'command', 'only a draft has exports');
          request.scan(item.command, 0, item.command.length);
          reply.version = item.isResp3 ? 3 : 2;
          const interruption = this.runCommand(
            commands.lookup(request) as StorageCommand,
            request,
            item.database,
            undefined,
          );
          if (interruption !== undefined) return interruption;
          replies.push(new Uint8Array(reply.buffer.subarray(at, reply.length)));
          reply.truncate(at);
        }
      }
    } finally {
      this.run = run;
    }
  }

  /** Whether the command only deletes its keys, and names none twice. */
  private deletesEachOnce(command: StorageCommand, { buffer, offsets, lengths, count }: Request): boolean {
    if (!deletesKeys(command)) return false;
    const names = new Set<string>();
    for (let i = 1; count > 2 && i < count; i++) names.add(latin1Text(buffer, offsets[i], lengths[i]));
    return count === 2 || names.size === count - 1;
  }

  /** The records do not bound the memory of a change, because they leave out zeros. Imports are allocated only during their step. */
  private lacksMemory(hasImports: boolean): boolean {
    const { workspace, keyspace, options } = this.parts;
    return (
      workspace.isOverdrawn(keyspace.scope.mayOverdraw) || (!hasImports && workspace.excessBytes > options.maxBytes)
    );
  }

  /** Also binds the keyspace to the partitions of the keys. */
  private admit(
    command: StorageCommand,
    request: Request,
    database: number,
    hasImports: boolean,
    usesValues = true,
  ): Interruption | undefined {
    const { run, keys } = this;
    const { admission, keyspace } = this.parts;
    const { store } = run;
    const { buffer, offsets, lengths } = request;
    const count = hasImports ? 0 : keys.find(command, request);
    if (count === 0) keyspace.bind(store, request, database, run.partition, this.nowMs);
    for (let i = 0; i < count; i++) {
      const partition = store.partitionOf(buffer, offsets[keys.at(i)], lengths[keys.at(i)]);
      const refusal = partitionRefusal(run, partition);
      if (refusal !== undefined) return this.withFirstPartition(refusal, partition);
      this.hasUsedKey = true;
      if (i === 0) keyspace.bind(store, request, database, partition, this.nowMs);
      else if (partition !== keyspace.scope.partition) keyspace.addPartition(partition);
    }
    if (this.isClear) return undefined;
    return admission.admit(run, command, request, database, hasImports ? run.partition : undefined, usesValues);
  }

  /** Names the partition at which the gateway can try a script that has used no key here. */
  private withFirstPartition(refusal: Interruption, firstPartition: number): Interruption {
    if (refusal.kind !== 'status' || this.script === undefined || this.hasUsedKey) return refusal;
    return { ...refusal, firstPartition };
  }

  /** Gives a command that uses more than its key arguments all partitions, where that is possible. */
  private widen(command: StorageCommand, request: Request, hasImports: boolean): Interruption | undefined {
    if (!isShardWide(command) && (hasImports || !holdsFor(command.readsOtherKeys, request))) return undefined;
    const { run } = this;
    const { store, ownership, step } = run;
    if (!run.spansAll && (step === undefined || !isShardWide(command))) return withStatus('spans');
    const interruption = changesShards(command) ? this.admitShardChange(command) : undefined;
    if (interruption !== undefined || !run.spansAll) return interruption;
    const { scope } = this.parts.keyspace;
    scope.bind(store, request, scope.database, 0, this.nowMs);
    for (let partition = 0; partition < ownership.partitionCount; partition++) {
      if (!ownership.isServing(partition)) return withError('TRY_AGAIN');
      if (partition > 0) scope.addPartition(partition);
    }
    return undefined;
  }

  /** A flush that may have to be undone deletes key by key. */
  private admitShardChange({ name, needsStandalone }: StorageCommand): Interruption | undefined {
    const { run } = this;
    const { workspace, admission, options } = this.parts;
    if (needsStandalone === true && !run.spansAll) {
      return { kind: 'error', text: `ERR ${name.toUpperCase()} is not allowed in cluster mode` };
    }
    if (!workspace.isReversible) return undefined;
    if ((run.store.tier?.count ?? 0) > 0) {
      return { kind: 'error', text: 'ERR this transaction cannot flush a store that has values on disk' };
    }
    if (!run.spansAll) return admission.lockPartition(run);
    return run.store.heldBytes > options.maxBytes ? withError('TRANSACTION_TOO_LARGE') : undefined;
  }

  private import(item: ReceivedCommand): Interruption | undefined {
    const { imports } = item;
    if (imports === undefined) return undefined;
    const { store, partition, nowMs, step } = this.run;
    if (step === undefined) throw new DecodeError('only a draft can import keys');
    const interruption = this.hideStrays(item);
    if (interruption !== undefined) return interruption;
    const isStored = imports.every((records) => this.parts.drafts.import(store, partition, records, nowMs));
    return isStored ? undefined : withError('PARTITION_FULL');
  }

  /** A key of another partition is absent unless it is imported, so the command must not find its stray. */
  private hideStrays(item: ReceivedCommand): Interruption | undefined {
    const { store, partition, nowMs } = this.run;
    const { homes } = store;
    if (homes?.mayHaveStrays(partition) !== true) return undefined;
    const { scanner, drafts } = this.parts;
    const command = this.open(item);
    // The keys that it does not name are not known here.
    if (holdsFor(command.readsOtherKeys, scanner) && homes.unswept.has(partition)) return withError('KEY_MOVING');
    const databases = command.crossesDatabases === true ? store.databases() : [item.database];
    for (const key of this.keyArguments(command, scanner))
      if (homes.isAway(partition, key))
        for (const database of databases) drafts.hide(store, partition, { database, key }, nowMs);
    return undefined;
  }

  private export({ database, key }: ExportItem): Interruption | undefined {
    const { run } = this;
    const { admission, keyspace, drafts, reply, options } = this.parts;
    const request = requestOfWords([key]);
    const partition = run.store.partitionOf(key, 0, key.length);
    const interruption = admission.admitKey(run, database, key);
    if (interruption !== undefined) return interruption;
    keyspace.bind(run.store, request, database, partition, this.nowMs);
    const ref = keyspace.lookupForWrite(0);
    const records = ref === ABSENT ? undefined : drafts.export(run.store, partition, ref, options.maxBytes);
    if (ref !== ABSENT && records === undefined) return withError('TRANSACTION_TOO_LARGE');
    run.handlers.onExported(run.store.definition.id, key);
    reply.version = 2;
    if (records === undefined) reply.nullBulk();
    else reply.bulk(records);
    return undefined;
  }

  private checkTime(nowMs?: number): Interruption | undefined {
    return this.deadline.isExceeded(nowMs) && this.parts.workspace.isReversible
      ? withError(this.isShortened ? 'SCRIPT_TOO_SLOW' : 'TRANSACTION_TOO_SLOW')
      : undefined;
  }

  private checkSize(): Interruption | undefined {
    const { workspace, reply } = this.parts;
    const bytes = Math.max(
      // A gateway accepts no more than `maxBytes` of replies from its drafts.
      this.run.step === undefined ? 0 : (reply.length - this.repliesAt) / JOURNAL_FACTOR,
      workspace.recordBytes,
      workspace.journalBytes / JOURNAL_FACTOR,
      this.commandsAfterCommit.length,
    );
    return bytes > this.maxBytes && workspace.isReversible ? withError('TRANSACTION_TOO_LARGE') : undefined;
  }

  private keysOf(item: ReceivedItem): Uint8Array[] {
    if (item.kind === 'command') return this.keyArguments(this.open(item), this.parts.scanner);
    return item.kind === 'script' ? declaredKeys(item) : [item.key];
  }

  private keyArguments(command: StorageCommand, request: Request): Uint8Array[] {
    const { keys } = this;
    return Array.from({ length: keys.find(command, request) }, (_, i) => argumentBytes(request, keys.at(i)));
  }

  private namesOf(storeId: number, command: StorageCommand, request: Request, database: number): string[] {
    return this.keyArguments(command, request).map((key) => keyName(storeId, database, key, 0, key.length));
  }
}

export function sharesCommit(items: readonly ReceivedItem[]): boolean {
  return items.some((item) => item.kind === 'command' && item.change !== undefined);
}

/** For a plain command: whether it is DEL or UNLINK. */
function deletesKeys({ flags, keys }: StorageCommand): boolean {
  return keys.step === 1 && flags.includes('write');
}

function isShardWide({ route }: StorageCommand): boolean {
  return route === 'all' || route === 'cursor';
}

/** Whether the command writes keys that it does not name, as FLUSHDB and SWAPDB do. */
function changesShards(command: StorageCommand): boolean {
  return !hasKeys(command) && command.flags.includes('write');
}
