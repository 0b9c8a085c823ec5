import { sha1 } from '@noble/hashes/legacy.js';
import { hexText } from './bytes.js';

/** Returns the SHA1 of `bytes` in lower-case hex, which is the name of a script. */
export function sha1Hex(bytes: Uint8Array): string {
  return hexText(sha1(bytes));
}
