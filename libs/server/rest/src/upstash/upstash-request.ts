/** Reads commands from the URL and the body of a request in Upstash's protocol. */
import { bytesOf } from '../batch/batch-text.js';
import { percentDecode } from '../http/percent-decoding.js';
import { parseJson } from '../http/request-body.js';
import { failure } from '../problems/problem.js';
import { REST_BOUNDS } from '../rest-options.js';

export type Words = readonly Uint8Array[];
/** A command, or the error that it gets instead of being run. */
export type Entry = Words | string;

const NAMED_ENDPOINTS = ['pipeline', 'multi-exec', 'subscribe', 'psubscribe'] as const;

export interface UpstashUrl {
  readonly store: string | undefined;
  /** `body` and `path` take one command, and name the place where it is. */
  readonly endpoint: (typeof NAMED_ENDPOINTS)[number] | 'body' | 'path';
  /** The path's pattern for logs and spans. It contains nothing that the client has chosen. */
  readonly route: string;
  /** The path after the store. Like the query, it is still encoded. */
  readonly path: string;
  readonly query: string;
}

const URL_PARTS = /^\/upstash(?:\/stores\/([^/?]*))?\/?([^?]*)\??(.*)$/s;
const ROUTE_ENDS: Readonly<Record<UpstashUrl['endpoint'], string>> = {
  body: '',
  path: '/:command',
  pipeline: '/pipeline',
  'multi-exec': '/multi-exec',
  subscribe: '/subscribe/:channel',
  psubscribe: '/psubscribe/:pattern',
};
/** Matches an escape, a quote or a number in valid JSON. */
const JSON_TOKEN = /\\.|"|-?\d[\d.eE+-]*/g;

export function parseUrl(url: string): UpstashUrl {
  const [, store, path = '', query = ''] = URL_PARTS.exec(url) ?? [];
  const first = path.split('/', 1)[0].toLowerCase();
  const endpoint = path === '' ? 'body' : (NAMED_ENDPOINTS.find((name) => name === first) ?? 'path');
  const route = `/upstash${store === undefined ? '' : '/stores/:store'}${ROUTE_ENDS[endpoint]}`;
  return { store, endpoint, route, path, query };
}

export function wordsOfPath({ path }: UpstashUrl): Words {
  return path.split('/').map(decoded);
}

/** The command consists of the path, the body unless it is empty, and the query: `/set/key?EX=60&NX`. */
export function commandOfPath(url: UpstashUrl, body: Uint8Array): Words {
  // Upstash accepts the token as `_token`. It does not log in here, but it must not be stored either.
  const parameters = url.query.split('&').filter((parameter) => parameter !== '' && !/^_token(?:=|$)/.test(parameter));
  const options = parameters.flatMap((parameter) => parameter.split(/=(.*)/s, 2));
  return [
    ...wordsOfPath(url),
    ...(body.length > 0 ? [body] : []),
    ...options.map((part) => decoded(part.replaceAll('+', ' '))),
  ];
}

export function commandOfBody(body: Uint8Array): Entry {
  return entryOf(parseExactly(body));
}

export function commandsOfBody(body: Uint8Array): readonly Entry[] {
  const list = parseExactly(body);
  if (!Array.isArray(list) || list.length === 0 || !list.every(Array.isArray))
    throw failure('INVALID_REQUEST', 'the body must be a JSON array of one or more commands, each of them an array');
  return list.map(entryOf);
}

function entryOf(command: unknown): Entry {
  if (!Array.isArray(command) || command.length === 0)
    return 'ERR a command must be a JSON array that begins with its name';
  const words: Uint8Array[] = [];
  for (const value of command as unknown[]) {
    if (typeof value === 'object') return `ERR argument ${words.length} must be a string, a number or a boolean`;
    const word = bytesOf(String(value));
    if (word === undefined) return `ERR argument ${words.length} is not valid Unicode`;
    words.push(word);
  }
  return words;
}

/** `JSON.parse` rounds 64-bit integers and long decimals, so numbers are read as strings. */
function parseExactly(body: Uint8Array): unknown {
  const value = parseJson(body, REST_BOUNDS.maxUpstashValues);
  const hasNumber = (each: unknown): boolean => (Array.isArray(each) ? each.some(hasNumber) : typeof each === 'number');
  if (!hasNumber(value)) return value;
  let isInString = false;
  const quoted = new TextDecoder().decode(body).replace(JSON_TOKEN, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' ? token : `"${token}"`;
  });
  return JSON.parse(quoted) as unknown;
}

function decoded(text: string): Uint8Array {
  const bytes = percentDecode(text);
  if (bytes === undefined)
    throw failure('INVALID_REQUEST', 'a % in the URL must be followed by two hexadecimal digits');
  return bytes;
}
