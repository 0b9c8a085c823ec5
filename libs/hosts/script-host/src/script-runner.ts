/**
 * Runs a script item. The runner checks each command that the script calls, answers those that need no keys, and passes
 * the others to its environment. The error texts are those of Redis 7.0.
 */
import {
  arityMatches,
  auditedText,
  type Command,
  type CommandTable,
  DATABASE_ERRORS,
  databaseArgument,
  type Denial,
  denialError,
  NO_DATABASE_ACCESS,
  type GatewayCommand,
  hasKeys,
  isDatabaseError,
  isListingFinal,
  type Request,
  type StorageCommand,
  waitaofArguments,
  waitArguments,
  withoutHiddenKeys,
  wrongArityText,
} from '#libs/commands';
import { type ClusterTable, databasesOf, limitingStore } from '#libs/control/cluster';
import { BOUNDS, utf8Text } from '#libs/foundation/kernel';
import type {
  Logger,
  LogLevel,
  LongWork,
  ScriptAccess,
  ScriptHost,
  ScriptLogLevel,
  ScriptSuspension,
  ScriptReply,
  ScriptResult,
  ScriptResumption,
  ScriptExecution,
  Scripts,
  ScriptWords,
} from '#libs/foundation/ports';
import { DEFAULT_SCANNER_LIMITS, parseInt64, REPLIES, ReplyWriter, RequestScanner } from '#libs/protocol/resp';
import type { ScriptItem } from '#libs/protocol/wire';
import { encodeAuditReport, writeCallReport, writeDroppedReport } from './call-reports.js';
import { type CallerRights, RightsDecoder } from './caller-rights.js';
import { encodeRequest, replyBytes, wholeReply } from './call-bytes.js';
import { encodeDenial } from './denials.js';
import { type GatewayAnswers, isAnsweredByGateway } from './gateway-answers.js';
import { internalMessage } from './messages.js';
import { FIRST_KEY, kindOf, mayWrite, ScriptCallDecoder } from './script-call.js';

/** The services that a host provides to one run of a script. */
export interface ScriptEnvironment {
  /** The time that TIME reports, in Unix milliseconds. It is constant during a run. */
  readonly nowMs: number;
  /** True while a repeated run is in the part that has run before. `redis.log` is silent there. */
  readonly isReplaying?: boolean;
  /** The gateway of the calling client, if the script runs elsewhere. */
  readonly gatewayId?: string | undefined;
  /** Returns the RESP reply, or undefined to abandon the run. `request` is valid until the method returns. */
  call(command: StorageCommand, request: Request, database: number, version: 2 | 3): ScriptReply | undefined;
  /** Returns the reply to a command that a gateway answers, or undefined to abandon the run. `answer` is undefined without a gateway in this process. */
  askGateway(command: Uint8Array, version: 2 | 3, answer: (() => Uint8Array) | undefined): Uint8Array | undefined;
  /** Returns a source that the item leaves out and the runtime has not compiled, or undefined to abandon the run. */
  findSource?(sha: string): Uint8Array | undefined;
  /** The size of all that {@link afterCommit} has taken. */
  readonly afterCommitBytes: number;
  /** Takes PUBLISH, SPUBLISH or a report, for the gateway after the commit. `command` is valid until the method returns. */
  afterCommit(command: Uint8Array): void;
  /** Called about once per millisecond of the script's work. Returning false abandons the run. */
  mayContinue(): boolean;
  /** Called before the run if its user is confined to one of several stores. */
  onConfinedUser(): void;
}

/** The state of the runtime and of the runner at a call that the environment has not answered. */
export interface SuspendedScript {
  readonly suspension: ScriptSuspension;
  readonly database: number;
  readonly logLines: number;
  readonly denials: number;
  readonly unreportedCalls: number;
}

export interface RunnerResumption extends Omit<ScriptResumption, 'from'> {
  readonly from: SuspendedScript | undefined;
}

