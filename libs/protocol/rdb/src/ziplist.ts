/**
 * Reads ziplists, the compact encoding up to Redis 6. The header has the total length, the offset of the last item and
 * the count. Each item has the length of the previous item, an encoding byte and its data.
 */
import { ByteCursor } from './byte-cursor.js';
import { check } from './format.js';
import { END_MARK, type Item, type Items, UNKNOWN_COUNT } from './items.js';

const LONG_PREVIOUS_LENGTH = 0xfe;
const INTEGER_BYTES: ReadonlyMap<number, number> = new Map([
  [0xfe, 1],
  [0xc0, 2],
  [0xf0, 3],
  [0xd0, 4],
  [0xe0, 8],
]);
/** These encoding bytes stand for the integers 0 to 12. */
const FIRST_IMMEDIATE = 0xf1;
const LAST_IMMEDIATE = 0xfd;

export class ZiplistItems implements Items {
  private readonly input: ByteCursor;
  private readonly declaredLastAt: number;
  private readonly declaredCount: number;
  private count = 0;
  private lastAt: number;

  constructor(bytes: Uint8Array) {
    this.input = new ByteCursor(bytes);
    check(this.input.u32() === bytes.length, 'a ziplist has another length than it declares');
    this.declaredLastAt = this.input.u32();
    this.declaredCount = this.input.u16();
    this.lastAt = this.input.at;
  }

  hasNext(): boolean {
    const { input, declaredCount } = this;
    if (input.buffer[input.at] !== END_MARK) return true;
    check(input.remaining === 1 && this.lastAt === this.declaredLastAt, 'a ziplist ends in the wrong place');
    check(declaredCount === this.count || declaredCount === UNKNOWN_COUNT, 'a ziplist has a wrong count');
    return false;
  }

  next(): Item {
    const { input } = this;
    const start = input.at;
    const first = input.u8();
    check(first !== END_MARK, 'an item is missing');
    const previousLength = first === LONG_PREVIOUS_LENGTH ? input.u32() : first;
    check(previousLength === start - this.lastAt, 'a ziplist item has a wrong link to the previous one');
    this.lastAt = start;
    this.count++;
    return readItem(input);
  }
}

function readItem(input: ByteCursor): Item {
  const encoding = input.u8();
  if (encoding < 0x40) return input.bytes(encoding);
  if (encoding < 0x80) return input.bytes(((encoding & 0x3f) << 8) | input.u8());
  if (encoding === 0x80) return input.bytes(input.u32BigEndian());
  if (encoding >= FIRST_IMMEDIATE && encoding <= LAST_IMMEDIATE) return encoding - FIRST_IMMEDIATE;
  const bytes = INTEGER_BYTES.get(encoding);
  check(bytes !== undefined, 'a ziplist item has an unknown encoding');
  return input.signed(bytes);
}
