import type { CommandRow, Request } from '#libs/commands';
import type { ScriptItem } from '#libs/protocol/wire';
import type { GatewaySession } from '../../sessions/gateway-session.js';

/** The item for a script call, or the text of an error. */
export type ScriptLookup = ScriptItem | string;

/** Fetches or compiles a script that this gateway does not have. Calls back exactly once, with a function that builds the item. */
export type ScriptFetch = (done: (build: () => ScriptLookup) => void) => void;

/** Inside MULTI, these can differ from the session's current values. */
export type ScriptContext = Pick<ScriptItem, 'database' | 'isResp3'>;

/** Turns EVAL, EVALSHA, FCALL and their read-only forms into items. A request is valid during the call only. */
export interface ScriptCalls {
  toItem(
    session: GatewaySession,
    command: CommandRow,
    request: Request,
    context: ScriptContext,
  ): ScriptLookup | ScriptFetch;
  /** Frees the memory of an item, which nothing may read afterwards. Calling this is optional. */
  release(item: ScriptItem): void;
  /** Announces a queued command such as SCRIPT LOAD. It runs after the commit, but later calls may depend on it. */
  beforeExec(session: GatewaySession, command: CommandRow, request: Request): void;
}
