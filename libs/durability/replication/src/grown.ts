/** A longer typed array that begins with what the shorter one holds. */
export function grown<T extends { set(source: T): void }>(from: T, into: T): T {
  into.set(from);
  return into;
}
