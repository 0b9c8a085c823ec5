/** Removes the keys that a user may not read from the replies of KEYS and SCAN. */
import type { CommandRow } from '#libs/commands';
import { ReplyReader, ReplyWriter } from '#libs/protocol/resp';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ReplySink } from '../sessions/reply-sink.js';

type Listing = NonNullable<CommandRow['listsKeys']>;
type IsVisible = (buffer: Uint8Array, offset: number, length: number) => boolean;

/** Returns `sink` itself if the session's user may read every key of the selected store. */
export function withVisibleKeys(sink: ReplySink, { permissions, store }: GatewaySession, listing: Listing): ReplySink {
  if (permissions === undefined || permissions.showsAllKeys(store)) return sink;
  const isVisible: IsVisible = (buffer, offset, length) => permissions.showsKey(store, buffer, offset, length);
  return {
    onReply(position, buffer, offset, length) {
      const reply = filtered(buffer.subarray(offset, offset + length), listing, isVisible);
      sink.onReply(position, reply, 0, reply.length);
    },
  };
}

function filtered(reply: Uint8Array, listing: Listing, isVisible: IsVisible): Uint8Array {
  const list = new ReplyReader();
  if (!list.open(reply, 0, reply.length) || list.isError) return reply;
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
  while (list.next()) {
    key.open(reply, list.elementOffset, reply.length);
    if (!isVisible(reply, key.contentOffset, key.contentLength)) continue;
    keys.raw(reply.subarray(list.elementOffset, list.elementOffset + list.elementLength));
    count++;
  }
  writer.arrayHeader(count);
  writer.raw(keys.buffer.subarray(0, keys.length));
  return writer.buffer.subarray(0, writer.length);
}
