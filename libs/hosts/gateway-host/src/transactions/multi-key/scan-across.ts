/** Runs SCAN inside a transaction. As outside one, a small keyspace is listed in one call. */
import { parseScanCursor, type SpanningRequest, type Step, type Steps } from '#libs/commands';
import { CURSOR_PREFIX_SPAN } from '#libs/foundation/kernel';
import { encodeCommand, parseInteger } from '#libs/protocol/resp';
import { readPage, ScanPages } from '../../routing/scan-pages.js';

/** A round asks the partitions that should have the missing keys, but at most this many times as many as before. */
const MAX_GROWTH = 16;

/** Without `hasPages`, the command runs only on the partition of its cursor. */
export function* scanAcross({ words, context }: SpanningRequest, partitionCount: number, hasPages: boolean): Steps {
  const { database, isResp3 } = context;
  const stepAt = (partition: number, cursor: Uint8Array | string): Step => {
    const command = encodeCommand([words[0], cursor, ...words.slice(2)]);
    return { partition, item: { kind: 'command', database, isResp3, command } };
  };
  const position = hasPages
    ? parseScanCursor(words[1], partitionCount)?.position
    : parseInteger(words[1], 0, words[1].length);
  const first = Math.floor((position ?? 0) / CURSOR_PREFIX_SPAN);
  const pages = new ScanPages(words, partitionCount);
  let steps = [stepAt(first >= 0 && first < partitionCount ? first : 0, words[1])];
  if (!hasPages) return (yield steps)[0];
  for (;;) {
    const replies = yield steps;
    for (const [nth, reply] of replies.entries()) {
      const page = readPage(reply, 0, reply.length, partitionCount);
      if (page === undefined) return reply;
      const continues = pages.wantsMoreAfter(page);
      pages.add(page);
      if (!continues || page.cursor !== (steps[nth].partition + 1) * CURSOR_PREFIX_SPAN) return pages.reply();
    }
    const next = pages.cursor / CURSOR_PREFIX_SPAN;
    const growth = Math.min(1 / pages.filled - 1, MAX_GROWTH);
    const length = Math.min(Math.ceil(growth * Math.max(1, next - first)), partitionCount - next);
    if (length <= 0) return pages.reply();
    steps = Array.from({ length }, (_, nth) => stepAt(next + nth, pages.cursorText((next + nth) * CURSOR_PREFIX_SPAN)));
  }
}
