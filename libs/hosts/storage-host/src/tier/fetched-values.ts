import { DiskError } from '#libs/foundation/ports';
import type { ValueDisk } from './value-disk.js';

/** A value that somebody needs: how it is named on disk, and the version of its entry. */
export interface WantedValue {
  readonly diskKey: Uint8Array;
  readonly name: string;
  readonly version: number;
  readonly length: number;
}

interface Fetched {
  readonly version: number;
  readonly value: Uint8Array | DiskError;
}

/** Values that were asked for together, and are all of use only when the last of them has come. */
export class FetchedValues {
  private readonly values = new Map<string, Fetched>();
  private missing = 0;

  constructor(
    private readonly disk: ValueDisk,
    private readonly wanted: readonly WantedValue[],
  ) {}

  /** Begins to read; `onAll` is never called before this returns. False, and no call, where nothing has to be read. */
  begin(onAll: () => void): boolean {
    const { disk, values } = this;
    for (const { diskKey, name, version } of this.wanted) {
      const value = disk.peek(diskKey);
      if (value !== undefined) {
        values.set(name, { version, value });
        continue;
      }
      this.missing++;
      disk.read(diskKey, (error, found) => {
        const lost = new DiskError('not-found', 'tier', 'a value on disk is missing');
        values.set(name, { version, value: error ?? found ?? lost });
        if (--this.missing === 0) onAll();
      });
    }
    return this.missing > 0;
  }

  /** The value, or why there is none; undefined where it was not asked for, or its entry has changed. */
  take({ name, version }: WantedValue): Uint8Array | DiskError | undefined {
    const found = this.values.get(name);
    return found?.version === version ? found.value : undefined;
  }
}
