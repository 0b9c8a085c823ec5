const DATE = /^\d{4}-\d\d-\d\d$/;
const TIME_WITHOUT_ZONE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?$/i;

/**
 * Converts a typed time for the gateway. The console shows local times, but the gateway reads a time without a zone as UTC,
 * so such a time becomes Unix milliseconds. The gateway validates any other text.
 */
export function timeArgument(typed: string): string {
  const text = typed.trim();
  const local = DATE.test(text) ? `${text}T00:00` : text;
  const ms = TIME_WITHOUT_ZONE.test(local) ? Date.parse(local.replace(/[t ]/, 'T').replace(',', '.')) : NaN;
  return ms >= 0 ? String(ms) : text;
}
