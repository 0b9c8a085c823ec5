import type { ClientBuffers, ClientSession, ClientWait } from '#libs/commands';
import type { BufferPool } from '#libs/foundation/kernel';
import type { ClientSocket } from '#libs/foundation/ports';
import { ConnectionInput } from '#libs/protocol/resp';
import type { CountedClient, StoreTraffic } from '../context/store-traffic.js';
import { ClientFlow, type FlowClient } from './client-flow.js';
import { ClientOutput } from './client-output.js';
import { ClientState } from './client-state.js';
import { EarlyReplies, type LateCommand } from './early-replies.js';
import { InputPacing } from './input-pacing.js';
import { type ReplySink, type RunSink, UnwantedReplies } from './reply-sink.js';
import { Schedule } from './schedule.js';
import { UnreadInput } from './unread-input.js';
import { WrittenPartitions } from './written-partitions.js';

const MINUS = 0x2d;

export interface SessionEvents {
  /** Called when the session has bytes to send at the end of the turn. */
  onOutput(session: GatewaySession): void;
  /** Called with each error reply. The range is valid during the call only. */
  onError(session: GatewaySession, buffer: Uint8Array, offset: number, length: number): void;
  /** See {@link FlowClient}. */
  replyCapacity(session: GatewaySession): number;
  onReplyTooLarge(session: GatewaySession): void;
}

/**
 * One client connection: its state, input and output, and the order of its replies. Replies are sent in
 * command order, regardless of the order in which they arrive. A position is a command's index in that order.
 */
export class GatewaySession extends ClientState implements ClientSession, RunSink, FlowClient, CountedClient {
  readonly input: ConnectionInput;
  /** The input that follows {@link input}. It is empty unless the session is stalled. */
  readonly unread = new UnreadInput();
  readonly schedule: Schedule = new Schedule(this);
  readonly flow: ClientFlow = new ClientFlow(this, this.schedule);
  readonly pacing = new InputPacing();
  readonly output: ClientOutput;
  wait: ClientWait | undefined = undefined;
  /** The total bytes read from the socket. */
  receivedBytes = 0;
  /** The replies to MULTI and queued commands that are known, and will be written with the reply to their EXEC. */
  owedReplies = 0;
  isClosed = false;
  /** True once the socket has closed. Until the session is closed too, its replies are dropped. */
  isAbandoned = false;
  isDirty = false;
  isListed = false;
  traffic: StoreTraffic | undefined = undefined;
  trafficStoreId = 0;
  trafficLogin: object | undefined = undefined;

  private nextPosition = 0;
  private headPosition = 0;
  private readonly early: EarlyReplies;
  /** Undefined until the client suppresses a reply with CLIENT REPLY. */
  private unwanted: UnwantedReplies | undefined = undefined;
  private closeAt = -1;
  /** The position that the next pub/sub message must follow, or -1 if there is none. */
  private messagesAfter = -1;

  constructor(
    readonly id: number,
    readonly socket: ClientSocket,
    connectedAtMs: number,
    authenticated: boolean,
    defaultStore: { readonly name: string; readonly id: number },
    pool: BufferPool,
    private readonly events: SessionEvents,
  ) {
    super(connectedAtMs, authenticated, defaultStore);
    this.output = new ClientOutput(socket, pool);
    this.input = new ConnectionInput(pool);
    this.early = new EarlyReplies(pool);
  }

  get remoteAddress(): string {
    return this.socket.remoteAddress;
  }

  get localAddress(): string {
    return this.socket.localAddress;
  }

  get isReadPaused(): boolean {
    return this.pacing.isReadPaused;
  }

  get queuedReplyBytes(): number {
    return this.output.length + this.early.bytes + this.socket.queuedBytes;
  }

  get queuedRequestBytes(): number {
    return this.input.heldBytes + this.unread.bytes;
  }

  get buffers(): ClientBuffers {
    const { input, flow, output } = this;
    const outputCapacityBytes = output.capacityBytes;
    const socketBytes = this.socket.queuedBytes;
    const requestBytes = input.capacityBytes + this.unread.bytes + flow.deferredBytes + this.transactionBytes;
    return {
      inputFreeBytes: input.freeBytes,
      deferredBytes: flow.deferredBytes,
      outputCapacityBytes,
      outputBytes: output.length,
      outputPeakBytes: output.peakBytes,
      waitingReplies: this.early.count,
      socketBytes,
      totalBytes: requestBytes + outputCapacityBytes + this.early.bytes + socketBytes,
    };
  }

  /** The bytes of replies that wait for an earlier reply. */
  get outOfOrderBytes(): number {
    return this.early.bytes;
  }

  /** The memory that is held because the client's replies are not delivered yet. */
  get heldBytes(): number {
    return this.queuedReplyBytes + this.unread.bytes + this.flow.deferredBytes;
  }

  get unsentBytes(): number {
    return this.socket.queuedBytes + this.output.pinnedBytes;
  }

