/** Names a temporary key in the slot of another key, where a rename does not copy the value to another partition. */
import { randomUUID } from 'node:crypto';
import { slotOfKey, utf8Bytes } from '#libs/foundation/kernel';
import { slotPrefixesIn, type StoreFields } from '../job/store-definitions.js';

/** Far more numbers than it takes to reach every slot. Only prefixes that cover all digits can exhaust them. */
const MAX_NUMBERS = 1_000_000;

export class TemporaryNames {
  /** Restores that run at the same time must not share a key. */
  private readonly prefix = `hypercache:restore:${randomUUID()}`;

  constructor(private readonly stores: readonly StoreFields[]) {}

  beside(store: string, key: Uint8Array): Uint8Array {
    const definition = this.stores.find(({ name }) => name === store)!;
    const prefixes = slotPrefixesIn(definition);
    const slotOf = (bytes: Uint8Array): number => slotOfKey(bytes, 0, bytes.length, prefixes);
    const slot = slotOf(key);
    const isBeside = (tag: string): boolean => slotOf(utf8Bytes(`{${tag}}`)) === slot;
    let tag = definition.together.find(isBeside);
    for (let number = 0; tag === undefined && number < MAX_NUMBERS; number++)
      if (isBeside(String(number))) tag = String(number);
    return utf8Bytes(`${this.prefix}{${tag ?? ''}}`);
  }
}
