/** Turns a request of EVAL, EVALSHA, FCALL or their read-only forms into a transaction item. The errors are those of Redis. */
import {
  argumentBytes,
  argumentText,
  type CommandRow,
  isScriptCall,
  type Request,
  requestOfWords,
  type ScriptCallCommand,
} from '#libs/commands';
import { assert, errorText, parseScriptShebang, sha1Hex } from '#libs/foundation/kernel';
import { FIRST_KEY, flagBits, type ScriptCall, ScriptCallEncoder } from '#libs/hosts/script-host';
import { parseInt64, parseInteger } from '#libs/protocol/resp';
import type { ScriptItem } from '#libs/protocol/wire';
import type { GatewayPorts } from '../context/gateway-ports.js';
import { identityOf } from '../sessions/client-identity.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ItemContext } from '../sessions/session-transaction.js';
import type { GatewayScripts } from './gateway-scripts.js';
import { type CachedScript, SHA_CHARS, UNCONFINED } from './script-cache.js';

const NO_SCRIPT = 'NOSCRIPT No matching script. Please use EVAL.';
const NO_FUNCTION = 'ERR Function not found';
const DECLARES_WRITES = 'ERR Can not execute a script with write flag using *_ro command.';

/** The item for a script call, or the text of an error. */
export type ScriptLookup = ScriptItem | string;

/** Fetches or compiles a script that this gateway does not have. Calls back exactly once, with a function that builds the item. */
export type ScriptFetch = (done: (build: () => ScriptLookup) => void) => void;

export class ScriptItems {
  /** The calls that wait for their code. */
  fetchCount = 0;
  private readonly encoder = new ScriptCallEncoder();

  constructor(
    private readonly scripts: GatewayScripts,
    private readonly ports: GatewayPorts,
  ) {}

  /** The request is valid during the call only. Inside MULTI, `context` can differ from the session's current values. */
  toItem(
    session: GatewaySession,
    command: CommandRow,
    request: Request,
    context: ItemContext,
  ): ScriptLookup | ScriptFetch {
    assert(isScriptCall(command), 'only a script call becomes a script item');
    const tooEarly = session.permissions?.limitsDatabases === true ? this.scripts.databaseRulesError : undefined;
    if (tooEarly !== undefined) return tooEarly;
    const keyCount = keyCountOf(command, request);
    const code = command.callsBy === 'function' ? this.scripts.findFunction(argumentText(request, 1)) : undefined;
    if (command.callsBy === 'function' && code === undefined) return NO_FUNCTION;
    if (command.callsBy === 'sha' && request.lengths[1] !== SHA_CHARS) return NO_SCRIPT;
    if (typeof keyCount === 'string') return keyCount;
    const call = {
      command,
      request,
      keyCount,
      caller: session,
      user: identityOf(session).user,
      database: context.database,
      isResp3: context.isResp3,
    };
    if (code !== undefined) return this.itemOf(call, code);
    if (command.callsBy === 'sha') return this.bySha(call, session);
    return this.bySource(call, senderOf(session));
  }

  /** Frees the memory of an item, which nothing may read afterwards. Calling this is optional. */
  release(item: ScriptItem): void {
    this.encoder.release(item);
  }

  /** A script that is loaded inside MULTI can be called later in the same transaction. */
  beforeExec(session: GatewaySession, command: CommandRow, request: Request): void {
    if (command.name !== 'script|load') return;
    const source = argumentBytes(request, 2);
    // If this is refused, the command still loads the script after the commit.
    this.scripts.whenReady(
      () => void this.scripts.remember(source, true, senderOf(session)),
      () => undefined,
    );
  }

  /** False only if the code is known to have the flag `no-writes`. Nothing is compiled or fetched. */
  mayWrite({ callsBy }: ScriptCallCommand, request: Request): boolean {
    const { scripts } = this;
    if (callsBy === 'source') {
      const shebang = parseScriptShebang(argumentBytes(request, 1));
      return typeof shebang === 'string' || shebang.flags?.includes('no-writes') !== true;
    }
    const name = argumentText(request, 1);
    const code = callsBy === 'function' ? scripts.findFunction(name) : scripts.cache.get(name.toLowerCase());
    return ((code?.flagBits ?? 0) & flagBits(['no-writes'])) === 0;
  }

