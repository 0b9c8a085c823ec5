/**
 * Applies the decorators of @nestjs/swagger from outside the controllers. The package takes as long to load as the rest
 * of a gateway, so it is loaded only when the documentation is first requested.
 */
import {
  ApiBody,
  ApiConsumes,
  ApiHeader,
  ApiOperation,
  ApiParam,
  ApiQuery,
  ApiResponse,
  ApiTags,
} from '@nestjs/swagger';
import { CONSISTENCY_LEVELS } from '#libs/control/cluster';
import { MAX_DATABASES } from '#libs/foundation/kernel';
import { NO_CREDENTIALS } from '../access/credentials.js';
import { problem, PROBLEM_CONTENT_TYPE, type ProblemCode } from '../problems/problem.js';
import { CONSISTENCY_HEADER } from '../commands/consistency.js';
import { CORRELATION_HEADER } from '../http/request-context.js';
import type { Schema } from './schema-parts.js';
import { ref, SCHEMAS } from './schemas.js';

type Controller = abstract new (...args: never[]) => object;

/** Decorates a controller's method as if the decorators were written on it. */
export function describe<C extends Controller>(
  controller: C,
  method: keyof InstanceType<C> & string,
  ...decorators: readonly MethodDecorator[]
): void {
  const prototype = controller.prototype as object;
  const descriptor = Object.getOwnPropertyDescriptor(prototype, method);
  if (descriptor === undefined) throw new Error(`${controller.name} has no method ${method}`);
  for (const decorate of decorators) decorate(prototype, method, descriptor);
}

/** The tag, the texts and the common headers of an operation. */
export function operation(tag: string, operationId: string, summary: string, description?: string): MethodDecorator[] {
  const text = description === undefined ? {} : { description };
  return [ApiTags(tag), ApiOperation({ operationId, summary, ...text }), ...commonHeaders()];
}

export function jsonBody(schema: keyof typeof SCHEMAS, value: unknown): MethodDecorator[] {
  const examples = { example: { summary: 'An example', value } };
  return [ApiConsumes('application/json'), ApiBody({ required: true, schema: ref(schema), examples })];
}

export function jsonResponse(
  status: number,
  description: string,
  schema: keyof typeof SCHEMAS,
  example: unknown,
): MethodDecorator {
  return ApiResponse({ status, description, content: { 'application/json': { schema: ref(schema), example } } });
}

/** A response header for {@link ApiResponse}. */
export function header(description: string, example: string | number): Record<string, unknown> {
  return { description, schema: { type: typeof example === 'number' ? 'integer' : 'string' }, example };
}

export type ProblemExample = readonly [code: ProblemCode, detail: string];

/** One response per status, with an example per code. Adds the problems that any operation may return. */
export function problemResponses(...rows: readonly ProblemExample[]): MethodDecorator[] {
  const byStatus = new Map<number, ProblemExample[]>();
  for (const row of [...rows, ...COMMON_PROBLEMS]) {
    const { status } = problem(...row);
    byStatus.set(status, [...(byStatus.get(status) ?? []), row]);
  }
  return [...byStatus].map(([status, group]) => {
    const made = group.map((row) => problem(...row));
    const examples = Object.fromEntries(made.map((each) => [each.code, { summary: each.title, value: each }]));
    const description = made.map((each) => each.title).join('; ');
    return ApiResponse({
      status,
      description,
      content: { [PROBLEM_CONTENT_TYPE]: { schema: ref('Problem'), examples } },
    });
  });
}

const COMMON_PROBLEMS = [
  ['UNAUTHORIZED', NO_CREDENTIALS],
  ['NO_PERMISSION', "this user has no permissions to run the 'set' command"],
  ['ORIGIN_NOT_ALLOWED', 'the origin "http://other.example" may not use this port; for REST, see http.allowed_origins'],
  ['HOST_NOT_ALLOWED', 'the host "other.example" is not in http.allowed_hosts'],
  ['INTERNAL', 'see the gateway’s log for this correlation id'],
] as const satisfies readonly ProblemExample[];

/** The problems that any operation on entries may return. */
export const DATA_PROBLEMS = [
  ['UNKNOWN_STORE', 'there is no store "sesions"; stores: default, sessions'],
  ['CLUSTER_DOWN', 'The cluster is down'],
  ['TRY_AGAIN', 'The partition has no primary that answers yet, try again'],
  ['BUSY', 'too many operations in flight'],
  ['NO_REPLICAS', 'Not enough good replicas: too few owners say that this is the primary'],
  [
    'REPLICA_TIMEOUT',
    'the write was not confirmed by enough replicas: 1 of 2 copies have it; whether it stays is unknown',
  ],
  ['TIMEOUT', 'no answer from the storage node within the deadline; the outcome is unknown'],
] as const satisfies readonly ProblemExample[];

/** Headers that every operation takes. */
export function commonHeaders(): MethodDecorator[] {
  return [
    requestHeader(
      CORRELATION_HEADER,
      'Correlation id. It is generated if missing, and echoed in the response.',
      'a3f1',
    ),
    requestHeader('traceparent', 'W3C trace context.', '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'),
  ];
}

/** Headers that every operation on entries takes. */
export function dataHeaders(): MethodDecorator[] {
  const description =
    'How many replicas must have the data that is read or written before the reply. Defaults to the level of the store.';
  const schema = { type: 'string', enum: [...CONSISTENCY_LEVELS], example: 'quorum' };
  return [ApiHeader({ name: CONSISTENCY_HEADER, description, required: false, schema }), ...commonHeaders()];
}

export function requestHeader(name: string, description: string, example: string): MethodDecorator {
  return ApiHeader({ name, description, required: false, schema: { type: 'string', example } });
}

export function query(
  name: string,
  description: string,
  schema: Schema,
  example: string | number | boolean,
): MethodDecorator {
  return ApiQuery({ name, description, required: false, schema: { ...schema, example } });
}

export function countQuery(name: string, description: string, maximum: number, usual: number): MethodDecorator {
  return query(name, description, { type: 'integer', minimum: 1, maximum, default: usual }, usual);
}

export function flagQuery(name: string, description: string, example: boolean): MethodDecorator {
  return query(name, description, { type: 'boolean', default: false }, example);
}

export function databaseQuery(): MethodDecorator {
  const schema = { type: 'integer', minimum: 0, maximum: MAX_DATABASES - 1, default: 0 };
  return query('database', 'A database below the setting `databases`.', schema, 0);
}

export function storeParameter(example = 'default'): MethodDecorator {
  return ApiParam({ name: 'store', description: 'Name of a store.', schema: { type: 'string', example } });
}
