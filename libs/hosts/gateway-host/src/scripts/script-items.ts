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
import { FIRST_KEY, flagBits, ScriptCallEncoder } from '#libs/hosts/script-host';
import { parseInt64, parseInteger } from '#libs/protocol/resp';
import type { ScriptItem } from '#libs/protocol/wire';
import type { GatewayPorts } from '../context/gateway-ports.js';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { ScriptCalls, ScriptContext, ScriptFetch, ScriptLookup } from '../transactions/script-calls.js';
import type { GatewayScripts } from './gateway-scripts.js';
import { type CachedScript, SHA_CHARS } from './script-cache.js';

const NO_SCRIPT = 'NOSCRIPT No matching script. Please use EVAL.';
const NO_FUNCTION = 'ERR Function not found';
const DECLARES_WRITES = 'ERR Can not execute a script with write flag using *_ro command.';

interface Call {
  readonly session: GatewaySession;
  readonly command: ScriptCallCommand;
  readonly request: Request;
  readonly context: ScriptContext;
}

export class ScriptItems implements ScriptCalls {
  /** The calls that wait for their code. */
  fetchCount = 0;
  private readonly encoder = new ScriptCallEncoder();

  constructor(
    private readonly scripts: GatewayScripts,
    private readonly ports: GatewayPorts,
    /** Whether the storage nodes accept calls without their source. */
    private readonly mayOmitSources: () => boolean,
  ) {}

  toItem(
    session: GatewaySession,
    command: CommandRow,
    request: Request,
    context: ScriptContext,
  ): ScriptLookup | ScriptFetch {
    assert(isScriptCall(command), 'only a script call becomes a script item');
    const call = { session, command, request, context };
    if (command.callsBy === 'function') {
      const code = this.scripts.findFunction(argumentText(request, 1));
      return code === undefined ? NO_FUNCTION : (keyCountError(call) ?? this.itemOf(call, code));
    }
    if (command.callsBy === 'sha' && request.lengths[1] !== SHA_CHARS) return NO_SCRIPT;
    return keyCountError(call) ?? (command.callsBy === 'sha' ? this.bySha(call) : this.bySource(call));
  }

  release(item: ScriptItem): void {
    this.encoder.release(item);
  }

  /** A script that is loaded inside MULTI can be called later in the same transaction. */
  beforeExec(_session: GatewaySession, command: CommandRow, request: Request): void {
    if (command.name !== 'script|load') return;
    const source = argumentBytes(request, 2);
    // If this is refused, the command still loads the script after the commit.
    this.scripts.whenReady(
      () => void this.scripts.remember(source, true),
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

  private bySource(call: Call): ScriptLookup | ScriptFetch {
    const { request } = call;
    const { scripts } = this;
    const recent = scripts.cache.findRecentSource(request.buffer, request.offsets[1], request.lengths[1]);
    if (recent !== undefined) return this.itemOf(call, recent);
    const source = argumentBytes(request, 1);
    if (!scripts.isBusy || scripts.cache.get(sha1Hex(source)) !== undefined)
      return this.lookupOf(call, scripts.remember(source, false));
    return this.later(call, (found) => found(scripts.remember(source, false)));
  }

  /** While the gateway is busy, an earlier command of the same transaction may still be waiting to compile the script. */
  private bySha(call: Call): ScriptLookup | ScriptFetch {
    const { request } = call;
    const { scripts } = this;
    const { cache, exchange } = scripts;
    const code = cache.findSha(request.buffer, request.offsets[1]);
    if (code !== undefined) return this.itemOf(call, code);
    if (!scripts.hasPeers && !scripts.isBusy) return NO_SCRIPT;
    const sha = argumentText(request, 1).toLowerCase();
    return this.later(call, (found) => {
      const finish = (): void => found(cache.get(sha) ?? NO_SCRIPT);
      if (scripts.hasPeers && cache.get(sha) === undefined) exchange.fetch(sha, finish);
      else finish();
    });
  }

  /** Copies the call, and looks for its code once the gateway has time to compile it. */
  private later(call: Call, find: (found: (code: CachedScript | string) => void) => void): ScriptFetch {
    const { request } = call;
    const words = requestOfWords(Array.from({ length: request.count }, (_, i) => argumentBytes(request, i)));
    const copy = { ...call, request: words, context: { ...call.context } };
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
  private lookupOf(call: Call, code: CachedScript | string): ScriptLookup {
    return typeof code === 'string' ? code : this.itemOf(call, code, call.command.callsBy === 'source');
  }

  private itemOf({ session, command, request, context }: Call, code: CachedScript, isNew = false): ScriptLookup {
    if (command.isReadOnly && code.declaresWrites) return DECLARES_WRITES;
    const { store, permissions } = session;
    const keyCount = parseInteger(request.buffer, request.offsets[2], request.lengths[2]) ?? 0;
    const omitsSource = !isNew && this.mayOmitSources();
    const { database, isResp3 } = context;
    const seed = this.ports.rng.nextU32();
    return this.encoder.encode({
      command,
      request,
      keyCount,
      code,
      seed,
      store,
      permissions,
      omitsSource,
      database,
      isResp3,
    });
  }
}

function keyCountError({ command, request }: Call): string | undefined {
  const { buffer, offsets, lengths } = request;
  const count = parseInteger(buffer, offsets[2], lengths[2]) ?? parseInt64(buffer, offsets[2], lengths[2]);
  if (count === undefined) {
    return command.callsBy === 'function' ? 'ERR Bad number of keys provided' : errorText('NOT_AN_INTEGER');
  }
  if (count > request.count - FIRST_KEY) return "ERR Number of keys can't be greater than number of args";
  return count < 0 ? "ERR Number of keys can't be negative" : undefined;
}
