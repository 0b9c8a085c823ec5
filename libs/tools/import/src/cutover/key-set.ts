/** A bounded set of the keys of one store. */
import type { Place } from '#libs/tools/client';

const MAX_BYTES = 256 * 1024 * 1024;
/** The memory that an entry takes besides its name. */
const ENTRY_BYTES = 64;
const PAGE_KEYS = 1_000;

export interface Page {
  readonly place: Place;
  readonly keys: Uint8Array[];
}

export class KeySet {
  size = 0;
  /** Whether a key did not fit. The owner must then find its keys with a scan. */
  hasOverflowed = false;
  private bytes = 0;
  private readonly databases = new Map<number, { readonly place: Place; readonly names: Set<string> }>();

  add(place: Place, key: Uint8Array): void {
    if (!this.databases.has(place.database)) this.databases.set(place.database, { place, names: new Set() });
    const { names } = this.databases.get(place.database)!;
    const name = nameOf(key);
    if (names.has(name)) return;
    if (this.bytes >= MAX_BYTES) return void (this.hasOverflowed = true);
    names.add(name);
    this.size++;
    this.bytes += ENTRY_BYTES + key.length;
  }

  has(place: Place, key: Uint8Array): boolean {
    return this.size > 0 && this.databases.get(place.database)?.names.has(nameOf(key)) === true;
  }

  delete(place: Place, key: Uint8Array): void {
    if (this.size === 0 || this.databases.get(place.database)?.names.delete(nameOf(key)) !== true) return;
    this.size--;
    this.bytes -= ENTRY_BYTES + key.length;
  }

  clear(): void {
    this.databases.clear();
    this.size = this.bytes = 0;
    this.hasOverflowed = false;
  }

  /** Yields the keys that the set has when the iteration starts. The set may change meanwhile. */
  *pages(): Generator<Page> {
    const lists = [...this.databases.values()].map(({ place, names }) => ({ place, names: [...names] }));
    for (const { place, names } of lists) {
      for (let at = 0; at < names.length; at += PAGE_KEYS) {
        yield { place, keys: names.slice(at, at + PAGE_KEYS).map((name) => Buffer.from(name, 'latin1')) };
      }
    }
  }
}

function nameOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('latin1');
}
