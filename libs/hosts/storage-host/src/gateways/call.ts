/** One operation of a gateway, decoded and scanned once. Every later step of the request path reads it from here. */
import { arityMatches, type CommandTable, type StorageCommand } from '#libs/commands';
import { type FoundArguments, RequestScanner } from '#libs/protocol/resp';
import { LEASE_REQUEST, OperationsReader, type ScannedCalls } from '#libs/protocol/wire';
import type { StorageOptions } from '../context/options.js';
import type { StoreShards } from '../stores/store-shards.js';

export interface CallSources {
  readonly commands: CommandTable;
  readonly stores: ReadonlyMap<number, StoreShards>;
  readonly options: StorageOptions;
}

/** Creates a scanner for the commands in operations, with the node's size limits. */
export function createScanner({ maxValueBytes, maxKeyBytes, maxArguments }: StorageOptions): RequestScanner {
  return new RequestScanner({
    maxBulkBytes: Math.max(maxValueBytes, maxKeyBytes),
    maxArguments,
    maxInlineBytes: maxKeyBytes,
  });
}

export class Call extends OperationsReader {
  /** Undefined if this node does not know the command. */
  command: StorageCommand | undefined = undefined;
  /** Undefined if the store has been dropped. */
  store: StoreShards | undefined = undefined;
  readonly request: RequestScanner;
  /**
   * The length of the RESP command, or 0 if it is malformed or has the wrong number of arguments. An attempt or a
   * transaction request may follow it.
   */
  scannedBytes = 0;
  /** The range of the engine's last prefetch that holds the call's keys. */
  prefetchedFrom = 0;
  prefetchedTo = 0;
  /** Set while the call is part of a run, with its index and that of the first call of its operation. */
  run: ScannedCalls | undefined = undefined;
  index = 0;
  firstIndex = 0;

  constructor(private readonly sources: CallSources) {
    super();
    this.request = createScanner(sources.options);
  }

  /** Reads the record that begins at `offset`. */
  override openRecord(buffer: Uint8Array, offset: number): void {
    super.openRecord(buffer, offset);
    this.store = this.sources.stores.get(this.storeId);
    this.scan();
  }

  /** Takes the record at which a frame's reader stands. */
  take(record: OperationsReader, store: StoreShards | undefined): void {
    this.copyFrom(record);
    this.store = store;
    this.scan();
  }

  /** As {@link take}, for a well-formed command whose arguments are those from `first` up to `end` in `found`. */
  takeScanned(
    record: OperationsReader,
    store: StoreShards | undefined,
    found: FoundArguments,
    first: number,
    end: number,
  ): void {
    this.copyFrom(record);
    this.store = store;
    this.run = undefined;
    this.load(found, first, end);
  }

  /** Takes one call of the run at which a frame's reader stands. The gateway has scanned and checked its command. */
  takeFromRun(record: OperationsReader, store: StoreShards | undefined, run: ScannedCalls, index: number): void {
    if (this.run !== run || this.recordOffset !== record.recordOffset) {
      this.copyFrom(record);
      this.store = store;
      this.run = run;
    }
    run.read(index, this);
    this.index = index;
    this.load(run, run.argumentsEndOf(index - 1), run.argumentsEndOf(index));
  }

  get asksForLease(): boolean {
    const { scannedBytes } = this;
    return this.commandLength === scannedBytes + 1 && this.buffer[this.commandOffset + scannedBytes] === LEASE_REQUEST;
  }

  /** True if the call's reply belongs in the record of the previous call. */
  get continuesReply(): boolean {
    return this.run !== undefined && this.index !== this.firstIndex;
  }

  /** Makes the call an operation with its own record and id. Call this before it waits, or gets a reply record of its own. */
  leaveRun(): void {
    const { run, index } = this;
    if (run === undefined) return;
    run.cut(this.firstIndex, index);
    run.cut(index, index + 1);
    this.openRecord(run.recordOf(index, this.buffer, this.recordOffset), 0);
  }

  private load(found: FoundArguments, first: number, end: number): void {
    this.request.load(this.buffer, found, first, end);
    if (this.command?.id !== this.commandId)
      this.command = this.sources.commands.byId(this.commandId) as StorageCommand;
    this.scannedBytes = this.commandLength;
    this.prefetchedFrom = this.prefetchedTo = 0;
  }

  private scan(): void {
    const { request, commandOffset } = this;
    const command = this.sources.commands.byId(this.commandId);
    this.prefetchedFrom = this.prefetchedTo = this.scannedBytes = 0;
    this.run = undefined;
    this.command = command?.route === 'gateway' ? undefined : command;
    const bytes = request.scan(this.buffer, commandOffset, commandOffset + this.commandLength);
    if (bytes > 0 && command !== undefined && arityMatches(command, request.count)) this.scannedBytes = bytes;
  }
}