export interface RunnerResult extends Omit<ScriptResult, 'suspension'> {
  readonly suspended?: SuspendedScript | undefined;
  /** True if a client has stopped the script. */
  readonly isKilled?: boolean;
}

export interface ScriptRunnerParts {
  readonly scripts: Scripts | undefined;
  readonly commands: CommandTable;
  readonly logger: Logger;
  readonly work?: LongWork | undefined;
  readonly gateway?: GatewayAnswers | undefined;
  table(): ClusterTable | undefined;
  /** Returns the number of subscriptions that a message to the channel would reach now. */
  receivers?(kind: 'channels' | 'shardChannels', channel: Uint8Array, environment: ScriptEnvironment): number;
}

export const KILLED = 'ERR Script killed by user with SCRIPT KILL...';
const UNKNOWN_COMMAND = 'ERR Unknown Redis command called from script';
const WRONG_ARITY = 'ERR Wrong number of args calling Redis command from script';
const NOT_ALLOWED = 'ERR This Redis command is not allowed from script';
const NO_WRITES = 'ERR Write commands are not allowed from read-only scripts.';
const NO_FEEDS = 'ERR A change feed cannot be used from a script';
const ONE_STORE = 'ERR A script cannot select another store';
const NO_RUNTIME = 'ERR This node has no Lua runtime';
const TOO_LARGE = `ERR The command called from script has too many or too large arguments: at most ${DEFAULT_SCANNER_LIMITS.maxArguments}, of ${DEFAULT_SCANNER_LIMITS.maxBulkBytes} bytes each`;

const DENIALS: Readonly<Record<Exclude<Denial['reason'], 'database'>, string | undefined>> = {
  command: "can't run this command or subcommand",
  key: "can't access at least one of the keys mentioned in the command arguments",
  channel: "can't publish to the channel mentioned in the command",
  store: undefined,
};

const LOG_LEVELS: Readonly<Record<ScriptLogLevel, LogLevel>> = {
  debug: 'TRACE',
  verbose: 'DEBUG',
  notice: 'INFO',
  warning: 'WARN',
};
/** A longer message of `redis.log` is truncated. */
const MAX_LOG_BYTES = 1024;
/** The number of `redis.log` messages that one run may write. Later ones are dropped. */
const MAX_LOG_LINES = 100;
/** The number of refused commands that one run reports for ACL LOG. */
const MAX_REPORTED_DENIALS = 16;

/** Further commands are only counted once the reports and messages of a transaction have this size. */
const MAX_REPORT_BYTES = 256 * 1024;

/** Ends a run whose source cannot be found. */
const NO_SOURCE = new Error('the source of a script is missing');

const TRAITS = { noScript: 1, writes: 2 } as const;

export class ScriptRunner implements ScriptHost {
  private readonly decoder: ScriptCallDecoder;
  private readonly rightsDecoder: RightsDecoder;
  /** The current command. Handlers get the same class of request as from a client, which keeps their code monomorphic. */
  private readonly request = new RequestScanner();
  private readonly encoded = new ReplyWriter();
  private readonly reply = new ReplyWriter();
  /** The bits of {@link TRAITS}, by command id. */
  private readonly traits: Uint8Array;
  /** Runs do not nest, so one object stands for each in turn. */
  private readonly current: { -readonly [Field in keyof ScriptExecution]: ScriptExecution[Field] };
  private environment!: ScriptEnvironment;
  private ownSource: Uint8Array | undefined;
  private rights: CallerRights | undefined;
  private database = 0;
  private mayWrite = false;
  private logLines = 0;
  private denials = 0;
  private unreportedCalls = 0;
  private isKilled = false;
  /** True until a resumed run has repeated the call at which it suspended. */
  private isResuming = false;

