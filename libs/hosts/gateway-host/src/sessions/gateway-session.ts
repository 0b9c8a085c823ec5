import type { ConsistencyLevel } from '#libs/control/cluster';
import type { ClientSession } from '#libs/commands';
import { BOUNDS, copyBytes } from '#libs/foundation/kernel';
import type { ClientSocket } from '#libs/foundation/ports';
import { ConnectionInput, type RespVersion } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyFlags } from '#libs/protocol/wire';
import type { OutputBuffers } from './output-buffers.js';
import type { SessionSubscriptions } from './session-subscriptions.js';
import { type ReplySink, UnwantedReplies } from './reply-sink.js';
import type { SessionReads } from './session-reads.js';
import { type Login, WITHOUT_PASSWORD } from './user-directory.js';
import { WrittenPartitions } from './written-partitions.js';

export type ReplyMode = 'on' | 'off' | 'skip';

/** A command that must not be executed before the ones before it have been answered. */
export interface LateCommand {
  /** Of what it keeps, in bytes: it counts as replies do. */
  readonly length: number;
  /** Answers its reply. */
  execute(): Uint8Array;
}

export interface SessionEvents {
  /** The session has bytes to send at the end of the turn. */
  onOutput(session: GatewaySession): void;
}

/**
 * One client connection: its state as commands see it, the bytes not yet executed, and its replies, which leave in the
 * order of the commands whatever order they come in. A position is a command's place in that order.
 */
export class GatewaySession implements ClientSession, ReplySink {
  readonly input = new ConnectionInput();
  name = '';
  libraryName = '';
  libraryVersion = '';
  protocol: RespVersion = 2;
  database = 0;
  store: string;
  storeId: number;
  user = 'default';
  /** The last one that let it in. It outlasts a logout, as commands that wait do. */
  login: Login | undefined;
  /** Its last command changes the cluster, and is not answered yet. */
  awaitsChange = false;
  noEvict = false;
  noTouch = false;
  replyMode: ReplyMode = 'on';
  /** The level in the flags of its operations, ready to be or-ed in. */
  levelFlags = 0;
  /** Undefined while it listens to nothing. */
  subscriptions: SessionSubscriptions | undefined;
  /** Undefined until it writes. */
  written: WrittenPartitions | undefined;
  /** Undefined until it reads from a store whose replicas may answer. */
  reads: SessionReads | undefined;
  /** Whatever stores permit: its reads could miss writes of the same client, which came another way or have no reply. */
  readsPrimary = false;
  lastCommandAtMs: number;
  lastCommandName = '';
  totalCommands = 0;
  /** Not read for now: too much is unanswered or unsent. */
  isStalled = false;
  /** Its last command was a large one, which others would overtake: what comes behind it waits until all is answered. */
  isAlone = false;
  /** Sends that large command, which would overtake those before it: it waits until they have been answered. */
  sendDelayed: (() => void) | undefined;
  /** WAIT, or a change of the cluster, holds up what comes behind it. */
  isBlocked = false;
  isClosed = false;
  isDirty = false;

  private level: ConsistencyLevel | undefined;
  private nextPosition = 0;
  private headPosition = 0;
  /** Replies that came before their turn, and commands that wait for theirs. */
  private readonly early = new Map<number, Uint8Array | LateCommand>();
  private earlyBytes = 0;
  /** Undefined until it wants no reply. */
  private unwanted: UnwantedReplies | undefined;
  private output: Uint8Array | undefined;
  private outputLength = 0;
  /** Sent since the last {@link flush}. */
  private sentBytes = 0;
  private closeAt = -1;
  /** Place of what the next message must not come before; -1 for none. */
  private messagesAfter = -1;

  constructor(
    readonly id: number,
    readonly socket: ClientSocket,
    readonly connectedAtMs: number,
    public authenticated: boolean,
    defaultStore: { readonly name: string; readonly id: number },
    private readonly buffers: OutputBuffers,
    private readonly events: SessionEvents,
  ) {
    this.login = authenticated ? WITHOUT_PASSWORD : undefined;
    this.store = defaultStore.name;
    this.storeId = defaultStore.id;
    this.lastCommandAtMs = connectedAtMs;
  }

  get consistency(): ConsistencyLevel | undefined {
    return this.level;
  }

  set consistency(level: ConsistencyLevel | undefined) {
    this.level = level;
    this.levelFlags = consistencyFlags(CONSISTENCY[level ?? 'store']);
  }

  get remoteAddress(): string {
    return this.socket.remoteAddress;
  }

  get localAddress(): string {
    return this.socket.localAddress;
  }

  get queuedReplyBytes(): number {
    return this.outputLength + this.earlyBytes + this.socket.queuedBytes;
  }

  get queuedRequestBytes(): number {
    return this.input.heldBytes;
  }

  /** Commands without a reply yet. */
  get unanswered(): number {
    return (this.nextPosition - this.headPosition) >>> 0;
  }

  /** Commands that no reply has come for, also of those whose replies it does not want. */
  get underWay(): number {
    return this.unanswered - this.early.size + (this.unwanted?.awaited ?? 0);
  }