  /** True if commands wait for backpressure to end. */
  get hasPendingCommands(): boolean {
    return this.flow.isDeferring || (this.schedule.isStalled && this.queuedRequestBytes > 0);
  }

  get replyCapacity(): number {
    return this.events.replyCapacity(this);
  }

  onReplyTooLarge(): void {
    this.events.onReplyTooLarge(this);
  }

  /** The number of commands whose replies are not in the output yet. */
  get unanswered(): number {
    return (this.nextPosition - this.headPosition) >>> 0;
  }

  /** The number of commands whose replies have not arrived, including suppressed replies. */
  get awaitedReplies(): number {
    return this.unanswered - this.early.count - this.owedReplies + (this.unwanted?.awaited ?? 0);
  }

  /** Whether the next command, or an unfinished one, has no place in the order of replies. */
  get suppressesReplies(): boolean {
    return this.replyMode !== 'on' || (this.unwanted?.awaited ?? 0) > 0;
  }

  get awaitsOneReply(): boolean {
    return this.unanswered === 1 && this.unwanted === undefined;
  }

  /** The position of the first unanswered command. */
  get head(): number {
    return this.headPosition;
  }

  /**
   * Assigns the next position. Positions wrap around at 32 bits, because a connection can send more than 2^32 commands.
   */
  takePosition(): number {
    const position = this.nextPosition;
    this.nextPosition = (position + 1) >>> 0;
    return position;
  }

  /** Assigns consecutive positions, and returns the first. */
  takePositions(count: number): number {
    const position = this.nextPosition;
    this.nextPosition = (position + count) >>> 0;
    return position;
  }

  /** Replies to the current command at once, unless the client has suppressed the reply. */
  answer(buffer: Uint8Array, length: number): void {
    if (this.takeWantsReply()) this.onReply(this.takePosition(), buffer, 0, length);
  }

  /** Returns the sink for the next command's reply when the client has suppressed it. */
  awaitUnwanted(): ReplySink {
    this.unwanted ??= new UnwantedReplies(() => this.schedule.isStalled && this.events.onOutput(this));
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

  /** Sends no replies to the client, and runs none of its later commands, until the returned function is called. */
  holdOutput(): () => void {
    this.pacing.isOutputHeld = true;
    return () => {
      this.pacing.isOutputHeld = false;
      if (!this.isDirty && !this.isClosed) this.events.onOutput(this);
    };
  }

  get isClosing(): boolean {
    return this.closeAt >= 0;
  }

  onReply(position: number, buffer: Uint8Array, offset: number, length: number): void {
    if (this.isClosed) return;
    if (length > 0 && buffer[offset] === MINUS) this.events.onError(this, buffer, offset, length);
    if (position !== this.headPosition) {
      this.early.add(this.headPosition, position, buffer, offset, length);
      // There is nothing to send yet, but buffered replies count towards the output limit, which the flush checks.
      if (!this.isDirty) this.events.onOutput(this);
      return;
    }
    this.onNextReplies(1, buffer, offset, length);
  }

  onNextReplies(count: number, buffer: Uint8Array, offset: number, length: number): void {
    if (this.isClosed) return;
    this.output.append(buffer, offset, length);
    this.headPosition = (this.headPosition + count) >>> 0;
    for (let moved = 1; moved > 0 && this.early.count > 0;) {
      moved = this.early.moveTo(this.output, this.headPosition);
      this.headPosition = (this.headPosition + moved) >>> 0;
    }
    if (!this.isDirty) this.events.onOutput(this);
  }

  /**
   * Executes a command once all earlier commands have been answered. It is executed even if the client disconnects
   * first.
   */
  answerInTurn(command: LateCommand): void {
    this.schedule.lastInTurn = this.takePosition();
    this.early.addOther(this.schedule.lastInTurn, command);
  }

  /** Holds back pub/sub messages until the subscription confirmation at this position has been written. */
  holdMessagesUntil(position: number): void {
    this.messagesAfter = position;
  }

  /** Queues a pub/sub message. It is not a reply, so it waits only for pending subscription confirmations. */
  push(buffer: Uint8Array, length: number): void {
    if (this.isClosed || this.isClosing) return;
    if (this.messagesAfter >= 0 && ((this.messagesAfter - this.headPosition) | 0) >= 0) {
      this.messagesAfter = this.takePosition();
      return this.onReply(this.messagesAfter, buffer, 0, length);
    }
    this.messagesAfter = -1;
    this.output.append(buffer, 0, length);
    if (!this.isDirty) this.events.onOutput(this);
  }

  /** Writes the buffered output to the socket. Returns the number of bytes written since the last flush. */
  flush(): number {
    const bytes = this.output.flush();
    if (this.headPosition === this.closeAt && !this.isClosed) this.socket.end();
    return bytes;
  }

  /** Marks the connection as closed. Replies that arrive later are dropped. */
  close(): void {
    this.isClosed = true;
    this.output.clear();
    this.schedule.sendLarge = undefined;
    this.early.clear();
    this.input.clear();
    this.unread.clear();
  }
}
