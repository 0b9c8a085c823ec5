/** An invalid configuration. Each problem is one line that names the path, the value and the allowed values. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  constructor(readonly lines: readonly string[]) {
    super(lines.join('\n'));
  }
}

/** Thrown instead of returning a configuration when `--help` or `--help-all` is given. */
export class HelpRequested extends Error {
  override readonly name = 'HelpRequested';
  constructor(readonly text: string) {
    super('help was asked for');
  }
}

/** The origin of a value that was not set. */
export const BY_DEFAULT = 'default';

/**
 * Formats an error such as `network.resp_port: "abc" is not allowed: use an integer from 0 to 65535 (HC_RESP_PORT)`. A
 * default is marked next to the value, because the line may end with another setting's value.
 */
export function notAllowed(path: string, value: unknown, allowed: string, origin?: string): string {
  if (origin === BY_DEFAULT) return `${path}: ${show(value)} (${BY_DEFAULT}) is not allowed: use ${allowed}`;
  const where = origin === undefined ? '' : ` (${origin})`;
  if (value === undefined) return `${path}: is missing: use ${allowed}${where}`;
  const cause = typeof value === 'string' && value.includes('\u00a0') ? ', and contains a non-breaking space' : '';
  return `${path}: ${show(value)} is not allowed${cause}: use ${allowed}${where}`;
}

const MAX_SHOWN_LENGTH = 80;
/** Wrong indentation or quoting can make a secret part of the value of another setting. */
const MISPLACED_SECRET = /(?:pass|password|tokens?|secret|users)"?[:=\s]/i;
/** The password in an invalid address may contain any character, so everything before the last `@` is hidden. */
const USER_INFO = /^(\[?"?(?:[a-z]+:\/\/)?).*@/is;
/** The query of an invalid address is hidden as a whole. */
const QUERY = /([:/.][^?]*\?).+?("?\]?)$/s;
/** The `@` may end a password or be part of a query value, so neither side of it may be shown. */
const QUERY_OR_USER_INFO = /\?.*=.*@/s;
/** An address, split before its query. */
const URL_WITH_QUERY = /^([a-z][a-z\d+.-]*:\/\/)([^?]*)\?(.+)$/is;

function show(value: unknown): string {
  // JSON cannot represent numbers such as .nan and .inf, and would print null.
  const json = typeof value === 'number' ? String(value) : (JSON.stringify(value) ?? String(value));
  const isHidden = MISPLACED_SECRET.test(json) || QUERY_OR_USER_INFO.test(json);
  const text = isHidden ? '"***"' : json.replace(USER_INFO, '$1***@').replace(QUERY, '$1***$2');
  return text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text;
}

/**
 * Masks the user, the password and the query values of addresses: `http://joe:secret@host/?key=secret` becomes
 * `http://***@host/?key=***`.
 */
export function withoutCredentials(text: string): string {
  const match = URL_WITH_QUERY.exec(text);
  if (match === null) return withoutUserInfo(text);
  const [, scheme, location, query] = match;
  // The `?` may be part of a password, or the `@` part of a query value.
  if (!location.includes('/') && query.includes('@')) return `${scheme}***`;
  // A parameter without a value may be a token itself.
  const parameters = query.split('&').map((parameter) => `${/^[^=]+=(?=[^=])/.exec(parameter)?.[0] ?? ''}***`);
  return `${withoutUserInfo(scheme + location)}?${parameters.join('&')}`;
}

function withoutUserInfo(text: string): string {
  return text.replace(/(^|[\s,"]|\/\/)[^/\s,"]+@/g, '$1***@');
}
