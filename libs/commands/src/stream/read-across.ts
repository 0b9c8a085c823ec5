/** XREAD and XREADGROUP on streams in several partitions: one read per stream, whose replies are joined. */
import { ReplyReader, ReplyWriter } from '#libs/protocol/resp';
import { argumentText } from '../arguments/request.js';
import {
  errorReply,
  isErrorReply,
  isNilReply,
  type SpanningRequest,
  type Steps,
} from '../cross-partition/cross-partition-form.js';
import { replyStreamsHeader } from './read-replies.js';
import { parseReadRequest, requestsPerStream } from './read-request.js';
import { parseId } from './stream-id.js';

export function* readAcross(spanning: SpanningRequest): Steps {
  const read = parseReadRequest(spanning.request, 'xread');
  if (typeof read === 'string') return errorReply(read);
  const replies = yield requestsPerStream(spanning.request, read).map((words, nth) =>
    spanning.step(read.firstKey + nth, words),
  );
  return replies.find(isErrorReply) ?? join(replies, spanning.context.isResp3);
}

/** Checks every key, group and id first. If one is invalid, only its stream is read, which gives the error. */
export function* readGroupAcross(spanning: SpanningRequest): Steps {
  const { request, words, keys } = spanning;
  const read = parseReadRequest(request, 'xreadgroup');
  if (typeof read === 'string') return errorReply(read);
  const reads = requestsPerStream(request, read).map((each, nth) => spanning.step(keys[nth], each));
  const checks = yield keys.map((index) =>
    spanning.silentStep(index, ['xpending', words[index], words[read.groupIndex], '-', '+', '1']),
  );
  const invalid = keys.findIndex((index, nth) => {
    const id = argumentText(request, index + read.streams);
    return isErrorReply(checks[nth]) || (id !== '>' && parseId(id) === undefined);
  });
  const replies = yield invalid < 0 ? reads : [reads[invalid]];
  // Deliveries that were recorded must reach the client, even if a stream refused its own.
  const served = replies.filter((reply) => !isErrorReply(reply) && !isNilReply(reply));
  return (served.length === 0 ? replies.find(isErrorReply) : undefined) ?? join(served, spanning.context.isResp3);
}

function join(replies: readonly Uint8Array[], isResp3: boolean): Uint8Array {
  const found = replies.filter((reply) => !isNilReply(reply));
  const reader = new ReplyReader();
  const whole = new ReplyWriter();
  whole.version = isResp3 ? 3 : 2;
  replyStreamsHeader(whole, found.length);
  for (const reply of found) {
    reader.open(reply, 0, reply.length);
    whole.bytes(reply.subarray(reader.contentOffset));
  }
  return whole.written();
}
