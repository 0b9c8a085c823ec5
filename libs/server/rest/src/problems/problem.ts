/**
 * Failures in the format of RFC 9457 (`application/problem+json`). Errors that HyperCache's other interfaces share come
 * from the kernel's error table, and HTTP-specific ones are defined here. A problem never reveals internal details,
 * which go to the log.
 */
import { HttpException } from '@nestjs/common';
import { ERRORS, type ErrorCode } from '#libs/foundation/kernel';
import type { FieldFault, Problem } from './problem-schema.js';

export type { FieldFault, Problem };

export const PROBLEM_CONTENT_TYPE = 'application/problem+json';

interface HttpProblemRow {
  readonly status: number;
  readonly title: string;
  readonly retriable: boolean;
}

/** HTTP-specific failures. */
const HTTP_PROBLEMS = {
  INVALID_REQUEST: { status: 400, title: 'The request is not valid', retriable: false },
  MALFORMED_JSON: { status: 400, title: 'The body is not JSON', retriable: false },
  UNAUTHORIZED: { status: 401, title: 'A valid login is required', retriable: false },
  UNKNOWN_ROUTE: { status: 404, title: 'There is nothing at this path', retriable: false },
  UNKNOWN_NODE: { status: 404, title: 'There is no such node', retriable: false },
  CHANGES_TRIMMED: { status: 410, title: 'Changes behind this id are no longer kept', retriable: false },
  METHOD_NOT_ALLOWED: { status: 405, title: 'The method is not allowed here', retriable: false },
  STORE_EXISTS: { status: 409, title: 'There is such a store already', retriable: false },
  CONFLICT: { status: 409, title: 'The cluster is not in a state for this', retriable: false },
  LIMIT_REACHED: { status: 409, title: 'There are as many as there may be', retriable: false },
  NOT_CONFIRMED: { status: 409, title: 'The command is dangerous and needs a confirmation', retriable: false },
  NEEDS_CONNECTION: { status: 400, title: 'The command needs a Redis client', retriable: false },
  NOT_ACCEPTABLE: { status: 406, title: 'The value cannot be shown in the format asked for', retriable: false },
  BODY_TOO_LARGE: { status: 413, title: 'The body is too large', retriable: false },
  REPLY_TOO_LARGE: { status: 413, title: 'The reply would be too large', retriable: false },
  UNSUPPORTED_MEDIA_TYPE: {
    status: 415,
    title: 'The body has a type or an encoding that is not taken',
    retriable: false,
  },
  ORIGIN_NOT_ALLOWED: { status: 403, title: 'Requests from this origin are not allowed', retriable: false },
  HOST_NOT_ALLOWED: { status: 403, title: 'Requests for this host are not allowed', retriable: false },
  PROTECTED_MODE: { status: 403, title: 'Only clients on this machine are accepted', retriable: false },
  HTTP_ERROR: { status: 400, title: 'The request failed', retriable: false },
} as const satisfies Record<string, HttpProblemRow>;

/** Titles for HTTP clients, which replace the RESP texts in the kernel's table. */
const TITLES: Partial<Record<ErrorCode, string>> = {
  NO_PERMISSION: 'The user may not do this',
  LOADING: 'The gateway is starting',
  UNKNOWN_STORE: 'There is no such store',
  NO_SUCH_KEY: 'There is no such key',
  PRECONDITION_FAILED: 'The entry is not the expected version',
  TIMEOUT: 'The storage node did not answer in time; the outcome is unknown',
  INTERNAL: 'Something failed inside HyperCache',
};

export type ProblemCode = ErrorCode | keyof typeof HTTP_PROBLEMS;

/** An error of a field whose allowed values are known. */
export interface ValueFault extends FieldFault {
  readonly allowed: string;
}

export type ResponseHeaders = Readonly<Record<string, string>>;

/** The seconds after which a client may retry a request that failed for a temporary reason. */
const RETRY_AFTER_SECONDS = '1';

export class ProblemException extends HttpException {
  constructor(
    readonly problem: Problem,
    readonly headers: ResponseHeaders = {},
  ) {
    super(problem, problem.status);
  }
}

/** Builds the problem for a code. `detail` describes this occurrence. */
export function problem(code: ProblemCode, detail: string, errors?: readonly FieldFault[]): Problem {
  const row = rowOf(code);
  const fields = { title: row.title, status: row.status, detail, code, retriable: row.retriable };
  return { type: problemType(code), ...fields, ...(errors ? { errors } : {}) };
}

export function failure(code: ProblemCode, detail: string, headers: ResponseHeaders = {}): ProblemException {
  const made = problem(code, detail);
  return new ProblemException(
    made,
    made.status === 503 && made.retriable ? { 'Retry-After': RETRY_AFTER_SECONDS, ...headers } : headers,
  );
}

export function noSuchKey(): ProblemException {
  return failure('NO_SUCH_KEY', 'the store has no entry under this key');
}

/** Returns a 400 that names each field, its value and its allowed values. */
export function invalid(faults: readonly ValueFault[]): ProblemException {
  const detail = faults.map((fault) => `${fault.field} is ${fault.value}; allowed: ${fault.allowed}`).join('. ');
  return new ProblemException(problem('INVALID_REQUEST', detail, faults));
}

export function invalidField(field: string, value: unknown, allowed: string): ProblemException {
  return invalid([{ field, value: shortened(value), allowed }]);
}

/** Builds the problem for an HTTP status that is in neither table. */
export function problemOfStatus(status: number, detail: string): Problem {
  return { ...problem('HTTP_ERROR', detail), status, retriable: status === 503 };
}

const MAX_SHOWN_CHARS = 64;

/** Shortens a client's value for a message. Lists and objects, which may be deeply nested, are shown only by type. */
export function shortened(value: unknown): string {
  if (value === undefined) return 'missing';
  if (typeof value === 'string') {
    const text = JSON.stringify(value.slice(0, MAX_SHOWN_CHARS));
    return value.length > MAX_SHOWN_CHARS ? `${text}…` : text;
  }
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'a list' : 'an object';
  return String(value);
}

/** Converts `NO_SUCH_KEY` to `urn:hypercache:error:no-such-key`, which is an identifier and not a link. */
function problemType(code: ProblemCode): string {
  return `urn:hypercache:error:${code.toLowerCase().replaceAll('_', '-')}`;
}

function rowOf(code: ProblemCode): HttpProblemRow {
  if (code in HTTP_PROBLEMS) return HTTP_PROBLEMS[code as keyof typeof HTTP_PROBLEMS];
  const row = ERRORS[code as ErrorCode];
  return {
    status: row.httpStatus,
    title: TITLES[code as ErrorCode] ?? capitalised(row.text),
    retriable: row.retriable,
  };
}

function capitalised(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
