import type { Request } from '#libs/commands';
import type { ReplyWriter } from '#libs/protocol/resp';

const CRLF_BYTES = 2;

/**
 * Appends a command of the route `split` with some of its keys, each with the values that follow it. `step` is the number of
 * arguments for each key. The request must have been scanned from RESP.
 */
export function writeSubRequest(
  writer: ReplyWriter,
  request: Request,
  step: number,
  elements: readonly number[],
): void {
  const { buffer, offsets, lengths } = request;
  writer.arrayHeader(1 + elements.length * step);
  writer.bulk(buffer, offsets[0], lengths[0]);
  for (let i = 0; i < elements.length; i++) {
    const before = elements[i] * step;
    const from = offsets[before] + lengths[before];
    writer.bytes(buffer, from + CRLF_BYTES, offsets[before + step] + lengths[before + step] - from);
  }
}
