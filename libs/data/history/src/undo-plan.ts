/** Decides what undoing the selected changes means for one key. */
import {
  authorIdAt,
  type DatabaseKey,
  decodePair,
  readSignature,
  SERVER_AUTHORS,
  SIGNATURE_FLAGS,
  SIGNATURE_FLAGS_AT,
} from '#libs/data/events';
import { latin1Text } from '#libs/foundation/kernel';
import type { SignedChange } from './change-filter.js';
import { type Cleared, clearedAfter } from './key-history.js';
import { isLive, type KeyVersion } from './key-version.js';
import { BEGINNING, isAfter, type Moment } from './moment.js';

/** A key whose partners exceed this is left alone. Each counts for its name and `PARTNER_OVERHEAD_BYTES`. */
const MAX_PARTNER_BYTES = 8 * 1024 * 1024;
const PARTNER_OVERHEAD_BYTES = 32;

export class UndoPlan {
  /** The moment just before the first selected change. Undefined if the key has none. */
  target: Moment | undefined = undefined;
  /** Whether a change that is not selected follows the first selected one. */
  isContested = false;
  private hasOthers = false;
  private later: Moment | undefined = undefined;
  private partnersByName: Map<string, DatabaseKey> | undefined = undefined;
  private partnerBytes = 0;

  constructor(
    private readonly own: DatabaseKey,
    private readonly clears: readonly Cleared[],
  ) {}

  /** The other keys that the selected changes name, such as the target of a RENAME. */
  get partners(): readonly DatabaseKey[] {
    return [...(this.partnersByName?.values() ?? [])];
  }

  /** Takes the key's next older version, with the flush that has removed it, if any. */
  add(version: KeyVersion, isSelected: (change: SignedChange) => boolean): void {
    const cleared = clearedAfter(this.clears, this.own.database, version);
    const { later } = this;
    // A flush is a change of the keys that it has removed.
    if (cleared !== undefined && (later === undefined || isAfter(later, cleared)) && existsAt(version, cleared.ms))
      this.take(cleared, isSelected(cleared));
    if (!isLapse(version)) this.take(version, isSelected(version));
    this.later = version;
  }

  /** Call this if the period has erased versions. Any of them may be the first selected change, so the target is unknown. */
  addForgotten(): void {
    this.target = BEGINNING;
    this.isContested = false;
  }

  private take(change: Cleared | KeyVersion, isSelected: boolean): void {
    if (isSelected) this.select(change);
    else this.hasOthers = true;
  }

  private select({ ms, sequence, signature }: Cleared | KeyVersion): void {
    if (signature !== undefined && signature[SIGNATURE_FLAGS_AT] & SIGNATURE_FLAGS.pair) this.addPartner(signature);
    this.target = { ms, sequence: sequence - 1 };
    this.isContested = this.hasOthers;
  }

  private addPartner(signature: Uint8Array): void {
    const partners = (this.partnersByName ??= new Map());
    for (const { database, key } of decodePair(readSignature(signature).pair as Uint8Array)) {
      const name = nameOfKey({ database, key });
      if (name === nameOfKey(this.own) || partners.has(name)) continue;
      this.partnerBytes += PARTNER_OVERHEAD_BYTES + key.length;
      if (this.partnerBytes > MAX_PARTNER_BYTES) this.hasOthers = true;
      else partners.set(name, { database, key: Uint8Array.from(key) });
    }
  }
}

/** Returns a text that identifies a key within its store. */
export function nameOfKey({ database, key }: DatabaseKey): string {
  return `${database}:${latin1Text(key, 0, key.length)}`;
}

/** Whether the version is an expiry or an eviction, also of a hash's fields. */
function isLapse({ cause, signature }: KeyVersion): boolean {
  if (cause === 'expired' || cause === 'evicted') return true;
  return signature !== undefined && authorIdAt(signature, 0) === SERVER_AUTHORS.expiry;
}

function existsAt({ cause, expiresAtMs }: KeyVersion, ms: number): boolean {
  return isLive(cause) && (expiresAtMs === 0 || expiresAtMs > ms);
}
