import { latin1Bytes } from '#libs/foundation/kernel';
import type { Command } from './command.js';

const MAX_LETTERS = 12;
/** Half of the letters fill 30 bits. */
const HALF_LETTERS = MAX_LETTERS / 2;
const LETTER_BITS = 5;
const SLOT_BITS = 11;
const SLOT_MASK = (1 << SLOT_BITS) - 1;
const CASE_BIT = 0x20;
const BEFORE_A = 0x60;
const LETTERS = 26;
const NOT_LETTERS = -1;

/** Finds the commands whose names consist of a few letters. A name is packed into two integers, so its bytes are read once. */
export class ShortNames {
  /** By slot, the two halves of a name. The first is 0 in a free slot. */
  private readonly halves = new Int32Array(2 << SLOT_BITS);
  private readonly commands = new Array<Command | undefined>(1 << SLOT_BITS).fill(undefined);

  constructor(commands: readonly Command[]) {
    const short = commands.filter(({ name }) => name.length <= MAX_LETTERS && /^[a-z]+$/.test(name));
    for (const command of short.slice(0, SLOT_MASK >> 1)) {
      const name = latin1Bytes(command.name);
      const first = packed(name, 0, Math.min(name.length, HALF_LETTERS));
      const second = packed(name, HALF_LETTERS, name.length);
      const slot = this.slotOf(first, second);
      this.halves[2 * slot] = first;
      this.halves[2 * slot + 1] = second;
      this.commands[slot] = command;
    }
  }

  /** Ignores the case of letters. */
  find(buffer: Uint8Array, offset: number, length: number): Command | undefined {
    if (length > MAX_LETTERS) return undefined;
    const first = packed(buffer, offset, offset + Math.min(length, HALF_LETTERS));
    const second = length > HALF_LETTERS ? packed(buffer, offset + HALF_LETTERS, offset + length) : 0;
    return this.commands[this.slotOf(first, second)];
  }

  /** Returns the slot of the name, or else a free one. */
  private slotOf(first: number, second: number): number {
    const { halves } = this;
    for (let slot = Math.imul(first + second, 0x9e3779b1) >>> (32 - SLOT_BITS); ; slot = (slot + 1) & SLOT_MASK) {
      const found = halves[2 * slot];
      if (found === 0 || (found === first && halves[2 * slot + 1] === second)) return slot;
    }
  }
}

function packed(buffer: Uint8Array, from: number, to: number): number {
  let letters = 0;
  for (let i = from; i < to; i++) {
    const letter = (buffer[i] | CASE_BIT) - BEFORE_A;
    if ((letter - 1) >>> 0 >= LETTERS) return NOT_LETTERS;
    letters = (letters << LETTER_BITS) | letter;
  }
  return letters;
}
