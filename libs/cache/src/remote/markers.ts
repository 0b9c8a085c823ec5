/**
 * Markers invalidate many entries with one delete. A marker is a key that holds a random token. An entry records the
 * tokens of its markers, and is valid only while they all match. A marker that is deleted or evicted returns with a
 * new token, so an invalid entry never becomes valid again, whatever the clocks say.
 */
import { generationKey, type Namespace } from '../namespace.js';
import type { CallOptions } from '../options.js';
import type { GuardedBackend } from './guarded-backend.js';
import { uniqueId } from './record.js';

const MAX_ATTEMPTS = 8;
/** A marker outlives its entries by at least this time, so that few writes have to extend it. */
const SPARE_MS = 600_000;

export class Markers {
  constructor(private readonly backend: GuardedBackend) {}

  /** The keys of the markers on which an entry depends. */
  keysOf(namespace: Namespace, key: string, tags: readonly string[]): string[] {
    const tagKeys = tags.map((tag) => namespace.tagKey(tag));
    if (this.backend.inner.keys !== undefined) return tagKeys;
    const shard = this.backend.shardOf(namespace.entryKey(key));
    return [...namespace.lineage.map((prefix) => generationKey(prefix, shard)), ...tagKeys];
  }

  /** Creates or extends markers so that each lasts the given milliseconds. Returns their tokens by key. */
  async ensure(needs: ReadonlyMap<string, number>, options: CallOptions): Promise<Map<string, string>> {
    const tokens = new Map<string, string>();
    await this.backend.inBatches([...needs.keys()], String, async (keys) => {
      const markers = await this.backend.get(keys, options);
      await Promise.all(
        keys.map(async (key) => tokens.set(key, await this.ensureOne(key, markers.get(key), needs.get(key)!, options))),
      );
    });
    return tokens;
  }

  private async ensureOne(key: string, first: Buffer | undefined, ms: number, options: CallOptions): Promise<string> {
    let marker = first;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const [token, expiresAt] = marker === undefined ? [uniqueId()] : marker.toString().split(' ');
      if (Number(expiresAt) >= Date.now() + ms) return token;
      const ttl = 2 * ms + SPARE_MS;
      const value = Buffer.from(`${token} ${Date.now() + ttl}`);
      if (await this.backend.swap({ key, expected: marker, value, ttl }, options)) return token;
      marker = (await this.backend.get([key], options)).get(key);
    }
    // Others keep changing the marker. The entry may become invalid before its TTL ends, which is safe.
    return marker?.toString().split(' ')[0] ?? uniqueId();
  }
}

/** Whether the markers still have the tokens that an entry recorded. */
export function matches(
  keys: readonly string[],
  tokens: readonly string[],
  markers: ReadonlyMap<string, Buffer>,
): boolean {
  return keys.every((key, at) => markers.get(key)?.toString().startsWith(`${tokens[at]} `));
}
