import type { Element } from '../context/collections.js';

type Word = string | Uint8Array;

/** ElastiCache Serverless allows 3,999 arguments, and a script can pass about 8,000 to a command. */
const MAX_COMMAND_WORDS = 3_900;

/** Collects the commands that change one key. */
export class KeyCommands {
  readonly commands: Word[][] = [];

  constructor(
    readonly key: Uint8Array,
    /** A text that no list contains. */
    readonly placeholder: string,
  ) {}

  add(name: string, ...rest: Word[]): void {
    this.commands.push([name, this.key, ...rest]);
  }

  /** Sets a field of a hash. An expiry of 0 is none. */
  putField(name: Uint8Array, value: Uint8Array, expiresAtMs: number): void {
    this.extend('HSET', name, value);
    if (expiresAtMs !== 0) this.add('HPEXPIREAT', String(Math.ceil(expiresAtMs)), 'FIELDS', '1', name);
  }

  /** Like {@link add}, but appends the arguments to the previous command if that has the same name. */
  extend(name: string, ...rest: Word[]): void {
    const last = this.commands.at(-1);
    if (last?.[0] === name && last.length < MAX_COMMAND_WORDS) last.push(...rest);
    else this.add(name, ...rest);
  }
}

export function keyOfElement({ keyBuffer, keyOffset, keyLength }: Element): Uint8Array {
  return keyBuffer.subarray(keyOffset, keyOffset + keyLength);
}

export function valueOfElement({ valueBuffer, valueOffset, valueLength }: Element): Uint8Array {
  return valueBuffer.subarray(valueOffset, valueOffset + valueLength);
}
