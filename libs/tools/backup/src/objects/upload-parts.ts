const MIB = 1024 * 1024;
const FIRST_PART_BYTES = 8 * MIB;
const PARTS_PER_SIZE = 1_000;

/**
 * S3 takes 10,000 parts of 5 MiB to 5 GiB. The total is not known beforehand, so the size doubles after each thousand parts.
 * That reaches 5 TiB. Numbers start at 1.
 */
export function partBytes(partNumber: number): number {
  return FIRST_PART_BYTES * 2 ** Math.floor((partNumber - 1) / PARTS_PER_SIZE);
}

/** Regroups chunks into the parts of an upload. Only the last one can be short. */
export async function* partsOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let [partNumber, length] = [1, 0];
  let part = Buffer.allocUnsafe(partBytes(partNumber));
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      if (length === part.length) {
        yield part;
        [part, length] = [Buffer.allocUnsafe(partBytes(++partNumber)), 0];
      }
      const taken = chunk.subarray(at, at + part.length - length);
      part.set(taken, length);
      at += taken.length;
      length += taken.length;
    }
  }
  yield part.subarray(0, length);
}
