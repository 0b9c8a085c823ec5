/**
 * While commands are replayed, only the source may decide that a key has expired: a later command can still extend or
 * read a key whose time has passed at the target. Each expiry is therefore *held*, by adding a constant that moves it
 * centuries ahead, and *released* at the end. The held time travels with its key through RENAME, COPY and
 * KEEPTTL, and needs no state outside the target.
 */
import { MAX_EXPIRES_AT_MS } from '#libs/foundation/kernel';
import { held, isHeld, type RdbKey, type RdbValue, released } from '#libs/protocol/rdb';
import { cappedFieldExpiry } from './latest-expiry.js';

export { held, isHeld, released };

/** Holds expiries, and remembers which kinds a release has to look for. */
export class ExpiryHold {
  hasKeys = false;
  hasFields = false;
  /** A key's expiry stays real if it is at least this far ahead. Only an `ExpiryKeeper` may lower it. */
  nearMs = Infinity;
  /** The earliest expiry that has stayed real. */
  earliestRealMs = Infinity;

  ofKey(timeMs: number): number {
    const heldMs = this.always(timeMs);
    if (!isHeld(heldMs) || timeMs < Date.now() + this.nearMs) return heldMs;
    this.earliestRealMs = Math.min(this.earliestRealMs, timeMs);
    return timeMs;
  }

  ofField(timeMs: number): number {
    this.hasFields = true;
    return held(cappedFieldExpiry(timeMs));
  }

  /** Holds all expiries of a key from a snapshot, however distant. */
  key(key: RdbKey): RdbKey {
    const expiresAtMs = key.expiresAtMs === 0 ? 0 : this.always(key.expiresAtMs);
    return { key: key.key, expiresAtMs, value: this.value(key.value) };
  }

  value(value: RdbValue): RdbValue {
    return withFieldExpiries(value, (timeMs) => this.ofField(timeMs));
  }

  private always(timeMs: number): number {
    this.hasKeys = true;
    return held(Math.min(timeMs, MAX_EXPIRES_AT_MS));
  }
}

export function releasedKey({ key, expiresAtMs, value }: RdbKey): RdbKey {
  return { key, expiresAtMs: released(expiresAtMs), value: withFieldExpiries(value, released) };
}

function withFieldExpiries(value: RdbValue, change: (timeMs: number) => number): RdbValue {
  if (value.type !== 'hash') return value;
  return { ...value, expiries: value.expiries.map((timeMs) => (timeMs === 0 ? 0 : change(timeMs))) };
}
