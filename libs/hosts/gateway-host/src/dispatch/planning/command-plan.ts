/**
 * What the gateway knows of the scanner's command before it starts. The gates, the pipeline order and the runner all read this
 * one record, which is reused. A command that has waited is planned again, because the table may have changed.
 */
import {
  arityMatches,
  BY_KEYS,
  type Command,
  type CommandOrder,
  type CommandTable,
  consistency,
  holdsFor,
  isScriptCall,
  levelArgument,
  type Request,
  type StorageCommand,
  tailRequest,
  WHOLE_CONNECTION,
} from '#libs/commands';
import type { RequestScanner } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyFlags } from '#libs/protocol/wire';
import type { OperationRouter } from '../../routing/operation-router.js';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import { RequestKeys } from '../../sessions/request-keys.js';

/** Each of the three wrappers may be given once. A request with more is refused. */
const MAX_WRAPPERS = 3;
const TRAITS = { read: 1, write: 2, replicaRead: 4 } as const;

/** How a command gets to its entries. */
export type Way =
  /** The gateway answers, refuses or queues it. EXEC decides its way itself. */
  | 'local'
  /** One operation in one partition. */
  | 'operation'
  /** An operation for each node or partition, which are not atomic together in a cluster. */
  | 'split'
  /** As `split`, but the replies must show one state. See checked-reads.ts. */
  | 'checked'
  /** A transaction that begins in one partition, and may turn out to need others. */
  | 'executed'
  /** A transaction across partitions, or one that may share the commit that the connection is gathering. */
  | 'committed';

export class CommandPlan {
  /** The command inside any wrappers such as CONSISTENCY, and its part of the request. */
  command: Command | undefined = undefined;
  request: Request;
  isWrapped = false;
  way: Way = 'local';
  /** Valid unless the way is `local` or the command is a script. */
  readonly keys = new RequestKeys();
  /** True if the command uses exactly the entries in {@link keys}. */
  namesAllKeys = false;
  private levelFlags = 0;
  private traits = 0;
  /** By command id. */
  private readonly traitsById: Uint8Array;

  constructor(
    private readonly table: CommandTable,
    private readonly scanner: RequestScanner,
    private readonly router: OperationRouter,
  ) {
    this.request = scanner;
    this.traitsById = new Uint8Array(table.maxId + 1);
    for (const { id, flags, needsPrimary } of table.all()) {
      if (flags.includes('write')) this.traitsById[id] = TRAITS.write;
      if (flags.includes('readonly')) this.traitsById[id] = TRAITS.read | (needsPrimary ? 0 : TRAITS.replicaRead);
    }
  }

  /** A few commands are neither a read nor a write. */
  get isRead(): boolean {
    return (this.traits & TRAITS.read) !== 0;
  }

  get isWrite(): boolean {
    return (this.traits & TRAITS.write) !== 0;
  }

  get mayAskReplica(): boolean {
    return (this.traits & TRAITS.replicaRead) !== 0;
  }

  /** Whether the command has no wrapper, does not block, and is ordered by the keys that it names. */
  get isPlain(): boolean {
    const command = this.command as StorageCommand;
    return this.namesAllKeys && !this.isWrapped && command.order === BY_KEYS && command.blocking === undefined;
  }

  /** Whether it is a command such as MSET or MGET that is made atomic across partitions. */
  get isMadeAtomic(): boolean {
    return (this.way === 'checked' || this.way === 'committed') && this.command?.route === 'split';
  }

  /** The order of this request, which can be stricter than that of the row. */
  get order(): CommandOrder | undefined {
    const order = this.command?.order;
    return order?.against === 'earlier-commands' && order.when?.(this.request) === false ? WHOLE_CONNECTION : order;
  }

  /** Plans the scanner's request, whose first word names `outer`. */
  read(session: GatewaySession, outer: Command | undefined): void {
    this.command = outer;
    this.request = this.scanner;
    this.levelFlags = session.levelFlags;
    this.isWrapped = this.namesAllKeys = false;
    if (outer?.route === 'gateway') this.unwrap();
    this.traits = this.command === undefined ? 0 : this.traitsById[this.command.id];
    this.way =
      this.command === undefined || session.transaction !== undefined ? 'local' : this.route(session, this.command);
  }

  private unwrap(): void {
    for (let depth = 0; depth < MAX_WRAPPERS; depth++) {
      const { command, request } = this;
      if (command?.order.against !== 'wrapped' || request.count <= command.order.at) return;
      if (command === consistency) this.levelFlags = levelFlagsIn(request) ?? this.levelFlags;
      this.request = tailRequest(request, command.order.at);
      this.command = this.table.lookup(this.request);
      this.isWrapped = true;
    }
  }

  /** Finds the keys, and returns the way. */
  private route({ storeId, schedule }: GatewaySession, command: Command): Way {
    const { keys, request } = this;
    const { routing, options, repeats } = this.router;
    if (command.route === 'gateway') return isScriptCall(command) ? 'executed' : 'local';
    if (routing === undefined || !arityMatches(command, request.count)) return 'local';
    keys.find(routing, storeId, command, request);
    this.namesAllKeys = keys.count > 0 && !holdsFor(command.readsOtherKeys, request);
    if (command.route === 'all' || command.route === 'cursor')
      return holdsFor(command.readsOtherKeys, request) ? 'executed' : 'split';
    if (keys.count === 0 || (command.route === 'key' && command.keys.isSingleKey)) return 'operation';
    const isAcross = keys.spans || schedule.isGathering;
    if (!isAcross && this.namesAllKeys) return 'operation';
    if (options.mode === 'standalone') return 'split';
    if (command.route === 'key') return isAcross ? 'committed' : 'executed';
    const isTooLarge = this.scanner.commandLength > options.transactions.maxBytes;
    if (isTooLarge || !repeats.waitsForReplicas(this.levelFlags, storeId)) return 'split';
    return this.isWrite || schedule.isGathering ? 'committed' : 'checked';
  }
}

/** Returns the level that a CONSISTENCY request names, or undefined if there is no such level. */
export function levelFlagsIn(request: Request): number | undefined {
  const level = levelArgument(request, 1);
  return level && consistencyFlags(CONSISTENCY[level === 'default' ? 'store' : level]);
}
