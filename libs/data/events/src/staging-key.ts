/**
 * A restore builds a large collection under a staging key, and then relinks it to its real key. A staging key is logged
 * and replicated like any other, but scans, backups, change feeds, tracking and notifications leave it out.
 */
import { concatBytes, equalBytes, latin1Bytes } from '#libs/foundation/kernel';
import type { RecordKey } from './record-keys.js';

/** Stored data holds this number, so it does not depend on the number of databases. */
export const STAGING_DATABASE = 15;
const PREFIX = latin1Bytes('\u0000\u00ffhc.staging:');

export function stagingKey(name: string): Uint8Array {
  return concatBytes([PREFIX, latin1Bytes(name)]);
}

export function isStagingKey(buffer: Uint8Array, key: RecordKey): boolean {
  return (
    key.database === STAGING_DATABASE &&
    key.keyLength > PREFIX.length &&
    equalBytes(buffer, key.keyOffset, PREFIX, 0, PREFIX.length)
  );
}