  constructor(private readonly parts: ScriptRunnerParts) {
    const { commands } = parts;
    this.decoder = new ScriptCallDecoder((sha) => this.findSource(sha));
    this.current = {
      code: this.decoder,
      functionName: undefined,
      words: this.decoder.request,
      firstKey: FIRST_KEY,
      keyCount: 0,
      version: 2,
      seed: 0,
      // The deadline ends a long run, unless `scripts.max_steps` is set.
      maxSteps: Infinity,
    };
    this.rightsDecoder = new RightsDecoder(commands);
    this.traits = new Uint8Array(commands.maxId + 1);
    for (const { id, flags } of commands.all()) {
      this.traits[id] =
        (flags.includes('noscript') ? TRAITS.noScript : 0) | (flags.includes('write') ? TRAITS.writes : 0);
    }
  }

  /** The reply is valid until the next run. Throws DecodeError if the item is malformed. */
  run(item: ScriptItem, environment: ScriptEnvironment, resumption?: RunnerResumption): RunnerResult {
    const { decoder } = this;
    if (this.parts.scripts === undefined) return { outcome: 'raised', reply: wholeReply(this.error(NO_RUNTIME)) };
    decoder.open(item);
    const { rights, functionName, keyCount, seed } = decoder;
    this.environment = environment;
    this.ownSource = item.source;
    this.rights = rights === undefined ? undefined : this.rightsDecoder.decode(rights);
    const ownStore = this.rights?.permissions?.ownStore;
    if (ownStore !== undefined && limitingStore(ownStore, this.parts.table()) !== undefined)
      environment.onConfinedUser();
    const from = resumption?.from;
    this.database = from?.database ?? item.database;
    this.mayWrite = mayWrite(item);
    this.logLines = from?.logLines ?? 0;
    this.denials = from?.denials ?? 0;
    this.unreportedCalls = from?.unreportedCalls ?? 0;
    this.isResuming = from !== undefined;
    const run = this.current;
    run.functionName = functionName;
    run.keyCount = keyCount;
    run.version = item.isResp3 ? 3 : 2;
    run.seed = seed;
    this.isKilled = false;
    this.parts.work?.beginScript(kindOf(item), functionName ?? decoder.sha, decoder.user);
    try {
      return this.resultOf(this.parts.scripts.run(run, this, resumption && { ...resumption, from: from?.suspension }));
    } catch (error) {
      if (error !== NO_SOURCE) throw error;
      this.reply.reset();
      return { outcome: 'abandoned', reply: wholeReply(this.reply.written()) };
    } finally {
      this.parts.work?.endScript();
    }
  }

  private findSource(sha: string): Uint8Array {
    const source = this.ownSource ?? this.environment.findSource?.(sha);
    if (source === undefined) throw NO_SOURCE;
    return source;
  }

  private resultOf(result: ScriptResult): RunnerResult {
    if (this.isKilled) return { outcome: 'stopped', reply: wholeReply(this.error(KILLED)), isKilled: true };
    const { suspension } = result;
    const { database, logLines, denials, unreportedCalls } = this;
    if (suspension !== undefined)
      return { ...result, suspended: { suspension, database, logLines, denials, unreportedCalls } };
    if (unreportedCalls > 0) this.environment.afterCommit(writeDroppedReport(this.encoded, database, unreportedCalls));
    return result;
  }

  mayContinue(): boolean {
    return !this.checkKill() && this.environment.mayContinue();
  }

  call(words: ScriptWords, version: 2 | 3): ScriptReply | undefined {
    const { request, rights, isResuming } = this;
    this.isResuming = false;
    // A command may take long, although it counts as few steps.
    if (this.checkKill()) return undefined;
    if (!this.load(words)) return wholeReply(this.error(TOO_LARGE));
    const command = this.parts.commands.lookupOffered(request);
    if (command === undefined) return wholeReply(this.error(UNKNOWN_COMMAND));
    const refusal = this.refusalOf(command);
    if (refusal !== undefined) return wholeReply(refusal);
    if (this.decoder.reportsCalls && !isResuming) this.report(command);
    if (command.route === 'gateway') {
      const answer = this.callWithoutKeys(command, version);
      return answer && wholeReply(answer);
    }
    const firstKey = command.keys.first;
    if (firstKey > 0 && request.lengths[firstKey] > BOUNDS.maxKeyBytes) {
      return wholeReply(this.error(`ERR key exceeds ${BOUNDS.maxKeyBytes} bytes`));
    }
    const audited = command.route === 'all' ? auditedText(command, request) : undefined;
    const reply = this.environment.call(command, request, this.database, version);
    if (audited !== undefined && reply?.buffer[reply.offset] === REPLIES.ok[0])
      this.environment.afterCommit(encodeAuditReport(this.database, audited));
    if (command.listsKeys === undefined || reply === undefined) return reply;
    const { permissions, store = '' } = rights ?? {};
    if (isListingFinal(command.listsKeys, permissions, store, this.database)) return reply;
    return wholeReply(withoutHiddenKeys(replyBytes(reply), command.listsKeys, permissions, store, this.database));
  }

