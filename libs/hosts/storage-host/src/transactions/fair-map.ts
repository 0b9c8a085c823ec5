interface StoreEntries<Value> {
  /** Oldest first. */
  readonly values: Map<string, Value>;
  weight: number;
}

/** A bounded map for all stores. When it is full, the store that has the most of it loses its oldest entry. */
export class FairMap<Value> {
  size = 0;
  private weight = 0;
  private readonly stores = new Map<number, StoreEntries<Value>>();

  constructor(
    private readonly maxWeight: number,
    private readonly weightOf: (name: string) => number = () => 1,
    private readonly onDeleted?: (value: Value) => void,
  ) {}

  get(storeId: number, name: string): Value | undefined {
    return this.stores.get(storeId)?.values.get(name);
  }

  /** Makes the entry the newest of its store. A single entry may exceed the bound. */
  set(storeId: number, name: string, value: Value): void {
    this.delete(storeId, name);
    let store = this.stores.get(storeId);
    if (store === undefined) this.stores.set(storeId, (store = { values: new Map(), weight: 0 }));
    store.values.set(name, value);
    this.count(store, name, 1);
    while (this.weight > this.maxWeight && this.size > 1) this.evict();
  }

  delete(storeId: number, name: string): boolean {
    const store = this.stores.get(storeId);
    const value = store?.values.get(name);
    if (store === undefined || value === undefined) return false;
    store.values.delete(name);
    this.count(store, name, -1);
    this.onDeleted?.(value);
    return true;
  }

  /** Deletes the oldest entries of each store for as long as they are due, and forgets the stores that have none. */
  deleteOldestWhile(isDue: (oldest: Value) => boolean): void {
    for (const [storeId, { values }] of this.stores) {
      for (const [name, value] of values) {
        if (!isDue(value)) break;
        this.delete(storeId, name);
      }
      if (values.size === 0) this.stores.delete(storeId);
    }
  }

  *entries(): Iterable<[name: string, value: Value]> {
    for (const { values } of this.stores.values()) yield* values;
  }

  private count(store: StoreEntries<Value>, name: string, change: 1 | -1): void {
    const weight = change * this.weightOf(name);
    store.weight += weight;
    this.weight += weight;
    this.size += change;
  }

  private evict(): void {
    const [storeId, { values }] = [...this.stores].reduce((most, each) =>
      each[1].weight > most[1].weight ? each : most,
    );
    this.delete(storeId, values.keys().next().value as string);
  }
}
