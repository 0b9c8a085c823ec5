/** The flags in the group byte of a record's header. A record has the lowest format that can express its flags. */

/** The bit of each flag, and the first format that has it. */
export const RECORD_FLAGS = {
  /** See awaited-records.ts. Most kinds have this flag in their detail instead. */
  awaited: { bit: 0x80, format: 3 },
  /** See joined-records.ts for these three. */
  joinedToNext: { bit: 0x40, format: 4 },
  transaction: { bit: 0x20, format: 4 },
  lastChange: { bit: 0x10, format: 4 },
} as const;
type RecordFlag = (typeof RECORD_FLAGS)[keyof typeof RECORD_FLAGS];

const FORMAT_AT = 4;
const GROUP_AT = 7;

/** The bits of the group byte that hold the replication factor, by format. */
export const GROUP_BITS: readonly number[] = [0xff, 0xff, 0xff, 0x7f, 0x0f, 0x0f, 0x0f];

export function setFlag(buffer: Uint8Array, recordOffset: number, { bit, format }: RecordFlag): void {
  if (buffer[recordOffset + FORMAT_AT] < format) buffer[recordOffset + FORMAT_AT] = format;
  buffer[recordOffset + GROUP_AT] |= bit;
}

export function hasFlag(
  record: { readonly buffer: Uint8Array; readonly recordOffset: number; readonly format: number },
  { bit, format }: RecordFlag,
): boolean {
  return record.format >= format && (record.buffer[record.recordOffset + GROUP_AT] & bit) !== 0;
}
