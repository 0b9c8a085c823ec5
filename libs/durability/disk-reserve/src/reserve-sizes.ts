const MIB = 1024 * 1024;
const MAX_RESERVE_BYTES = 128 * MIB;
const MAX_BALLAST_BYTES = 8 * MIB;

export interface ReserveSizes {
  /** With less free space than this, the disk is full. */
  readonly reserveBytes: number;
  /** A full disk needs this much free space to accept writes again. The gap prevents flapping. */
  readonly resumeBytes: number;
  readonly ballastBytes: number;
  /** The allowance for partly used blocks, file system metadata and concurrent writes. */
  readonly slackBytes: number;
}

export function reserveSizesOf(capacityBytes: number): ReserveSizes {
  const reserveBytes = Math.min(Math.floor(capacityBytes / 16), MAX_RESERVE_BYTES);
  const leastBallastBytes = Math.min(MIB, reserveBytes);
  const ballastBytes = Math.min(Math.max(Math.floor(capacityBytes / 64), leastBallastBytes), MAX_BALLAST_BYTES);
  return { reserveBytes, resumeBytes: 1.25 * reserveBytes, ballastBytes, slackBytes: Math.ceil(ballastBytes / 64) };
}
