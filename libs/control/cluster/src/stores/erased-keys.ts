/** Tells a reader of the log which values the markers of HISTORY-FORGET have erased. It needs only the store's row of the table. */
import { ALL_DATABASES, latin1Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import type { ForgetMarker, StoreDefinition } from './store-definition.js';

/** A node keeps the files that have erased values for this long, so that the feeds of all stores can catch up. */
export const ERASURE_DELAY_MS = 15 * 60_000;

/** The pattern of the marker that continues the erasures of dropped stores. It matches no key. */
export const DROPPED_STORE_PATTERN = '[]';

type MarkedStore = Pick<StoreDefinition, 'forgetMarkers'>;

/** Returns the time of the store's latest marker, or 0. */
export function lastMarkerMs({ forgetMarkers }: MarkedStore): number {
  return forgetMarkers?.at(-1)?.atMs ?? 0;
}

export class ErasedKeys {
  /** Up to this time, a record without a key, such as a kept reply, may have an erased value. */
  readonly lastMs: number;
  /** Latest first. */
  private readonly markers: readonly (ForgetMarker & { readonly glob: Uint8Array })[];

  constructor({ forgetMarkers = [] }: MarkedStore) {
    this.lastMs = lastMarkerMs({ forgetMarkers });
    this.markers = forgetMarkers.map((marker) => ({ ...marker, glob: latin1Bytes(marker.pattern) })).toReversed();
  }

  /**
   * Returns the time up to which the key's values count as erased, or 0 if that is before `sinceMs`. Only the value that the key
   * still had at that time may be shown.
   */
  untilMs(database: number, key: Uint8Array, sinceMs = 0): number {
    for (const marker of this.markers) {
      if (marker.atMs < sinceMs) break;
      const isInDatabase = marker.database === database || marker.database === ALL_DATABASES;
      if (isInDatabase && globMatch(marker.glob, key, 0, key.length)) return marker.atMs;
    }
    return 0;
  }
}
