/** Tells a reader of the log which values the markers of HISTORY-FORGET have erased. It needs only the store's row of the table. */
import { ALL_DATABASES, latin1Bytes } from '#libs/foundation/kernel';
import { globMatch } from '#libs/protocol/resp';
import type { ForgetMarker, StoreDefinition } from './store-definition.js';

type MarkedStore = Pick<StoreDefinition, 'forgetMarkers'>;

/** Returns the time of the store's latest marker, or 0. */
export function lastMarkerMs({ forgetMarkers }: MarkedStore): number {
  return forgetMarkers?.at(-1)?.atMs ?? 0;
}

export class ErasedKeys {
  /** Latest first. */
  private readonly markers: readonly (ForgetMarker & { readonly glob: Uint8Array })[];

  constructor({ forgetMarkers = [] }: MarkedStore) {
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
