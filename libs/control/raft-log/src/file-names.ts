/**
 * The names of one member's files, which share a folder. Numbers have leading zeros, so that names sort in numeric
 * order.
 */
const DIGITS = 16;
const SEGMENT = /^log-(\d{16})\.seg$/;
const SNAPSHOT = /^snapshot-(\d{16})\.bin$/;

export const HARD_STATE_NAME = 'hard-state.bin';
/** Records a position that the log has reached: its end before a loss, or a recent commit of a group's only member. */
export const LOSS_NAME = 'loss.bin';

export function segmentName(sequence: number): string {
  return `log-${String(sequence).padStart(DIGITS, '0')}.seg`;
}

export function snapshotName(index: number): string {
  return `snapshot-${String(index).padStart(DIGITS, '0')}.bin`;
}

/** Returns the segments' sequence numbers in ascending order. */
export function segmentsIn(names: readonly string[]): readonly number[] {
  return numbersIn(names, SEGMENT);
}

export function snapshotsIn(names: readonly string[]): readonly number[] {
  return numbersIn(names, SNAPSHOT);
}

function numbersIn(names: readonly string[], pattern: RegExp): readonly number[] {
  return names.flatMap((name) => pattern.exec(name)?.[1] ?? []).map(Number);
}
