/** Reads HyperLogLogs from the keyspace into one array of registers, and stores that array. */
import { fail, failWith } from '../context/replies.js';
import { ABSENT, type EntryRef, KEEP_TTL, NO_EXPIRY, type StorageContext } from '../context/storage-context.js';
import { bytesOf, stringValue } from '../string/string-value.js';
import { DENSE_BYTES, encode, isDense, isHyperLogLog, mergeInto, REGISTER_COUNT } from './format.js';

/** The most that one command merges: about 10,900 dense values, or more than a year of hours. */
const MAX_MERGED_BYTES = 128 * 1024 * 1024;

/** Returns a key's HyperLogLog, which is empty for a missing key. For any other value, writes the error reply. */
export function readHyperLogLog(context: StorageContext, ref: EntryRef): Uint8Array | undefined {
  const value = stringValue(context, ref);
  if (value === undefined) fail(context, 'WRONG_TYPE');
  else if (ref === ABSENT || isHyperLogLog(bytesOf(value))) return bytesOf(value);
  else failWith(context, 'WRONGTYPE Key is not a valid HyperLogLog string value.');
  return undefined;
}

/** A method that returns false has written an error reply, or the operation will run again. */
class Union {
  readonly registers = new Uint8Array(REGISTER_COUNT);
  private hasDenseSource = false;
  private mergedBytes = 0;

  reset(): void {
    this.registers.fill(0);
    this.hasDenseSource = false;
    this.mergedBytes = 0;
  }

  /** Adds a result of {@link readHyperLogLog}. */
  add(context: StorageContext, value: Uint8Array): boolean {
    if (value.length === 0) return true;
    this.hasDenseSource ||= isDense(value);
    // A longer value is corrupt, and merging stops at its first excess run.
    this.mergedBytes += Math.min(value.length, 2 * REGISTER_COUNT);
    if (this.mergedBytes > MAX_MERGED_BYTES)
      failWith(context, `ERR the HyperLogLogs exceed ${MAX_MERGED_BYTES} bytes in total`);
    else if (mergeInto(this.registers, value)) return true;
    else failWith(context, 'INVALIDOBJ Corrupted HLL object detected');
    return false;
  }

  /** Adds the keys in all arguments of the request. */
  addKeys(context: StorageContext): boolean {
    for (let i = 1; i < context.request.count; i++) {
      const value = readHyperLogLog(context, context.keyspace.lookup(i));
      if (value === undefined || !this.add(context, value)) return false;
    }
    return true;
  }

  /** Stores the registers at the key in argument 1, and keeps its expiry. */
  store(context: StorageContext): boolean {
    const { keyspace } = context;
    const value = context.scratch(DENSE_BYTES);
    const length = encode(this.registers, value, this.hasDenseSource);
    if (length <= context.limits.maxValueBytes) {
      return keyspace.setString(1, value, 0, length, keyspace.lookupForWrite(1) === ABSENT ? NO_EXPIRY : KEEP_TTL);
    }
    fail(context, 'STRING_TOO_LONG');
    return false;
  }
}

const union = new Union();

/** Returns the one instance that all commands share, emptied. */
export function emptyUnion(): Union {
  union.reset();
  return union;
}
