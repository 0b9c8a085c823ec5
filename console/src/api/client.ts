/** Calls the REST API. The credentials stay in this module's memory, except during a reload. */
import { base64Of, utf8 } from '../data/bytes.js';
import { keepAcrossReload } from './kept-login.js';

/** Relative to the page, so that the console also works below a proxy's path prefix. */
const API_URL = '../api/v1/';
const TIMEOUT_MS = 30_000;
/** A larger JSON reply would make the page unresponsive. */
const MAX_JSON_BYTES = 8 * 1024 * 1024;

export class ApiError extends Error {
  /** `status` is 0 if the gateway did not report the error. */
  constructor(
    message: string,
    readonly status: number,
    readonly code: string,
    /** The message without the title of the problem. */
    readonly detail = message,
  ) {
    super(message);
  }
}

export interface RequestOptions {
  readonly query?: Readonly<Record<string, string | number | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: unknown;
  readonly body?: BodyInit;
  /** The request has no time limit, because its work or its transfer can take any time. */
  readonly isLong?: boolean;
}

let authorization: string | undefined = keepAcrossReload((): string | undefined => authorization);
let onUnauthorized = (): void => undefined;

export function basicAuthorization(user: string, password: string): string {
  return `Basic ${base64Of(utf8(`${user}:${password}`))}`;
}

export function setAuthorization(header: string | undefined): void {
  authorization = header;
}

export function hasAuthorization(): boolean {
  return authorization !== undefined;
}

/** Sets the function that is called when the gateway replies with 401. */
export function watchUnauthorized(listener: () => void): void {
  onUnauthorized = listener;
}

/** Rejects with an {@link ApiError} unless the status is 2xx. */
export async function send(method: string, path: string, options: RequestOptions = {}): Promise<Response> {
  const url = new URL(API_URL + path, location.href);
  for (const [name, value] of Object.entries(options.query ?? {})) {
    if (value !== undefined) url.searchParams.set(name, String(value));
  }
  const headers = new Headers({ 'X-Requested-With': 'login-form', 'X-Observer': 'true', ...options.headers });
  if (authorization !== undefined) headers.set('Authorization', authorization);
  if (options.json !== undefined) headers.set('Content-Type', 'application/json');
  const body = options.json === undefined ? options.body : JSON.stringify(options.json);
  const signal = options.isLong ? undefined : AbortSignal.timeout(TIMEOUT_MS);
  const response = await fetch(url, { method, headers, body, cache: 'no-store', signal }).catch(() => {
    const outcome = method === 'GET' ? '' : ' The change may or may not have been made.';
    throw new ApiError(`The gateway did not reply.${outcome}`, 0, 'UNREACHABLE');
  });
  if (response.ok) return response;
  if (response.status === 401) onUnauthorized();
  throw await errorOf(response);
}

export async function get<T>(path: string, query?: RequestOptions['query']): Promise<T> {
  const response = await send('GET', path, { query });
  if (Number(response.headers.get('Content-Length')) > MAX_JSON_BYTES) {
    await response.body?.cancel();
    throw new ApiError('The reply is too large to show. Use a Redis client to read it.', 0, 'TOO_LARGE');
  }
  return (await response.json()) as T;
}

/** For a POST that replies with JSON. */
export async function post<T>(path: string, json: unknown, options?: RequestOptions): Promise<T> {
  return (await (await send('POST', path, { ...options, json })).json()) as T;
}

/** Whether the gateway's health check says that it has lost NATS. A proxy may not pass that check on. */
export async function isWithoutNats(): Promise<boolean> {
  const reply = await fetch('../readyz', { cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) })
    .then((response) => response.json() as Promise<{ reasons?: string[] } | null>)
    .catch(() => null);
  return reply?.reasons?.includes('bus disconnected') === true;
}

export function storePath(store: string): string {
  return `stores/${encodeURIComponent(store)}`;
}

export function hasCode(error: unknown, code: string): boolean {
  return error instanceof ApiError && error.code === code;
}

/** Returns a handler for `catch` that replaces the message of a failure with one of these codes. */
export function explain(messages: Readonly<Record<string, string>>): (error: unknown) => never {
  return (error) => {
    throw error instanceof ApiError && error.code in messages ? new Error(messages[error.code]) : error;
  };
}

/** Returns a handler for `catch` that turns a failure with this code into null. */
export function nullIf(code: string): (error: unknown) => null {
  return (error) => {
    if (!hasCode(error, code)) throw error;
    return null;
  };
}

/** A proxy's error page is not a problem document. */
async function errorOf(response: Response): Promise<ApiError> {
  const problem = (await response.json().catch(() => null)) as Partial<Record<string, string>> | null;
  const { title = `The request failed with status ${response.status}`, detail, code = 'HTTP_ERROR' } = problem ?? {};
  const addsNothing = detail === undefined || detail.toLowerCase() === title.toLowerCase();
  return new ApiError(addsNothing ? title : `${title}: ${detail}`, response.status, code, detail);
}
