import type { RoutingTable } from '#libs/control/cluster';
import { PartitionSet } from './partition-set.js';

/**
 * The slots of a connection's reads that may have to be repeated under locks. Its later commands on these slots wait. They
 * are forgotten together, when all such reads have ended.
 */
export class CheckedSlots {
  /** The table that gave the slots. Undefined if there are none. */
  private routing: RoutingTable | undefined = undefined;
  private readonly slots = new PartitionSet();

  get hasAny(): boolean {
    return this.routing !== undefined;
  }

  /** Another table may give a key another slot, so it has them all. */
  has(routing: RoutingTable, slot: number): boolean {
    return this.hasAny && (routing !== this.routing || this.slots.has(slot));
  }

  /** Returns whether one of the slots was here before. */
  add(routing: RoutingTable, slots: Uint16Array, count: number): boolean {
    let hadOne = false;
    for (let i = 0; i < count && !hadOne; i++) hadOne = this.has(routing, slots[i]);
    for (let i = 0; i < count; i++) this.slots.add(slots[i]);
    this.routing ??= routing;
    return hadOne;
  }

  clear(): void {
    this.routing = undefined;
    this.slots.clear();
  }
}
