/** The commands that a connection has queued since MULTI, and the keys that it watches. */
import { arityMatches, type ClientTransaction, type Command, type Permissions, QueuedSearches } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { RequestScanner } from '#libs/protocol/resp';
import { type CommandItem, ExecuteWriter, type WatchItem } from '#libs/protocol/wire';
import { Footprint } from './footprint.js';

/** An estimate of the memory of a queued command or a watched key, apart from its bytes. */
export const ENTRY_BYTES = 192;
/** The first size of a queue's buffer. */
const FIRST_QUEUE_BYTES = 4_096;

/** Parses queued requests. */
const SCANNER = new RequestScanner();

/** What a connection has selected. Only a gateway command can change it. */
interface QueueOwner {
  readonly storeId: number;
  readonly database: number;
  readonly protocol: number;
  readonly levelFlags: number;
  readonly permissions: Permissions | undefined;
  readonly abortsOnError: boolean;
}

/** The database and the protocol in which an item runs. */
export type ItemContext = Pick<CommandItem, 'database' | 'isResp3'>;

export function commandItem(command: Uint8Array, { database, isResp3 }: ItemContext, isPlain = false): CommandItem {
  return { kind: 'command', database, isResp3, command, isPlain };
}

/** The queue is stored as an `execute` request, so that one of storage commands only can be sent as it is. */
export class SessionTransaction implements ClientTransaction {
  request = new ExecuteWriter(FIRST_QUEUE_BYTES);
  /** The first {@link count} elements are in use. */
  commands: Command[] = [];
  commandBytes = 0;
  /** The part of {@link commandBytes} that belongs to PUBLISH and SPUBLISH. */
  private messageBytes = 0;
  /** The consistency level at which MULTI ran. */
  levelFlags = 0;
  /** True once a command has been refused. EXEC then fails, so the queue stays empty. */
  isAborted = false;
  /** True once CLIENT TRACKING or CLIENT CACHING has been queued. */
  changesTracking = false;
  /** The database of the last valid SELECT in the queue. */
  selected: number | undefined = undefined;
  readonly searches = new QueuedSearches();
  /** The offset and the length of each command in the request. */
  private ranges: number[] = [];
  /** Undefined once a command has been queued that EXEC must look at again. */
  private footprint: Footprint | undefined = undefined;
  private permissions: Permissions | undefined = undefined;
  private kept: readonly Command[] = [];

  /** Starts an empty queue. */
  begin({ storeId, levelFlags, permissions }: QueueOwner, routing: RoutingTable | undefined): void {
    this.request.clear();
    this.commandBytes = this.messageBytes = 0;
    this.levelFlags = levelFlags;
    this.isAborted = this.changesTracking = false;
    this.selected = undefined;
    this.searches.clear();
    this.footprint = routing && new Footprint(routing, storeId);
    this.permissions = permissions;
  }

  /** Queues a copy of a request. */
  add(owner: QueueOwner, command: Command, scanned: RequestScanner): void {
    const { request, footprint, count } = this;
    const { buffer, commandOffset, commandLength } = scanned;
    const at = request.addCommand(owner.database, owner.protocol === 3, buffer, commandOffset, commandLength);
    this.commands[count] = command;
    this.ranges[2 * count] = at;
    this.ranges[2 * count + 1] = commandLength;
    this.commandBytes += commandLength;
    if (isMessage(command)) this.messageBytes += commandLength;
    const isReady =
      command.route !== 'gateway' &&
      owner.permissions === this.permissions &&
      arityMatches(command, scanned.count) &&
      footprint?.addRequest(command, scanned) === true;
    if (!isReady) this.footprint = undefined;
  }

  /** Returns the queued bytes that share a limit with the command. Messages are not logged, so they count apart from the rest. */
  bytesLike(command: Command): number {
    return isMessage(command) ? this.messageBytes : this.commandBytes - this.messageBytes;
  }

  /** Returns the queue's footprint if {@link request} can be sent as it is: the table and the client's rights are unchanged. */
  readyFootprint({ permissions, abortsOnError }: QueueOwner, routing: RoutingTable): Footprint | undefined {
    if (abortsOnError) return undefined;
    const { footprint } = this;
    return footprint?.routing === routing && permissions === this.permissions && this.count > 0 ? footprint : undefined;
  }

  /** Returns a list of the commands that outlives the queue. Consecutive transactions with the same commands share one. */
  keptCommands(): readonly Command[] {
    const { commands, count, kept } = this;
    let same = 0;
    if (kept.length === count) while (same < count && kept[same] === commands[same]) same++;
    return same === count && kept.length === count ? kept : (this.kept = commands.slice(0, count));
  }

  /** Makes EXEC fail, and frees the queue. */
  abort(): void {
    if (this.count > 0) this.request = new ExecuteWriter(0);
    this.commands = [];
    this.ranges = [];
    this.commandBytes = this.messageBytes = 0;
    this.isAborted = true;
  }

  /** Returns a view of a queued request. */
  bytesAt(index: number): Uint8Array {
    const at = this.ranges[2 * index];
    return this.request.out.buffer.subarray(at, at + this.ranges[2 * index + 1]);
  }

  /** Returns a queue of storage commands as items, which are views. */
  items(context: ItemContext): CommandItem[] {
    return Array.from({ length: this.count }, (_, i) => commandItem(this.bytesAt(i), context));
  }

  /** Scans a queued request. The result is valid until the next call on any queue. */
  scanAt(index: number): RequestScanner {
    const at = this.ranges[2 * index];
    SCANNER.scan(this.request.out.buffer, at, at + this.ranges[2 * index + 1]);
    return SCANNER;
  }

  /** Whether a queued command matches. Its request is valid during the call only. */
  some(matches: (command: Command, request: RequestScanner) => boolean): boolean {
    return this.commands.some((command, index) => index < this.count && matches(command, this.scanAt(index)));
  }

  get count(): number {
    return this.request.count;
  }

  get heldBytes(): number {
    return this.commandBytes + this.count * ENTRY_BYTES;
  }

  /** False once the queue has grown. */
  get isReusable(): boolean {
    return this.request.out.buffer.length === FIRST_QUEUE_BYTES;
  }
}

function isMessage({ name }: Command): boolean {
  return name === 'publish' || name === 'spublish';
}

export class SessionWatches {
  /** The database and name of each key, including those whose tokens have not arrived. */
  readonly names = new Set<string>();
  /** The registered keys, by partition. */
  readonly items = new Map<number, WatchItem[]>();
  keyBytes = 0;
  /** The `watch` requests in flight. */
  pending = 0;
  /** Called when the last of them has been answered. */
  onSettled: (() => void) | undefined;
  /** True if a request has failed. EXEC then fails with `WATCH_LOST`. */
  isLost = false;
  /** The error of a WATCH that would fail again. EXEC then fails with it. */
  refusal: string | undefined;

  constructor(readonly storeId: number) {}

  get size(): number {
    return this.names.size;
  }

  /** A key is held both as a name and in an item. */
  get heldBytes(): number {
    return 2 * (this.keyBytes + this.names.size * ENTRY_BYTES);
  }
}
