/** Where an entry lies in its store: a positive number, or {@link ABSENT}. Valid until the next mutation of the store. */
export type EntryRef = number;
export const ABSENT: EntryRef = 0;