  /** Returns false if the command exceeds the limits on a client's request. */
  private load(words: ScriptWords): boolean {
    const { buffer, count, lengths } = words;
    const { maxArguments, maxBulkBytes } = DEFAULT_SCANNER_LIMITS;
    if (count > maxArguments) return false;
    if (buffer.length > maxBulkBytes) for (let i = 0; i < count; i++) if (lengths[i] > maxBulkBytes) return false;
    this.request.load(buffer, words, 0, count);
    return true;
  }

  /** Returns the error reply if the script may not call the command. */
  private refusalOf(command: Command): Uint8Array | undefined {
    const { request, rights } = this;
    if (!arityMatches(command, request.count)) return this.error(arityError(command, request.count));
    const traits = this.traits[command.id];
    if ((traits & TRAITS.noScript) !== 0) return this.error(NOT_ALLOWED);
    const denial = rights?.permissions?.denial(command, request, rights.store, this.database);
    if (denial !== undefined) return this.deny(denial);
    return (traits & TRAITS.writes) !== 0 && !this.mayWrite ? this.error(NO_WRITES) : undefined;
  }

  checkAccess(words: ScriptWords): ScriptAccess {
    const { request, rights } = this;
    if (!this.load(words)) return 'wrong-arity';
    const command = this.parts.commands.lookupOffered(request);
    if (command === undefined) return 'unknown-command';
    if (!arityMatches(command, request.count)) return 'wrong-arity';
    return rights?.permissions?.denial(command, request, rights.store, this.database) === undefined
      ? 'allowed'
      : 'denied';
  }

  log(level: ScriptLogLevel, message: Uint8Array): void {
    const { logger } = this.parts;
    if (this.environment.isReplaying === true) return;
    if (!logger.isEnabled(LOG_LEVELS[level], 'STORAGE_ENGINE') || ++this.logLines > MAX_LOG_LINES) return;
    const details = { script: this.decoder.sha, text: utf8Text(message.subarray(0, MAX_LOG_BYTES)) };
    logger.log(LOG_LEVELS[level], 'STORAGE_ENGINE', 'a script logged a message', { details });
  }

  private report(command: Command): void {
    const { environment, request, database } = this;
    const bytesLeft = MAX_REPORT_BYTES - environment.afterCommitBytes;
    const report = bytesLeft > 0 ? writeCallReport(this.encoded, database, command, request) : undefined;
    if (report !== undefined && report.length <= bytesLeft) environment.afterCommit(report);
    else this.unreportedCalls++;
  }

  /** Of the gateway's commands, a script may call only those that need not wait and depend on no connection. */
  private callWithoutKeys(command: Command, version: 2 | 3): Uint8Array | undefined {
    switch (command.name) {
      case 'ping':
        if (this.request.count > 2) return this.error(wrongArityText(command));
        return this.request.count === 1 ? REPLIES.pong : this.echo();
      case 'echo':
        return this.echo();
      case 'time':
        return this.time();
      case 'select':
        return this.select();
      case 'wait':
      case 'waitaof':
        return this.wait(command.name === 'waitaof');
      case 'publish':
      case 'spublish':
        return this.publish(command.name === 'publish' ? 'channels' : 'shardChannels');
      default:
        if (isAnsweredByGateway(command)) return this.askGateway(command, version);
        return this.error(command.group === 'stream' && hasKeys(command) ? NO_FEEDS : NOT_ALLOWED);
    }
  }

