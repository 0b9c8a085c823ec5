/**
 * Tells what this node has decided itself from what its log has of others. Only the times of its own turns ascend: what it takes as a replica, or
 * catches up with, comes later and keeps the times that it had.
 */
import type { IsForeign } from '#libs/data/change-feed';
import { EventReader } from '#libs/data/events';

export class OwnRecords {
  private readonly reader = new EventReader();

  constructor(
    /** Copies of those stores that are looked at: others are decided about by whoever leads their partitions. */
    private readonly factor: number,
    private readonly isForeign: IsForeign,
  ) {}

  /** Whether the batch has any. Throws DecodeError. */
  areIn(buffer: Uint8Array, offset: number, length: number, wallMs: number, logical: number): boolean {
    const { reader, factor } = this;
    reader.open(buffer, offset, length);
    while (reader.advance()) {
      if (reader.group === factor && !this.isForeign(reader.partition, wallMs, logical)) return true;
    }
    return false;
  }
}
