/** Values by transaction and partition. A shared commit has a part in most partitions, so its id is kept only once. */
export class TransactionMap<Value> {
  private readonly byId = new Map<string, Map<number, Value>>();

  get isEmpty(): boolean {
    return this.byId.size === 0;
  }

  get(partition: number, id: string): Value | undefined {
    return this.byId.get(id)?.get(partition);
  }

  set(partition: number, id: string, value: Value): void {
    const parts = this.byId.get(id);
    if (parts === undefined) this.byId.set(id, new Map<number, Value>().set(partition, value));
    else parts.set(partition, value);
  }

  delete(partition: number, id: string): void {
    const parts = this.byId.get(id);
    if (parts?.delete(partition) === true && parts.size === 0) this.byId.delete(id);
  }

  /** Returns the parts of one transaction. */
  of(id: string): Iterable<Value> {
    return this.byId.get(id)?.values() ?? [];
  }

  all(): Value[] {
    const values: Value[] = [];
    for (const parts of this.byId.values()) for (const value of parts.values()) values.push(value);
    return values;
  }
}
