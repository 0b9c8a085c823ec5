/** The file system of a member's data folder. */
export interface DiskStats {
  readonly freeBytes: number;
  readonly capacityBytes: number;
  /** Whether only the space reserved for failovers is left. */
  readonly isFull: boolean;
  /** Whether the event log has used up its share of that space, so that the node acknowledges no records. */
  readonly isExhausted: boolean;
}

/** Sent by a storage node to the other storage nodes while its disk is full, and once when that ends. */
export interface DiskReport {
  readonly nodeId: string;
  readonly disk: DiskStats;
}

/** Returns undefined if the size of the disk is unknown. */
export function diskStatsOf(
  space: Omit<DiskStats, 'isExhausted'> | undefined,
  isExhausted = false,
): DiskStats | undefined {
  if (space === undefined || space.capacityBytes === 0) return undefined;
  const { freeBytes, capacityBytes, isFull } = space;
  return { freeBytes, capacityBytes, isFull, isExhausted };
}
