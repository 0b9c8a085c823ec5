/** A batch of the direct path, with what only the gateway needs: whose replies it holds, and whether they may be sent. */
import { copyBytes } from '#libs/foundation/kernel';
import type { Clock } from '#libs/foundation/ports';
import type { RequestScanner } from '#libs/protocol/resp';
import { DIRECT_BOUNDS, DirectBatch, type DirectListener } from '#libs/protocol/wire';
import type { GatewaySession } from '../sessions/gateway-session.js';

export class GatewayBatch extends DirectBatch implements DirectListener {
  /** The client of each run, and the position of the run's first reply. */
  readonly sessions: GatewaySession[] = [];
  readonly runPositions = new Uint32Array(DIRECT_BOUNDS.operations);
  startedMs = 0;
  /** When the request timeout starts: at `startedMs`, unless the log reports progress with a large value. */
  countsFromMs = 0;
  /** What the storage node has reported. Until it has, it may refer to the batch. */
  outcome: 'pending' | 'durable' | 'lost' = 'pending';
  /** True once the clients have their replies or an error. */
  isAnswered = false;
  /** The commands from this offset on are still only in the client's input, where they start at `spanOffset`. */
  private copiedBytes = 0;
  private spanOffset = 0;

  constructor(
    private readonly onOutcome: () => void,
    private readonly clock: Clock,
  ) {
    super();
  }

  get isFull(): boolean {
    const { count } = this;
    if (count === DIRECT_BOUNDS.operations || this.argumentStarts[count] >= DIRECT_BOUNDS.arguments) return true;
    return this.commandStarts[count] >= DIRECT_BOUNDS.commandBytes;
  }

  begin(tableVersion: number, maxReplyBytes: number, startedMs: number): void {
    this.tableVersion = tableVersion;
    this.maxReplyBytes = maxReplyBytes;
    this.startedMs = this.countsFromMs = startedMs;
    this.outcome = 'pending';
    this.isAnswered = false;
  }

  /** Empties the batch. The replies may have a large buffer that a socket still reads; the reset lets go of that. */
  clear(): void {
    this.count = this.runCount = this.copiedBytes = this.sessions.length = 0;
    this.commands.reset();
    this.replies.reset();
  }

  /** Whether a command of this client, with this position and these flags, belongs to the last run. */
  continuesRun(session: GatewaySession, position: number, flags: number): boolean {
    const run = this.runCount - 1;
    if (run < 0 || this.sessions[run] !== session || this.runFlags[run] !== flags) return false;
    return (this.runPositions[run] + this.count - this.runStarts[run]) >>> 0 === position;
  }

  beginRun(session: GatewaySession, position: number, flags: number): void {
    const run = this.runCount++;
    if (session.directAdded === 0) session.directRun = run;
    this.sessions.push(session);
    this.runPositions[run] = position;
    this.runStarts[run] = this.runExecutedEnds[run] = this.count;
    this.runClients[run] = session.directRun;
    this.runFlags[run] = flags;
    this.runDatabases[run] = session.database;
    this.runStoreIds[run] = session.storeId;
    this.runsOverLimit[run] = 0;
  }

  /**
   * Adds the scanner's command to the last run. Consecutive commands in `input` are copied together, so {@link copySpan}
   * must be called before `input` changes.
   */
  add(scanner: RequestScanner, input: Uint8Array, commandId: number, keyIndex: number, partition: number): void {
    const { count: at, offsets, lengths } = this;
    const { buffer, commandOffset, count } = scanner;
    const start = this.commandStarts[at];
    if (buffer !== input || commandOffset !== this.spanOffset + start - this.copiedBytes) {
      this.copySpan(input);
      this.spanOffset = commandOffset;
    }
    const first = this.argumentStarts[at];
    const shift = start - commandOffset;
    for (let i = 0; i < count; i++) {
      offsets[first + i] = scanner.offsets[i] + shift;
      lengths[first + i] = scanner.lengths[i];
    }
    this.commandIds[at] = commandId;
    this.partitions[at] = partition;
    this.keyArguments[at] = first + keyIndex;
    this.commandStarts[at + 1] = start + scanner.commandLength;
    this.argumentStarts[at + 1] = first + count;
    this.runStarts[this.runCount] = this.count = at + 1;
    if (buffer !== input) this.copySpan(buffer);
  }

  /** Copies the commands that are still only in `source`. */
  copySpan(source: Uint8Array): void {
    const { commands, copiedBytes } = this;
    const length = this.commandStarts[this.count] - copiedBytes;
    if (length === 0) return;
    commands.reserve(length);
    copyBytes(source, this.spanOffset, commands.buffer, copiedBytes, length);
    this.spanOffset += length;
    commands.length = this.copiedBytes = copiedBytes + length;
  }

  /** The position of an operation's reply. */
  positionOf(run: number, operation: number): number {
    return (this.runPositions[run] + operation - this.runStarts[run]) >>> 0;
  }

  onDurable(): void {
    this.outcome = 'durable';
    this.onOutcome();
  }

  onLost(): void {
    this.outcome = 'lost';
    this.onOutcome();
  }

  onProgress(): void {
    this.countsFromMs = this.clock.monotonicMs();
  }
}
