/**
 * The environment of a script on the gateway. It answers the calls whose replies it has, and ends the run at a new one.
 *
 * - An *exact* run gets only real replies. It confirms the calls of the last batch one by one, as long as it makes them.
 * - A run *ahead* continues on guessed replies, and only collects the calls for the next batch.
 */
import type { Request, StorageCommand } from '#libs/commands';
import { ByteWriter, equalBytes, latin1Text } from '#libs/foundation/kernel';
import type { ScriptReply } from '#libs/foundation/ports';
import { encodeRequest, type SuspendedScript, type ScriptEnvironment, wholeReply } from '#libs/hosts/script-host';
import { ReplyWriter } from '#libs/protocol/resp';
import type { CommandItem } from '#libs/protocol/wire';
import type { AnsweredCall, Call, ReplyGuesser } from './reply-guesser.js';

/** A run makes no further guess once its new calls and their guessed replies have this size. */
const MAX_GUESSED_BYTES = 1_024 ** 2;
/** A wrong guess can send a script into an endless loop, so a run ahead ends after this many polls. */
const MAX_GUESSED_POLLS = 32;
/** An estimate of the memory of a recorded call, apart from its bytes. */
const CALL_BYTES = 256;
const SHAPE_RADIX = 2 ** 16;
/** Encodes the current call. */
const ENCODED = new ReplyWriter();

/** A point from which a script can run. */
export interface Position {
  /** Undefined for the start of the script. */
  readonly suspended: SuspendedScript | undefined;
  /** The number of calls that have been answered. */
  readonly calls: number;
  readonly previousId: number;
  readonly publishedBytes: number;
}

export const START: Position = { suspended: undefined, calls: 0, previousId: 0, publishedBytes: 0 };

export interface CallRecordingParts {
  readonly nowMs: number;
  readonly guesser: ReplyGuesser;
  isBatchable(command: StorageCommand, request: Request, item: CommandItem): boolean;
  mayContinue(): boolean;
  onConfinedUser(): void;
  hold(bytes: number): void;
}

export class CallRecording implements ScriptEnvironment {
  readonly nowMs: number;
  /** The commands for after the commit. */
  readonly published = new ByteWriter();
  /** The calls of the current run that have not been sent. An exact run has at most one. */
  newCalls: Call[] = [];
  /** The calls of the last batch, and the number of them that an exact run has made. */
  batch: readonly AnsweredCall[] = [];
  confirmed = 0;
  /** The calls that a run may have to repeat, and the number of those before them. */
  private readonly recorded: (AnsweredCall & { readonly heldBytes: number })[] = [];
  private forgotten = 0;
  private calls = 0;
  private previousId = 0;
  /** The calls that had been answered when the last exact run ended. */
  private reached = -1;
  private isAhead = false;
  private guessedBytes = 0;
  private polls = 0;
  /** The replies of the gateway, by protocol version and command. Every run must get the same ones. */
  private readonly answers = new Map<string, Uint8Array>();

  constructor(private readonly parts: CallRecordingParts) {
    this.nowMs = parts.nowMs;
  }

  /** After a run: true if it has not repeated the recorded calls. */
  get hasDiverged(): boolean {
    return this.calls < this.forgotten + this.recorded.length;
  }

  get isReplaying(): boolean {
    return this.isAhead || this.calls <= this.reached;
  }

  beginRun({ calls, previousId, publishedBytes }: Position, isAhead: boolean): void {
    if (!this.isAhead && this.newCalls.length > 0) this.reached = this.calls;
    this.calls = calls;
    this.previousId = previousId;
    this.published.truncate(publishedBytes);
    this.isAhead = isAhead;
    this.newCalls = [];
    this.guessedBytes = this.polls = 0;
  }

  /** Returns the position at which an exact run has just suspended. */
  positionOf(suspended: SuspendedScript): Position {
    return { suspended, calls: this.calls, previousId: this.previousId, publishedBytes: this.published.length };
  }

