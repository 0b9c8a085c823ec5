/**
 * Holds the commands that a change of prefixes affects, in their connections' input. They are planned once it has ended. The
 * storage nodes would refuse them, so this only saves clients an error.
 */
import { arityMatches, type Command, exec, isScriptCall, KeyIndexes, type Request, usesAllKeys } from '#libs/commands';
import { type RoutingTable, slotPrefixesOf } from '#libs/control/cluster';
import { slotOfKey, type SlotPrefixes } from '#libs/foundation/kernel';
import type { GatewayBase } from '../context/gateway-base.js';
import type { OperationRouter } from '../routing/operation-router.js';
import type { GatewaySchedule } from '../schedule/gateway-schedule.js';
import type { GatewaySession } from '../sessions/gateway-session.js';

/** Commands are held for this long, or for `limits.max_pause_ms` if that is longer. */
const MIN_HOLD_MS = 15_000;

export interface RelocationGateParts extends GatewayBase {
  readonly router: OperationRouter;
  readonly schedule: GatewaySchedule;
  readonly connections: {
    unblock(session: GatewaySession): void;
    sessions(): Iterable<GatewaySession>;
  };
}

interface Hold {
  readonly id: number;
  readonly storeId: number;
  readonly prefixes: SlotPrefixes | undefined;
  readonly beganAtMs: number;
  readonly endsAtMs: number;
  /** Returns whether the operations that were planned before the relocation have ended. */
  readonly hasSettled: () => boolean;
}

export class RelocationGate {
  /** This is all that a command tests without a relocation. */
  isActive = false;
  private current: Hold | undefined;
  private routing: RoutingTable | undefined;
  private readonly held = new Set<GatewaySession>();
  private readonly keys = new KeyIndexes();

  constructor(private readonly parts: RelocationGateParts) {}

  onTable(routing: RoutingTable): void {
    const { router, connections } = this.parts;
    const before = this.routing ?? routing;
    this.routing = routing;
    const store = routing.table.stores.find(({ placement }) => placement?.pending !== undefined);
    const pending = store?.placement?.pending;
    // Order is kept by partition, so a command for a key's new home must not pass one for its old home.
    for (const { id } of routing.table.stores.filter(
      (each) => before.switchesOf(each.id) !== routing.switchesOf(each.id),
    ))
      for (const session of connections.sessions()) if (session.storeId === id) session.schedule.holdLaterCommands();
    if (pending?.id === this.current?.id) return;
    this.release();
    this.isActive = pending !== undefined;
    this.current = store &&
      pending && {
        id: pending.id,
        storeId: store.id,
        prefixes: slotPrefixesOf({ ...store, together: pending.together }),
        beganAtMs: router.clock.monotonicMs(),
        endsAtMs: router.clock.monotonicMs() + Math.max(MIN_HOLD_MS, router.failover.maxPauseMs()),
        hasSettled: this.parts.schedule.watchPlanned(),
      };
  }

  /** If this returns true, the gate keeps the session until it releases it. */
  holds(session: GatewaySession, command: Command, request: Request): boolean {
    if (session.storeId !== this.current?.storeId || !session.authenticated) return false;
    if (!(command === exec ? this.hasAffected(session) : this.isAffected(command, request))) return false;
    this.held.add(session);
    return true;
  }

  /** Whether this gateway knows of the relocation, and has no earlier operation left. */
  isSettled(id: number): boolean {
    return this.current?.id === id && this.current.hasSettled();
  }

  /** How long this gateway has known of the pending relocation. */
  get ageMs(): number {
    return this.current === undefined ? 0 : Math.round(this.parts.router.clock.monotonicMs() - this.current.beganAtMs);
  }

  sweep(nowMs: number): void {
    if (this.isActive && nowMs >= (this.current?.endsAtMs ?? 0)) this.release();
  }

  abandon(id: number): void {
    if (id === this.current?.id) this.release();
  }

  /** Holds nothing more for the current relocation. */
  release(): void {
    this.isActive = false;
    if (this.held.size === 0) return;
    for (const session of this.held) this.parts.connections.unblock(session);
    this.held.clear();
    this.parts.turn.open();
  }

  private hasAffected({ transaction, watches }: GatewaySession): boolean {
    return transaction !== undefined && (watches !== undefined || transaction.some(this.isAffected));
  }

  private readonly isAffected = (command: Command, request: Request): boolean => {
    if (!arityMatches(command, request.count)) return false;
    if (command.route === 'all' || command.route === 'cursor') return usesAllKeys(command);
    // In a cluster, a script that meets a moving key waits for it across partitions.
    if (isScriptCall(command) && this.parts.router.options.mode === 'standalone') return true;
    const [routing, { storeId, prefixes }] = [this.routing as RoutingTable, this.current as Hold];
    const { buffer, offsets, lengths } = request;
    for (let i = this.keys.find(command, request) - 1; i >= 0; i--) {
      const key = this.keys.at(i);
      const next = slotOfKey(buffer, offsets[key], lengths[key], prefixes) >>> routing.partitionShift;
      if (next !== routing.partitionOf(storeId, buffer, offsets[key], lengths[key])) return true;
    }
    return false;
  };
}
