/**
 * Maps an element to a register and a rank with MurmurHash64A and Redis's seed. The 64-bit arithmetic uses pairs of
 * 32-bit halves, because BigInt would allocate.
 */
import { INDEX_BITS, RANK_BITS, REGISTER_COUNT } from './format.js';

const SEED = 0xadc83b19 | 0;
const MULTIPLIER_HIGH = 0xc6a4a793 | 0;
const MULTIPLIER_LOW = 0x5bd1e995;

class Word64 {
  high = 0;
  low = 0;

  set(high: number, low: number): void {
    this.high = high;
    this.low = low;
  }

  /** Multiplies by the hash's constant, modulo 2^64. */
  multiply(): void {
    const { high, low } = this;
    // The upper half of low × MULTIPLIER_LOW. Both partial products are below 2^48, so they are exact.
    const lowerPart = Math.floor(((low & 0xffff) * MULTIPLIER_LOW) / 0x10000);
    const carry = Math.floor(((low >>> 16) * MULTIPLIER_LOW + lowerPart) / 0x10000);
    this.high = (carry + Math.imul(high, MULTIPLIER_LOW) + Math.imul(low, MULTIPLIER_HIGH)) | 0;
    this.low = Math.imul(low, MULTIPLIER_LOW);
  }

  /** x ^= x >>> 47 */
  fold(): void {
    this.low ^= this.high >>> 15;
  }

  /** Combines another word into this one, and multiplies. */
  absorb(high: number, low: number): void {
    this.set(this.high ^ high, this.low ^ low);
    this.multiply();
  }
}

const hash = new Word64();
const block = new Word64();

/** Returns `register << RANK_BITS | rank`. The rank is 1 plus the trailing zeros of the hash without its register bits. */
export function hashElement(buffer: Uint8Array, offset: number, length: number): number {
  murmur(buffer, offset, offset + length);
  const { high, low } = hash;
  const rest = low >>> INDEX_BITS;
  const zeros = rest !== 0 ? trailingZeros(rest) : 32 - INDEX_BITS + trailingZeros(high);
  return ((low & (REGISTER_COUNT - 1)) << RANK_BITS) | (zeros + 1);
}

function murmur(buffer: Uint8Array, start: number, end: number): void {
  hash.set(0, end - start);
  hash.multiply();
  hash.low ^= SEED;
  let at = start;
  for (; at + 8 <= end; at += 8) {
    block.set(readHalf(buffer, at + 4, end), readHalf(buffer, at, end));
    block.multiply();
    block.fold();
    block.multiply();
    hash.absorb(block.high, block.low);
  }
  if (at < end) hash.absorb(readHalf(buffer, at + 4, end), readHalf(buffer, at, end));
  hash.fold();
  hash.multiply();
  hash.fold();
}

/** Reads up to four little-endian bytes that precede `end`. */
function readHalf(buffer: Uint8Array, at: number, end: number): number {
  if (at + 4 <= end) return buffer[at] | (buffer[at + 1] << 8) | (buffer[at + 2] << 16) | (buffer[at + 3] << 24);
  let half = 0;
  for (let i = end - 1; i >= at; i--) half = (half << 8) | buffer[i];
  return half;
}

function trailingZeros(half: number): number {
  return 32 - Math.clz32(~half & (half - 1));
}
