import { type CommandRow, KeyIndexes, type Request } from '#libs/commands';
import type { RoutingTable } from '#libs/control/cluster';
import { BOUNDS, SLOT_COUNT } from '#libs/foundation/kernel';

const LENGTH_FACTOR = 1_237;

/** The keys of one request at a time, with their slots and partitions. */
export class RequestKeys {
  /** The table that gave the slots. */
  routing!: RoutingTable;
  count = 0;
  /** Each is shifted by its key's length and ending, so that keys with one hash tag mostly differ. */
  slots = new Uint16Array(64);
  partitions = new Uint16Array(64);
  /** Whether the keys are in several partitions. */
  spans = false;
  hasLongKey = false;
  private readonly indexes = new KeyIndexes();

  /** The request must have a valid arity. */
  find(routing: RoutingTable, storeId: number, command: CommandRow, request: Request): this {
    const { indexes } = this;
    const { buffer, offsets, lengths } = request;
    const count = indexes.find(command, request);
    if (count > this.slots.length) [this.slots, this.partitions] = [new Uint16Array(count), new Uint16Array(count)];
    this.spans = this.hasLongKey = false;
    for (let i = 0; i < count; i++) {
      const offset = offsets[indexes.at(i)];
      const length = Math.min(lengths[indexes.at(i)], BOUNDS.maxKeyBytes + 1);
      if (length > BOUNDS.maxKeyBytes) this.hasLongKey = true;
      const slot = routing.slotOf(storeId, buffer, offset, length);
      const ending = length < 2 ? 0 : (buffer[offset + length - 2] << 7) ^ buffer[offset + length - 1];
      this.slots[i] = (slot + ending + length * LENGTH_FACTOR) & (SLOT_COUNT - 1);
      this.partitions[i] = slot >>> routing.partitionShift;
      if (this.partitions[i] !== this.partitions[0]) this.spans = true;
    }
    if (this.routing !== routing) this.routing = routing;
    this.count = count;
    return this;
  }
}
