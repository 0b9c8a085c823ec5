/** Converts a script's command or its reply for the few receivers that need them as separate arrays of bytes. */
import type { Request } from '#libs/commands';
import type { ScriptReply } from '#libs/foundation/ports';
import type { ReplyWriter } from '#libs/protocol/resp';

/** Returns the request as a RESP array, which is valid until the writer is used again. */
export function encodeRequest(out: ReplyWriter, { buffer, count, offsets, lengths }: Request): Uint8Array {
  out.reset();
  out.arrayHeader(count);
  for (let i = 0; i < count; i++) out.bulk(buffer, offsets[i], lengths[i]);
  return out.written();
}

export function wholeReply(buffer: Uint8Array): ScriptReply {
  return { buffer, offset: 0, length: buffer.length };
}

export function replyBytes({ buffer, offset, length }: ScriptReply): Uint8Array {
  return buffer.subarray(offset, offset + length);
}
