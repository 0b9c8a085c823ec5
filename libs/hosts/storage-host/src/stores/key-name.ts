import { latin1Text } from '#libs/foundation/kernel';

/** Returns a name that identifies a key on this node. Operations wait for a key, and are woken, by this name. */
export function keyName(storeId: number, database: number, key: Uint8Array, offset: number, length: number): string {
  return keyNameOfText(storeId, database, latin1Text(key, offset, length));
}

/** Like {@link keyName}, for a key that is given as Latin-1 text. */
export function keyNameOfText(storeId: number, database: number, key: string): string {
  return `${storeId}/${database}/${key}`;
}

/** Returns the name by which operations wait for the lock on a key, which is given as Latin-1 text. */
export function lockName(storeId: number, key: string): string {
  return keyNameOfText(storeId, 0, key);
}

const LEASE_PREFIX = 'lease ';

/** Returns the name by which operations wait for the revocation of a cell. */
export function leaseName(cell: number): string {
  return LEASE_PREFIX + cell;
}

export function isLeaseName(name: string): boolean {
  return name.startsWith(LEASE_PREFIX);
}
