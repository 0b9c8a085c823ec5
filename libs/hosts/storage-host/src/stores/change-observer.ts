/** A backup's cut of one store, which must see each entry before it changes. Its methods change no entry and move none. */
export interface CutObserver {
  /** Called before the key's entry is stored, changed or removed. With `isEvicted`, the entry's memory is needed. */
  beforeChange(partition: number, database: number, key: Uint8Array, isEvicted: boolean): void;
  /** Called before one database, or all (ALL_DATABASES), is emptied in a partition. */
  beforeClear(partition: number, database: number): void;
}