  private askGateway(command: GatewayCommand, version: 2 | 3): Uint8Array | undefined {
    const answer = this.parts.gateway?.answer;
    const bytes = encodeRequest(this.encoded, this.request);
    const selection = {
      version,
      database: this.database,
      usesNamedStore: this.decoder.usesNamedStore,
      permissions: this.rights?.permissions,
    };
    return this.environment.askGateway(bytes, version, answer && (() => answer(command, this.request, selection)));
  }

  /** The message is sent after the commit, so the reply counts the subscribers at the time of the call. */
  private publish(kind: 'channels' | 'shardChannels'): Uint8Array {
    const { reply, environment } = this;
    if (!this.mayWrite) return this.error(NO_WRITES);
    const request = internalMessage(this.request, this.rights?.permissions?.channelPrefix);
    if (typeof request === 'string') return this.error(request);
    environment.afterCommit(encodeRequest(this.encoded, request));
    const channel = request.buffer.subarray(request.offsets[1], request.offsets[1] + request.lengths[1]);
    reply.reset();
    reply.integer(this.parts.receivers?.(kind, channel, environment) ?? 0);
    return reply.written();
  }

  private checkKill(): boolean {
    return (this.isKilled = this.parts.work?.isKillRequested === true);
  }

  private echo(): Uint8Array {
    const { reply, request } = this;
    reply.reset();
    reply.bulk(request.buffer, request.offsets[1], request.lengths[1]);
    return reply.written();
  }

  private time(): Uint8Array {
    const { reply } = this;
    const { nowMs } = this.environment;
    reply.reset();
    reply.arrayHeader(2);
    reply.bulkText(String(Math.floor(nowMs / 1000)));
    reply.bulkText(String(Math.floor((nowMs % 1000) * 1000)));
    return reply.written();
  }

  /** A script's writes reach the log and the replicas only after it ends, so every count is 0. */
  private wait(isForLogs: boolean): Uint8Array {
    const { reply } = this;
    const wanted = (isForLogs ? waitaofArguments : waitArguments)(this.request, this.environment.nowMs);
    if (typeof wanted === 'string') return this.error(wanted);
    reply.reset();
    if (isForLogs) {
      reply.arrayHeader(2);
      reply.integer(0);
    }
    reply.integer(0);
    return reply.written();
  }

  private select(): Uint8Array {
    const { buffer, offsets, lengths } = this.request;
    const namesStore = parseInt64(buffer, offsets[1], lengths[1]) === undefined;
    const ownStore = this.rights?.permissions?.ownStore;
    const leavesStore = this.decoder.usesNamedStore && ownStore === undefined;
    if (namesStore || leavesStore) return this.error(ONE_STORE);
    if (this.request.count > 2) return this.error(WRONG_ARITY);
    const database = databaseArgument(this.request, 1, databasesOf(this.parts.table()));
    if (isDatabaseError(database)) return this.error(DATABASE_ERRORS[database]);
    this.database = database;
    return REPLIES.ok;
  }

  private deny(denial: Denial): Uint8Array {
    if (++this.denials <= MAX_REPORTED_DENIALS) this.environment.afterCommit(encodeDenial(denial));
    if (denial.reason === 'database') return this.error(`ERR ACL failure in script: ${NO_DATABASE_ACCESS}`);
    const text = DENIALS[denial.reason];
    return this.error(text === undefined ? denialError(denial) : `ERR The user executing the script ${text}`);
  }

  private error(text: string): Uint8Array {
    this.reply.reset();
    this.reply.error(text);
    return this.reply.written();
  }
}

/** Redis leaves the check for an incomplete key-value pair to the command, whose error has another text. */
function arityError(command: Command, count: number): string {
  return command.arity < 0 && count >= -command.arity ? wrongArityText(command) : WRONG_ARITY;
}