  /** The first command without a reply. */
  get head(): number {
    return this.headPosition;
  }

  /** Positions are 32 bits and start again from 0: a connection outlives 2^32 commands. */
  takePosition(): number {
    const position = this.nextPosition;
    this.nextPosition = (position + 1) >>> 0;
    return position;
  }

  /** Who takes the reply to the next command where the client does not want it. */
  awaitUnwanted(): ReplySink {
    this.unwanted ??= new UnwantedReplies();
    this.unwanted.awaited++;
    return this.unwanted;
  }

  noteWrite(partition: number): void {
    (this.written ??= new WrittenPartitions()).add(this.storeId, partition);
    this.reads?.noteWrite(partition, (this.nextPosition - 1) >>> 0);
  }

  /** Closes the connection once every reply so far has been sent. */
  closeAfterReplies(): void {
    this.closeAt = this.nextPosition;
    if (this.headPosition === this.closeAt) this.events.onOutput(this);
  }

  get isClosing(): boolean {
    return this.closeAt >= 0;
  }

  onReply(position: number, buffer: Uint8Array, offset: number, length: number): void {
    if (this.isClosed) return;
    if (position !== this.headPosition) {
      const end = offset + length;
      this.early.set(position, length > BOUNDS.largeBytes ? buffer.subarray(offset, end) : buffer.slice(offset, end));
      this.earlyBytes += length;
      // Nothing to send yet, but what is held counts against the client's bound, which is checked when it is flushed.
      if (!this.isDirty) this.events.onOutput(this);
      return;
    }
    this.append(buffer, offset, length);
    this.headPosition = (this.headPosition + 1) >>> 0;
    if (this.early.size > 0) this.appendEarly();
    if (!this.isDirty) this.events.onOutput(this);
  }

  /** Has a command executed and answered once all before it have been. One whose client goes meanwhile is executed still. */
  answerInTurn(command: LateCommand): void {
    this.early.set(this.takePosition(), command);
    this.earlyBytes += command.length;
  }

  /** A reply to come that tells of subscriptions, at this place: messages follow it. */
  holdMessagesUntil(position: number): void {
    this.messagesAfter = position;
  }

  /** A message of a channel: it answers no command, so it waits for none but those that tell of subscriptions. */
  push(buffer: Uint8Array, length: number): void {
    if (this.isClosed || this.isClosing) return;
    if (this.messagesAfter >= 0 && ((this.messagesAfter - this.headPosition) | 0) >= 0) {
      this.messagesAfter = this.takePosition();
      return this.onReply(this.messagesAfter, buffer, 0, length);
    }
    this.messagesAfter = -1;
    this.append(buffer, 0, length);
    if (!this.isDirty) this.events.onOutput(this);
  }

  /** Sends what has been collected; answers the number of bytes. */
  flush(): number {
    const bytes = this.sentBytes + this.sendOutput();
    this.sentBytes = 0;
    if (this.headPosition === this.closeAt && !this.isClosed) this.socket.end();
    return bytes;
  }

  private sendOutput(): number {
    const { output, outputLength } = this;
    if (output === undefined || this.isClosed) return 0;
    const isTaken = outputLength === 0 || this.socket.write(output.subarray(0, outputLength));
    if (isTaken) this.buffers.giveBack(output);
    this.output = undefined;
    this.outputLength = 0;
    return outputLength;
  }

  /** A large reply leaves at once from where it lies, behind what has been collected: nobody else writes there any more. */
  private sendLarge(reply: Uint8Array, output: Uint8Array): void {
    this.output = output;
    this.sentBytes += this.sendOutput() + reply.length;
    this.socket.write(reply);
  }

  /** The connection is gone: replies still to come are dropped. */
  close(): void {
    this.isClosed = true;
    if (this.output !== undefined) this.buffers.giveBack(this.output);
    this.output = undefined;
    this.outputLength = 0;
    this.sendDelayed = undefined;
    for (const each of this.early.values()) if ('execute' in each) each.execute();
    this.early.clear();
    this.earlyBytes = 0;
    this.input.clear();
  }

  private appendEarly(): void {
    for (;;) {
      const found = this.early.get(this.headPosition);
      if (found === undefined) return;
      this.early.delete(this.headPosition);
      this.earlyBytes -= found.length;
      const reply = 'execute' in found ? found.execute() : found;
      this.append(reply, 0, reply.length);
      this.headPosition = (this.headPosition + 1) >>> 0;
    }
  }

  private append(buffer: Uint8Array, offset: number, length: number): void {
    let output = this.output ?? this.buffers.take();
    if (this.outputLength + length > output.length) {
      if (length > BOUNDS.largeBytes) return this.sendLarge(buffer.subarray(offset, offset + length), output);
      const grown = new Uint8Array(Math.max(output.length * 2, this.outputLength + length));
      grown.set(output.subarray(0, this.outputLength));
      this.buffers.giveBack(output);
      output = grown;
    }
    this.output = output;
    copyBytes(buffer, offset, output, this.outputLength, length);
    this.outputLength += length;
  }
}
