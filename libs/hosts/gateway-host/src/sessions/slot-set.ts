import type { RoutingTable } from '#libs/control/cluster';
import { PartitionSet } from './partition-set.js';
import type { RequestKeys } from './request-keys.js';

/** The slots of some commands of a connection. They are forgotten together. */
export class SlotSet {
  /** The table that gave the slots. Undefined if there are none. */
  private routing: RoutingTable | undefined = undefined;
  private readonly slots = new PartitionSet();

  get hasAny(): boolean {
    return this.routing !== undefined;
  }

  /** Another table may give a key another slot, so all of its slots count. */
  meets({ routing, slots, count }: RequestKeys): boolean {
    if (routing !== this.routing) return this.hasAny;
    for (let i = 0; i < count; i++) if (this.slots.has(slots[i])) return true;
    return false;
  }

  add({ routing, slots, count }: RequestKeys): void {
    for (let i = 0; i < count; i++) this.slots.add(slots[i]);
    this.routing ??= routing;
  }

  clear(): void {
    if (this.hasAny) this.slots.clear();
    this.routing = undefined;
  }
}
