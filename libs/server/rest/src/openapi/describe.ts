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
import { NO_CREDENTIALS } from '../access/credentials.js';
import { CORRELATION_HEADER } from '../http/request-context.js';
import { having, type Schema, type Shape, text, type TSchema } from '../http/schema.js';
import { Problem } from '../problems/problem-schema.js';
import { problem, PROBLEM_CONTENT_TYPE, type ProblemCode } from '../problems/problem.js';
import { exampleOf, published } from './components.js';

type Controller = abstract new (...args: never[]) => object;
type Fields = Readonly<Record<string, TSchema>>;
/** An example of the `detail` of each problem. */
export type Problems = { readonly [Code in ProblemCode]?: string };

/** What the operations of a controller can share. An operation adds to `headers` and `problems`, and replaces the rest. */
export interface Inputs {
  readonly tag?: string;
  /** The parameters of the path. `store` needs no description. */
  readonly path?: Fields;
  readonly query?: Shape<unknown>;
  readonly headers?: Fields;
  readonly problems?: Problems;
}

interface Operation extends Inputs {
  readonly id: string;
  readonly summary: string;
  readonly description?: string;
  readonly body?: TSchema;
  /** The default is JSON. */
  readonly bodyType?: string;
  /** The successes by status: a description and a JSON body, if any. */
  readonly replies: Readonly<Record<number, string | readonly [description: string, body: TSchema] | Reply>>;
}

interface Reply {
  readonly description: string;
  readonly headers?: Fields;
  /** The body by media type. */
  readonly content?: Fields;
}

const JSON_TYPE = 'application/json';
const STORE = text('Name of a store.', 'default');

const COMMON_HEADERS = {
  [CORRELATION_HEADER]: text('Correlation id. It is generated if missing, and echoed in the response.', 'a3f1'),
  traceparent: text('W3C trace context.', '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'),
};

const COMMON_PROBLEMS: Problems = {
  UNAUTHORIZED: NO_CREDENTIALS,
  NO_PERMISSION: "this user has no permissions to run the 'set' command",
  ORIGIN_NOT_ALLOWED: 'the origin "http://other.example" may not use this port; for REST, see http.allowed_origins',
  HOST_NOT_ALLOWED: 'the host "other.example" is not in http.allowed_hosts',
  INTERNAL: 'see the gateway’s log for this correlation id',
};

/** Unlike the keyword `example`, it stays out of a named schema, which other operations share. */
const EXAMPLE = Symbol('example');

/** Gives a body an example, in place of the one that is composed from its fields. */
export const like = <T>(schema: Schema<T>, example: NoInfer<T>): TSchema => having(schema, { [EXAMPLE]: example });

/** Decorates each method of a controller as if the decorators were written on it. */
export function describe<C extends Controller>(
  controller: C,
  shared: Inputs,
  operations: { readonly [Method in keyof InstanceType<C>]: Operation },
): void {
  for (const [method, own] of Object.entries<Operation>(operations)) {
    const descriptor = Object.getOwnPropertyDescriptor(controller.prototype, method) as PropertyDescriptor;
    const route = [controller, descriptor.value].map((target) => Reflect.getMetadata('path', target)).join('/');
    const headers = { ...shared.headers, ...own.headers, ...COMMON_HEADERS };
    const problems = { ...shared.problems, ...own.problems, ...COMMON_PROBLEMS };
    for (const decorate of decoratorsOf({ ...shared, ...own, headers, problems }, route))
      decorate(controller.prototype, method, descriptor);
  }
}

function* decoratorsOf(operation: Operation, route: string): Generator<MethodDecorator> {
  const { tag = '', id, summary, description, query, headers = {}, body, bodyType = JSON_TYPE } = operation;
  yield ApiTags(tag);
  yield ApiOperation({ operationId: id, summary, ...(description !== undefined && { description }) });
  for (const [, name] of route.matchAll(/:(\w+)/g))
    yield ApiParam({ name, ...parameter(operation.path?.[name] ?? STORE) });
  for (const [name, field] of Object.entries(query?.properties ?? {}))
    yield ApiQuery({ name, required: false, ...parameter(field) });
  for (const [name, field] of Object.entries(headers)) yield ApiHeader({ name, required: false, ...parameter(field) });
  if (body !== undefined) {
    const { schema, example } = content(body);
    yield ApiConsumes(bodyType);
    const examples = { example: { summary: 'An example', value: example } };
    yield ApiBody({
      required: true,
      schema,
      examples,
      ...(body.$id === undefined && { description: body.description }),
    });
  }
  for (const [status, reply] of Object.entries(operation.replies)) yield response(Number(status), replyOf(reply));
  yield* problemResponses(operation.problems ?? {});
}

function parameter({ description = '', ...field }: TSchema) {
  return { description, schema: published({ ...field, example: exampleOf(field as TSchema) }) };
}

function content(body: TSchema & { readonly [EXAMPLE]?: unknown }) {
  return { schema: published(body), example: body[EXAMPLE] ?? exampleOf(body) };
}

function replyOf(reply: Operation['replies'][number]): Reply {
  if (typeof reply === 'string') return { description: reply };
  return 'description' in reply ? reply : { description: reply[0], content: { [JSON_TYPE]: reply[1] } };
}

function response(status: number, reply: Reply): MethodDecorator {
  const each = <T>(fields: Fields, convert: (field: TSchema) => T) =>
    Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, convert(field)]));
  return ApiResponse({
    status,
    description: reply.description,
    ...(reply.headers && { headers: each(reply.headers, parameter) }),
    ...(reply.content && { content: each(reply.content, content) }),
  });
}

/** One response per status, with an example per code. */
function problemResponses(problems: Problems): MethodDecorator[] {
  const all = Object.entries(problems).map(([code, detail]) => problem(code as ProblemCode, detail));
  return [...new Set(all.map(({ status }) => status))].map((status) => {
    const group = all.filter((each) => each.status === status);
    const examples = Object.fromEntries(group.map((each) => [each.code, { summary: each.title, value: each }]));
    const description = group.map((each) => each.title).join('; ');
    return ApiResponse({
      status,
      description,
      content: { [PROBLEM_CONTENT_TYPE]: { schema: published(Problem), examples } },
    });
  });
}
