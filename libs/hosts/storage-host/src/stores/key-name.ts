import { latin1Text } from '#libs/foundation/kernel';

/** Returns a name that identifies a key on this node. Operations wait for a key, and are woken, by this name. */
export function keyName(storeId: number, database: number, key: Uint8Array, offset: number, length: number): string {
  return `${storeId}/${database}/${latin1Text(key, offset, length)}`;
}
