/** The costs of entries, for policies that divide the store by size. */
import { UNIT_BYTES } from '../memory/arena.js';
import { isOutside, outsideUnits, STUB_BYTES, storedLength } from '../records/stored-record.js';
import type { PolicySettings } from './eviction-policy.js';
import type { PolicyContext } from './policy-context.js';

export class EntryCosts {
  constructor(
    private readonly context: PolicyContext,
    private readonly settings: PolicySettings,
  ) {}

  /**
   * Returns the cost of the record or stub at `at`, by default its stored size. If the address is unknown (-1), the log
   * must be positioned at the record. The call may move the log's position.
   */
  of(shard: number, address: number, bytes: Uint8Array, at: number): number {
    const { context, settings } = this;
    const { log } = context;
    if (settings.costOf !== undefined) return settings.costOf(address < 0 ? log.ref : log.refOf(shard, address));
    return recordBytes(context, bytes, at);
  }

  /** Returns the configured capacity, or the total cost of the current entries if there is none. */
  capacity(nowStored: number): number {
    return this.settings.capacity ?? nowStored;
  }
}

/** The bytes of the record at `at`, or of the stub there and its block. */
export function recordBytes(context: PolicyContext, bytes: Uint8Array, at: number): number {
  if (!isOutside(bytes[at])) return storedLength(bytes, at);
  const { bodyLength } = context.locator.parse(bytes, at);
  return outsideUnits(bytes[at], bodyLength) * UNIT_BYTES + STUB_BYTES;
}
