import { NO_NODE, type RoutingTable, type StoreDefinition } from '#libs/control/cluster';
import {
  absentReplyBytes,
  hasKeys,
  hcFiltercopy,
  KeyIndexes,
  type NearFilterFigures,
  NO_NEAR_FILTER,
  type StorageCommand,
} from '#libs/commands';
import { KeyHasher } from '#libs/data/engine';
import { BOUNDS } from '#libs/foundation/kernel';
import { encodeCommand } from '#libs/protocol/resp';
import { CONSISTENCY, consistencyOf } from '#libs/protocol/wire';
import type { GatewayBase } from '../context/gateway-base.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import { NearMemory } from './near-memory.js';
import { NearStore } from './near-store.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { ReplySink } from '../sessions/reply-sink.js';

/** How a command interacts with near filters. */
const ROLES = { none: 0, read: 1, write: 2, anyWrite: 3 } as const;

/**
 * Near filters are local copies of the key filters of stores that set `filter.near_staleness_ms`. The gateway answers a
 * single-key read itself, without the bus, if the copy shows that the key is absent. {@link NearStore} defines when a
 * copy is valid.
 */
export class NearFilters {
  private readonly stores = new Map<number, NearStore>();
  private readonly memory = new NearMemory();
  /** By command id. */
  private readonly roles: Uint8Array;
  private readonly keys = new KeyIndexes();
  private hasher = new KeyHasher(0);
  private hashSeed: number | undefined;
  private routing: RoutingTable | undefined;
  private lastStepMs = 0;
  private cursor = 0;
  /** The hits of each store that have already been logged at TRACE. */
  private readonly tracedHits = new Map<number, number>();

  constructor(private readonly parts: GatewayBase & { readonly router: OperationRouter }) {
    this.roles = new Uint8Array(parts.commands.maxId + 1);
    for (const command of parts.commands.all())
      if (command.route !== 'gateway') this.roles[command.id] = roleOf(command);
  }

  /** Whether there is any store that permits copies. */
  get isActive(): boolean {
    return this.stores.size > 0;
  }

  /** Whether the store permits copies. */
  covers(storeId: number): boolean {
    return this.stores.has(storeId);
  }

  figuresOf(storeId: number): NearFilterFigures {
    return this.stores.get(storeId)?.figures ?? NO_NEAR_FILTER;
  }

  /** Returns the figures of each store that permits copies, by store name. */
  all(): readonly (readonly [store: string, figures: NearFilterFigures])[] {
    const stores = this.routing?.table.stores ?? [];
    return stores.flatMap(({ id, name }) => {
      const store = this.stores.get(id);
      return store === undefined ? [] : [[name, store.figures] as const];
    });
  }

  resetCounters(): void {
    for (const store of this.stores.values()) store.resetCounters();
    this.tracedHits.clear();
  }

  /** Applies the store definitions. Frees the copies of stores that were dropped or no longer permit them. */
  onTable(routing: RoutingTable): void {
    const { hashSeed, stores } = routing.table;
    const isOther = hashSeed !== this.hashSeed || routing.partitionCount !== this.routing?.partitionCount;
    if (isOther) this.hasher = new KeyHasher(hashSeed);
    this.hashSeed = hashSeed;
    for (const [id, store] of this.stores) if (routing.switchesOf(id) !== this.routing?.switchesOf(id)) store.noteAll();
    this.routing = routing;
    const permitted = new Map(stores.filter(permitsCopies).map((store) => [store.id, store]));
    for (const [id, store] of this.stores) {
      if (!isOther && permitted.has(id)) continue;
      store.close();
      this.stores.delete(id);
      this.tracedHits.delete(id);
    }
    for (const [id, { filter }] of permitted) {
      const known = this.stores.get(id);
      if (known !== undefined) known.stalenessMs = filter.nearStalenessMs;
      else this.stores.set(id, new NearStore(id, routing.partitionCount, filter.nearStalenessMs, this.memory));
    }
  }

  /**
   * Returns the encoded reply to the scanner's command if a copy shows that its key is absent. Otherwise returns
   * undefined, and the caller must send the command. A write is recorded as a side effect.
   */
  intercept(session: GatewaySession, command: StorageCommand): Uint8Array | undefined {
    const store = this.stores.get(session.storeId);
    if (store === undefined || this.routing === undefined) return undefined;
    switch (this.roles[command.id]) {
      case ROLES.read:
        // A tracking client may cache the absence of a key, so the primary must see the read.
        // After WATCH, a stale answer would hide a change.
        if (session.tracking !== undefined || session.watches !== undefined || session.skipsNearFilters)
          return undefined;
        return this.absentReply(store, session, command, this.routing);
      case ROLES.write:
        this.noteKeys(store, session, command, this.routing);
        return undefined;
      case ROLES.anyWrite:
        store.noteAll();
        return undefined;
      default:
        return undefined;
    }
  }

  /**
   * Wraps the sink of a large command, which a request for a copy can overtake. Before the reply is passed on, the
   * partition's copy and any copy being fetched are marked as possibly missing a key.
   */
  noteOnReply(sink: ReplySink, storeId: number, partition: number): ReplySink {
    return {
      onReply: (position, buffer, offset, length) => {
        this.stores.get(storeId)?.noteAny(partition);
        sink.onReply(position, buffer, offset, length);
      },
    };
  }

