import { byteAt, bytesOf, type StringValue } from '../string/string-value.js';
import type { FieldOperation } from './field-operations.js';

/**
 * Runs BITFIELD operations on a string without changing it. Writes go to `patch`, a copy of the bytes from the first to
 * the last written field, so that the command stores either all of them or none.
 */
export class FieldEditor {
  hasChanged = false;
  readonly patch: Uint8Array;

  /** The patch covers the bytes from `start` to before `end`. */
  constructor(
    private readonly value: StringValue,
    private readonly start: number,
    end: number,
  ) {
    this.patch = new Uint8Array(end - start);
    this.patch.set(bytesOf(value).subarray(start, end));
  }

  /** Returns the operation's reply: undefined if OVERFLOW FAIL prevented the write. */
  run(operation: FieldOperation): bigint | undefined {
    const { action, operand, isSigned } = operation;
    const previous = this.read(operation);
    if (action === 'get') return previous;
    // As in Redis, a negative value for an unsigned field is read as a large 64-bit number.
    const assigned = isSigned ? operand : BigInt.asUintN(64, operand);
    const next = applyOverflow(operation, action === 'set' ? assigned : previous + operand);
    if (next === undefined) return undefined;
    if (next !== previous) this.flip(operation, next ^ previous);
    return action === 'set' ? previous : next;
  }

  private read(field: FieldOperation): bigint {
    const { value, patch, start } = this;
    let bytes = 0n;
    for (let index = field.offset >>> 3; index < endByte(field); index++) {
      const isPatched = index >= start && index - start < patch.length;
      bytes = (bytes << 8n) | BigInt(isPatched ? patch[index - start] : byteAt(value, index));
    }
    return wrap(field, bytes >> trailingBits(field));
  }

  /** Inverts the bits of the field that are set in `difference`. */
  private flip(field: FieldOperation, difference: bigint): void {
    let rest = BigInt.asUintN(field.bits, difference) << trailingBits(field);
    for (let index = endByte(field) - 1; rest !== 0n; index--, rest >>= 8n) {
      this.patch[index - this.start] ^= Number(rest & 0xffn);
    }
    this.hasChanged = true;
  }
}

/** Returns the index of the first byte after the field. */
export function endByte({ offset, bits }: FieldOperation): number {
  return Math.ceil((offset + bits) / 8);
}

/** Returns how many bits of the field's last byte follow the field. */
function trailingBits({ offset, bits }: FieldOperation): bigint {
  return BigInt(-(offset + bits) & 7);
}

function wrap({ isSigned, bits }: FieldOperation, number: bigint): bigint {
  return isSigned ? BigInt.asIntN(bits, number) : BigInt.asUintN(bits, number);
}

/** Applies the overflow rule to a number that may not fit the field. */
function applyOverflow(field: FieldOperation, number: bigint): bigint | undefined {
  const wrapped = wrap(field, number);
  if (wrapped === number || field.overflow === 'wrap') return wrapped;
  if (field.overflow === 'fail') return undefined;
  const max = (1n << BigInt(field.isSigned ? field.bits - 1 : field.bits)) - 1n;
  if (number > max) return max;
  return field.isSigned ? -max - 1n : 0n;
}
