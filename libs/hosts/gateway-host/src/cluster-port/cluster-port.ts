/** The rules in which a storage node's cluster port differs from a gateway: redirects, and the scope of the keyspace. */
import { type Command, isScriptCall, KeyIndexes, type Request } from '#libs/commands';
import { NO_NODE, type RoutingTable, type TableNode } from '#libs/control/cluster';
import { slotOfKey } from '#libs/foundation/kernel';
import type { ReplicaReads } from '../replica-reads/replica-reads.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { PartitionSet } from '../sessions/partition-set.js';
import { PortMap } from './port-map.js';

const NO_SLOT = -1;

export class ClusterPort {
  private current: PortMap | undefined;
  private readonly keys = new KeyIndexes();

  constructor(
    private readonly storageNodeId: string,
    private readonly routing: () => RoutingTable | undefined,
  ) {}

  /** Undefined until the first cluster table arrives. */
  get map(): PortMap | undefined {
    const routing = this.routing();
    if (routing !== undefined && routing !== this.current?.routing)
      this.current = new PortMap(routing, this.storageNodeId);
    return this.current;
  }

  /**
   * Returns the MOVED error for a command that belongs on another port. Call this before the command is sent anywhere.
   * `reads` is given if a replica can answer the command.
   */
  redirectOf(
    session: GatewaySession,
    command: Command,
    request: Request,
    reads: ReplicaReads | undefined,
  ): string | undefined {
    const { map } = this;
    if (map === undefined) return undefined;
    if (command.route === 'gateway' && !isScriptCall(command))
      return command.name === 'ssubscribe' ? redirectOfSubscriber(map, session, request) : undefined;
    const { routing, self } = map;
    const count = this.keys.find(command, request);
    if (count === 0) return undefined;
    const key = this.keys.at(0);
    const slot = routing.slotOf(session.storeId, request.buffer, request.offsets[key], request.lengths[key]);
    const partition = slot >>> routing.partitionShift;
    const primary = routing.servingOf[partition];
    const port = primary === self || primary === NO_NODE ? undefined : map.ports[primary];
    // A client that has turned replies off would never see the redirect.
    if (port === undefined || session.replyMode !== 'on' || isInternal(session)) return undefined;
    for (let i = 0; i < count; i++) {
      if (clientSlotOf(routing, session.storeId, request, this.keys.at(i)) !== slot) return undefined;
    }
    if (session.isReadOnly && reads?.allowsAt(session, partition, self) === true) return undefined;
    return movedText(slot, port);
  }

  /** Returns the partitions that a command without keys covers, or undefined for all. Only Redis's own commands are limited. */
  scopeOf(session: GatewaySession, { group }: Command): PartitionSet | undefined {
    return (group === 'generic' || group === 'server' || group === 'cluster') && !isInternal(session)
      ? this.map?.advertised
      : undefined;
  }

  advertisesKey(store: string, buffer: Uint8Array, offset: number, length: number): boolean {
    const { map } = this;
    const storeId = map?.routing.table.stores.find(({ name }) => name === store)?.id;
    if (map === undefined || storeId === undefined) return false;
    return map.advertised.has(map.routing.partitionOf(storeId, buffer, offset, length));
  }
}

/** A client that subscribed here by an outdated map would later subscribe at the slot's port too, and get messages twice. */
function redirectOfSubscriber(map: PortMap, session: GatewaySession, request: Request): string | undefined {
  if (session.isReadOnly || session.replyMode !== 'on') return undefined;
  const { buffer, offsets, lengths, count } = request;
  const slot = slotOfKey(buffer, offsets[1], lengths[1]);
  if (map.advertisesSlot(slot)) return undefined;
  for (let i = 2; i < count; i++) if (slotOfKey(buffer, offsets[i], lengths[i]) !== slot) return undefined;
  const port = map.ports[map.advertiserOf(map.routing.primaryOf[slot >>> map.routing.partitionShift])];
  return port && movedText(slot, port);
}

function movedText(slot: number, { endpoints }: TableNode): string {
  return `MOVED ${slot} ${endpoints.host}:${endpoints.respPort}`;
}

/** Returns the slot that a client computes for a key, unless a TOGETHER prefix places the key in another one. */
function clientSlotOf(
  routing: RoutingTable,
  storeId: number,
  { buffer, offsets, lengths }: Request,
  key: number,
): number {
  const slot = slotOfKey(buffer, offsets[key], lengths[key]);
  return slot === routing.slotOf(storeId, buffer, offsets[key], lengths[key]) ? slot : NO_SLOT;
}

/** The steps of commands such as MIGRATE and SYNC run in sessions of their own, which use the whole keyspace. */
function isInternal({ remoteAddress }: GatewaySession): boolean {
  return remoteAddress === 'internal';
}
