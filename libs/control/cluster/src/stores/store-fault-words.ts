/** Translates field names in store validation errors, because each interface has its own names for the fields. */

/**
 * Maps a definition's field, such as `memoryLimitBytes` or `filter.falsePositiveRate`, to an interface's name for it.
 * The key of a boolean field includes its value, as in `timestamps true`, because interfaces write that differently
 * too.
 */
export type StoreFieldWords = Readonly<Record<string, string>>;

/** Translates the field name at the start of each error in `reason`. Fields that are not in `words` are unchanged. */
export function inWordsOf(words: StoreFieldWords, reason: string): string {
  return reason.replace(/(^|; )([a-z.]+(?: true)?)(?=[ :])/gi, (whole, before: string, field: string) => {
    const word = Object.hasOwn(words, field) ? words[field] : undefined;
    return word === undefined ? whole : before + word;
  });
}
