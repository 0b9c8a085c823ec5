/** Translates operations to REST requests, and classifies the responses by the same rules as RESP replies. */
import { ERRORS, type ErrorCode, errorText } from '#libs/foundation/kernel';
import { type Classified, classifyError } from './classify.js';
import { isCounter, type Operation } from './operation.js';
import { tokenIn, valueOf } from './values.js';

const STORE = '/api/v1/stores/default';

export interface RestRequest {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export function requestOf({ kind, key, argument }: Operation): RestRequest {
  const path = `${STORE}/keys/${key}`;
  switch (kind) {
    case 'read':
      return { method: 'GET', path };
    case 'write':
      return { method: 'PUT', path, body: valueOf(String(argument)) };
    case 'set-if-absent':
      return { method: 'PUT', path, headers: { 'if-none-match': '*' }, body: valueOf(String(argument)) };
    case 'delete':
      return { method: 'DELETE', path };
    case 'increment':
      return {
        method: 'POST',
        path: `${STORE}/command`,
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ arguments: ['INCR', key] }),
      };
  }
}

export function classifyResponse(operation: Operation, status: number, body: string): Classified {
  const known = status < 300 ? ofSuccess(operation, status, body) : ofProblem(operation, status, body);
  return (
    known ?? { outcome: 'unknown', reason: 'odd reply', defect: `a REST client got ${status} ${body.slice(0, 300)}` }
  );
}

const ok = (result: Classified['result']): Classified => ({ outcome: 'ok', result });

function ofSuccess({ kind, key }: Operation, status: number, body: string): Classified | undefined {
  switch (kind) {
    case 'read':
      return status === 200 ? ok(isCounter(key) ? body : tokenIn(body)) : undefined;
    case 'write':
      return status === 201 || status === 204 ? ok(undefined) : undefined;
    case 'set-if-absent':
      return status === 201 ? ok(true) : undefined;
    case 'delete':
      return status === 204 ? ok(true) : undefined;
    case 'increment': {
      const reply = fieldOf(body, 'resp').trimEnd();
      if (reply.startsWith('-')) return classifyError(reply.slice(1));
      return /^:\d+$/.test(reply) ? ok(Number(reply.slice(1))) : undefined;
    }
  }
}

function ofProblem({ kind }: Operation, status: number, body: string): Classified | undefined {
  const code = fieldOf(body, 'code') as ErrorCode;
  if (!(code in ERRORS) || ERRORS[code].httpStatus !== status) return undefined;
  if (code === 'NO_SUCH_KEY' && kind === 'read') return ok(null);
  if (code === 'NO_SUCH_KEY' && kind === 'delete') return ok(false);
  if (code === 'PRECONDITION_FAILED' && kind === 'set-if-absent') return ok(false);
  const classified = classifyError(errorText(code));
  return classified.defect === undefined ? classified : undefined;
}

function fieldOf(body: string, name: string): string {
  try {
    return String((JSON.parse(body) as Record<string, unknown>)[name]);
  } catch {
    return '';
  }
}
