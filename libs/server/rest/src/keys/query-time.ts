/** A time of day, a space, and a zone's offset without its sign. */
const UNSIGNED_ZONE = /((?:\d\d:\d\d|T\d{4,6})(?:[.,]\d{1,9})? ?) (\d\d(?::?\d\d)?)$/i;

/** Restores the `+` of a time's zone, which becomes a space if a URL does not escape it. */
export function queryTime(text: string): string {
  return text.replace(UNSIGNED_ZONE, '$1+$2');
}
