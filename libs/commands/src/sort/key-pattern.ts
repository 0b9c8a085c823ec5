/** A BY or GET pattern of SORT: `#` for the element itself, or a key with `*` for the element and an optional `->field`. */
import { BOUNDS, ByteWriter, latin1Text } from '#libs/foundation/kernel';
import { argumentBytes, type Request } from '../arguments/request.js';
import { WORKING_SET_ERROR, WorkingSet } from '../collection/working-set.js';
import { HASH_TYPE } from '../context/collections.js';
import { ABSENT, type Keyspace, STRING_TYPE } from '../context/storage-context.js';

const STAR = 0x2a;
const NUMBER_SIGN = 0x23;
const MINUS = 0x2d;
const GREATER = 0x3e;

export class KeyPattern {
  readonly isElement: boolean;
  /** The hash field to read. Undefined if the pattern reads a string. */
  readonly field: Uint8Array | undefined;
  private readonly star: number;
  private readonly keyEnd: number;
  private readonly key = new ByteWriter();

  constructor(private readonly pattern: Uint8Array) {
    const star = pattern.indexOf(STAR);
    const arrow = pattern.findIndex((byte, at) => at > star && byte === MINUS && pattern[at + 1] === GREATER);
    this.isElement = pattern.length === 1 && pattern[0] === NUMBER_SIGN;
    this.field = arrow >= 0 && arrow + 2 < pattern.length ? pattern.subarray(arrow + 2) : undefined;
    this.star = star;
    this.keyEnd = this.field === undefined ? pattern.length : arrow;
  }

  /** The pattern without its field. */
  get keyText(): string {
    return latin1Text(this.pattern, 0, this.keyEnd);
  }

  /** Returns the key for an element, valid until the next call, or undefined if the pattern names no valid key. */
  keyFor(buffer: Uint8Array, offset: number, length: number): Uint8Array | undefined {
    const { pattern, star, keyEnd, key } = this;
    if (star < 0 || length + keyEnd - 1 > BOUNDS.maxKeyBytes) return undefined;
    key.reset();
    key.bytes(pattern, 0, star);
    key.bytes(buffer, offset, length);
    key.bytes(pattern, star + 1, keyEnd - star - 1);
    return key.written();
  }
}

/** The values of a pattern for a list of elements. The score of a value is 1, and 0 stands for a missing one. */
export class PatternValues extends WorkingSet {
  /** Set if a key could not be read. */
  error: string | undefined;
  private readonly pattern: KeyPattern;

  constructor(
    private readonly keyspace: Keyspace,
    request: Request,
    index: number,
  ) {
    super();
    this.pattern = new KeyPattern(argumentBytes(request, index));
  }

  /** Adds the value for an element. Returns false after setting {@link error}. */
  addFor(elements: WorkingSet, index: number): boolean {
    const { pattern, count } = this;
    const offset = elements.offsetOf(index);
    const length = elements.lengthOf(index);
    const key = pattern.keyFor(elements.buffer, offset, length);
    if (pattern.isElement) this.add(elements.buffer, offset, length, 1);
    else if (key !== undefined) this.error = this.keyspace.withOtherKey(key, this.readKey);
    if (this.count === count) this.add(elements.buffer, 0, 0, 0);
    if (this.isOverLimit) this.error = WORKING_SET_ERROR;
    return this.error === undefined;
  }

  private readonly readKey = (): void => {
    const { keyspace } = this;
    const name = this.pattern.field;
    if (name !== undefined) {
      const field = keyspace.readCollection(0, HASH_TYPE)?.find(name, 0, name.length);
      if (field !== undefined) this.add(field.valueBuffer, field.valueOffset, field.valueLength, 1);
      return;
    }
    const ref = keyspace.lookup(0);
    const view = ref === ABSENT ? undefined : keyspace.view(ref);
    if (view?.type === STRING_TYPE) this.add(view.buffer, view.valueOffset, view.valueLength, 1);
  };
}
