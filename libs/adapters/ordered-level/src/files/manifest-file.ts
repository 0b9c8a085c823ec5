/** LevelDB's MANIFEST: a log of edits to the list of tables. An edit is split into fragments at each 32 KiB of the file. */
import { DecodeError } from '#libs/foundation/kernel';
import { checksumOf, Cursor, fixed, varints } from './coding.js';
import type { KeySpan } from './table-file.js';

const PAGE_BYTES = 32 * 1024;
/** Checksum u32, length u16 and type u8. */
const HEADER_BYTES = 7;
const FRAGMENT = { whole: 1, first: 2, middle: 3, last: 4 } as const;
const TAG = {
  comparator: 1,
  log: 2,
  nextFile: 3,
  sequence: 4,
  pointer: 5,
  removed: 6,
  added: 7,
  formerLog: 9,
} as const;

export interface Table extends KeySpan {
  readonly level: number;
  readonly number: number;
  readonly bytes: number;
}

export interface Manifest {
  /** The first log whose writes are in no table. */
  readonly log: number;
  readonly lastSequence: number;
  readonly tables: readonly Table[];
}

/** Ignores an incomplete last edit, as LevelDB does. Throws DecodeError. */
export function decodeManifest(file: Buffer): Manifest {
  const tables = new Map<number, Table>();
  const numbers = new Map<number, number>();
  for (const edit of editsOf(file)) {
    while (edit.remaining > 0) {
      const tag = edit.varint();
      const value = edit.varint();
      if (tag === TAG.comparator) edit.bytes(value);
      else if (tag === TAG.pointer) edit.bytes();
      else if (tag === TAG.removed) tables.delete(edit.varint());
      else if (tag === TAG.added) {
        const number = edit.varint();
        tables.set(number, {
          level: value,
          number,
          bytes: edit.varint(),
          smallest: edit.bytes(),
          largest: edit.bytes(),
        });
      } else numbers.set(tag, value);
    }
  }
  const [log, lastSequence] = [numbers.get(TAG.log), numbers.get(TAG.sequence)];
  if (log === undefined || lastSequence === undefined) throw new DecodeError('the manifest is incomplete');
  return { log, lastSequence, tables: [...tables.values()] };
}

export function encodeManifest({ log, lastSequence, tables }: Manifest, nextFile: number): Buffer {
  const edit = Buffer.concat([
    varints(TAG.log, log, TAG.nextFile, nextFile, TAG.sequence, lastSequence),
    ...tables.flatMap(({ level, number, bytes, smallest, largest }) => [
      varints(TAG.added, level, number, bytes, smallest.length),
      smallest,
      varints(largest.length),
      largest,
    ]),
  ]);
  const parts: Buffer[] = [];
  for (let at = 0; at < edit.length; at += PAGE_BYTES - HEADER_BYTES) {
    const body = edit.subarray(at, at + PAGE_BYTES - HEADER_BYTES);
    const [ending, continued] = at === 0 ? [FRAGMENT.whole, FRAGMENT.first] : [FRAGMENT.last, FRAGMENT.middle];
    const checked = Buffer.concat([fixed(at + body.length === edit.length ? ending : continued, 1), body]);
    parts.push(fixed(checksumOf(checked), 4), fixed(body.length, 2), checked);
  }
  return Buffer.concat(parts);
}

function* editsOf(file: Buffer): Generator<Cursor> {
  const fragments: Buffer[] = [];
  for (let at = 0; at < file.length; at += PAGE_BYTES) {
    for (const page = new Cursor(file.subarray(at, at + PAGE_BYTES)); page.remaining >= HEADER_BYTES;) {
      const [checksum, length] = [page.fixed(4), page.fixed(2)];
      if (length >= page.remaining && at + PAGE_BYTES > file.length) return;
      const checked = page.bytes(1 + length);
      if (checksumOf(checked) !== checksum) throw new DecodeError('the manifest is damaged');
      fragments.push(checked.subarray(1));
      if (checked[0] === FRAGMENT.whole || checked[0] === FRAGMENT.last)
        yield new Cursor(Buffer.concat(fragments.splice(0)));
    }
  }
}
