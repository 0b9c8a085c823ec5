import { ToolError } from '#libs/tools/client';

const MIB = 1024 * 1024;
/** S3 takes 10,000 parts of 5 MiB to 5 GiB. A part is held in one buffer, which Node 20 limits to 4 GiB. */
const MAX_PARTS = 10_000;
const PART_BYTES = { min: 8 * MIB, withoutEstimate: 64 * MIB, max: 2_048 * MIB } as const;
/** The object may be this many times larger than the estimate. */
const MARGIN = 4;

/** Returns one size for all parts of an object, because Cloudflare R2 refuses parts of different sizes. */
export function partBytesFor(estimatedBytes: number | undefined): number {
  if (estimatedBytes === undefined) return PART_BYTES.withoutEstimate;
  const bytes = Math.ceil((MARGIN * estimatedBytes) / MAX_PARTS / MIB) * MIB;
  return Math.min(PART_BYTES.max, Math.max(PART_BYTES.min, bytes));
}

/** Regroups chunks into the parts of an upload. Only the last one can be short. */
export async function* partsOf(chunks: AsyncIterable<Uint8Array>, partBytes: number): AsyncGenerator<Buffer> {
  let [count, length] = [1, 0];
  let part = Buffer.allocUnsafe(partBytes);
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      if (length === part.length) {
        if (++count > MAX_PARTS)
          throw new ToolError(
            `the backup exceeds ${MAX_PARTS} parts of ${partBytes} bytes; +hstats lets it choose larger ones`,
          );
        yield part;
        [part, length] = [Buffer.allocUnsafe(partBytes), 0];
      }
      const taken = chunk.subarray(at, at + part.length - length);
      part.set(taken, length);
      at += taken.length;
      length += taken.length;
    }
  }
  yield part.subarray(0, length);
}
