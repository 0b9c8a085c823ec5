/** An entry's location in its store: a positive number, or {@link ABSENT}. Valid until the store's next mutation. */
export type EntryRef = number;
export const ABSENT: EntryRef = 0;
