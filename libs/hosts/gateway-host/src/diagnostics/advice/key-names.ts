/** Tells the part of a key that a program has named from the ids in it. All text here has one character per byte. */
import { CLUSTER_LIMITS } from '#libs/control/cluster';
import { latin1Text } from '#libs/foundation/kernel';

const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
/** A segment with its separator. */
const SEGMENT = /[^:/|#]*[:/|#]?/g;
/** A word of a segment, with the punctuation around it. */
const WORD = /[^A-Za-z0-9\x80-\xff]*[A-Za-z0-9\x80-\xff]*[^A-Za-z0-9\x80-\xff]*/g;
/** Lower case, capitals or camel case. Random letters change their case too often, or run on for too long. */
const LETTERS = /^(?:[a-z\x80-\xff]{1,20}|[A-Z]{1,20}|(?:[a-z]{2,15})?(?:[A-Z][a-z]{2,15}){1,5})$/;
const HEXADECIMAL = /^[\da-f]{6,}$/i;
/** A name may have one short number, as in `v2`, `k8s` or `queue-17`. */
const MAX_DIGITS = 3;
/** Whatever follows these names is an id, even if it looks like a word. */
const BEFORE_ID =
  /^(?:sess|sessions?|sid|users?|uid|accounts?|customers?|profiles?|carts?|logins?|tokens?|auth|ip|phpredis_session)$/i;

/** Returns the part of a key that places it. */
export function tagOrKey(key: Uint8Array): Uint8Array {
  const open = key.indexOf(OPEN_BRACE);
  const close = open < 0 ? -1 : key.indexOf(CLOSE_BRACE, open);
  return close > open + 1 ? key.subarray(open + 1, close) : key;
}

/** Returns one byte more than a prefix can have. */
export function headOf(key: Uint8Array): string {
  return latin1Text(key, 0, Math.min(key.length, CLUSTER_LIMITS.maxTogetherPrefixBytes + 1));
}

/** Returns the text up to its first id, address or token. */
export function withoutIds(text: string): string {
  let kept = '';
  for (const [segment] of text.matchAll(SEGMENT)) {
    const name = segment.replace(/[:/|#]$/, '');
    const named = namedPart(name);
    if (named !== name) return kept + named;
    kept += segment;
    if (BEFORE_ID.test(name)) break;
  }
  return kept;
}

/** Returns the text without its last segment, or '' if it has only one. */
export function parentOf(text: string): string {
  return text.slice(0, text.slice(0, -1).lastIndexOf(':') + 1);
}

function namedPart(segment: string): string {
  if (segment.includes('@', 1)) return '';
  let [kept, digits] = ['', ''];
  for (const [part] of segment.matchAll(WORD)) {
    const word = part.replaceAll(/[^A-Za-z0-9\x80-\xff]/g, '');
    if (word === '') return kept + part;
    const numbers = word.match(/\d+/g) ?? [];
    const letters = word.replaceAll(/\d/g, '');
    const isNumbered = numbers.length > 0;
    const isShort = !isNumbered || (digits === '' && numbers.length === 1 && numbers[0].length <= MAX_DIGITS);
    const isName = letters === '' ? kept !== '' : LETTERS.test(letters) && !HEXADECIMAL.test(word) && !/^\d/.test(word);
    if (!isShort || !isName || (isNumbered && BEFORE_ID.test(letters)))
      return plainWords(kept || wordBeforeNumber(word));
    if (BEFORE_ID.test(word) && kept.length + part.length < segment.length) return kept + part;
    kept += part;
    digits += numbers.join('');
  }
  return kept;
}

function wordBeforeNumber(word: string): string {
  return /^[a-z]{3,15}(?=\d+$)/.exec(word)?.[0] ?? '';
}

/** Before an id, only plain words count as a name. Anything else may be the id's beginning. */
function plainWords(text: string): string {
  return /^[^A-Za-z0-9]*(?:(?![a-f]+\b)[a-z]{3,15}(?:[^A-Za-z0-9]+|$))+/.exec(text)?.[0] ?? '';
}
