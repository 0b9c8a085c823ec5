/** What the SCRIPT and FUNCTION commands need from a gateway, and the helpers that they share. */
import type { LoadLibraries, ScriptChange, TableLibrary } from '#libs/control/cluster';
import type { ReplyWriter } from '#libs/protocol/resp';
import { argumentIs, argumentText } from '../arguments/request.js';
import type { GatewayContext } from '../context/gateway-context.js';

/** The registry adds the limit that its bus imposes. */
export type RegistryChange = Exclude<ScriptChange, LoadLibraries> | Omit<LoadLibraries, 'maxBytes'>;

/** The cached scripts and the function libraries of the cluster. A string result is the text of an error. */
export interface ScriptRegistry {
  /** Why the registry cannot be used now, if there is a reason. */
  readonly refusal: string | undefined;
  /** Ordered by name. */
  readonly libraries: readonly TableLibrary[];
  /** Compiles a script and caches it at every gateway. */
  load(source: Uint8Array): { readonly sha: string } | string;
  /** Reports which of the scripts any gateway has. */
  exist(shas: readonly string[], done: (found: readonly boolean[]) => void): void;
  /** Runs the top level of each library to find its functions. It does not load the libraries. */
  compileLibraries(sources: readonly Uint8Array[]): readonly TableLibrary[] | string;
  /** Calls back once every gateway has applied the change. */
  change(change: RegistryChange, done: (error: string | undefined) => void): void;
}

export const NOT_BUSY = 'NOTBUSY No scripts in execution right now.';

/** Wraps a handler so that it runs only while the registry can be used. */
export function withRegistry(run: (context: GatewayContext) => void): (context: GatewayContext) => void {
  return (context) => {
    const { refusal } = context.scripts;
    if (refusal === undefined) run(context);
    else context.reply.error(refusal);
  };
}

/** Makes the change, and replies with its error or with what `onSuccess` writes. */
export function changeRegistry(
  context: GatewayContext,
  change: RegistryChange,
  onSuccess: (reply: ReplyWriter) => void = (reply) => reply.ok(),
): void {
  const { scripts } = context;
  context.waitFor<string | undefined>(
    (done) => scripts.change(change, done),
    (reply, error) => (error === undefined ? onSuccess(reply) : reply.error(error)),
  );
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
