/** The parts that the subcommands of SCRIPT and FUNCTION share. */
import type { LoadLibraries, TableLibrary } from '#libs/control/cluster';
import { type Task, waitFor } from '#libs/foundation/kernel';
import { type ReplyWriter, RespError } from '#libs/protocol/resp';
import { argumentIs, argumentText } from '../arguments/request.js';
import { confirm } from '../context/confirm.js';
import type { GatewayContext } from '../context/gateway-context.js';
import { OK } from '../context/procedure.js';
import type { RegistryChange } from './script-registry.js';

export type RegistryContext = GatewayContext<'scripts'>;

const NOT_BUSY = 'NOTBUSY No scripts in execution right now.';

/** Wraps a handler so that it runs only while the registry can be used. */
export function withRegistry(run: (context: RegistryContext) => void): (context: RegistryContext) => void {
  return (context) => {
    const { refusal } = context.services.scripts;
    if (refusal === undefined) run(context);
    else context.reply.error(refusal);
  };
}

/** Replies OK if it has stopped a script or function. */
export function killRunning(context: RegistryContext, kind: 'script' | 'function'): void {
  confirm(context, (done) => context.services.scripts.kill(kind, (isKilled) => done(isKilled ? undefined : NOT_BUSY)));
}

/** Makes the change, and replies with its error or OK. */
export function changeRegistry(context: RegistryContext, change: RegistryChange): void {
  context.proceed('server', function* () {
    yield* applyChange(context, change);
    return OK;
  });
}

/** Compiles and loads libraries, and replies with an error or with what `onSuccess` writes. */
export function loadLibraries(
  context: RegistryContext,
  sources: readonly Uint8Array[],
  policy: LoadLibraries['policy'],
  onSuccess: (reply: ReplyWriter, libraries: readonly TableLibrary[]) => void,
): void {
  const { scripts } = context.services;
  context.proceed('server', function* () {
    const libraries = yield* waitFor<readonly TableLibrary[] | string>((done) =>
      scripts.compileLibraries(sources, done),
    );
    if (typeof libraries === 'string') throw new RespError(libraries);
    yield* applyChange(context, { type: 'LoadLibraries', libraries, policy });
    return (reply) => onSuccess(reply, libraries);
  });
}

/**
 * Cluster clients send a change to every primary, but all cluster ports share one registry. A port therefore accepts a
 * change that has already been made.
 */
function* applyChange({ services: { scripts }, cluster }: RegistryContext, change: RegistryChange): Task {
  const error = yield* waitFor<string | undefined>((done) => scripts.change(change, done));
  if (error === undefined || (cluster.portShards?.() !== undefined && repeats(change, error, scripts.libraries)))
    return;
  throw new RespError(error);
}

/** Whether the coordinator refused the change only because the libraries already are as it would leave them. */
function repeats(change: RegistryChange, error: string, present: readonly TableLibrary[]): boolean {
  if (change.type !== 'LoadLibraries') return error === 'ERR Library not found';
  const isPresent = ({ code }: TableLibrary): boolean => present.some((library) => library.code === code);
  return error.endsWith(' already exists') && change.libraries.every(isPresent);
}

/** Whether the subcommand has no argument, or only SYNC or ASYNC. The two have the same effect. */
export function hasValidFlushMode({ request }: GatewayContext): boolean {
  if (request.count === 2) return true;
  return request.count === 3 && (argumentIs(request, 2, 'sync') || argumentIs(request, 2, 'async'));
}

export function failFunctionSyntax({ request, reply }: GatewayContext): void {
  const subcommand = argumentText(request, 1);
  reply.error(`ERR unknown subcommand or wrong number of arguments for '${subcommand}'. Try FUNCTION HELP.`);
}