  /** Marks the partitions' copies, and those being fetched, as possibly missing any key. */
  noteAny(storeId: number, partitions: readonly number[]): void {
    for (const partition of partitions) this.stores.get(storeId)?.noteAny(partition);
  }

  /**
   * Requests a share of the copies that are due, paced so that all are refreshed within half the permitted staleness.
   */
  step(nowMs: number): void {
    const { routing } = this;
    const elapsedMs = nowMs - this.lastStepMs;
    this.lastStepMs = nowMs;
    if (routing === undefined || this.stores.size === 0) return;
    for (const store of this.stores.values()) this.askDue(store, routing, elapsedMs, nowMs);
    if (this.parts.logger.isEnabled('TRACE', 'GATEWAY')) this.trace(routing);
  }

  private askDue(store: NearStore, routing: RoutingTable, elapsedMs: number, nowMs: number): void {
    const { partitionCount } = routing;
    const { cursor } = this;
    let quota = Math.ceil((partitionCount * elapsedMs * 2) / store.stalenessMs);
    for (let i = 0; i < partitionCount && quota > 0; i++) {
      const partition = (cursor + i) % partitionCount;
      if (routing.servingOf[partition] === NO_NODE || !store.isDue(partition, nowMs)) continue;
      if (!this.memory.mayFetch || this.parts.router.isSaturated || !this.parts.router.hasCapacity(1)) return;
      quota--;
      this.cursor = (partition + 1) % partitionCount;
      this.ask(store, partition, routing.epochOf[partition], nowMs);
    }
  }

  /** The request is an ordinary operation, so it is ordered after every earlier write except large ones. */
  private ask(store: NearStore, partition: number, epoch: number, nowMs: number): void {
    this.parts.router.prepare(hcFiltercopy.id, 0, store.storeId, 0, undefined);
    this.parts.router.setCommand(encodeCommand(store.ask(partition, epoch, nowMs)));
    this.parts.router.send(store, partition, partition, nowMs);
  }

  private absentReply(
    store: NearStore,
    { database, protocol, levelFlags }: GatewaySession,
    command: StorageCommand,
    routing: RoutingTable,
  ): Uint8Array | undefined {
    if (consistencyOf(levelFlags) > CONSISTENCY.one) return undefined;
    const { scanner } = this.parts;
    const key = command.keys.first;
    const length = scanner.lengths[key];
    const isOneKey = command.keys.isSingleKey || scanner.count === key + 1;
    if (!isOneKey || length > BOUNDS.maxKeyBytes || command.absentReply === undefined) return undefined;
    const partition = routing.partitionOf(store.storeId, scanner.buffer, scanner.offsets[key], length);
    const hash = this.hasher.hash(database, scanner.buffer, scanner.offsets[key], length);
    if (!store.isAbsent(partition, routing.epochOf[partition], hash, this.hasher.low)) return undefined;
    // This reads the clock instead of the turn's time, because the process may have been paused since the turn began.
    if (!store.isFresh(partition, this.parts.clock.monotonicMs()) || routing.servingOf[partition] === NO_NODE)
      return undefined;
    store.hits++;
    return absentReplyBytes(command.absentReply, protocol);
  }

  private noteKeys(
    store: NearStore,
    { database }: GatewaySession,
    command: StorageCommand,
    routing: RoutingTable,
  ): void {
    const { scanner } = this.parts;
    const count = this.keys.find(command, scanner);
    const isElsewhere = command.crossesDatabases === true;
    for (let i = 0; i < count; i++) {
      const key = this.keys.at(i);
      const partition = routing.partitionOf(store.storeId, scanner.buffer, scanner.offsets[key], scanner.lengths[key]);
      if (isElsewhere) store.noteAny(partition);
      else {
        const hash = this.hasher.hash(database, scanner.buffer, scanner.offsets[key], scanner.lengths[key]);
        store.note(partition, hash, this.hasher.low);
      }
    }
  }

  private trace({ table }: RoutingTable): void {
    for (const { id, name } of table.stores) {
      const store = this.stores.get(id);
      const hits = (store?.hits ?? 0) - (this.tracedHits.get(id) ?? 0);
      if (store === undefined || hits === 0) continue;
      this.tracedHits.set(id, store.hits);
      const details = { store: name, hits, copies: store.copyCount };
      this.parts.logger.log('TRACE', 'GATEWAY', `copies of the filter of store '${name}' answered`, { details });
    }
  }
}

/** A reply from a copy may be stale, which QUORUM and ALL do not permit. */
function permitsCopies({ filter, consistency }: StoreDefinition): boolean {
  return filter.enabled && filter.nearStalenessMs > 0 && consistency === 'one';
}

/** A command that is not read-only counts as a write. If it names no keys, it may write any key. */
function roleOf(command: StorageCommand): number {
  if (command.absentReply !== undefined) return ROLES.read;
  if (command.flags.includes('readonly') || command.readsSlot !== undefined) return ROLES.none;
  // A cursor that is declared as a key, so that the command can wait, is not a real key.
  return hasKeys(command) && command.route !== 'cursor' ? ROLES.write : ROLES.anyWrite;
}
