/** Joins the pages that storage nodes return for one SCAN. */
import { DEFAULT_SCAN_COUNT, parseScanCursor, scanCursorText } from '#libs/commands';
import { CURSOR_PREFIX_SPAN, equalsIgnoreCase } from '#libs/foundation/kernel';
import { parseInteger, ReplyReader, ReplyWriter } from '#libs/protocol/resp';

/** The walk ends once it holds this many bytes of keys, whatever COUNT is. */
const MAX_COLLECTED_BYTES = 64 * 1024;

/** One node's reply to SCAN. */
export interface Page {
  /** The next position. 0 ends the scan, or with a tag begins it again. */
  readonly cursor: number;
  readonly tag: number;
  readonly count: number;
  /** The `count` elements in RESP: the keys, and with WITHTYPE their types. */
  readonly keys: Uint8Array;
}

export class ScanPages {
  /** The cursor of the last page. */
  cursor = 0;
  tag = 0;
  private count = 0;
  private keys: ReplyWriter | undefined;

  constructor(
    private readonly words: readonly Uint8Array[],
    private readonly partitionCount: number,
  ) {}

  /** Returns the cursor for a position, under the placement of the last page. */
  cursorText(position = this.cursor): string {
    return scanCursorText({ tag: this.tag, position }, this.partitionCount);
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /** The COUNT of the request. */
  get wantedKeys(): number {
    return optionsOf(this.words).count;
  }

  /** The share of those keys that the pages have. */
  get filled(): number {
    const { count, elementsPerKey } = optionsOf(this.words);
    return this.count / elementsPerKey / count;
  }

  /** Whether the reply needs another page after this one, which has not been added yet. */
  wantsMoreAfter({ cursor, count, keys }: Page): boolean {
    if (cursor <= 0) return false;
    if (this.count + count === 0) return true;
    // A cursor inside a partition means that the node has examined COUNT entries.
    if (cursor % CURSOR_PREFIX_SPAN !== 0) return false;
    const { count: wanted, elementsPerKey } = optionsOf(this.words);
    const bytes = (this.keys?.length ?? 0) + keys.length;
    return this.count + count < wanted * elementsPerKey && bytes < MAX_COLLECTED_BYTES;
  }

  add({ cursor, tag, count, keys }: Page): void {
    this.tag = tag;
    this.cursor = cursor;
    this.count += count;
    if (count > 0) (this.keys ??= new ReplyWriter()).bytes(keys);
  }

  reply(): Uint8Array {
    const { keys } = this;
    const reply = new ReplyWriter();
    reply.arrayHeader(2);
    reply.bulkText(this.cursorText());
    reply.arrayHeader(this.count);
    if (keys !== undefined) reply.bytes(keys.buffer, 0, keys.length);
    return reply.written();
  }
}

/** Returns undefined for an error, and for anything else that is not a cursor with an array. */
export function readPage(buffer: Uint8Array, offset: number, end: number, partitionCount: number): Page | undefined {
  const reply = new ReplyReader();
  const element = new ReplyReader();
  const openNext = (): boolean => {
    reply.next();
    return element.open(buffer, reply.elementOffset, reply.elementOffset + reply.elementLength);
  };
  if (!reply.open(buffer, offset, end) || reply.count !== 2 || !openNext()) return undefined;
  const cursor = parseScanCursor(
    buffer.subarray(element.contentOffset, element.contentOffset + element.contentLength),
    partitionCount,
  );
  if (cursor === undefined || !openNext()) return undefined;
  const { count, contentOffset } = element;
  return {
    cursor: cursor.position,
    tag: cursor.tag,
    count,
    keys: buffer.subarray(count === 0 ? end : contentOffset, end),
  };
}

/** The last COUNT applies. A storage node has already validated the options. */
function optionsOf(words: readonly Uint8Array[]): { count: number; elementsPerKey: number } {
  const is = (i: number, option: string): boolean => equalsIgnoreCase(words[i], 0, words[i].length, option);
  let count = DEFAULT_SCAN_COUNT;
  let elementsPerKey = 1;
  for (let i = 2; i < words.length; i += is(i, 'withtype') ? 1 : 2) {
    if (is(i, 'withtype')) elementsPerKey = 2;
    else if (is(i, 'count')) count = parseInteger(words[i + 1], 0, words[i + 1].length) ?? Infinity;
  }
  return { count, elementsPerKey };
}
