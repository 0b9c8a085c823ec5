/**
 * Counts by database and row, where a row is a shard or a partition. A database gets its column with its first count, so
 * an unused one takes no memory, and no loop visits it.
 */
export class DatabaseCounts {
  /** By database. The first cell of a column is the sum of the others. */
  private readonly columns: (Int32Array | undefined)[] = [];
  /** The databases that have a column, in ascending order. */
  private known: readonly number[] = [];

  constructor(private rows: number) {}

  add(row: number, database: number, change: number): void {
    const column = this.columns[database] ?? this.addColumn(database);
    column[0] += change;
    column[row + 1] += change;
  }

  of(row: number, database: number): number {
    return this.columns[database]?.[row + 1] ?? 0;
  }

  /**
   * Returns the databases that have a count, in ascending order, and frees the columns of the others. That is not done in
   * {@link add}, because a database that holds a queue may become empty with every second command.
   */
  used(): readonly number[] {
    const { columns } = this;
    for (const database of this.known) {
      if (columns[database]![0] !== 0) continue;
      columns[database] = undefined;
      this.known = this.known.filter((each) => each !== database);
    }
    return this.known;
  }

  growTo(rows: number): void {
    this.rows = rows;
    for (const database of this.known) {
      const column = new Int32Array(rows + 1);
      column.set(this.columns[database]!);
      this.columns[database] = column;
    }
  }

  private addColumn(database: number): Int32Array {
    this.known = [...this.known, database].toSorted((a, b) => a - b);
    return (this.columns[database] = new Int32Array(this.rows + 1));
  }
}
