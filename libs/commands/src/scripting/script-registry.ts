/** The gateway interface that the SCRIPT and FUNCTION commands use. */
import type { LoadLibraries, ScriptChange, TableLibrary } from '#libs/control/cluster';

/** The registry adds the limit that its bus imposes. */
export type RegistryChange = Exclude<ScriptChange, LoadLibraries> | Omit<LoadLibraries, 'maxBytes'>;

/** The cached scripts and the function libraries of the cluster. A string result is the text of an error. */
export interface ScriptRegistry {
  /** Why the registry cannot be used now, if there is a reason. */
  readonly refusal: string | undefined;
  /** Ordered by name. */
  readonly libraries: readonly TableLibrary[];
  /** Compiles a script and caches it at every gateway. */
  load(
    source: Uint8Array,
    ownStore: string | undefined,
    done: (loaded: { readonly sha: string } | string) => void,
  ): void;
  /** Reports which of the scripts any gateway has. */
  exist(shas: readonly string[], done: (found: readonly boolean[]) => void): void;
  /** A confined user may call a script by its SHA1 only if its own store's users or an unconfined user have sent it. */
  mayCall(sha: string, ownStore: string | undefined, done: (isAllowed: boolean) => void): void;
  /** Finds the source of a script at any gateway. With `ownStore`, a user that is confined to it must have sent the script. */
  sourceOf(sha: string, ownStore: string | undefined, done: (source: Uint8Array | undefined) => void): void;
  /** Runs the top level of each library to find its functions. It does not load the libraries. */
  compileLibraries(sources: readonly Uint8Array[], done: (libraries: readonly TableLibrary[] | string) => void): void;
  /** Stops the scripts or the functions that have been running for long, anywhere in the cluster. */
  kill(kind: 'script' | 'function', done: (isKilled: boolean) => void): void;
  /** Calls back once every gateway has applied the change. */
  change(change: RegistryChange, done: (error: string | undefined) => void): void;
}
