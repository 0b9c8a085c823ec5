/** A BY or GET pattern of SORT: `#` for the element itself, or a key with `*` for the element and an optional `->field`. */
import { BOUNDS, ByteWriter } from '#libs/foundation/kernel';
import { argumentBytes, type Request } from '../arguments/request.js';
import { WORKING_SET_ERROR, WorkingSet } from '../collection/working-set.js';
import { HASH_TYPE } from '../context/collections.js';
import { ABSENT, type Keyspace, STRING_TYPE } from '../context/storage-context.js';

const STAR = 0x2a;
const NUMBER_SIGN = 0x23;
const MINUS = 0x2d;
const GREATER = 0x3e;

/** The values of a pattern for a list of elements. The score of a value is 1, and 0 stands for a missing one. */
export class PatternValues extends WorkingSet {
  /** Set if a key could not be read. */
  error: string | undefined;
  private readonly pattern: Uint8Array;
  private readonly star: number;
  /** Where the key ends in the pattern. The field, if any, starts two bytes later. */
  private readonly keyEnd: number;
  private readonly key = new ByteWriter();

  constructor(
    private readonly keyspace: Keyspace,
    request: Request,
    index: number,
  ) {
    super();
    const pattern = argumentBytes(request, index);
    const star = pattern.indexOf(STAR);
    const arrow = pattern.findIndex((byte, at) => at > star && byte === MINUS && pattern[at + 1] === GREATER);
    this.pattern = pattern;
    this.star = star;
    this.keyEnd = arrow >= 0 && arrow + 2 < pattern.length ? arrow : pattern.length;
  }

  /** Adds the value for an element. Returns false after setting {@link error}. */
  addFor(elements: WorkingSet, index: number): boolean {
    const { pattern, star, key, count } = this;
    const offset = elements.offsetOf(index);
    const length = elements.lengthOf(index);
    if (pattern.length === 1 && pattern[0] === NUMBER_SIGN) this.add(elements.buffer, offset, length, 1);
    else if (star >= 0 && length + this.keyEnd - 1 <= BOUNDS.maxKeyBytes) {
      key.reset();
      key.bytes(pattern, 0, star);
      key.bytes(elements.buffer, offset, length);
      key.bytes(pattern, star + 1, this.keyEnd - star - 1);
      this.error = this.keyspace.withOtherKey(key.written(), this.readKey);
    }
    if (this.count === count) this.add(pattern, 0, 0, 0);
    if (this.isOverLimit) this.error = WORKING_SET_ERROR;
    return this.error === undefined;
  }

  private readonly readKey = (): void => {
    const { keyspace, pattern, keyEnd } = this;
    if (keyEnd < pattern.length) {
      const field = keyspace.readCollection(0, HASH_TYPE)?.find(pattern, keyEnd + 2, pattern.length - keyEnd - 2);
      if (field !== undefined) this.add(field.valueBuffer, field.valueOffset, field.valueLength, 1);
      return;
    }
    const ref = keyspace.lookup(0);
    const view = ref === ABSENT ? undefined : keyspace.view(ref);
    if (view?.type === STRING_TYPE) this.add(view.buffer, view.valueOffset, view.valueLength, 1);
  };
}
