import { type CommandRow, KeyIndexes, type Request } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { SLOT_COUNT } from '#libs/foundation/kernel';
import type { KeySlots } from '../../sessions/slot-set.js';

const LENGTH_FACTOR = 1_237;

/** The keys of one request at a time, with their slots and partitions. */
export class RequestSlots implements KeySlots {
  readonly keys = new KeyIndexes();
  routing!: RoutingTable;
  count = 0;
  slots = new Uint16Array(64);
  partitions = new Uint16Array(64);

  /** Whether the keys are in several partitions. */
  get spans(): boolean {
    const { partitions, count } = this;
    for (let i = 1; i < count; i++) if (partitions[i] !== partitions[0]) return true;
    return false;
  }

  /** The request must have a valid arity. */
  find(routing: RoutingTable, storeId: number, command: CommandRow, request: Request): this {
    const { keys } = this;
    const { buffer, offsets, lengths } = request;
    const count = keys.find(command, request);
    if (count > this.slots.length) [this.slots, this.partitions] = [new Uint16Array(count), new Uint16Array(count)];
    for (let i = 0; i < count; i++) {
      const offset = offsets[keys.at(i)];
      const length = lengths[keys.at(i)];
      const slot = routing.slotOf(storeId, buffer, offset, length);
      const ending = length < 2 ? 0 : (buffer[offset + length - 2] << 7) ^ buffer[offset + length - 1];
      this.slots[i] = (slot + ending + length * LENGTH_FACTOR) & (SLOT_COUNT - 1);
      this.partitions[i] = slot >>> routing.partitionShift;
    }
    this.routing = routing;
    this.count = count;
    return this;
  }
}
