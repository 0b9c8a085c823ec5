const MAX_LISTED_NAMES = 10;

/** Lists the first few of these names, for an error or a warning. */
export function listedNames(names: readonly string[]): string {
  return names.slice(0, MAX_LISTED_NAMES).join(', ') + (names.length > MAX_LISTED_NAMES ? ', ...' : '');
}

/** Removes the list of all stores from the error about an unknown one, for a user with limited rights. */
export function withoutStoreList(error: string): string {
  return error.replace(/; stores: [^"]*$/, '');
}
