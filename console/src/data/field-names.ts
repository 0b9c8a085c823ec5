/** Rewrites the gateway's refusal of a request in the words of the form that sent it. */
import { formatBytes, formatMs } from './format.js';

/** A quoted text, which is the user's, or a field at the start of a fault with its number, as in `; idle_ttl_ms 5`. */
const FIELD = /"(?:[^"\\]|\\.)*"|(?<=^|[:;.] )([a-z_]+)(?=[ :])(?:( is | )(\d+)\b)?/g;

/** `labels` has the label of each field of the request. */
export function inFormWords(message: string, labels: Readonly<Record<string, string>>): string {
  return message.replace(FIELD, (whole, field: string | undefined, between: string, digits: string | undefined) => {
    if (field === undefined || !Object.hasOwn(labels, field)) return whole;
    if (digits === undefined) return labels[field];
    const format = field.endsWith('_ms') ? formatMs : field.endsWith('_bytes') ? formatBytes : undefined;
    return labels[field] + between + (format?.(Number(digits)) ?? digits);
  });
}