  private bySource(call: ScriptCall, sender: number): ScriptLookup | ScriptFetch {
    const { request } = call;
    const { scripts } = this;
    const recent = scripts.cache.findRecentSource(request.buffer, request.offsets[1], request.lengths[1]);
    if (recent !== undefined) {
      if (recent.senders?.has(sender) !== true) scripts.cache.addSender(recent.sha, sender);
      return this.itemOf(call, recent);
    }
    const source = argumentBytes(request, 1);
    if (!scripts.isBusy || scripts.cache.get(sha1Hex(source)) !== undefined)
      return this.lookupOf(call, scripts.remember(source, false, sender));
    return this.later(call, (found) => found(scripts.remember(source, false, sender)));
  }

  /** While the gateway is busy, an earlier command of the same transaction may still be waiting to compile the script. */
  private bySha(call: ScriptCall, { ownStore, storeId }: GatewaySession): ScriptLookup | ScriptFetch {
    const { request } = call;
    const { scripts } = this;
    const { cache, exchange } = scripts;
    const code = cache.findSha(request.buffer, request.offsets[1]);
    if (code !== undefined && (ownStore === undefined || this.isKnownTo(code, storeId))) return this.itemOf(call, code);
    if (!scripts.hasPeers && !scripts.isBusy) return NO_SCRIPT;
    const sha = argumentText(request, 1).toLowerCase();
    return this.later(call, (found) => {
      const finish = (): void =>
        scripts.mayCall(sha, ownStore, (isAllowed) => found((isAllowed ? cache.get(sha) : undefined) ?? NO_SCRIPT));
      if (scripts.hasPeers && cache.get(sha) === undefined) exchange.fetch(sha, finish);
      else finish();
    });
  }

  /** Whether this gateway knows that the store's confined users may call the script. */
  private isKnownTo({ senders }: CachedScript, storeId: number): boolean {
    return senders?.has(storeId) === true || senders?.has(UNCONFINED) === true || !this.scripts.knowsSenders;
  }

  /** Copies the call, and looks for its code once the gateway has time to compile it. */
  private later(call: ScriptCall, find: (found: (code: CachedScript | string) => void) => void): ScriptFetch {
    const { request } = call;
    const words = requestOfWords(Array.from({ length: request.count }, (_, i) => argumentBytes(request, i)));
    const copy = { ...call, request: words };
    return (done) => {
      const found = (code: CachedScript | string): void => {
        this.fetchCount--;
        done(() => this.lookupOf(copy, code));
      };
      this.fetchCount++;
      this.scripts.whenReady(() => find(found), found);
    };
  }

  /** A script that is new to this gateway is probably new to the node too, so the call carries its source. */
  private lookupOf(call: ScriptCall, code: CachedScript | string): ScriptLookup {
    return typeof code === 'string' ? code : this.itemOf(call, code, call.command.callsBy === 'source');
  }

  private itemOf(call: ScriptCall, code: CachedScript, isNew = false): ScriptLookup {
    if (call.command.isReadOnly && code.declaresWrites) return DECLARES_WRITES;
    return this.encoder.encode(call, code, this.ports.rng.nextU32(), !isNew);
  }
}

function senderOf({ ownStore, storeId }: GatewaySession): number {
  return ownStore === undefined ? UNCONFINED : storeId;
}

/** Returns the request's `numkeys`, or the text of an error. */
function keyCountOf(command: ScriptCallCommand, request: Request): number | string {
  const { buffer, offsets, lengths } = request;
  const count = parseInteger(buffer, offsets[2], lengths[2]) ?? parseInt64(buffer, offsets[2], lengths[2]);
  if (count === undefined) {
    return command.callsBy === 'function' ? 'ERR Bad number of keys provided' : errorText('NOT_AN_INTEGER');
  }
  if (count > request.count - FIRST_KEY) return "ERR Number of keys can't be greater than number of args";
  return count < 0 ? "ERR Number of keys can't be negative" : Number(count);
}
