/** Sees each entry of a store before it changes, as a backup's cut and a relocation's freeze must. Its methods change no entry and move none. */
export interface ChangeObserver {
  /** Called before the key's entry is stored, changed or removed. With `isEvicted`, the entry's memory is needed. */
  beforeChange(partition: number, database: number, key: Uint8Array, isEvicted: boolean): void;
  /** Called before one database, or all (ALL_DATABASES), is emptied in a partition. */
  beforeClear(partition: number, database: number): void;
}
