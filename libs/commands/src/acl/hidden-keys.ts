/** Removes the keys that a user may not read from the replies of KEYS and SCAN, and finishes those that list series. */
import { ReplyReader, ReplyWriter } from '#libs/protocol/resp';
import { finishSeries } from '../series/query-parts.js';
import type { CommandRow } from '../table/command-row.js';
import type { Permissions } from './permissions.js';

const SIMPLE_STRING = 0x2b;

type Listing = NonNullable<CommandRow['listsKeys']>;

/** Whether the storage nodes' reply can go to the client as it is. */
export function isListingFinal(
  listing: Listing,
  permissions: Permissions | undefined,
  store: string,
  database: number,
): boolean {
  return listing !== 'series' && permissions?.showsAllKeys(store, database) !== false;
}

export function withoutHiddenKeys(
  reply: Uint8Array,
  listing: Listing,
  permissions: Permissions | undefined,
  store: string,
  database: number,
): Uint8Array {
  const shows = (buffer: Uint8Array, offset = 0, length = buffer.length): boolean =>
    permissions?.showsKey(store, buffer, offset, length, database) !== false;
  const list = new ReplyReader();
  if (!list.open(reply, 0, reply.length) || list.isError) return reply;
  if (listing === 'series') return finishSeries(reply, (key) => shows(key));
  const writer = new ReplyWriter();
  if (listing === 'page') {
    // The array header and the cursor stay as they are, and the second element is the list.
    list.next();
    list.next();
    writer.raw(reply.subarray(0, list.elementOffset));
    list.open(reply, list.elementOffset, reply.length);
  }
  const key = new ReplyReader();
  const keys = new ReplyWriter();
  let count = 0;
  let isShown = false;
  while (list.next()) {
    // A simple string is the type of the key before it (SCAN WITHTYPE).
    if (reply[list.elementOffset] !== SIMPLE_STRING) {
      key.open(reply, list.elementOffset, reply.length);
      isShown = shows(reply, key.contentOffset, key.contentLength);
    }
    if (!isShown) continue;
    keys.raw(reply.subarray(list.elementOffset, list.elementOffset + list.elementLength));
    count++;
  }
  writer.arrayHeader(count);
  writer.raw(keys.buffer.subarray(0, keys.length));
  return writer.buffer.subarray(0, writer.length);
}
