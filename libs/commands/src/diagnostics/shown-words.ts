/** A request as SLOWLOG and MONITOR show it: shortened as in Redis, and with its secrets replaced. */
import { latin1Text } from '#libs/foundation/kernel';
import { argumentIs, argumentText, type Request } from '../arguments/request.js';

export interface ShownLimits {
  readonly maxWords: number;
  readonly maxWordBytes: number;
  /** No further word is shown once the words so far have this many bytes. */
  readonly maxBytes: number;
}

export const MONITOR_LIMITS: ShownLimits = { maxWords: 1024, maxWordBytes: 1024, maxBytes: 4096 };
/** What the slow log shows of a request. These are the limits of Redis. */
export const SLOW_LOG_WORDS: ShownLimits = { maxWords: 32, maxWordBytes: 128, maxBytes: Infinity };

const REDACTED = '(redacted)';
/** Commands whose arguments are another command: their names, and the number of words in front of that command. */
const WRAPPERS: readonly (readonly [names: readonly string[], words: number])[] = [
  [['consistency'], 2],
  [['traceparent'], 2],
  [['explain'], 1],
  [['acl', 'dryrun'], 3],
  [['command', 'getkeys'], 2],
  [['command', 'getkeysandflags'], 2],
];
/** Settings that are secrets, or can contain one, as a URL can. */
const SECRET_SETTING = /pass|secret|token|auth|users|url|servers|endpoint|headers/i;

export function shownWords(request: Request, limits: ShownLimits): string[] {
  const { buffer, count, offsets, lengths } = request;
  const isSecret = secretsOf(request);
  const shownCount = count > limits.maxWords ? limits.maxWords - 1 : count;
  const words: string[] = [];
  for (let i = 0, bytes = 0; i < shownCount && bytes < limits.maxBytes; i++) {
    const length = Math.min(lengths[i], limits.maxWordBytes);
    const rest = length < lengths[i] ? `... (${lengths[i] - length} more bytes)` : '';
    words.push(isSecret?.(i) === true ? REDACTED : latin1Text(buffer, offsets[i], length) + rest);
    bytes += length;
  }
  if (words.length < count) words.push(`... (${count - words.length} more arguments)`);
  return words;
}

/** Returns a test for the indexes of secret arguments, or undefined if the command has none. */
function secretsOf(request: Request): ((index: number) => boolean) | undefined {
  const is = (index: number, word: string): boolean => index < request.count && argumentIs(request, index, word);
  let name = 0;
  for (;;) {
    const wrapper = WRAPPERS.find(([names]) => names.every((word, i) => is(name + i, word)));
    if (wrapper === undefined) break;
    name += wrapper[1];
  }
  if (is(name, 'auth')) return (i) => i > name;
  if (is(name, 'hello')) return (i) => i > name + 1 && (is(i - 1, 'auth') || is(i - 2, 'auth'));
  if (is(name, 'migrate'))
    return (i) => i > name + 1 && (is(i - 1, 'auth') || is(i - 1, 'auth2') || is(i - 2, 'auth2'));
  if (is(name, 'acl') && is(name + 1, 'setuser')) return (i) => i > name + 1;
  if (!is(name, 'config') || !is(name + 1, 'set')) return undefined;
  return (i) => i > name + 2 && (i - name) % 2 === 1 && SECRET_SETTING.test(argumentText(request, i - 1));
}
