/** Parses `--gateways` and `--port`. The list holds `host:port` entries and URLs. One login and one kind of transport apply to all. */
import type { Address } from '#libs/tools/client';
import { requireInteger, UsageError } from '../usage-error.js';
import { DEFAULT_PORTS, parseServerUrl, type ServerUrl, withoutBrackets } from './server-url.js';

export const DEFAULT_HOST = '127.0.0.1';
const PORTS = { min: 1, max: 65_535 } as const;
/** A host without a port, where an IPv6 address needs brackets. */
const BARE_HOST = /^(?:[^\s:[\]]+|\[[^\s[\]]+\])$/;
/** These characters occur in a URL or a login, but not in `host:port`. */
const URL_CHARACTERS = /[/@]/;
const URL_ADVICE =
  '--gateways: use host:port or redis[s]://[user:password@]host[:port], with commas between; ' +
  'percent-encode the user and the password, such as %2C for a comma';

export interface GatewayList {
  /** At least one. */
  readonly gateways: readonly Address[];
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly usesTls: boolean;
}

type Entry = Pick<ServerUrl, 'host' | 'port'> & Partial<ServerUrl>;

/** Throws a UsageError, which never repeats a list that may contain a password. */
export function parseGatewayList(list: string | undefined, portText: string | undefined): GatewayList {
  const flagPort = portText === undefined ? undefined : requireInteger('--port', portText, PORTS);
  const entries: readonly Entry[] =
    list === undefined ? [{ host: DEFAULT_HOST, port: undefined }] : parseEntries(list, flagPort !== undefined);
  if (flagPort !== undefined && entries.some(({ port = flagPort }) => port !== flagPort)) {
    throw new UsageError([`--port ${flagPort}: --gateways names another port; give the port only once`]);
  }
  const common = <Field extends keyof Entry>(field: Field, problem: string): Entry[Field] | undefined => {
    const values = new Set(entries.map((entry) => entry[field]).filter((value) => value !== undefined));
    if (values.size > 1) throw new UsageError([`--gateways: ${problem}`]);
    return [...values][0];
  };
  return {
    gateways: entries.map(({ host, port }) => ({ host, port: port ?? flagPort ?? DEFAULT_PORTS.redis })),
    user: common('user', 'the URLs name different users; all gateways take the same login'),
    password: common('password', 'the URLs have different passwords; all gateways take the same login'),
    usesTls: common('usesTls', 'use either redis:// or rediss:// for all gateways') === true,
  };
}

function parseEntries(list: string, hasPortFlag: boolean): Entry[] {
  return list.split(',').map((text) => {
    const entry = URL_CHARACTERS.test(text) ? parseUrl(text.trim()) : parseHostAndPort(text.trim(), hasPortFlag);
    if (entry !== undefined) return entry;
    // A comma in a password splits a URL, so any entry of such a list can be a part of the password.
    if (URL_CHARACTERS.test(list)) throw new UsageError([URL_ADVICE]);
    throw new UsageError([`--gateways ${text}: use host:port or a redis:// URL, more of them with commas between`]);
  });
}

function parseUrl(text: string): ServerUrl | undefined {
  const url = parseServerUrl(text, '--gateways');
  // An `@` in the path means that a password contains a slash.
  if (url?.kind !== 'redis' || url.path.includes('@')) return undefined;
  if (url.path === '' || url.path === '0') return url;
  throw new UsageError(["--gateways: a URL cannot select a database or a store here; leave out the URL's path"]);
}

function parseHostAndPort(text: string, hasPortFlag: boolean): Entry | undefined {
  if (hasPortFlag && BARE_HOST.test(text)) return { host: withoutBrackets(text), port: undefined };
  const match = /^(.+):(\d{1,5})$/.exec(text);
  const port = Number(match?.[2]);
  return match === null || port < PORTS.min || port > PORTS.max ? undefined : { host: withoutBrackets(match[1]), port };
}
