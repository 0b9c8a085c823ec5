/** The reply of XREAD and XREADGROUP: a map from keys to entries in RESP3, an array of pairs in RESP2, or nil. */
import type { ReplyWriter } from '#libs/protocol/resp';
import type { StorageContext } from '../context/storage-context.js';

/** Begins the part for one stream. Its entries must follow. */
export function replyStreamKey({ request, reply }: StorageContext, keyIndex: number): void {
  if (reply.version !== 3) reply.arrayHeader(2);
  reply.bulk(request.buffer, request.offsets[keyIndex], request.lengths[keyIndex]);
}

export function replyStreamsHeader(reply: ReplyWriter, streams: number): void {
  if (streams === 0) reply.nullArray();
  else if (reply.version === 3) reply.mapHeader(streams);
  else reply.arrayHeader(streams);
}
