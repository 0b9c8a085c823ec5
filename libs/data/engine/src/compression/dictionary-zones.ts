/**
 * Keeps dictionaries from crossing access rules, because the stored size of a value shows how much of it is in its
 * dictionary. The owner of the engine puts each key in a zone, and each zone learns only from its own values.
 */
import type { EntryHeader } from '../records/record.js';
import type { Dictionaries, Dictionary } from './dictionaries.js';
import type { PlainValues } from './plain-values.js';
import { ValueClasses } from './value-classes.js';

/** Returns {@link OPEN_ZONE}, {@link BLIND_ZONE} or any other number of up to 48 bits. */
export type ZoneOfKey = (buffer: Uint8Array, offset: number, length: number) => number;

/** The zone of all keys while no access rule divides the store. */
export const OPEN_ZONE = 0;
/** The zone of the keys that a user may write but not read. */
export const BLIND_ZONE = 1;
/** The values of further zones stay plain. */
const MAX_ZONES = 1024;
/** A dictionary of any zone but the open one starts with these bytes and its zone, so that checkpoints keep the zone. */
const LABEL = [0, 0xfe, 0x5a, 0x4f, 0x4e, 0xff];
const ZONE_BYTES = 6;

export class DictionaryZones {
  zoneOf: ZoneOfKey | undefined = undefined;
  /** The store's memory limit. The zones size their samples and dictionaries by equal shares of it. */
  limitBytes = 0;
  private readonly zones = new Map<number, ValueClasses>();

  constructor(
    private readonly dictionaries: Dictionaries,
    private readonly plain: PlainValues,
    private readonly compress: (value: Uint8Array, dictionary: Uint8Array) => Uint8Array,
  ) {}

  /**
   * Returns undefined if the value is to stay plain. So does a blind one, unless `isNeeded`: its writer could append
   * guesses, and see how well they compress with the rest of the value.
   */
  classesOf(buffer: Uint8Array, { keyOffset, keyLength }: EntryHeader, isNeeded: boolean): ValueClasses | undefined {
    const zone = this.zoneOf?.(buffer, keyOffset, keyLength) ?? OPEN_ZONE;
    const classes = zone === BLIND_ZONE && !isNeeded ? undefined : this.classesIn(zone);
    if (classes !== undefined) classes.limitBytes = this.limitBytes / this.zones.size;
    return classes;
  }

  /** Lends a dictionary from a checkpoint to the classes of its zone. */
  lend(dictionary: Dictionary): void {
    const classes = this.classesIn(zoneInLabel(dictionary.bytes));
    if (classes !== undefined) classes.latest = dictionary;
  }

  /** Forgets all that has been learned. */
  clear(): void {
    for (const classes of this.zones.values()) classes.clear();
    this.zones.clear();
  }

  /** Releases the dictionaries of zones that may have no keys any more. A zone still lends its newest while values use it. */
  prune(): void {
    for (const [zone, classes] of this.zones) {
      const { latest } = classes;
      classes.clear();
      if (latest.users > 0 && latest !== this.dictionaries.none) classes.latest = latest;
      else this.zones.delete(zone);
    }
  }

  private classesIn(zone: number): ValueClasses | undefined {
    return this.zones.get(zone) ?? (this.zones.size < MAX_ZONES ? this.add(zone) : undefined);
  }

  private add(zone: number): ValueClasses {
    const create = (bytes: Uint8Array): Dictionary => this.plain.dictionary(labelled(bytes, zone));
    const classes = new ValueClasses(this.dictionaries, create, this.compress);
    this.zones.set(zone, classes);
    return classes;
  }
}

/** Overwrites the start of the dictionary, which has its least useful piece. */
function labelled(bytes: Uint8Array, zone: number): Uint8Array {
  if (zone === OPEN_ZONE) return bytes;
  bytes.set(LABEL);
  for (let i = 0; i < ZONE_BYTES; i++) bytes[LABEL.length + i] = Math.floor(zone / 256 ** i) % 256;
  return bytes;
}

function zoneInLabel(bytes: Uint8Array): number {
  if (LABEL.some((byte, at) => bytes[at] !== byte)) return OPEN_ZONE;
  return bytes.subarray(LABEL.length, LABEL.length + ZONE_BYTES).reduceRight((zone, byte) => zone * 256 + byte, 0);
}
