/**
 * Finds a longest common subsequence with the bit-parallel algorithm of Crochemore, Iliopoulos, Pinzon and Reid. The
 * table has one bit per cell instead of a length, and 32 cells are computed at once.
 */

/** Adjacent bytes that the subsequence takes from both strings. */
export interface Match {
  readonly startA: number;
  readonly startB: number;
  readonly length: number;
}

/** Returns the matches from the last to the first. Among equally long subsequences it picks the one that Redis picks. */
export function commonSubsequence(a: Uint8Array, b: Uint8Array): Match[] {
  const width = Math.ceil(b.length / 32);
  const table = buildTable(a, b, width);
  const matches: Match[] = [];
  let i = a.length;
  let j = b.length;
  while (i > 0 && j > 0) {
    let length = 0;
    for (; i > 0 && j > 0 && a[i - 1] === b[j - 1]; i--, j--) length++;
    if (length > 0) matches.push({ startA: i, startB: j, length });
    else if ((table[i * width + ((j - 1) >>> 5)] >>> ((j - 1) & 31)) & 1) j--;
    else i--;
  }
  return matches;
}

/** Bit j of row i is 0 if byte j of `b` lengthens the subsequence that `b` shares with the first i bytes of `a`. */
function buildTable(a: Uint8Array, b: Uint8Array, width: number): Int32Array {
  const positions = positionsOfBytes(a, b, width);
  const table = new Int32Array((a.length + 1) * width).fill(-1, 0, width);
  for (let i = 0, at = 0; i < a.length; i++) {
    const equal = positions[a[i]]!;
    for (let column = 0, carry = 0; column < width; column++, at++) {
      const above = table[at];
      const sum = (above >>> 0) + ((above & equal[column]) >>> 0) + carry;
      carry = sum > 0xffffffff ? 1 : 0;
      table[at + width] = sum | (above & ~equal[column]);
    }
  }
  return table;
}

/** For each byte value in `a`, returns the bit set of its positions in `b`. */
function positionsOfBytes(a: Uint8Array, b: Uint8Array, width: number): readonly (Int32Array | undefined)[] {
  const positions = Array.from<Int32Array | undefined>({ length: 256 });
  for (let i = 0; i < a.length; i++) positions[a[i]] ??= new Int32Array(width);
  for (let j = 0; j < b.length; j++) {
    const bits = positions[b[j]];
    if (bits !== undefined) bits[j >>> 5] |= 1 << (j & 31);
  }
  return positions;
}
