/** CRC-64/Jones as Redis uses it: reflected, starting at 0, without a final inversion. It is computed in 32-bit halves. */

const POLYNOMIAL_HIGH = 0x95ac9329;
const POLYNOMIAL_LOW = 0xac4bc9b5;
const HIGH = new Int32Array(256);
const LOW = new Int32Array(256);

for (let byte = 0; byte < 256; byte++) {
  let high = 0;
  let low = byte;
  for (let bit = 0; bit < 8; bit++) {
    const mask = -(low & 1);
    low = ((low >>> 1) | (high << 31)) ^ (POLYNOMIAL_LOW & mask);
    high = (high >>> 1) ^ (POLYNOMIAL_HIGH & mask);
  }
  HIGH[byte] = high;
  LOW[byte] = low;
}

/** `previous` is the checksum of the preceding bytes. */
export function crc64(bytes: Uint8Array, previous = 0n): bigint {
  let high = previous === 0n ? 0 : Number(previous >> 32n) | 0;
  let low = previous === 0n ? 0 : Number(previous & 0xffffffffn) | 0;
  for (let i = 0; i < bytes.length; i++) {
    const index = (low ^ bytes[i]) & 0xff;
    low = ((low >>> 8) | (high << 24)) ^ LOW[index];
    high = (high >>> 8) ^ HIGH[index];
  }
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}
