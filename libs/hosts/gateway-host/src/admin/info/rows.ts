/** The `field:value` lines of an INFO section. */
export type Rows = readonly (readonly [field: string, value: string | number])[];

export function sumOf<T>(items: readonly T[], pick: (item: T) => number): number {
  return items.reduce((total, item) => total + pick(item), 0);
}
