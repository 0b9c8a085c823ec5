/**
 * Builds a dictionary from the pieces of a sample that contain its most frequent substrings. The idea is that of Liao et
 * al., "Effective Construction of Relative Lempel-Ziv Dictionaries" (WWW 2016): the sample is divided into equal ranges,
 * each gives its best piece, and a substring that has been taken counts no more.
 */
const PIECE_BYTES = 256;
const SUBSTRING_BYTES = 8;
const HASH_BITS = 18;
export const MAX_SAMPLE_BYTES = 256 * 1024;

/** Working memory, which is kept from the first call on. As garbage, it would add tens of MiB to a node that is being filled. */
let tables: { readonly hashes: Int32Array; readonly counts: Uint32Array; readonly inPiece: Uint16Array } | undefined;

/** The result has at most `maxBytes`, which must be well below the sample's length. It begins with 0, as the codec requires. */
export function buildDictionary(sample: Uint8Array, maxBytes: number): Uint8Array {
  const view = new DataView(sample.buffer, sample.byteOffset, sample.length);
  tables ??= {
    hashes: new Int32Array(MAX_SAMPLE_BYTES),
    counts: new Uint32Array(1 << HASH_BITS),
    inPiece: new Uint16Array(1 << HASH_BITS),
  };
  const hashes = tables.hashes.subarray(0, sample.length - SUBSTRING_BYTES);
  const counts = tables.counts.fill(0);
  for (let at = 0; at < hashes.length; at++) {
    const mixed = Math.imul(view.getInt32(at, true), 0x9e3779b1) + view.getInt32(at + 4, true);
    counts[(hashes[at] = Math.imul(mixed, 0x85ebca6b) >>> (32 - HASH_BITS))]++;
  }
  const pieces = Math.floor(maxBytes / PIECE_BYTES);
  const rangeBytes = Math.floor(hashes.length / pieces);
  const dictionary = new Uint8Array(pieces * PIECE_BYTES);
  for (let piece = 0; piece < pieces; piece++) {
    const start = piece * rangeBytes;
    const best = start + bestOffset(hashes.subarray(start, start + rangeBytes), counts, tables.inPiece);
    for (let at = best; at < best + PIECE_BYTES; at++) counts[hashes[at]] = 0;
    // The first pieces have the most frequent substrings, and the end of a dictionary is the cheapest to refer to.
    dictionary.set(sample.subarray(best, best + PIECE_BYTES), (pieces - 1 - piece) * PIECE_BYTES);
  }
  dictionary[0] = 0;
  return dictionary;
}

/** Returns the offset of the piece whose distinct substrings are the most frequent. `inPiece` is all zeros before and after. */
function bestOffset(hashes: Int32Array, counts: Uint32Array, inPiece: Uint16Array): number {
  let best = 0;
  let bestScore = 0;
  for (let end = 0, score = 0; end < hashes.length + PIECE_BYTES; end++) {
    const left = end - PIECE_BYTES;
    if (left >= 0 && --inPiece[hashes[left]] === 0) score -= counts[hashes[left]];
    if (end >= hashes.length) continue;
    if (inPiece[hashes[end]]++ === 0) score += counts[hashes[end]];
    if (score <= bestScore) continue;
    bestScore = score;
    best = Math.max(0, left + 1);
  }
  return best;
}
