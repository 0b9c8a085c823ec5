/** Removes the keys that a user may not read from the replies of KEYS and SCAN. */
import { type CommandRow, isListingFinal, withoutHiddenKeys } from '#libs/commands';
import type { GatewaySession } from '../../sessions/gateway-session.js';
import type { ReplySink } from '../../sessions/reply-sink.js';

type Listing = NonNullable<CommandRow['listsKeys']>;

/** Returns `sink` itself if the reply needs no change. */
export function withVisibleKeys(
  sink: ReplySink,
  { permissions, store, database }: GatewaySession,
  listing: Listing,
): ReplySink {
  if (isListingFinal(listing, permissions, store, database)) return sink;
  return {
    onReply(position, buffer, offset, length) {
      const reply = withoutHiddenKeys(buffer.subarray(offset, offset + length), listing, permissions, store, database);
      sink.onReply(position, reply, 0, reply.length);
    },
  };
}