  onConfinedUser(): void {
    this.parts.onConfinedUser();
  }

  /** Adds a call that the script has really made. The reply to a single call has been counted on its arrival. */
  record(call: AnsweredCall, isFromBatch: boolean): void {
    const { item, reply } = call;
    const heldBytes = CALL_BYTES + item.command.length + (isFromBatch ? reply.length : 0);
    this.recorded.push({ item, shape: call.shape, reply, heldBytes });
    this.parts.guesser.learn(call);
    this.parts.hold(heldBytes);
  }

  /** Drops the calls before a position. No run may start before it from then on. */
  forgetBefore({ calls }: Position): void {
    for (const call of this.recorded.splice(0, calls - this.forgotten)) this.parts.hold(-call.heldBytes);
    this.forgotten = calls;
  }

  /** Call this once the script has ended. */
  forgetAll(): void {
    this.forgetBefore({ ...START, calls: this.calls });
  }

  call(command: StorageCommand, request: Request, database: number, version: 2 | 3): ScriptReply | undefined {
    const reply = this.answer(command, request, database, version === 3);
    return reply && wholeReply(reply);
  }

  private answer(
    command: StorageCommand,
    request: Request,
    database: number,
    isResp3: boolean,
  ): Uint8Array | undefined {
    const encoded = encodeRequest(ENCODED, request);
    const index = this.calls - this.forgotten;
    const isRecorded = index < this.recorded.length;
    const known = isRecorded ? this.recorded[index] : this.batch.at(this.confirmed);
    if (known !== undefined && isSameCall(known.item, encoded, database, isResp3)) {
      if (!isRecorded) this.record(this.batch[this.confirmed++], true);
      this.calls++;
      this.previousId = command.id;
      return known.reply;
    }
    if (isRecorded) return undefined;
    const { count } = request;
    const item: CommandItem = { kind: 'command', database, isResp3, command: encoded.slice() };
    const call = { item, shape: (this.previousId * SHAPE_RADIX + command.id) * SHAPE_RADIX + (count % SHAPE_RADIX) };
    if (this.isAhead) return this.parts.isBatchable(command, request, item) ? this.guess(call, command) : undefined;
    this.newCalls.push(call);
    return undefined;
  }

  askGateway(command: Uint8Array, version: 2 | 3, answer: (() => Uint8Array) | undefined): Uint8Array | undefined {
    // The run is abandoned after a guess, so that only real calls are kept.
    if (this.newCalls.length > 0) return undefined;
    const key = `${version}${latin1Text(command, 0, command.length)}`;
    const reply = this.answers.get(key) ?? answer?.().slice();
    if (reply !== undefined) this.answers.set(key, reply);
    return reply;
  }

  get afterCommitBytes(): number {
    return this.published.length;
  }

  afterCommit(command: Uint8Array): void {
    if (!this.isAhead) this.published.bytes(command);
  }

  mayContinue(): boolean {
    const isOnGuesses = this.isAhead && this.newCalls.length > 0;
    return (!isOnGuesses || ++this.polls <= MAX_GUESSED_POLLS) && this.parts.mayContinue();
  }

  private guess(call: Call, { id }: StorageCommand): Uint8Array | undefined {
    const { guesser } = this.parts;
    const guess = guesser.guess(call);
    this.newCalls.push(call);
    this.previousId = id;
    this.guessedBytes += call.item.command.length + (guess?.length ?? 0);
    return this.newCalls.length < guesser.batchCalls && this.guessedBytes < MAX_GUESSED_BYTES ? guess : undefined;
  }
}

function isSameCall(item: CommandItem, encoded: Uint8Array, database: number, isResp3: boolean): boolean {
  const isAlike = item.database === database && item.isResp3 === isResp3 && item.command.length === encoded.length;
  return isAlike && equalBytes(item.command, 0, encoded, 0, encoded.length);
}
